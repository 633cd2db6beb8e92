//! Co-hosts. Their tokens stay those of guests, and get `roomAdmin` each time that they are
//! verified while their bearer is in the call. So there is nothing to take back when the role ends.

use platform_auth::Claims;
use proto::{
    error::{ErrorCode, NodeError},
    id::Identity,
};
use state_machine::State;

use super::{Authenticator, Caller};
use crate::Error;

impl Authenticator {
    /// Whether the bearer of a token has a host's rights now, however long ago it was verified. A
    /// co-host has them only in the call, where the hosts can see them and end the role.
    #[must_use]
    pub fn is_host(&self, claims: &Claims) -> bool {
        let state = self.log.state();
        let bearer = claims.grant.room.as_ref().zip(claims.identity.as_ref());
        let is_inside = |(room, identity)| state.meeting(room).contains(identity);
        is_signed_as_host(claims)
            || (has_host_role(&state, claims) && bearer.is_some_and(is_inside))
    }

    /// Keeps a co-host from doing anything that lasts to another host. Somebody who is absent may
    /// be one, unless their identity is that of a guest or a viewer.
    ///
    /// # Errors
    /// `NotPermitted`.
    pub fn check_outranks(&self, caller: &Caller, other: &Identity) -> Result<(), Error> {
        let is_limited = caller.is_co_host() && caller.identity.as_ref() != Some(other);
        let Some(room) = caller.grant.room.as_ref().filter(|_| is_limited) else { return Ok(()) };

        let state = self.log.state();
        let is_known = state.meeting(room).contains(other)
            || (other.is_minted() && !state_machine::standing_table::may_have_made_links(other));
        if is_known && !state.host_roles(room, other).is_any() {
            return Ok(());
        }
        Err(not_permitted("do this to a host, or to somebody who is absent and may be one"))
    }
}

impl Caller {
    /// Refuses a co-host what would outlast the role. `deed` completes "a co-host cannot".
    ///
    /// # Errors
    /// `NotPermitted`.
    pub fn refuse_co_host(&self, deed: &str) -> Result<(), Error> {
        if self.is_co_host() { Err(not_permitted(deed)) } else { Ok(()) }
    }
}

/// Whether the bearer of a token is a host or a co-host, in the call or outside it.
pub(super) fn has_host_role(state: &State, claims: &Claims) -> bool {
    let bearer = claims.grant.room.as_ref().zip(claims.identity.as_ref());
    let is_made_one = |(room, identity)| state.host_roles(room, identity).is_co_host;
    is_signed_as_host(claims) || (claims.grant.room_join && bearer.is_some_and(is_made_one))
}

fn is_signed_as_host(claims: &Claims) -> bool {
    claims.grant.room_admin && !claims.is_co_host()
}

fn not_permitted(deed: &str) -> Error {
    Error::Refused(NodeError::new(ErrorCode::NotPermitted, format!("a co-host cannot {deed}")))
}
