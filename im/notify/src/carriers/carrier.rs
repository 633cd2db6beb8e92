//! A carrier whose configuration has been checked.

use std::{fmt, sync::Arc, time::Duration};

use crate::carriers::{
    CallbackError, CallbackRequest, CarrierConfig, ConfigError, Link, Protocol, Report, Reports,
    VoiceConfig,
    cmpp::{Cmpp, Version},
    config::is_url_safe,
    http::Api,
    link::{self, Endpoint},
    session::{Output, Session},
    smpp::Smpp,
    wire::Codec,
};

/// A checked carrier. It does no I/O until [`Carrier::connect`]. Cheap to clone.
#[derive(Clone)]
pub struct Carrier {
    config: Arc<CarrierConfig>,
    /// What `ca_file` held when the carrier was made.
    authorities: Arc<[u8]>,
    protocol: Protocol,
    transport: Transport,
}

#[derive(Clone)]
enum Transport {
    Socket(Arc<dyn Codec>, Endpoint),
    Http(Arc<Api>, reqwest::Client),
}

impl Carrier {
    /// Checks a configuration, and reads its `ca_file`.
    ///
    /// # Errors
    /// Names the carrier, the key and the cause.
    pub fn new(config: &CarrierConfig) -> Result<Self, ConfigError> {
        let protocol = check_common(config)?;
        // The transport reports a file that it cannot read.
        let authorities = std::fs::read(&config.ca_file).unwrap_or_default().into();
        let socket = |codec: Arc<dyn Codec>, scheme, port| {
            Endpoint::new(config, scheme, port).map(|endpoint| Transport::Socket(codec, endpoint))
        };
        let transport = match protocol {
            Protocol::Smpp => socket(Arc::new(Smpp::new(config)?), "smpp", 2775)?,
            Protocol::Cmpp2 => socket(Arc::new(Cmpp::new(config, Version::V2)?), "cmpp", 7890)?,
            Protocol::Cmpp3 => socket(Arc::new(Cmpp::new(config, Version::V3)?), "cmpp", 7890)?,
            Protocol::Twilio | Protocol::Kannel | Protocol::Http => {
                Transport::Http(Arc::new(Api::new(config)?), link::http_client(config)?)
            }
        };
        Ok(Self { config: Arc::new(config.clone()), authorities, protocol, transport })
    }

    /// Its name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.config.name
    }

    /// Its protocol.
    #[must_use]
    pub const fn protocol(&self) -> Protocol {
        self.protocol
    }

    /// Its settings and the contents of its `ca_file`, to tell whether a reload changes it.
    #[must_use]
    pub fn sources(&self) -> (&CarrierConfig, &[u8]) {
        (&self.config, &self.authorities)
    }

    /// Its settings.
    #[must_use]
    pub fn config(&self) -> &CarrierConfig {
        &self.config
    }

    /// Whether it reads texts out in calls, instead of sending them.
    #[must_use]
    pub fn makes_calls(&self) -> bool {
        self.config.makes_calls()
    }

    /// The parts that this carrier bills for a text, at least 1. A call is one part.
    #[must_use]
    pub fn count_parts(&self, text: &str) -> usize {
        match &self.transport {
            Transport::Socket(codec, _) => codec.count_parts(text),
            Transport::Http(api, _) => api.count_parts(text),
        }
    }

    /// Whether it will send receipts: SMPP and CMPP always, HTTP with a `callback_url`.
    #[must_use]
    pub fn sends_receipts(&self) -> bool {
        matches!(self.transport, Transport::Socket(..)) || !self.config.callback_url.is_empty()
    }

    /// Verifies and reads a `GET` or `POST` to this carrier's callback route. Answer it with a 2xx
    /// status once the reports are stored.
    ///
    /// # Errors
    /// [`CallbackError::Forged`] without the right token or signature, and for SMPP and CMPP;
    /// [`CallbackError::Malformed`] if it is authentic but holds no report.
    pub fn parse_callback(
        &self,
        request: &CallbackRequest<'_>,
    ) -> Result<Vec<Report>, CallbackError> {
        match &self.transport {
            Transport::Socket(..) => Err(CallbackError::Forged),
            Transport::Http(api, _) => api.parse_callback(request),
        }
    }

    /// The reports in a recording of what an SMPP or CMPP carrier sent on one connection, as a link
    /// would read them. For fuzzing, and for studying a capture.
    #[must_use]
    pub fn replay(&self, received: &[u8]) -> Vec<Report> {
        let Transport::Socket(codec, _) = &self.transport else { return Vec::new() };
        let mut session = Session::new(Arc::clone(codec), &self.config, 0);
        session.handle_connected(Duration::ZERO, jiff::Timestamp::UNIX_EPOCH);
        session.handle_bytes(Duration::ZERO, received);
        let report = |output| match output {
            Output::Report(_, report) => Some(report),
            _ => None,
        };
        std::iter::from_fn(|| session.poll(Duration::ZERO)).filter_map(report).collect()
    }

    /// Starts the link's task on the current runtime. It binds, and binds again, until
    /// [`Link::close`] or until the last clone of the link is dropped. The reports of HTTP
    /// carriers come through [`Carrier::parse_callback`] instead of the stream.
    #[must_use]
    pub fn connect(&self) -> (Link, Reports) {
        match self.transport.clone() {
            Transport::Socket(codec, endpoint) => {
                let session = Session::new(codec, &self.config, link::first_reference());
                link::spawn_socket(self.name(), session, endpoint)
            }
            Transport::Http(api, client) => link::spawn_http(&self.config, api, client),
        }
    }
}

impl fmt::Debug for Carrier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Carrier").field(&self.config).finish()
    }
}

fn check_common(config: &CarrierConfig) -> Result<Protocol, ConfigError> {
    let is_named = (1..=32).contains(&config.name.len()) && is_url_safe(&config.name);
    config.require(is_named, "name", "must have 1 to 32 letters, digits, - or _")?;
    let protocol = config.protocol.ok_or_else(|| {
        config.error("protocol", "is missing: smpp, cmpp2, cmpp3, twilio, kannel or http")
    })?;
    config.require(!config.url.trim().is_empty(), "url", "is missing")?;
    for (key, value, max) in [
        ("rate", config.rate, 100_000),
        ("window", config.window.into(), 256),
        ("timeout_s", config.timeout_s, 120),
        ("keepalive_s", config.keepalive_s, 600),
        ("rebind_s", config.rebind_s, 600),
    ] {
        config.require((1..=max).contains(&value), key, &format!("must be from 1 to {max}"))?;
    }
    let is_cmpp = matches!(protocol, Protocol::Cmpp2 | Protocol::Cmpp3);
    let is_socket = is_cmpp || protocol == Protocol::Smpp;
    let unset = CarrierConfig::default();
    for (key, applies, is_unset) in [
        ("smpp", protocol == Protocol::Smpp, config.smpp == unset.smpp),
        ("cmpp", is_cmpp, config.cmpp == unset.cmpp),
        ("http", protocol == Protocol::Http, config.http == unset.http),
        ("callback_url", !is_socket, config.callback_url.is_empty()),
        ("callback_secret", !is_socket, config.callback_secret.is_empty()),
    ] {
        let problem = format!("does not apply to the protocol {}", protocol.name());
        config.require(applies || is_unset, key, &problem)?;
    }
    check_voice(config, protocol)?;
    Ok(protocol)
}

fn check_voice(config: &CarrierConfig, protocol: Protocol) -> Result<(), ConfigError> {
    let CarrierConfig { voice, http, .. } = config;
    if !config.makes_calls() {
        for (key, is_unset) in [
            ("voice", *voice == VoiceConfig::default()),
            ("http.busy_states", http.busy_states.is_empty()),
            ("http.no_answer_states", http.no_answer_states.is_empty()),
            ("http.receipt_duration_field", http.receipt_duration_field.is_empty()),
        ] {
            config.require(is_unset, key, "needs channel = \"voice\"")?;
        }
        return Ok(());
    }

    let can_call = matches!(protocol, Protocol::Twilio | Protocol::Http);
    config.require(can_call, "channel", "can be voice only with the protocol twilio or http")?;

    let digits = config.sender.strip_prefix('+').unwrap_or_default();
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    let problem = "must be the number that calls come from, with + and its country code";
    config.require(is_number || protocol != Protocol::Twilio, "sender", problem)?;

    for (key, value, min, max) in [
        ("voice.repeat", voice.repeat.into(), 1, 5),
        ("voice.ring_s", voice.ring_s, 5, 600),
        ("voice.time_limit_s", voice.time_limit_s, 10, 600),
    ] {
        config.require(
            (min..=max).contains(&value),
            key,
            &format!("must be from {min} to {max}"),
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{Carrier, CarrierConfig, Protocol};

    #[test]
    fn a_replaced_ca_file_makes_another_carrier() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("ca.pem");
        let config = CarrierConfig {
            name: "smsc".into(),
            protocol: Some(Protocol::Smpp),
            url: "smpps://smsc.test:3550".into(),
            username: "stoa".into(),
            password: "secret".into(),
            sender: "Stoa".into(),
            ca_file: file.display().to_string(),
            ..CarrierConfig::default()
        };
        let with_new_authority = || {
            let made = rcgen::generate_simple_self_signed(["smsc.test".to_owned()]).unwrap();
            std::fs::write(&file, made.cert.pem()).unwrap();
            Carrier::new(&config).unwrap()
        };

        let (old, new) = (with_new_authority(), with_new_authority());
        assert!(old.sources() != new.sources());
        assert!(new.sources() == Carrier::new(&config).unwrap().sources());
    }
}
