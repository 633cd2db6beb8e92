//! The API keys and the operator behind a token, with which all ends that its requests make.
//!
//! Stoa signs the tokens of operators and of rooms' owners with whichever API key may. That key is
//! not their maker. But whoever has a key can write any claim, so a token is believed to have other
//! makers than its signer only if Stoa has *vouched* for them, with a MAC under the cluster's seed.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use platform_auth::{
    Claims, KeyGrant, Token,
    lineage::OperatorSource,
    secret::{Secret, Secrets},
};
use proto::{id::RoomName, link_keys::LinkMaker};
use state_machine::endings::{Maker, Provenance};

use super::Authenticator;

/// The claim with a provenance as text, the [`claimed_grants`] and the MAC, between dots.
pub(super) const VOUCHER_CLAIM: &str = "stoaMakers";
/// The claim with the makers of the URL for which a viewer has got the token. It needs no voucher,
/// because they count beside the signer and so can only end the token sooner.
pub(super) const URL_MAKERS_CLAIM: &str = "stoaUrlMakers";
/// A longer list of makers is not Stoa's, and would only fill the log.
const CLAIMED_MAKERS_BYTES_MAX: usize = 1024;
const PURPOSE: &str = "makers of a token";
/// The claims that reach beyond a token's room.
const WIDE_CLAIMS: [&str; 5] = ["im", "imAdmin", "nodeAdmin", "library", "sip"];
/// A longer name in a lineage is no operator's, and would only fill the log.
const NAME_BYTES_MAX: usize = 256;

impl Authenticator {
    /// The makers behind a verified token.
    #[must_use]
    pub fn provenance(&self, claims: &Claims) -> Provenance {
        if let Some(vouched) = self.vouched_provenance(&claims.token) {
            return vouched;
        }
        // The key of an ingress stands in for a token, and ends with its ingress.
        if claims.key.is_empty() {
            return Provenance::default();
        }

        let lineage = claims.token.lineage().unwrap_or_default();
        let key = lineage.key.filter(|key| key.name().len() <= NAME_BYTES_MAX);
        let operator = lineage.operator.filter(|operator| operator.name.len() <= NAME_BYTES_MAX);
        let sources = [
            key.map(|key| Maker::Key(key.name().to_owned())),
            operator.map(|it| Maker::Operator { name: it.name, since_s: it.since_s }),
        ];
        let with_signer = claimed_makers(&claims.token).with(Maker::Key(claims.key.clone()));
        sources.into_iter().flatten().fold(with_signer, Provenance::with)
    }

    /// With whom the signed URLs end that a verified token asks for: its operator, or else its key.
    #[must_use]
    pub fn link_maker(&self, claims: &Claims) -> LinkMaker {
        let is_vouched = |operator: &OperatorSource| {
            let maker = Maker::Operator { name: operator.name.clone(), since_s: operator.since_s };
            self.vouched_provenance(&claims.token).is_some_and(|makers| makers.contains(&maker))
        };
        match claims.token.lineage().and_then(|lineage| lineage.operator).filter(is_vouched) {
            Some(operator) => LinkMaker::Operator(operator.name),
            None => LinkMaker::Key(claims.key.clone()),
        }
    }

    /// Has a finished token that Stoa is about to sign end with these makers, and no others. While
    /// the cluster has no seed, its signer counts too.
    #[must_use]
    pub fn vouch(&self, mut token: Token, provenance: &Provenance) -> Token {
        if let Some(seed) = self.seed() {
            let text = format!("{}.{}", provenance_to_text(provenance), claimed_grants(&token));
            let mac = seed.mac(PURPOSE, &[&vouched_facts(&token), text.as_bytes()]);
            let voucher = format!("{text}.{}", URL_SAFE_NO_PAD.encode(mac));
            token.other.insert(VOUCHER_CLAIM.to_owned(), voucher.into());
        }
        token
    }

    /// Has a finished token that is made for a `caller` end with the caller's makers.
    #[must_use]
    pub fn vouch_as(&self, token: Token, caller: &Claims) -> Token {
        // Otherwise the caller's key signs, and the lineage has the other makers.
        match self.vouched_provenance(&caller.token) {
            Some(provenance) => self.vouch(token, &provenance),
            None => token,
        }
    }

    fn vouched_provenance(&self, token: &Token) -> Option<Provenance> {
        let (text, mac) = token.other.get(VOUCHER_CLAIM)?.as_str()?.rsplit_once('.')?;
        let mac = URL_SAFE_NO_PAD.decode(mac).ok()?;
        let seed = Secrets { current: self.seed()?, earlier: Vec::new() };
        let is_genuine = seed.verify(PURPOSE, &[&vouched_facts(token), text.as_bytes()], &mac);

        // A move or a refresh may take grants away, but whoever adds one is a maker.
        let (provenance, grants) = text.split_once('.')?;
        let added_grants = claimed_grants(token) & !grants.parse::<u32>().ok()?;
        (is_genuine && added_grants == 0).then(|| provenance_from_text(provenance)).flatten()
    }

    /// Only `nodeAdmin` reads it, in a backup, and that right can make keys anyway.
    fn seed(&self) -> Option<Secret> {
        self.log.state().api_keys.vault().map(|vault| Secret::from(vault.seed))
    }
}

/// Has a viewer's token end with the makers of the URL for which it is given.
#[must_use]
pub fn with_url_makers(mut token: Token, makers: &Provenance) -> Token {
    if !makers.is_empty() {
        token.other.insert(URL_MAKERS_CLAIM.to_owned(), provenance_to_text(makers).into());
    }
    token
}

/// The makers that a token names without proof, which count beside its signer. Those of its voucher
/// are among them, because a new seed or a move to another meeting voids the voucher's MAC.
fn claimed_makers(token: &Token) -> Provenance {
    let read = |name: &str| {
        let text = token.other.get(name)?.as_str()?.split('.').next()?;
        (text.len() <= CLAIMED_MAKERS_BYTES_MAX).then(|| provenance_from_text(text)).flatten()
    };
    [URL_MAKERS_CLAIM, VOUCHER_CLAIM]
        .into_iter()
        .filter_map(read)
        .fold(Provenance::default(), Provenance::and)
}

/// What a voucher is bound to, so that it is worthless in a token for anything else. A refresh, and
/// a move within the meeting, change none of it.
fn vouched_facts(token: &Token) -> Vec<u8> {
    let room = token.video.as_ref().and_then(|video| video.room.as_deref()).map(RoomName::from);
    let mut facts = vec![token.sub.as_str(), room.as_ref().map_or("", RoomName::main_room)];
    facts.extend(WIDE_CLAIMS.into_iter().filter(|claim| token.other.contains_key(*claim)));

    // The grants of a participant hold only in its room. Those of other tokens reach further.
    if token.video.as_ref().is_some_and(|video| video.room_join == Some(true)) {
        facts.push("participant");
    }
    state_machine::key(&facts)
}

/// A bit for each grant that the token claims, by its place in [`KeyGrant::ALL`].
fn claimed_grants(token: &Token) -> u32 {
    let grants = KeyGrant::ALL.into_iter().enumerate();
    grants.map(|(place, grant)| u32::from(grant.is_claimed_by(token)) << place).sum()
}

/// A provenance as it stands in a token or a URL.
#[must_use]
pub fn provenance_to_text(provenance: &Provenance) -> String {
    URL_SAFE_NO_PAD.encode(provenance.to_bytes())
}

/// Reads [that text](provenance_to_text), whose signature the caller has checked.
#[must_use]
pub fn provenance_from_text(text: &str) -> Option<Provenance> {
    Provenance::from_bytes(&URL_SAFE_NO_PAD.decode(text).ok()?)
}
