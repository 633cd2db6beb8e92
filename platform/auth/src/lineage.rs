//! What a token that Stoa has signed for a meeting was derived from. It ends with any of that.

use aws_lc_rs::hmac;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use proto::{
    id::{EgressId, Identity},
    im::{Account, AccountState, SessionId, UserId},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{Keys, Token};

/// The claim with a [`Lineage`].
pub(crate) const LINEAGE_CLAIM: &str = "stoaLineage";
/// The claim of a token that a move into a breakout room has made.
pub(crate) const BREAKOUT_CLAIM: &str = "stoaBreakout";
/// Most sources of a link. Each host who came by a link adds two: that link, and themselves.
pub const SOURCES_MAX: usize = 32;

/// The sources of a token. They are looked up in the meeting that it is for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Lineage {
    /// The cluster's last ending of anybody's rights when the token was made. Only later ones
    /// count against it, so no two clocks are compared.
    pub seen: LogTime,
    /// The removal of its bearer that a move into the meeting, or a knock, has overruled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overruled: Option<LogTime>,
    /// The people and links that it came through, the first one first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sources: Vec<Identity>,
    /// When the link that gave it expires, in seconds since the Unix epoch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link_exp: Option<u64>,
    /// When that link gave it, in the same unit. The token's own date is earlier by up to a
    /// minute.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub knocked_at: Option<u64>,
    /// The broadcast from whose audience its bearer was invited.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub broadcast: Option<EgressId>,
    /// The operator who made the first link in the console, or acted in an account's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operator: Option<OperatorSource>,
    /// The API key of the chat token that was exchanged for it. That key need not have the grants
    /// of rooms, so another one may sign.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<KeySource>,
    /// The account under whose verified name the bearer has knocked. It is not passed on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<AccountSource>,
}

/// An account as the source of a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountSource {
    /// The account's id.
    pub user: UserId,
    /// The login that asked for the token. `None`: a back end's token did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<SessionId>,
    /// The account's epoch at that time.
    pub epoch: u32,
}

impl AccountSource {
    /// Whether the source still holds in the present row of its account. A login outlasts its own
    /// change of the password, which begins a new epoch.
    #[must_use]
    pub fn holds_in(&self, account: &Account) -> bool {
        let is_current = self
            .login
            .map_or(account.epoch == self.epoch, |login| account.sessions.contains(&login));
        account.state == AccountState::Active && is_current
    }
}

/// An API key with its secret, as the source of a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeySource {
    name: String,
    /// Changes with the secret, unless a stored key is rotated.
    fingerprint: String,
}

impl KeySource {
    /// The key's name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }
}

impl Keys {
    /// The configured key with this name, as a source.
    #[must_use]
    pub fn source(&self, name: &str) -> Option<KeySource> {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.lasting_secret(name)?.as_bytes());
        let tag = hmac::sign(&key, b"stoa fingerprint of an API key");
        let fingerprint = URL_SAFE_NO_PAD.encode(tag.as_ref().first_chunk::<9>()?);
        Some(KeySource { name: name.to_owned(), fingerprint })
    }

    /// Whether that key is still configured, with the same secret.
    #[must_use]
    pub fn has_source(&self, source: &KeySource) -> bool {
        self.source(&source.name).as_ref() == Some(source)
    }
}

/// An operator as the source of a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct OperatorSource {
    /// The operator's name.
    pub name: String,
    /// When the operator had the rights, in seconds since the Unix epoch.
    pub since_s: u64,
}

impl Token {
    /// `None` for the token of a back end, and for those that 0.3.0 has derived.
    #[must_use]
    pub fn lineage(&self) -> Option<Lineage> {
        Lineage::deserialize(self.other.get(LINEAGE_CLAIM)?).ok()
    }

    /// The same token with this lineage.
    #[must_use]
    pub fn with_lineage(mut self, lineage: &Lineage) -> Self {
        self.set_lineage(lineage);
        self
    }

    /// Whether a move into a breakout room has made it.
    #[must_use]
    pub fn is_of_breakout_visit(&self) -> bool {
        self.flag(BREAKOUT_CLAIM)
    }

    /// The token of somebody who is moved at `moved_at_s` into a meeting that has `removed` them.
    /// It still ends with its sources. It only joins, because its new date would also revive
    /// whatever else was revoked by date, such as the access to a chat account.
    #[must_use]
    pub fn readmitted(&self, moved_at_s: u64, removed: Option<LogTime>) -> Self {
        let mut token = self.for_room_only();
        token.nbf = self.issued_at_s().max(Some(moved_at_s));
        if let Some(lineage) = self.lineage() {
            token.set_lineage(&Lineage { overruled: removed, ..lineage });
        }
        token
    }

    /// Notes a move within its meeting, or to another. The lineage stays, for it may come back.
    pub(crate) fn note_move(&mut self, is_into_breakout: bool) {
        self.other.remove(BREAKOUT_CLAIM);
        if is_into_breakout {
            self.other.insert(BREAKOUT_CLAIM.to_owned(), true.into());
        }
    }

    fn set_lineage(&mut self, lineage: &Lineage) {
        // Texts and numbers always have a JSON form.
        let claim = serde_json::to_value(lineage).unwrap_or_default();
        self.other.insert(LINEAGE_CLAIM.to_owned(), claim);
    }
}
