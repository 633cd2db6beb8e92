//! What a viewer's tokens were derived from: the right to play a stream, and the broadcast.
//!
//! That right travels sealed, because a back end may hide the stream's name and the viewer's label
//! from the viewer.

use proto::{
    id::{EgressId, RoomName, StreamName},
    ingress::ViewerAccess,
};
use serde::{Deserialize, Serialize};

use crate::{Claims, Keys, Token, WATCHES_CLAIM, stream_keys};

/// The claim with the sealed [`Viewing`].
const VIEWING_CLAIM: &str = "viewing";
/// The claim with the egress that a pass ends with.
const BROADCAST_CLAIM: &str = "broadcast";
const PURPOSE: &str = "viewing";

/// One viewer at one stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Viewing {
    /// The stream that it gets, which need not be the one that it asked for.
    pub stream: StreamName,
    /// The live chat of that stream, which the token's room may name otherwise.
    pub chat: RoomName,
    /// What its right to play ends with.
    pub access: ViewerAccess,
}

impl Viewing {
    /// Adds it to a token. `None`: there is no API key, or no randomness.
    #[must_use]
    pub fn seal_into(&self, keys: &Keys, api_key: Option<&str>, mut token: Token) -> Option<Token> {
        let text = serde_json::to_string(self).ok()?;
        let sealed = stream_keys::seal(keys, api_key.unwrap_or_default(), PURPOSE, &text)?;
        token.other.insert(VIEWING_CLAIM.to_owned(), sealed.into());
        Some(token)
    }

    /// The viewing that a token has. Those of releases before 0.4.0 have none.
    #[must_use]
    pub fn of(keys: &Keys, claims: &Claims) -> Option<Self> {
        let sealed = claims.token.other.get(VIEWING_CLAIM)?.as_str()?;
        let viewing: Self =
            serde_json::from_str(&stream_keys::open(keys, PURPOSE, sealed)?).ok()?;
        // An application can seal anything with its own secret.
        (claims.reaches(viewing.chat.as_str()) && claims.reaches(viewing.stream.as_str()))
            .then_some(viewing)
    }
}

/// Makes a pass end with a broadcast.
#[must_use]
pub fn bind_to_broadcast(mut token: Token, egress: &EgressId) -> Token {
    token.other.insert(BROADCAST_CLAIM.to_owned(), egress.as_str().into());
    token
}

/// The broadcast that a pass ends with, if there is one.
#[must_use]
pub fn broadcast_of(claims: &Claims) -> Option<EgressId> {
    let is_pass = claims.token.flag(WATCHES_CLAIM);
    // In a back end's own tokens, a claim of this name may mean anything.
    let claim = claims.token.other.get(BROADCAST_CLAIM).filter(|_| is_pass)?;
    claim.as_str().map(EgressId::from)
}
