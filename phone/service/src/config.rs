//! The `[sip]` section of the configuration.

use std::fmt;

use phone_core::{address::Uri, digest::Credentials};
use serde::{Deserialize, Serialize};
use state_telephony::{sip_calls::CALLS_MAX, trunks::PhoneNumber};

use crate::resolver::name_server;

/// The telephone's settings.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SipConfig {
    /// Turns the telephone on, and encrypts the passwords of trunks and all PINs. After a change,
    /// the cluster keeps the earlier secret for what it has encrypted.
    pub secret: String,
    /// The port for SIP over UDP and TCP. Unset means 5060, or `port_base` plus 12 if that was
    /// moved.
    pub port: Option<u16>,
    /// The port for SIP over TLS, which needs the certificate of `[tls]`; 0 turns it off. Unset
    /// means 5061, or `port_base` plus 13 if that was moved.
    pub tls_port: Option<u16>,
    /// The first UDP port for audio. Each call takes an even one.
    pub rtp_port_min: u16,
    /// The last UDP port for audio.
    pub rtp_port_max: u16,
    /// Whether an inbound trunk may have neither `allowed_addresses` nor a good password. Anybody
    /// who reaches the port can then call it. A good password has at least 8 bytes besides
    /// well-known words such as `password`. It is not the user name, a run such as `12345678`, or
    /// a repetition such as `00000000`.
    pub open_trunks: bool,
    /// Whether outbound trunks, and the addresses that peers name, may be on this machine or on a
    /// private network.
    pub private_networks: bool,
    /// Whether all challenges during a call are answered. Set it only if none of your carriers
    /// relays those of the far end, who could use the answer or guess the password from it.
    pub trust_challenges: bool,
    /// The most calls of the cluster at a time, from 1 to 2000.
    pub calls_max: u32,
    /// The most of them that are outbound; 0 forbids dialling.
    pub outbound_calls_max: u32,
    /// The most outbound calls and transfers of the cluster within an hour.
    pub outbound_per_hour: u32,
    /// How the numbers of outbound calls and transfers must begin, such as `["+1", "+4930"]`. The
    /// plus counts, so `+47` does not allow a number that begins with `47`. Empty allows all,
    /// except in redirects.
    pub outbound_prefixes: Vec<String>,
    /// The seconds after which any call is hung up.
    pub call_max_s: u32,
    /// The numbers by which guests dial in to meetings, as hosts are to show them, such as
    /// `["+49 30 5550100"]`. An inbound trunk must take their calls.
    pub meeting_numbers: Vec<String>,
    /// Whether callers hear speech when they are asked for a PIN, instead of beeps.
    pub spoken_prompts: bool,
    /// A folder of WAV files that replace the built-in English prompts.
    pub prompts_dir: std::path::PathBuf,
    /// Whether the room hears what the network plays before a callee answers. Agents take that for
    /// the callee's speech.
    pub early_media: bool,
    /// Whether a call gets its carrier's ids as attributes, such as `sip.twilio.callSid`.
    pub carrier_attributes: bool,
    /// The seconds for which a node keeps SIP messages in its memory; 0 keeps none.
    pub messages_kept_s: u32,
    /// A PEM file of certificate authorities that are trusted beside the system's, such as a
    /// PBX's.
    pub ca_file: std::path::PathBuf,
    /// The DNS servers for SRV records, as `IP` or `IP:PORT`. Empty means the system's.
    pub name_servers: Vec<String>,
    /// Accounts at carriers that send calls only to a registered address.
    pub registrations: Vec<SipRegistration>,
}

/// An account at a carrier.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SipRegistration {
    /// The account and its registrar, such as `sip:1000@sip.example.com;transport=tcp`.
    pub uri: String,
    /// The name to authenticate with. Empty means the user of `uri`.
    #[serde(default)]
    pub username: String,
    /// The account's password.
    pub password: String,
}

impl Default for SipConfig {
    fn default() -> Self {
        Self {
            secret: String::new(),
            port: None,
            tls_port: None,
            rtp_port_min: 10_000,
            rtp_port_max: 10_999,
            open_trunks: false,
            private_networks: false,
            trust_challenges: false,
            calls_max: 200,
            outbound_calls_max: 20,
            outbound_per_hour: 200,
            outbound_prefixes: Vec::new(),
            call_max_s: 4 * 3_600,
            meeting_numbers: Vec::new(),
            spoken_prompts: true,
            prompts_dir: std::path::PathBuf::new(),
            early_media: false,
            carrier_attributes: true,
            messages_kept_s: 24 * 3_600,
            ca_file: std::path::PathBuf::new(),
            name_servers: Vec::new(),
            registrations: Vec::new(),
        }
    }
}

impl fmt::Debug for SipConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SipConfig").finish_non_exhaustive()
    }
}

/// What is wrong with a [`SipConfig`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SipConfigError {
    #[error(
        "[sip] needs sip.secret, which turns the telephone on; `openssl rand -hex 32` makes one"
    )]
    NoSecret,
    #[error("sip.rtp_port_min must be at least 1024, and sip.rtp_port_max larger")]
    RtpPorts,
    #[error("sip.calls_max must be 1 to {CALLS_MAX}")]
    CallsMax,
    #[error("sip.call_max_s must be at least 1")]
    CallMax,
    #[error("sip.outbound_prefixes has an entry without a digit, which would allow every number")]
    Prefix,
    #[error("sip.meeting_numbers[{0}] must be a telephone number, such as +49 30 5550100")]
    MeetingNumber(usize),
    #[error("sip.name_servers[{0}] must be an IP address, with or without a port")]
    NameServer(usize),
    #[error("sip.registrations[{0}].uri must be like sip:ACCOUNT@HOST")]
    Registration(usize),
}

impl SipConfig {
    /// Whether the telephone is on.
    #[must_use]
    pub const fn is_enabled(&self) -> bool {
        !self.secret.is_empty()
    }

    /// Checks the values.
    ///
    /// # Errors
    /// [`SipConfigError`].
    pub fn check(&self) -> Result<(), SipConfigError> {
        let has_digit = |prefix: &String| prefix.bytes().any(|byte| byte.is_ascii_digit());
        if !self.is_enabled() && *self != Self::default() {
            Err(SipConfigError::NoSecret)
        } else if self.rtp_port_min < 1_024 || self.rtp_port_max <= self.rtp_port_min {
            Err(SipConfigError::RtpPorts)
        } else if !(1..=CALLS_MAX).contains(&(self.calls_max as usize)) {
            Err(SipConfigError::CallsMax)
        } else if self.call_max_s == 0 {
            Err(SipConfigError::CallMax)
        } else if !self.outbound_prefixes.iter().all(has_digit) {
            Err(SipConfigError::Prefix)
        } else if let Some(index) = self.meeting_numbers.iter().position(|it| !is_number(it)) {
            Err(SipConfigError::MeetingNumber(index))
        } else if let Some(index) =
            self.name_servers.iter().position(|it| name_server(it).is_none())
        {
            Err(SipConfigError::NameServer(index))
        } else {
            let wrong = self.registrations.iter().position(|it| it.account().is_none());
            wrong.map_or(Ok(()), |index| Err(SipConfigError::Registration(index)))
        }
    }

    pub(crate) fn is_meeting_number(&self, called: &PhoneNumber) -> bool {
        self.meeting_numbers.iter().any(|written| PhoneNumber::new(written) == *called)
    }

    /// The plus counts: without it a carrier reads the same digits as a national number.
    pub(crate) fn allows_number(&self, written: &str) -> bool {
        let has_plus = |text: &str| text.trim_start().starts_with('+');
        let number = PhoneNumber::new(written);
        let begins_with = |prefix: &String| {
            has_plus(prefix) == has_plus(written)
                && number.as_str().starts_with(PhoneNumber::new(prefix).as_str())
        };
        self.outbound_prefixes.is_empty() || self.outbound_prefixes.iter().any(begins_with)
    }

    /// Whether a URI may be dialled. Parameters such as `rn` lead to another number than its own.
    pub(crate) fn allows_uri(&self, uri: &Uri) -> bool {
        self.allows_number(&uri.user)
            && (uri.user_parameters.is_empty() || self.outbound_prefixes.is_empty())
    }

    /// Whether a call to `dialled` may follow a redirect to `uri`.
    ///
    /// A carrier may relay the callee's redirect, and would charge us for the number that the
    /// callee has chosen. So another number needs `outbound_prefixes` that allow it, at any host:
    /// a carrier that knows us by our address may have many.
    pub(crate) fn allows_redirect(&self, dialled: &Uri, uri: &Uri) -> bool {
        if !self.outbound_prefixes.is_empty() {
            return self.allows_uri(uri);
        }

        let is_same_user = PhoneNumber::new(&uri.user) == PhoneNumber::new(&dialled.user);
        let is_name = !uri.user.contains(|c: char| c.is_ascii_digit());
        let is_rerouted =
            !uri.user_parameters.is_empty() && uri.user_parameters != dialled.user_parameters;
        (is_same_user || is_name) && !is_rerouted
    }
}

fn is_number(written: &str) -> bool {
    let number = PhoneNumber::new(written);
    !number.as_str().is_empty() && number.as_str().bytes().all(|byte| byte.is_ascii_digit())
}

impl SipRegistration {
    pub(crate) fn account(&self) -> Option<Uri> {
        Uri::parse(&self.uri).filter(|uri| !uri.user.is_empty() && !uri.host.is_empty())
    }

    /// The account, with what proves it.
    pub(crate) fn login(&self) -> Option<(Uri, Credentials)> {
        let account = self.account()?;
        let username = if self.username.is_empty() { &account.user } else { &self.username };
        let credentials =
            Credentials { username: username.clone(), password: self.password.clone() };
        Some((account, credentials))
    }
}

#[cfg(test)]
mod tests {
    use super::{SipConfig, Uri};

    #[test]
    fn a_redirect_to_another_number_needs_a_prefix_that_allows_it() {
        let dialled = Uri::parse("sip:+15550100@carrier.example").unwrap();
        let limited = SipConfig { outbound_prefixes: vec!["+1555".into()], ..SipConfig::default() };
        for (written, by_default, with_prefix) in [
            ("sip:+15550100@edge.example", true, true),
            ("sip:voicemail@edge.example", true, false),
            ("sip:+15550177@carrier.example", false, true),
            ("sip:+19005550100@edge.example", false, false),
            ("tel:+19005550100", false, false),
            ("sip:+15550100;rn=+19005550100@carrier.example", false, false),
        ] {
            let uri = Uri::parse(written).unwrap();
            let allowed = [&SipConfig::default(), &limited]
                .map(|config| config.allows_redirect(&dialled, &uri));
            assert_eq!(allowed, [by_default, with_prefix], "{written}");
        }
    }

    #[test]
    fn a_prefix_allows_only_numbers_that_are_written_in_its_form() {
        let outbound_prefixes = vec!["+47".to_owned(), "30".to_owned()];
        let config = SipConfig { outbound_prefixes, ..SipConfig::default() };
        for (number, is_allowed) in
            [("+47 5550100", true), ("4735550100", false), ("305550", true), ("+305550", false)]
        {
            assert_eq!(config.allows_number(number), is_allowed, "{number}");
        }
    }
}
