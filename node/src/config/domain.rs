//! The key `domain`: one name, from which a server's HTTPS, links and public address follow.

use std::str::FromStr;

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::Config;

/// A DNS name in ASCII and small letters, without a final dot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Domain(String);

/// A text is no [`Domain`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "must be one DNS name such as \"meet.example.org\", without a port or a path; an IP address belongs in rtc.node_ips (STOA_PUBLIC_IP), and localhost needs neither"
)]
pub(crate) struct NoDomain;

impl Domain {
    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for Domain {
    type Err = NoDomain;

    /// Also takes the name as a browser's address bar shows it.
    fn from_str(text: &str) -> Result<Self, NoDomain> {
        let text = text.trim();
        let text = text.split_once("://").map_or(text, |(_, rest)| rest).trim_end_matches('/');
        let url = Url::parse(&format!("https://{text}")).map_err(|_| NoDomain)?;
        let name = url.domain().ok_or(NoDomain)?.trim_end_matches('.');

        let is_label = |label: &str| {
            !label.is_empty()
                && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
        };
        let is_whole = !text.contains(['/', '\\', ':', '@', '?', '#']);
        let is_name = is_whole && name.contains('.') && name.split('.').all(is_label);
        is_name.then(|| Self(name.to_owned())).ok_or(NoDomain)
    }
}

impl TryFrom<String> for Domain {
    type Error = NoDomain;

    fn try_from(text: String) -> Result<Self, NoDomain> {
        text.parse()
    }
}

impl Config {
    /// Has the node order a certificate for `domain`, unless something else provides HTTPS.
    pub(super) fn imply_certificate(&mut self) {
        if let Some(domain) = &self.domain
            && !(self.tls.is_enabled() || self.behind_proxy || self.dev)
        {
            self.tls.domains = vec![domain.0.clone()];
        }
    }

    /// A warning for each name by which clients reach this node's TLS, and which its certificate
    /// lacks.
    pub(super) fn certificate_warnings(&self) -> Vec<String> {
        let certificate = self.turn.cert_file.clone();
        let of_turn = cluster_tls::Config { certificate, port: 0, ..self.tls.clone() };
        let tls = if self.tls.is_enabled() { &self.tls } else { &of_turn };

        let https = self.domain.as_ref().filter(|_| tls.port != 0 && !self.behind_proxy);
        let turn = &self.turn.domain;
        let has_turn_name = self.turn.tcp_port != 0 && turn.contains(char::is_alphabetic);

        let names = [
            ("domain", https.map(|Domain(name)| name)),
            ("turn.domain", has_turn_name.then_some(turn)),
        ];
        let warning = |(key, name): (&str, Option<&String>)| {
            let name = name.filter(|name| tls.lacks_name(name))?;
            Some(format!(
                "{key} is {name}, which the certificate lacks, so clients refuse TLS there."
            ))
        };
        names.into_iter().filter_map(warning).collect()
    }

    /// Where browsers reach the node by HTTPS, if its configuration tells.
    pub(crate) fn https_url(&self) -> Option<String> {
        let Some(Domain(name)) = self.domain.as_ref().filter(|_| !self.dev) else {
            return self.tls.public_url().or_else(|| self.own_https_url());
        };
        let prefix = self.path_prefix().unwrap_or_default();
        Some(match self.tls.port {
            port if port == 0 || port == 443 || self.behind_proxy => {
                format!("https://{name}{prefix}")
            }
            port => format!("https://{name}:{port}{prefix}"),
        })
    }

    /// `cluster.http`, if it has HTTPS. In a cluster it leads to this node alone.
    pub(crate) fn own_https_url(&self) -> Option<String> {
        Some(self.cluster.http.clone()).filter(|url| url.starts_with("https://"))
    }
}
