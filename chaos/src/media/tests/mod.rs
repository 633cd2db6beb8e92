//! Tests of media over impaired links.

mod calls;
mod flow;
mod joins;
mod narrow;
