//! Tests of media over impaired links.

mod bandwidth_limits;
mod calls;
mod flow;
mod joins;
mod node_link;
