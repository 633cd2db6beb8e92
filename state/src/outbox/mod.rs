//! The webhook outbox.

use proto::{egress, error::NodeError, id::RoomName, ingress, level::Level};

use crate::{Domain, Transaction};

/// Events that back ends are owed.
pub struct Outbox;

impl Domain for Outbox {
    const TAG: u8 = 5;
    type Command = ();
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn level((): &()) -> Level {
        Level::JOBS
    }

    fn apply(_: &mut Transaction<'_>, (): ()) -> Result<(), NodeError> {
        Ok(())
    }
}

pub(crate) fn on_egress(_: &mut Transaction<'_>, _: &egress::Event) {}
pub(crate) fn on_ingress(_: &mut Transaction<'_>, _: &ingress::Event) {}
pub(crate) fn on_announcement(_: &mut Transaction<'_>, _: &RoomName, _event: &str, _field: &str, _json: &str) {}
