//! The participants who make egresses and ingresses. Each has a share of the cluster's, which
//! `state_calls::shares` enforces, and what they have made ends with their removal.

use cluster_http::{Caller, Maker, Provenance};
use proto::room::model::NAME_BYTES_MAX;
use state_calls::shares::{ByUser, MakerLineage, User};

use super::LiveApi;

impl LiveApi {
    /// The makers behind a request, and with them the participant whose token it has.
    pub(super) fn provenance_with_participant(&self, caller: &Caller) -> Provenance {
        let provenance = self.authenticator.provenance(caller);
        // A longer identity can neither join nor be removed.
        let identity = caller.identity.as_ref().filter(|it| it.as_str().len() <= NAME_BYTES_MAX);
        let Some((room, identity)) = caller.participant_room().zip(identity) else {
            return provenance;
        };
        provenance.with(Maker::participant(&self.log.state(), room, identity))
    }
}

/// The user behind a participant's token. A back end's token names no room, or does not join it.
pub(super) fn user_of(caller: &Caller) -> Option<User> {
    caller.participant_room()?;
    let identity = caller.identity.clone().unwrap_or_else(|| "".into());
    Some(User { api_key: caller.key.clone(), identity })
}

/// The command of a participant.
pub(super) fn by_user<C>(caller: &Caller, user: User, command: C) -> ByUser<C> {
    let lineage = caller.token.lineage();
    let lineage = lineage.map(|own| MakerLineage {
        seen: own.seen,
        overruled: own.overruled,
        sources: own.sources,
    });
    ByUser { user, lineage, command }
}
