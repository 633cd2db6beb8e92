//! What a moderator has decided, for the audit log.

use std::sync::{Arc, OnceLock};

/// Names and values that tell the decisions of one route apart, as a mute from a ban. The audit log
/// takes them from a response's extensions, so they hold no secrets and no content.
#[derive(Clone, Debug)]
pub struct Decision(pub Vec<(&'static str, String)>);

/// In the extensions of an ordinary user's request that the audit log records. Only chat can verify
/// a login's token, so it sets the user's id here.
#[derive(Clone, Debug, Default)]
pub struct AuditedUser(pub Arc<OnceLock<String>>);
