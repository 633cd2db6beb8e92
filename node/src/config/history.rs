//! The `[history]` section.

use rooms_signal::node_api::HistoryPolicy;
use serde::{Deserialize, Serialize};

/// The history of calls.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct History {
    /// The days for which a participant's session is kept after it has ended. 0 turns the history
    /// off, and deletes the sessions that have ended.
    pub(crate) retention_days: u16,
    /// The most sessions that are kept; those that ended first give way, beginning with a meeting
    /// or an identity that has over a tenth. Each takes about 3 KB on every node.
    pub(crate) sessions_max: u32,
    /// Whether the end of a call causes the webhook `call_summary`.
    pub(crate) webhook: bool,
}

impl History {
    pub(super) const fn policy(&self) -> HistoryPolicy {
        HistoryPolicy {
            retention_days: self.retention_days,
            sessions_max: self.sessions_max,
            has_webhook: self.webhook,
        }
    }
}

impl Default for History {
    fn default() -> Self {
        let HistoryPolicy { retention_days, sessions_max, has_webhook } = HistoryPolicy::default();
        Self { retention_days, sessions_max, webhook: has_webhook }
    }
}
