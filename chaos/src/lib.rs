//! Seeded fault injection: simulations of Stoa's state machines and cluster, client histories, and
//! checkers for them.
//!
//! It is *not* part of the program and uses only the public interfaces of the crates under test:
//! commands, replies, events, queries, and the traits through which a cluster reaches disks and
//! other nodes. tests/e2e/faults.test.mjs injects faults into real processes.
//!
//! A failing run prints its seed; `cargo xtask sweep` searches for such seeds, and those found stay
//! in `tests/it`.
//!
//! Codemap: `rng` randomness; `fault` violations; `pure` replicas of a pure state machine; `sim` a
//! whole cluster; `link` a network path with loss, delay and a rate limit; `media` calls over such
//! paths; `shape` such a path in real time; `disks` damaged files of real processes.

pub mod disks;
pub mod fault;
pub mod link;
pub mod media;
pub mod pure;
pub mod rng;
pub mod shape;
pub mod sim;
