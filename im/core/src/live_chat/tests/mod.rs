//! Tests of live chat in a simulated cluster.

mod alone;
mod several;
mod world;
