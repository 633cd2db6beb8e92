//! Webhook delivery from the replicated outbox.
