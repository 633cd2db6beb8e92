//! The crate's only source of randomness.

use proto::time::LogTime;
use state_machine::outbox::{OutboxCommand, Payload, ReceiverId, Webhook};

/// A webhook with a fresh id.
pub(crate) fn webhook(created_at: LogTime, payload: Payload) -> Webhook {
    Webhook { id: rand::random(), created_at, payload }
}

/// A registration with a fresh seed.
pub(crate) fn registration(receivers: impl Iterator<Item = ReceiverId>) -> OutboxCommand {
    OutboxCommand::Register { receivers: receivers.collect(), seed: rand::random() }
}
