//! Which commands are refused while the disks are full.
//!
//! A command *adds data* if a user or a back end asks by it to store more. These never do:
//!
//! - what deletes, restricts or marks as read;
//! - signing in, calls, streams and the cluster's own work, whose rows are few or end by
//!   themselves;
//! - the steps of work that was accepted before, such as the end of an upload, since refusing them
//!   would lose it. A new asset or task is no such step, even if the node asks for it.
//!
//! Each domain judges its own commands, and those of `proto` are judged here. The matches have no
//! wildcard, so that a new command does not compile until it is judged.

use alloc::vec::Vec;

/// What a command does to the stored data.
pub trait Growth {
    /// Whether it stores more at a user's wish, and so is refused while the disks are full.
    fn adds_data(&self) -> bool;
}

/// Users store nothing by the commands of calls.
macro_rules! never_adds_data {
    ($($command:ty),* $(,)?) => {$(
        impl Growth for $command {
            fn adds_data(&self) -> bool {
                false
            }
        }
    )*};
}

never_adds_data![
    proto::room::RoomCommand,
    Vec<proto::room::RoomCommand>,
    proto::egress::EgressCommand,
    proto::ingress::IngressCommand,
];
