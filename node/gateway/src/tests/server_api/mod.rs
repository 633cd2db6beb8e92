//! Tests of the services of the server API.

mod egress;
mod ingress;
mod room;
