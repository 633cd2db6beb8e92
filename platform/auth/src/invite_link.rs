//! The token of an invite link. It joins no room: each bearer exchanges it for a token of their
//! own.
//!
//! Nothing is stored of a link, so that `stoa invite` needs no running node. All links of one role
//! have the same identity, and are revoked together like the tokens of a participant.

use aws_lc_rs::digest::{Context, SHA256};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use proto::{
    id::{Identity, RoomName},
    room::command::RevokedTokens,
};
use serde_json::Value;

use crate::{Claims, LEEWAY_S, Token, VideoGrant};

/// The longest life of a link, in seconds. A revocation is kept no longer.
pub const VALID_S_MAX: u64 = 30 * 86_400;
/// The life of a link whose maker does not say, in seconds.
pub const VALID_S_DEFAULT: u64 = 86_400;
/// The life of a bearer's own token, which is refreshed during the call.
const TOKEN_VALID_S: u64 = 6 * 3_600;

/// The claim of a link: the name of its [`Role`].
const ROLE_CLAIM: &str = "inviteLink";
/// The claim of a host who came by a link: when that link expires.
const LINK_EXPIRY_CLAIM: &str = "inviteLinkExp";
/// The claim of a link into an owned room: its title, which pages show in place of its name.
const TITLE_CLAIM: &str = "roomTitle";

/// What a link makes of its bearers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Ordinary participants.
    Guest,
    /// Participants with `roomAdmin`.
    Host,
}

impl Role {
    /// The role of this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        [Self::Guest, Self::Host].into_iter().find(|role| role.name() == name)
    }

    /// The role of a link; `None` for any other token.
    #[must_use]
    pub fn of(claims: &Claims) -> Option<Self> {
        let role = Self::named(claims.token.other.get(ROLE_CLAIM)?.as_str()?)?;
        // With another identity, or without a date, it would escape revocation.
        let is_revocable =
            claims.identity == Some(role.link_identity()) && claims.token.issued_at_s().is_some();
        is_revocable.then_some(role)
    }

    /// Its name in requests and claims.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Guest => "guest",
            Self::Host => "host",
        }
    }

    /// The identity under which its links are revoked.
    #[must_use]
    pub fn link_identity(self) -> Identity {
        format!("stoa:{}-link", self.name()).into()
    }

    /// The token of a link. Times are in seconds since the Unix epoch.
    #[must_use]
    pub fn link(self, room: &str, issued_at_s: u64, expires_at_s: u64) -> Token {
        Token {
            sub: self.link_identity().to_string(),
            nbf: Some(issued_at_s),
            exp: Some(expires_at_s),
            video: Some(VideoGrant { room: Some(room.to_owned()), ..VideoGrant::default() }),
            other: [(ROLE_CLAIM.to_owned(), self.name().into())].into(),
            ..Token::default()
        }
    }

    /// The identity of a bearer. A device that keeps its secret keeps its identity, and the others,
    /// who see the identity, cannot take it.
    #[must_use]
    pub fn bearer_identity(self, room: &RoomName, device: &str) -> Identity {
        format!("{}-{:.20}", self.name(), pseudonym(room, device)).into()
    }

    /// The token of a bearer of `link`, whose earlier tokens are `revoked`.
    #[must_use]
    pub fn bearer_token(
        self,
        link: &Claims,
        room: &RoomName,
        identity: &Identity,
        revoked: RevokedTokens,
        now_s: u64,
    ) -> Token {
        self.token(link.expires_at_s, room, identity, revoked, now_s)
    }

    fn token(
        self,
        link_expires_at_s: u64,
        room: &RoomName,
        identity: &Identity,
        revoked: RevokedTokens,
        now_s: u64,
    ) -> Token {
        let mut token = Token::join(identity.as_str(), room.as_str(), now_s + TOKEN_VALID_S);
        // A removal spares the tokens of the last minute, so this one is dated back by that.
        let after_removal_s = revoked.issued_before_s.min(now_s + 1);
        token.nbf = Some(now_s.saturating_sub(LEEWAY_S + 1).max(after_removal_s));

        let video = token.video.get_or_insert_default();
        video.can_update_own_metadata = Some(true);
        if self == Self::Host {
            video.room_admin = Some(true);
            token.other.insert(LINK_EXPIRY_CLAIM.to_owned(), link_expires_at_s.into());
        }
        token
    }
}

/// What stands for a device or an account in one room, in base64url.
fn pseudonym(room: &RoomName, bearer: &str) -> String {
    let mut hash = Context::new(&SHA256);
    hash.update(&[room.as_str().as_bytes(), bearer.as_bytes()].join(&0xff));
    URL_SAFE_NO_PAD.encode(hash.finish())
}

/// The token of a room's owner, who counts as the bearer of a hosts' link of the longest life.
#[must_use]
pub fn owner_token(room: &RoomName, owner: &Identity, revoked: RevokedTokens, now_s: u64) -> Token {
    Role::Host.token(now_s + VALID_S_MAX, room, owner, revoked, now_s)
}

/// The token of a link with the title of its room, if that has one.
#[must_use]
pub fn with_title(mut link: Token, title: Option<&str>) -> Token {
    link.other.extend(title.map(|title| (TITLE_CLAIM.to_owned(), title.into())));
    link
}

/// Whether a host came by a link or is a co-host, and so has `roomAdmin` from no back end.
#[must_use]
pub fn came_by_link(host: &Claims) -> bool {
    host.token.other.contains_key(LINK_EXPIRY_CLAIM) || host.is_co_host()
}

/// Until when the links that a caller makes may last. A participant's links end with its own right
/// to enter. The token of a link's host counts only in the call, or links and tokens could prolong
/// each other unseen.
#[must_use]
pub fn latest_expiry_s(maker: &Claims, is_in_call: bool) -> u64 {
    if !maker.grant.room_join {
        return u64::MAX;
    }
    let of_own_link = maker.token.other.get(LINK_EXPIRY_CLAIM).and_then(Value::as_u64);
    match of_own_link {
        Some(link_s) if is_in_call => link_s.max(maker.expires_at_s),
        Some(link_s) => link_s,
        None => maker.expires_at_s,
    }
}
