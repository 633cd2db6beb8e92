//! A receiver as an operator configures it.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::CallbackKind;

/// `[[webhook.tencent]]`.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TencentReceiver {
    /// The HTTP or HTTPS URL, which is required. It may stand in this list only once.
    pub url: String,
    /// The callback key, which is required. Each callback's `sign` is the MD5 hash of it and `t`.
    pub key: String,
    /// The callbacks that it gets, out of `push`, `end`, `recording` and `screenshot`. Empty means
    /// all.
    pub events: Vec<String>,
    /// The number that callbacks carry as `appid`.
    pub app_id: u64,
    /// The push domain that callbacks carry as `app`.
    pub domain: String,
}

/// Its URL and its key are secrets.
impl fmt::Debug for TencentReceiver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TencentReceiver").field("events", &self.events).finish_non_exhaustive()
    }
}

/// A checked [`TencentReceiver`] without its URL: which callbacks it gets, and how they look.
#[derive(PartialEq, Eq)]
pub(crate) struct Template {
    pub(super) key: String,
    pub(super) kinds: Vec<CallbackKind>,
    pub(super) app_id: u64,
    pub(super) domain: String,
}

impl Template {
    /// The error says what is wrong, without repeating a value.
    pub(crate) fn parse(receiver: TencentReceiver) -> Result<Self, &'static str> {
        let TencentReceiver { key, events, app_id, domain, .. } = receiver;
        if key.trim().is_empty() {
            return Err("its key is empty, so that anyone could sign a callback");
        }

        let kinds: Option<Vec<_>> = events.iter().map(|name| CallbackKind::named(name)).collect();
        let kinds = kinds.ok_or("its events may only be push, end, recording and screenshot")?;
        let kinds = if kinds.is_empty() { CallbackKind::ALL.to_vec() } else { kinds };
        Ok(Self { key, kinds, app_id, domain })
    }
}
