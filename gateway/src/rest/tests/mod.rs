//! Tests of the routes of calls and streams as the gateway serves them: with its aliases, and with
//! chat.

mod egress;
mod notes;
mod viewers;
