//! The `[tls]` section of the configuration.

use std::{net::IpAddr, path::PathBuf, time::Duration};

use anyhow::{Context as _, Result, bail, ensure};
use hyper::Uri;
use instant_acme::LetsEncrypt;
use serde::{Deserialize, Serialize};
use state_cluster::certificates::Subject;
use url::Host;

use crate::identity::{self, Identity, Leaf};

/// Most names of one certificate, as at Let's Encrypt.
const DOMAINS_MAX: usize = 100;
const HTTPS_PORT: u16 = 443;

/// TLS settings. It is off without files or domains.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The PEM file with the certificate chain, the leaf first. Set it together with `tls.key`.
    pub certificate: PathBuf,
    /// The PEM file with the certificate's private key.
    pub key: PathBuf,
    /// The names to order a certificate for by ACME, instead of using files. There may be 100 at
    /// most, and no wildcards.
    pub domains: Vec<String>,
    /// The contact address of the ACME account.
    pub email: String,
    /// The https URL of the ACME directory. The default is Let's Encrypt.
    pub directory: String,
    /// The PEM file with the root certificate of that URL. Empty means the system's roots.
    pub directory_ca: PathBuf,
    /// The back-off after the first failed order, from 1 to 3600 seconds. The default keeps within
    /// Let's Encrypt's five failed validations an hour.
    pub retry_s: u32,
    /// The address that both ports listen on. Unset means `rtc.bind`.
    pub bind: Option<IpAddr>,
    /// The port for HTTPS. 0 turns it off.
    pub port: u16,
    /// The port for redirects to HTTPS and for HTTP-01 challenges. 0 turns it off.
    pub redirect_port: u16,
    /// The `max-age` of the header `Strict-Transport-Security`, in seconds. 0 leaves the header
    /// out.
    pub hsts_s: u32,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            certificate: PathBuf::new(),
            key: PathBuf::new(),
            domains: Vec::new(),
            email: String::new(),
            directory: LetsEncrypt::Production.url().to_owned(),
            directory_ca: PathBuf::new(),
            retry_s: 120,
            bind: None,
            port: HTTPS_PORT,
            redirect_port: 80,
            hsts_s: 0,
        }
    }
}

impl Config {
    /// Whether there is a source of certificates.
    #[must_use]
    pub fn is_enabled(&self) -> bool {
        self.has_files() || !self.domains.is_empty()
    }

    /// Validates the settings, without opening files or ports.
    ///
    /// # Errors
    /// The first invalid setting.
    pub fn check(&self) -> Result<()> {
        let has_key = !self.key.as_os_str().is_empty();
        ensure!(self.has_files() == has_key, "tls.certificate and tls.key must be set together");
        ensure!(
            self.port == 0 || self.port != self.redirect_port,
            "tls.port and tls.redirect_port must differ"
        );
        if self.domains.is_empty() {
            return Ok(());
        }
        ensure!(!has_key, "set either tls.domains, or tls.certificate and tls.key");
        ensure!(self.domains.len() <= DOMAINS_MAX, "tls.domains has more than {DOMAINS_MAX} names");
        ensure!((1..=3_600).contains(&self.retry_s), "tls.retry_s must be 1 to 3600");
        let directory = self.directory.trim().parse::<Uri>();
        ensure!(
            directory.is_ok_and(|url| url.scheme_str() == Some("https")),
            "tls.directory must be an https URL"
        );
        ensure!(
            self.contact().is_none_or(|url| url.contains('@') && !url.contains([' ', ',', '<'])),
            "tls.email must be one address, such as ops@example.org"
        );
        self.domains.iter().try_for_each(|typed| domain(typed).map(drop))
    }

    /// Validates the files that the settings name.
    ///
    /// # Errors
    /// One is unreadable, or the key is not the certificate's.
    pub fn check_files(&self) -> Result<()> {
        if self.has_files() {
            Identity::read(&self.certificate, &self.key)?;
        } else if self.is_enabled() && !self.directory_ca.as_os_str().is_empty() {
            identity::read_chain(&self.directory_ca)
                .with_context(|| format!("tls.directory_ca {}", self.directory_ca.display()))?;
        }
        Ok(())
    }

    /// The HTTPS origin with the first domain, or the certificate file's first name that is no
    /// wildcard.
    #[must_use]
    pub fn public_url(&self) -> Option<String> {
        let host = if let Some(typed) = self.domains.first() {
            domain(typed).ok()?
        } else {
            let leaf = Leaf::of(&identity::read_chain(&self.certificate).ok()?).ok()?;
            leaf.names.into_iter().find(|name| !name.starts_with('*'))?
        };
        (self.port != 0).then(|| https_origin(&host, self.port))
    }

    /// Whether there is a certificate, in a file or to be ordered, that is not valid for `host`.
    #[must_use]
    pub fn lacks_name(&self, host: &str) -> bool {
        let names = if self.has_files() {
            let leaf = identity::read_chain(&self.certificate).and_then(|chain| Leaf::of(&chain));
            leaf.ok().map(|leaf| leaf.names)
        } else {
            self.subject().map(|subject| subject.domains)
        };

        let host = host.trim_end_matches('.');
        let wildcard = host.split_once('.').map(|(_, parent)| format!("*.{parent}"));
        let fits = |name: &String| {
            name.eq_ignore_ascii_case(host)
                || wildcard.as_ref().is_some_and(|wildcard| name.eq_ignore_ascii_case(wildcard))
        };
        names.is_some_and(|names| !names.iter().any(fits))
    }

    pub(crate) fn has_files(&self) -> bool {
        !self.certificate.as_os_str().is_empty()
    }

    /// What is to be ordered; `None` without ACME.
    pub(crate) fn subject(&self) -> Option<Subject> {
        let mut domains: Vec<_> = self.domains.iter().flat_map(|typed| domain(typed)).collect();
        domains.sort();
        domains.dedup();
        (!domains.is_empty()).then(|| Subject { directory: self.directory.trim().into(), domains })
    }

    pub(crate) fn contact(&self) -> Option<String> {
        let address = self.email.trim().trim_start_matches("mailto:");
        (!address.is_empty()).then(|| format!("mailto:{address}"))
    }

    pub(crate) fn retry(&self) -> Duration {
        Duration::from_secs(self.retry_s.into())
    }
}

pub(crate) fn https_origin(host: &str, port: u16) -> String {
    match port {
        0 | HTTPS_PORT => format!("https://{host}"),
        _ => format!("https://{host}:{port}"),
    }
}

/// A name as certificates have it: lower case, Punycode, and no final dot.
fn domain(typed: &str) -> Result<String> {
    ensure!(!typed.contains('*'), "tls.domains has {typed:?}: a wildcard needs tls.certificate");
    let is_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    match Host::parse(typed.trim().trim_end_matches('.')) {
        Ok(Host::Domain(name)) if name.len() <= 253 && name.split('.').all(is_label) => Ok(name),
        _ => bail!("tls.domains has {typed:?}, which must be a DNS name, without scheme or port"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acme(domains: &[&str]) -> Config {
        let domains = domains.iter().map(ToString::to_string).collect();
        Config { domains, directory: "https://ca.test/dir".into(), ..Config::default() }
    }

    #[test]
    fn spelling_and_order_of_domains_make_no_new_subject() {
        let typed = acme(&["Bücher.test", " A.test.\n", "a.test"]);
        assert_eq!(typed.subject(), acme(&["a.test", "xn--bcher-kva.test"]).subject());
        assert_eq!(typed.public_url().unwrap(), "https://xn--bcher-kva.test");
    }

    #[test]
    fn a_wildcard_in_a_file_stands_for_one_label() {
        let made = rcgen::generate_simple_self_signed(["*.a.test".to_owned()]).unwrap();
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, made.cert.pem()).unwrap();

        let config = Config { certificate: file.path().into(), ..Config::default() };
        let lacks = ["Turn.a.test.", "a.test", "x.turn.a.test"].map(|host| config.lacks_name(host));
        assert_eq!(lacks, [false, true, true]);
    }

    #[test]
    fn errors_name_their_key() {
        let good = || acme(&["a.test"]);
        good().check().unwrap();
        for (config, words) in [
            (Config { key: "k".into(), ..acme(&[]) }, "tls.certificate"),
            (Config { key: "k".into(), certificate: "c".into(), ..good() }, "either"),
            (Config { port: 80, ..good() }, "tls.redirect_port"),
            (Config { retry_s: 0, ..good() }, "tls.retry_s"),
            (Config { email: "Ops <ops@a.test>".into(), ..good() }, "tls.email"),
            (Config { directory: "staging".into(), ..good() }, "tls.directory"),
            (acme(&["*.a.test"]), "wildcard"),
        ] {
            assert!(config.check().unwrap_err().to_string().contains(words), "{words}");
        }
        for name in ["", "https://a.test", "a.test:443", "192.0.2.1", "a..test", "a.test,b.test"] {
            assert!(acme(&[name]).check().unwrap_err().to_string().contains("DNS name"), "{name}");
        }
    }
}
