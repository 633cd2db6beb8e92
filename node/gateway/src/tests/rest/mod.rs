//! Tests of the routes of calls and streams as the gateway serves them, together with chat.

mod egress;
mod notes;
mod viewers;
