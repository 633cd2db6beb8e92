//! Who has a share of the cluster's egresses and ingresses. `state_calls::shares` enforces it.

use platform_http::Caller;
use state_calls::shares::{ByUser, MakerLineage, User};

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
