//! Settings that would let anybody in: secrets that can be guessed, and keys that open more than
//! was meant. They are defects, and a node that starts nevertheless runs without them.
//!
//! Development mode is open by design, so nothing is refused there.

use std::sync::LazyLock;

use aws_lc_rs::hmac;

use super::{
    Config,
    secrets::{cluster_secret, fault_of_key, fault_of_secret},
};

const SHARED_STREAM_KEY: &str = "live.push.keys and live.play.keys share a key, so every viewer could publish; give each its own";

impl Config {
    /// A sentence for each setting that would let anybody in. They hold no secret.
    pub(crate) fn open_access(&self) -> Vec<String> {
        let keys = self.refused_keys().into_iter().map(|(_, fault)| fault);
        let secrets = self.signing_secrets().into_iter();
        let secrets = secrets.filter_map(|(setting, secret)| fault_of_secret(setting, &secret));
        let mut faults: Vec<String> = keys.chain(secrets).collect();

        if !self.dev && self.live.push.keys.iter().any(|key| self.live.play.keys.contains(key)) {
            faults.push(SHARED_STREAM_KEY.to_owned());
        }
        faults
    }

    /// Takes those settings out of force. API keys stay, because data may be sealed under them and
    /// their names are not revoked; the registrar refuses them.
    pub(crate) fn close_open_access(&mut self) {
        if self.dev {
            return;
        }
        self.source.closed_secrets = self.sealing_secrets();
        let is_guessable = |secret: &str| fault_of_secret("", secret).is_some();

        let live = &mut self.live;
        live.push.keys.retain(|key| !live.play.keys.contains(key));
        let lists = [
            &mut live.push.keys,
            &mut live.play.keys,
            &mut live.edge_keys,
            &mut self.library.play.keys,
        ];
        for keys in lists {
            keys.retain(|key| !is_guessable(key));
        }

        // Chat and the library then sign with the cluster's seed, and the telephone is off.
        for secret in [&mut self.chat.secret, &mut self.library.secret, &mut self.sip.secret] {
            if is_guessable(secret) {
                secret.clear();
            }
        }

        // An empty one would accept a request without a token.
        for (index, carrier) in self.sms.carriers.iter_mut().enumerate() {
            let secret = &mut carrier.callback_secret;
            if !secret.is_empty() && is_guessable(secret) {
                *secret = unknown_secret(&format!("carrier {index}"));
            }
        }

        // A member needs it only to admit others. Without any, it would advertise another address.
        if shared_secret(self).is_some_and(|secret| is_guessable(&secret)) {
            self.cluster.replace_secret(unknown_secret("cluster"));
        }
    }

    /// The API keys that a node does not accept, each with a sentence that says why.
    pub(super) fn refused_keys(&self) -> Vec<(String, String)> {
        let fault = |(name, secret): (&String, &String)| {
            let is_unlimited = self.source.limited_in_vain.contains(name)
                && !self.key_grants.contains_key(name)
                && !self.library.separate_keys.contains(name);
            let unlimited = || {
                format!(
                    "[key_grants] and library.separate_keys limit no key in keys_file, so API key {name:?} would have all rights; move them to the configuration file"
                )
            };
            let fault = fault_of_key(name, secret).or_else(|| is_unlimited.then(unlimited))?;
            Some((name.clone(), fault))
        };
        self.keys.iter().filter(|_| !self.dev).filter_map(fault).collect()
    }

    /// The secrets that a node does not use because anybody can guess them.
    pub(super) fn refused_secrets(&self) -> Vec<String> {
        let keys = self.refused_keys().into_iter();
        let keys = keys.filter_map(|(name, _)| self.keys.get(&name).cloned());
        let others = self.signing_secrets().into_iter().map(|(_, secret)| secret);
        keys.chain(others.filter(|secret| fault_of_secret("", secret).is_some())).collect()
    }

    /// The secrets beside API keys with which a stranger could get in, each after its setting.
    fn signing_secrets(&self) -> Vec<(&'static str, String)> {
        if self.dev {
            return Vec::new();
        }

        let shared = shared_secret(self).unwrap_or_default();
        let mut all = vec![
            ("the secret of the cluster", shared.as_str()),
            ("chat.secret", self.chat.secret.as_str()),
            ("library.secret", self.library.secret.as_str()),
            ("sip.secret", self.sip.secret.as_str()),
        ];
        for (setting, keys) in [
            ("a key of live.push.keys", &self.live.push.keys),
            ("a key of live.play.keys", &self.live.play.keys),
            ("a key of live.edge_keys", &self.live.edge_keys),
            ("a key of library.play.keys", &self.library.play.keys),
        ] {
            all.extend(keys.iter().map(|key| (setting, key.as_str())));
        }
        let callbacks = self.sms.carriers.iter().map(|carrier| carrier.callback_secret.as_str());
        all.extend(callbacks.map(|secret| ("sms.carriers.callback_secret", secret)));

        all.retain(|(_, secret)| !secret.is_empty());
        all.into_iter().map(|(setting, secret)| (setting, secret.to_owned())).collect()
    }
}

/// The secret with which a node joins the cluster, as the nodes compare it.
fn shared_secret(config: &Config) -> Option<String> {
    let secret = cluster_secret(config)?.trim().to_owned();
    (!secret.is_empty()).then_some(secret)
}

/// Each purpose has its own, because a carrier is told its secret. It stays the same while the
/// process runs, so that a reload finds no change in it.
fn unknown_secret(purpose: &str) -> String {
    static SEED: LazyLock<[u8; 32]> = LazyLock::new(rand::random);
    hex::encode(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &*SEED), purpose.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::Config;
    use crate::config::Flags;

    const GOOD: &str = "9f1c2d6a7b3e4f50817263544a5b6c7d";

    fn read(text: &str) -> Config {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        Config::read(Some(file.path()), Flags::default()).unwrap()
    }

    #[test]
    fn a_key_that_can_be_guessed_or_was_not_meant_as_one_is_refused() {
        for (name, secret, is_refused) in [
            ("path_prefix", "/a/long/path/to/the/node", true),
            ("bind", "::", true),
            ("data", "/var/lib/stoa-production", true),
            ("data", "/k3Zq8Lw0uXr5TnB7yVd2HsJ9cPf4GmA", false),
            ("backend", "changeme", true),
            ("backend", "k3Zq8Lw0uXr5TnB", true),
            ("backend", "k3Zq8Lw0uXr5TnB7", false),
            ("backend", "abababababababababababababababab", true),
            ("SecretId", GOOD, true),
            ("aws_access_key_id", GOOD, true),
            ("// old", GOOD, true),
            ("; old", GOOD, true),
            ("# old", GOOD, true),
            ("AKIDx", GOOD, false),
        ] {
            let config = read(&format!("[keys]\n'{name}' = '{secret}'"));
            assert_eq!(config.open_access().len(), usize::from(is_refused), "{name} = {secret}");
            assert_eq!(config.key_files().refused == [name], is_refused, "{name} = {secret}");
        }
    }

    #[test]
    fn every_guessable_secret_that_lets_somebody_in_is_found_and_closed() {
        for setting in [
            "chat.secret = 'changeme'",
            "library.secret = 'changeme'",
            "sip.secret = 'changeme'",
            "live.push.keys = ['changeme']",
            "live.play.keys = ['changeme']",
            "live.edge_keys = ['changeme']",
            "library.play.keys = ['changeme']",
            "cluster.secret = 'changemechangemechangemechangeme'",
            "sms.carriers = [{ callback_secret = 'changeme' }]",
        ] {
            let mut config = read(setting);
            assert_eq!(config.open_access().len(), 1, "{setting}");
            config.close_open_access();
            assert!(!serde_json::to_string(&config).unwrap().contains("changeme"), "{setting}");
            assert_eq!(read(&format!("dev = true\n{setting}")).open_access(), [""; 0]);
        }
    }

    #[test]
    fn a_guessable_secret_in_the_file_of_the_cluster_admits_nobody() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (secret, is_refused) in [
            ("the output of openssl rand -hex 32", true),
            ("%STOA_PRODUCTION_CLUSTER_SHARED_SECRET%", true),
            ("abababababababababababababababab", true),
            (GOOD, false),
        ] {
            std::fs::write(&file, format!("{secret}\n")).unwrap();
            let mut config = read(&format!("cluster.secret_file = '{}'", file.path().display()));
            assert_eq!(config.open_access().len(), usize::from(is_refused), "{secret}");

            config.close_open_access();
            assert_eq!(super::shared_secret(&config).unwrap() != secret, is_refused, "{secret}");
        }
    }

    #[test]
    fn callbacks_in_the_file_of_keys_are_refused() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let guard = "[[callbacks.before]]\nurl = 'https://example.org'\nkinds = ['play']";
        std::fs::write(&file, format!("[keys]\nbackend = '{GOOD}'\n{guard}")).unwrap();
        let config = read(&format!("keys_file = '{}'", file.path().display()));
        assert!(crate::defects::find(&config).concat().contains("[callbacks] is not read"));
    }

    #[test]
    fn a_key_that_viewers_share_with_encoders_only_plays() {
        let mut config = read(&format!("live.push.keys = ['{GOOD}']\nlive.play.keys = ['{GOOD}']"));
        assert_eq!(config.open_access(), [super::SHARED_STREAM_KEY]);

        config.close_open_access();
        assert_eq!(config.live.push.keys, [""; 0]);
        assert_eq!(config.live.play.keys, [GOOD]);
    }
}
