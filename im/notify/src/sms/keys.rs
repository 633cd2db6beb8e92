//! What rows hold instead of numbers, texts and codes: MACs and sealed values under `sms.secret`.
//!
//! Stored values depend on the names of the purposes.

use std::{collections::BTreeMap, net::IpAddr};

use platform_auth::secret::Secret;
use proto::error::{ErrorCode, NodeError};
use serde::{Deserialize, Serialize};
use state_chat::sms::{
    Digest, Recipient,
    codes::{Proof, Purpose},
    phones::NewPhone,
};

use crate::sms::number::{self, PhoneNumber};

const SEALED_NUMBER: &str = "sms number";
const SEALED_CONTENT: &str = "sms content";

/// The sealed part of a message.
#[derive(Serialize, Deserialize)]
pub(crate) struct Content {
    /// In E.164.
    pub(crate) to: String,
    /// With its signature.
    pub(crate) text: String,
    pub(crate) signature: String,
    /// What a call speaks; empty for an SMS.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) language: String,
    pub(crate) parameters: Vec<String>,
    /// The carriers' own ids of the template.
    pub(crate) carrier_ids: BTreeMap<String, String>,
}

pub(crate) struct Keys(Secret);

impl Keys {
    pub(crate) fn new(secret: &str) -> Self {
        Self(Secret::from(secret))
    }

    /// Chooses among the values that `sms.secret` has had, the oldest first. Rows are looked up by
    /// MACs, so the secret cannot change: it is the one with the `stored` fingerprint, or else the
    /// oldest.
    pub(crate) fn lasting(kept: &[String], stored: Option<Digest>) -> Option<Self> {
        let matching = kept.iter().find(|secret| Some(Self::new(secret).fingerprint()) == stored);
        matching.or_else(|| kept.first()).map(|secret| Self::new(secret))
    }

    pub(crate) fn digest(&self, purpose: &str, parts: &[&[u8]]) -> Digest {
        Digest(self.0.mac(purpose, parts).first_chunk().copied().unwrap_or_default())
    }

    /// Tells one secret from another.
    pub(crate) fn fingerprint(&self) -> Digest {
        self.digest("sms fingerprint", &[])
    }

    pub(crate) fn number(&self, number: &PhoneNumber) -> Digest {
        self.digest("sms number", &[number.stored_e164().as_bytes()])
    }

    /// Of a number in any notation.
    pub(crate) fn suffix(&self, number: &str) -> Option<Digest> {
        Some(self.digest("sms suffix", &[number::suffix(number)?.as_bytes()]))
    }

    pub(crate) fn prefix(&self, number: &PhoneNumber) -> Digest {
        self.digest("sms prefix", &[number.prefix().as_bytes()])
    }

    pub(crate) fn network(&self, network: IpAddr) -> Digest {
        self.digest("sms network", &[network.to_string().as_bytes()])
    }

    pub(crate) fn recipient(&self, number: &PhoneNumber) -> Recipient {
        let suffix = self.suffix(&number.e164()).unwrap_or_default();
        Recipient { number: self.number(number), suffix, country: number.country() }
    }

    /// A code for a number and a purpose, in the hands of a device or an account.
    pub(crate) fn proof(
        &self,
        number: Digest,
        purpose: Purpose,
        requester: &str,
        code: &str,
    ) -> Proof {
        let requester = self.digest("sms requester", &[&number.0, requester.as_bytes()]);
        let code = self.digest("sms code", &[&requester.0, &[purpose as u8], code.as_bytes()]);
        Proof { requester, code }
    }

    pub(crate) fn new_phone(&self, phone: &PhoneNumber) -> Result<NewPhone, NodeError> {
        let Recipient { number, suffix, .. } = self.recipient(phone);
        Ok(NewPhone {
            number,
            suffix,
            sealed: self.seal_number(phone)?,
            secret: self.fingerprint(),
        })
    }

    pub(crate) fn seal_number(&self, number: &PhoneNumber) -> Result<Vec<u8>, NodeError> {
        Ok(self
            .0
            .seal(SEALED_NUMBER, number.stored_e164().as_bytes())
            .ok_or(ErrorCode::Internal)?)
    }

    pub(crate) fn open_number(&self, sealed: &[u8]) -> Option<PhoneNumber> {
        PhoneNumber::from_stored(str::from_utf8(&self.0.open(SEALED_NUMBER, sealed)?).ok()?)
    }

    pub(crate) fn seal(&self, content: &Content) -> Result<Vec<u8>, NodeError> {
        let json = serde_json::to_vec(content).map_err(|_| ErrorCode::Internal)?;
        Ok(self.0.seal(SEALED_CONTENT, &json).ok_or(ErrorCode::Internal)?)
    }

    pub(crate) fn open(&self, sealed: &[u8]) -> Option<Content> {
        serde_json::from_slice(&self.0.open(SEALED_CONTENT, sealed)?).ok()
    }
}
