//! The API keys and applications that have left the files of all nodes.
//!
//! Deleting a line withdraws a right, as a revocation or a suspension does. But the line may be
//! missing by mistake, for any length of time. So a withdrawal deletes nothing, and is lifted when
//! the line returns. Only a revocation deletes what a key has made.
//!
//! | subject | while it is withdrawn | it is lifted |
//! |---|---|---|
//! | an API key | its things are refused or paused; its egresses stop | if it returns unchanged |
//! | an application | it is suspended | if its section or one of its keys returns |
//!
//! Credentials ask [`Provenance::has_ended`] or [`withdrawal_table::is_suspended`], running work
//! asks [`WithdrawnKeys::has_paused`], and an application's names ask [`Application::is_active`].
//!
//! [`Provenance::has_ended`]: crate::endings::Provenance::has_ended

use alloc::vec;

use proto::level::Rule;

use crate::{
    State, Transaction,
    api_key_table::ApiKeyTable,
    application_table::{self, Application},
    applications::Applications,
    endings::Thing,
    ingress::UrlJob,
    jobs::{JobId, JobKind as _},
    withdrawal_table::{self, WithdrawnKeys},
};

impl WithdrawnKeys {
    /// Whether a job came from a withdrawn key. The pull of an ingress's URL pauses with that
    /// ingress.
    #[must_use]
    pub fn has_paused_job(&self, id: &JobId) -> bool {
        self.has_paused(|| {
            if id.kind == UrlJob::KIND {
                Thing::Ingress(id.name.as_str().into())
            } else {
                id.thing()
            }
        })
    }
}

/// Whether an application had left the files before the level rose, and is not withdrawn yet.
pub(crate) fn is_due(state: &State) -> bool {
    state.applications.all().any(|own| own.is_withdrawn != has_left(state, own))
}

/// Follows a command that may have changed which keys the cluster has. `before` has the keys as
/// they were.
pub(crate) fn follow_keys(tx: &mut Transaction<'_>, before: &ApiKeyTable) {
    if !tx.level.has(Rule::RemovalWithdraws) {
        return;
    }
    let after = tx.state().api_keys.clone();
    let is_known = |name: &str| after.get(name).is_some() || after.is_in_files(name);

    let withdrawn = tx.state().withdrawn_keys.clone();
    for name in withdrawn.names() {
        let is_unchanged = |own| !withdrawn.refuses(name, own);
        if after.get(name).is_some() || after.fingerprints(name).any(is_unchanged) {
            withdrawal_table::lift_key(tx, name);
        }
    }

    for name in before.nodes().values().flat_map(|node| node.keys.keys()) {
        if !is_known(name) && !tx.state().withdrawn_keys.contains(name) {
            withdrawal_table::withdraw_key(tx, name, before.fingerprints(name).collect());
        }
    }
    follow_applications(tx);
}

/// Follows a command that may have changed which applications have left the files.
pub(crate) fn follow_applications(tx: &mut Transaction<'_>) {
    if !tx.level.has(Rule::RemovalWithdraws) {
        return;
    }
    let applications = tx.state().applications.clone();
    for application in applications.all() {
        let is_withdrawn = has_left(tx.state(), application);
        if is_withdrawn == application.is_withdrawn {
            continue;
        }

        withdrawal_table::set_application(tx, &application.name, is_withdrawn);
        application_table::put(tx, Application { is_withdrawn, ..application.clone() });
        tx.emit::<Applications>(vec![()]);
        tx.wake_leader();
    }
}

/// Whether the leader lacks an application's section, and no node accepts any of its keys. A
/// deleted application is shut out by its state.
fn has_left(state: &State, application: &Application) -> bool {
    let keys = &state.api_keys;
    let is_accepted = |name: &str| {
        keys.get(name).map_or_else(|| keys.is_in_files(name), |stored| stored.secrets.is_some())
    };
    !application.administration.state.is_final()
        && !keys.nodes().is_empty()
        && application.has_ended(is_accepted)
}
