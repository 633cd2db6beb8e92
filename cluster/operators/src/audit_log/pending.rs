//! The entry of a request that is under way.

use std::sync::Arc;

use axum::{
    body::Body,
    extract::{FromRequestParts as _, RawPathParams},
    http::{Extensions, request::Parts},
    response::Response,
};
use cluster_http::{
    client_address,
    rest::{AuditedUser, BodyCopy, Decision, pairs},
};
use parking_lot::Mutex;
use state_cluster::audit_log::{ActorKind, AuditActor, AuditEntry};

use super::{AuditRecorder, Author, decisions};

/// The longest name, action or id in an entry. The rest is cut off.
const TEXT_BYTES_MAX: usize = 256;
/// The longest target of an entry. What does not fit is left out.
const TARGET_BYTES_MAX: usize = 1_536;
/// The parameters of a query that are ids or lifetimes. Others may be secrets.
const QUERY_TARGETS: [&str; 7] =
    ["application", "as", "address", "viewer", "user", "conversation", "seconds"];

/// What a handler tells the audit log about its request. Only requests that are recorded have one
/// in their extensions.
#[derive(Clone)]
pub struct AuditNote(Arc<Mutex<Draft>>);

/// An entry, and the names and values that its target has so far.
struct Draft {
    entry: AuditEntry,
    targets: Vec<(String, String)>,
}

impl AuditNote {
    /// Whether the request is recorded.
    #[must_use]
    pub fn is_wanted(request: &Extensions) -> bool {
        request.get::<Self>().is_some()
    }

    /// Names what the request is about, where its path does not. Empty values are left out. Values
    /// must be ids: the audit log holds no secrets and no content.
    pub fn add_targets(request: &Extensions, targets: &[(&str, &str)]) {
        let Some(Self(draft)) = request.get::<Self>() else { return };
        let mut draft = draft.lock();
        for (name, value) in targets {
            draft.add_target(name, value);
        }
    }

    /// Names who has turned out to make the request.
    pub(crate) fn set_actor(request: &Extensions, actor: AuditActor) {
        if let Some(Self(draft)) = request.get::<Self>() {
            draft.lock().entry.actor = actor;
        }
    }
}

/// Records its entry when it is dropped, so that a client that hangs up does not escape the audit
/// log.
pub(crate) struct PendingEntry {
    recorder: Arc<AuditRecorder>,
    note: AuditNote,
    owner: String,
    user: Option<AuditedUser>,
    body: Option<BodyCopy>,
}

impl PendingEntry {
    pub(crate) async fn begin(
        recorder: &Arc<AuditRecorder>,
        parts: &mut Parts,
        body: &mut Body,
        action: &str,
        Author { actor, owner, user }: Author,
    ) -> Self {
        let entry = AuditEntry {
            position: recorder.next_position(),
            actor,
            address: client_address::address(&parts.extensions).to_string(),
            node: recorder.node(),
            action: shortened(action).to_owned(),
            target: String::new(),
            status: None,
        };
        let note = AuditNote(Arc::new(Mutex::new(Draft { entry, targets: Vec::new() })));
        parts.extensions.insert(note.clone());
        if let Some(user) = &user {
            parts.extensions.insert(user.clone());
        }

        // The one parameter of the server API's route is the action.
        if parts.uri.path().starts_with("/v1/")
            && let Ok(parameters) = RawPathParams::from_request_parts(parts, &()).await
        {
            AuditNote::add_targets(&parts.extensions, &parameters.iter().collect::<Vec<_>>());
        }
        let query = pairs(parts.uri.query()).unwrap_or_default();
        for name in QUERY_TARGETS {
            if let Some((_, value)) = query.iter().find(|(given, _)| given == name) {
                AuditNote::add_targets(&parts.extensions, &[(name, value.as_str())]);
            }
        }

        let body = decisions::are_in_body(action).then(|| BodyCopy::attach(parts, body));
        let owner = shortened(&owner).to_owned();
        Self { recorder: Arc::clone(recorder), note, owner, user, body }
    }

    pub(crate) fn finish(self, response: &Response) {
        let mut draft = self.note.0.lock();
        draft.entry.status = Some(response.status().as_u16());

        if let Some(Decision(details)) = response.extensions().get::<Decision>() {
            for (name, value) in details {
                draft.add_target(name, value);
            }
        }
    }
}

impl Drop for PendingEntry {
    fn drop(&mut self) {
        let mut draft = self.note.0.lock();
        if let Some(AuditedUser(user)) = &self.user {
            let Some(user) = user.get() else { return };
            draft.entry.actor.name.clone_from(user);
            self.owner.clone_from(user);
        }
        if let Some(body) = self.body.take().and_then(BodyCopy::into_object) {
            for (name, value) in decisions::of_body(&draft.entry.action, &body) {
                draft.add_decision(&name, &value);
            }
        }

        let mut entry = draft.entry.clone();
        let has_lifetime = draft.targets.iter().any(|(name, _)| name == "seconds");
        entry.action = super::recorded_action(&entry.action, has_lifetime);
        entry.actor.name = shortened(&entry.actor.name).to_owned();

        // Strangers must not fill the audit log faster than the limits let them try.
        let is_attempt = matches!(entry.status, Some(401 | 403 | 409));
        if entry.actor.kind != ActorKind::Anonymous || is_attempt {
            self.recorder.record(std::mem::take(&mut self.owner), entry);
        }
    }
}

impl Draft {
    fn add_target(&mut self, name: &str, value: &str) {
        let value = shortened(value);
        // An id such as `ada admitted=true` must not pass for a decision.
        let is_misleading = value.contains('=') && value.contains(char::is_whitespace);
        let pair =
            if is_misleading { format!("{name}={value:?}") } else { format!("{name}={value}") };

        let target = &mut self.entry.target;
        if value.is_empty() || target.len() + pair.len() >= TARGET_BYTES_MAX {
            return;
        }
        if !target.is_empty() {
            target.push(' ');
        }
        target.push_str(&pair);
        self.targets.push((name.to_owned(), value.to_owned()));
    }

    /// Adds a field of the body, unless the path or the handler has told the same.
    fn add_decision(&mut self, name: &str, value: &str) {
        match self.targets.iter().find(|(told, _)| told == name) {
            None => self.add_target(name, value),
            Some((_, told)) if told == value => {}
            Some(_) => self.add_target(&format!("body.{name}"), value),
        }
    }
}

fn shortened(text: &str) -> &str {
    text.split_at(text.floor_char_boundary(TEXT_BYTES_MAX)).0
}
