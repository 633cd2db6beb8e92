//! Who has a share of the cluster's egresses and ingresses. `state_machine::shares` enforces it.

use platform_http::Caller;
use state_machine::shares::User;

/// The user behind a participant's token. A back end's token names no room, or does not join it.
pub(super) fn user_of(caller: &Caller) -> Option<User> {
    caller.participant_room()?;
    let identity = caller.identity.clone().unwrap_or_else(|| "".into());
    Some(User { api_key: caller.key.clone(), identity })
}
