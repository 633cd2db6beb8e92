//! The data of a custom message, which is bytes or text.
//!
//! ProtoJSON writes bytes in base64, and would garble or refuse an application's text. With
//! `is_text`, JSON therefore has the data as it is. Stored messages have only bytes, so text is
//! stored behind a mark that no text can begin with.

use pbjson::private::{
    BytesDeserialize,
    base64::{Engine as _, engine::general_purpose::STANDARD},
};
use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{self, value::StrDeserializer},
};

use crate::Custom;

/// The byte 0xff does not occur in UTF-8 (RFC 3629, section 1).
const TEXT_MARK: &[u8] = b"\xfftext\xff";

impl Custom {
    /// The message of stored data.
    #[must_use]
    pub fn from_stored(kind: String, stored: &[u8], summary: String) -> Self {
        let text = marked_text(stored);
        let data = text.unwrap_or(stored).to_vec().into();
        Self { kind, data, summary, is_text: text.is_some() }
    }

    /// Whether the data is binary, and would be read back as a marked text.
    #[must_use]
    pub fn imitates_text(&self) -> bool {
        self.text().is_none() && marked_text(&self.data).is_some()
    }

    /// The data as a message stores it. Refuse data that [imitates text](Self::imitates_text).
    #[must_use]
    pub fn stored_data(&self) -> Vec<u8> {
        let mark = if self.text().is_some() { TEXT_MARK } else { &[] };
        [mark, &self.data].concat()
    }

    fn text(&self) -> Option<&str> {
        self.is_text.then(|| str::from_utf8(&self.data).ok()).flatten()
    }
}

/// The text in stored data, if it is one.
fn marked_text(stored: &[u8]) -> Option<&[u8]> {
    stored.strip_prefix(TEXT_MARK).filter(|rest| str::from_utf8(rest).is_ok())
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
#[serde(expecting = "struct stoa.im.v1.Custom")]
struct CustomJson {
    #[serde(skip_serializing_if = "String::is_empty")]
    kind: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    data: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    summary: String,
    #[serde(alias = "is_text", skip_serializing_if = "std::ops::Not::not")]
    is_text: bool,
}

impl Serialize for Custom {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let text = self.text();
        let json = CustomJson {
            kind: self.kind.clone(),
            data: text.map_or_else(|| STANDARD.encode(&self.data), str::to_owned),
            summary: self.summary.clone(),
            is_text: text.is_some(),
        };
        json.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Custom {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let CustomJson { kind, data, summary, is_text } = CustomJson::deserialize(deserializer)?;
        let data = if is_text { data.into_bytes() } else { from_base64(&data)? };
        Ok(Self { kind, data: data.into(), summary, is_text })
    }
}

fn from_base64<E: de::Error>(data: &str) -> Result<Vec<u8>, E> {
    let decoded = BytesDeserialize::<Vec<u8>>::deserialize(StrDeserializer::<E>::new(data));
    decoded.map(|bytes| bytes.0).map_err(|_not_base64| {
        E::custom("`data` is not base64: encode it, or set `isText` to true")
    })
}
