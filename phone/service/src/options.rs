//! What trunks, rules and requests say about a call. The same functions check them when they are
//! stored, and read them when a call begins.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use cluster_http::Error;
use live_core::phone_protocol::PhoneCodec;
use livekit_protocol as pb;
use phone_core::{
    message::Headers,
    sdp::{Encryption, MediaPolicy},
};

pub(crate) const PIN_KEYS_MAX: usize = 16;
const RINGS_FOR: Duration = Duration::from_mins(3);
/// The longest that anything rings.
const RINGS_FOR_MAX: Duration = Duration::from_mins(10);
const MEDIA_TIMEOUT: Duration = Duration::from_secs(15);
/// Of the headers that one list adds to a message, which may have to fit into a datagram.
const HEADERS_BYTES_MAX: usize = 4_096;
const HEADER_VALUE_CHARS_MAX: usize = 512;
/// Those that make the dialog, in lower case. So do all of one letter.
const RESERVED_HEADERS: [&str; 17] = [
    "authorization",
    "call-id",
    "contact",
    "content-length",
    "content-type",
    "cseq",
    "from",
    "max-forwards",
    "proxy-authorization",
    "record-route",
    "refer-to",
    "require",
    "route",
    "session-expires",
    "supported",
    "to",
    "via",
];

/// The headers in which carriers name a call, in lower case, and LiveKit's attributes for them.
const CARRIER_ATTRIBUTES: [(&str, &str); 9] = [
    ("x-twilio-accountsid", "sip.twilio.accountSid"),
    ("x-twilio-callsid", "sip.twilio.callSid"),
    ("x-call_leg_id", "sip.telnyx.callLegID"),
    ("x-call_session_id", "sip.telnyx.callSessionID"),
    ("x-amzn-connectcontactid", "sip.amazon.contactId"),
    ("x-amzn-connectinitialcontactid", "sip.amazon.initialContactId"),
    ("x-amzn-sourceaccount", "sip.amazon.sourceAccount"),
    ("x-amzn-sourcearn", "sip.amazon.sourceArn"),
    ("x-amzn-targetarn", "sip.amazon.targetArn"),
];

/// The settings of one call. Each `with_*` lays those of a trunk, a rule or a request over them.
#[derive(Clone, Debug)]
pub(crate) struct CallOptions {
    pub(crate) media: MediaPolicy,
    pub(crate) media_timeout: Duration,
    pub(crate) rings_for: Duration,
    /// The response to an incoming call that has rung that long.
    pub(crate) unanswered_status: u16,
    pub(crate) lasts_max: Option<Duration>,
    /// For the INVITE, or for the response that answers it.
    pub(crate) headers: Headers,
    headers_to_attributes: BTreeMap<String, String>,
    attributes_to_headers: BTreeMap<String, String>,
    included: pb::SipHeaderOptions,
}

impl Default for CallOptions {
    fn default() -> Self {
        Self {
            media: MediaPolicy {
                codecs: PhoneCodec::ALL.to_vec(),
                encryption: Encryption::Disabled,
            },
            media_timeout: MEDIA_TIMEOUT,
            rings_for: RINGS_FOR,
            unanswered_status: 486,
            lasts_max: None,
            headers: Vec::new(),
            headers_to_attributes: BTreeMap::new(),
            attributes_to_headers: BTreeMap::new(),
            included: pb::SipHeaderOptions::SipNoHeaders,
        }
    }
}

#[expect(deprecated, reason = "the SDKs still send media_encryption")]
impl CallOptions {
    pub(crate) fn of_inbound_trunk(trunk: &pb::SipInboundTrunkInfo) -> Result<Self, Error> {
        let mut options = Self::default()
            .with_media(trunk.media.as_ref(), trunk.media_encryption)?
            .with_headers(&trunk.headers, trunk.include_headers)?
            .with_mappings(&trunk.headers_to_attributes, &trunk.attributes_to_headers)?
            .with_times(trunk.ringing_timeout, trunk.max_call_duration)?;
        match u16::try_from(trunk.ringing_timeout_status) {
            Ok(0) => {}
            Ok(status @ 400..700) => options.unanswered_status = status,
            _ => return Err(Error::field("ringing_timeout_status", "must be 400 to 699")),
        }
        Ok(options)
    }

    pub(crate) fn of_outbound_trunk(trunk: &pb::SipOutboundTrunkInfo) -> Result<Self, Error> {
        Self::default()
            .with_media(trunk.media.as_ref(), trunk.media_encryption)?
            .with_headers(&trunk.headers, trunk.include_headers)?
            .with_mappings(&trunk.headers_to_attributes, &trunk.attributes_to_headers)
    }

    pub(crate) fn with_rule(self, rule: &pb::SipDispatchRuleInfo) -> Result<Self, Error> {
        self.with_media(rule.media.as_ref(), rule.media_encryption)
    }

    pub(crate) fn with_request(
        self,
        request: &pb::CreateSipParticipantRequest,
    ) -> Result<Self, Error> {
        self.with_media(request.media.as_ref(), request.media_encryption)?
            .with_headers(&request.headers, request.include_headers)?
            .with_times(request.ringing_timeout, request.max_call_duration)
    }

    fn with_media(
        mut self,
        config: Option<&pb::SipMediaConfig>,
        older: i32,
    ) -> Result<Self, Error> {
        let encryption =
            config.and_then(|it| it.encryption).or_else(|| (older != 0).then_some(older));
        self.media.encryption = match encryption.map(pb::SipMediaEncryption::try_from) {
            None => self.media.encryption,
            Some(Ok(pb::SipMediaEncryption::SipMediaEncryptDisable)) => Encryption::Disabled,
            Some(Ok(pb::SipMediaEncryption::SipMediaEncryptAllow)) => Encryption::Allowed,
            Some(Ok(pb::SipMediaEncryption::SipMediaEncryptRequire)) => Encryption::Required,
            Some(Err(_)) => return Err(Error::field("media.encryption", "is unknown")),
        };
        let Some(config) = config else { return Ok(self) };

        let mut codecs = Vec::new();
        let others = if config.only_listed_codecs { &[][..] } else { &self.media.codecs };
        let listed: Vec<PhoneCodec> =
            config.codecs.iter().map(codec_of).collect::<Result<_, _>>()?;
        for codec in listed.iter().chain(others) {
            if !codecs.contains(codec) {
                codecs.push(*codec);
            }
        }
        if codecs.is_empty() {
            return Err(Error::field(
                "media.codecs",
                "is empty, although only_listed_codecs is set",
            ));
        }
        self.media.codecs = codecs;
        self.media_timeout =
            duration("media.media_timeout", config.media_timeout)?.unwrap_or(self.media_timeout);
        Ok(self)
    }

    fn with_headers(
        mut self,
        headers: &HashMap<String, String>,
        included: i32,
    ) -> Result<Self, Error> {
        let added = checked_headers(headers)?;
        self.headers
            .retain(|(name, _)| !added.iter().any(|(other, _)| other.eq_ignore_ascii_case(name)));
        self.headers.extend(added);
        let included = pb::SipHeaderOptions::try_from(included);
        self.included =
            self.included.max(included.map_err(|_| Error::field("include_headers", "is unknown"))?);
        Ok(self)
    }

    fn with_mappings(
        mut self,
        to_attributes: &HashMap<String, String>,
        to_headers: &HashMap<String, String>,
    ) -> Result<Self, Error> {
        self.headers_to_attributes = to_attributes.clone().into_iter().collect();
        self.attributes_to_headers = to_headers.clone().into_iter().collect();
        self.attributes_to_headers
            .values()
            .try_for_each(|name| check_name("attributes_to_headers", name))?;
        Ok(self)
    }

    fn with_times(
        mut self,
        ringing: Option<pbjson_types::Duration>,
        lasting: Option<pbjson_types::Duration>,
    ) -> Result<Self, Error> {
        self.rings_for = ringing_timeout(ringing)?.unwrap_or(self.rings_for);
        self.lasts_max = duration("max_call_duration", lasting)?.or(self.lasts_max);
        Ok(self)
    }

    /// The attributes that the headers of an INVITE, or of its answer, give the participant.
    pub(crate) fn attributes_of(&self, headers: &[(String, String)]) -> BTreeMap<String, String> {
        let mut attributes = BTreeMap::new();
        for (name, value) in headers {
            let name = name.to_ascii_lowercase();
            let is_included = match self.included {
                pb::SipHeaderOptions::SipNoHeaders => false,
                pb::SipHeaderOptions::SipXHeaders => name.starts_with("x-"),
                pb::SipHeaderOptions::SipAllHeaders => !is_secret_header(&name),
            };
            let mapped =
                self.headers_to_attributes.iter().filter(|(of, _)| of.eq_ignore_ascii_case(&name));
            let keys = mapped
                .map(|(_, key)| key.clone())
                .chain(is_included.then(|| format!("sip.h.{name}")));
            let value = public_value(&name, value);
            attributes.extend(keys.map(|key| (key, value.clone())));
        }
        attributes
    }

    /// The headers that a participant's attributes give our answer, BYE and REFER.
    pub(crate) fn headers_of(&self, attributes: &BTreeMap<String, String>) -> Headers {
        let header = |(key, name): (&String, &String)| {
            let printable = attributes.get(key)?.chars().filter(|c| !c.is_control());
            Some((name.clone(), printable.take(HEADER_VALUE_CHARS_MAX).collect()))
        };
        self.attributes_to_headers.iter().filter_map(header).collect()
    }
}

/// The attributes that carriers' own headers give, without a setting of the trunk.
pub(crate) fn carrier_attributes(headers: &[(String, String)]) -> BTreeMap<String, String> {
    let attribute = |(name, value): &(String, String)| {
        let (_, key) = CARRIER_ATTRIBUTES.iter().find(|(of, _)| of.eq_ignore_ascii_case(name))?;
        Some(((*key).to_owned(), value.chars().take(HEADER_VALUE_CHARS_MAX).collect()))
    };
    headers.iter().filter_map(attribute).collect()
}

/// Whether a header would let the room guess the trunk's password, or speak in the dialog. Its name
/// is in lower case.
pub(crate) fn is_secret_header(name: &str) -> bool {
    name.ends_with("authorization") || name == "via"
}

/// The value of a header without the dialog's tags. Its name is in lower case.
pub(crate) fn public_value(name: &str, value: &str) -> String {
    if !matches!(name, "from" | "to") {
        return value.to_owned();
    }
    let parts = phone_core::address::split(value, ';');
    parts.filter(|part| !part.to_ascii_lowercase().starts_with("tag")).collect::<Vec<_>>().join(";")
}

fn codec_of(wanted: &pb::SipCodec) -> Result<PhoneCodec, Error> {
    let name = wanted.name.split('/').next().unwrap_or_default();
    let codec = PhoneCodec::ALL.into_iter().find(|codec| codec.name().eq_ignore_ascii_case(name));
    let codec =
        codec.filter(|codec| [0, codec.clock_hz(), codec.sample_hz()].contains(&wanted.rate));
    codec.ok_or_else(|| {
        Error::field("media.codecs", "may have opus, G722, PCMU and PCMA, at their own rates")
    })
}

/// Zero counts as unset.
fn duration(field: &str, given: Option<pbjson_types::Duration>) -> Result<Option<Duration>, Error> {
    let Some(given) = given else { return Ok(None) };
    let parts = u32::try_from(given.seconds).ok().zip(u32::try_from(given.nanos).ok());
    let (seconds, nanos) = parts.ok_or_else(|| Error::field(field, "is negative or too long"))?;
    Ok(Some(Duration::new(seconds.into(), nanos)).filter(|it| !it.is_zero()))
}

pub(crate) fn ringing_timeout(
    given: Option<pbjson_types::Duration>,
) -> Result<Option<Duration>, Error> {
    match duration("ringing_timeout", given)? {
        Some(long) if long > RINGS_FOR_MAX => {
            Err(Error::field("ringing_timeout", "is at most 10 minutes"))
        }
        timeout => Ok(timeout),
    }
}

/// The field `headers`, sorted by name.
pub(crate) fn checked_headers(given: &HashMap<String, String>) -> Result<Headers, Error> {
    let mut headers: Headers = given.clone().into_iter().collect();
    headers.sort();
    for (name, value) in &headers {
        check_name("headers", name)?;
        if value.contains(char::is_control) {
            return Err(Error::field(
                "headers",
                format!("the value of {name} has a line break or another control character"),
            ));
        }
    }
    if headers.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>()
        > HEADERS_BYTES_MAX
    {
        return Err(Error::field("headers", format!("may have {HEADERS_BYTES_MAX} bytes")));
    }
    Ok(headers)
}

fn check_name(field: &str, name: &str) -> Result<(), Error> {
    let is_token = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    if !is_token || !(2..=64).contains(&name.len()) {
        Err(Error::field(field, "the name of a header has 2 to 64 letters, digits and dashes"))
    } else if RESERVED_HEADERS.contains(&name.to_ascii_lowercase().as_str()) {
        Err(Error::field(field, format!("{name} belongs to the dialog, and cannot be set")))
    } else {
        Ok(())
    }
}
