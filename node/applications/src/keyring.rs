//! All that a node signs and seals with. Pure.
//!
//! Before the cluster has a vault, everything is *derived* from the API keys in the files that are
//! outside the applications. With a vault, new tokens and links come from the seeds, and depend on
//! no key but their maker. Derived secrets then only verify:
//!
//! | derived from | accepted |
//! |---|---|
//! | the present keys, and those of the last reloads | always, for `stoa sign` without a node |
//! | the keys when the vault was made, *inherited* | while one of them is in the files |
//!
//! The first rotation of the cluster's seed ends both. The library seals with the inherited secret
//! for good, because its assets must go on playing.

use std::{collections::BTreeMap, sync::Arc};

use aws_lc_rs::digest::{SHA256, digest};
use platform_auth::{
    KeyHistory, Keys,
    secret::{Secret, Secrets},
};
use proto::{
    application::Limit,
    id::ApplicationName,
    link_keys::{ApplicationLinkKeys, LinkKeys, LinkMaker, LinkRefusal},
    time::LogTime,
};
use state_machine::{State, api_key_table::Vault, application_table::Application};

use crate::{
    kept::{self, KeptSetting, SealingSecret},
    vault::{MasterKey, Sealed, fingerprint},
    webhook_urls::{self, WebhookUrl},
};

/// What a signed URL lets its bearer do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkPurpose {
    /// Publish a stream.
    Push,
    /// Play a stream.
    Play,
    /// Play an asset.
    Asset,
    /// Play an asset that is held or blocked.
    Preview,
}

impl LinkPurpose {
    /// Links depend on these texts.
    const fn name(self) -> &'static str {
        match self {
            Self::Push => "live push",
            Self::Play => "live play",
            Self::Asset => "library play",
            Self::Preview => "library preview",
        }
    }
}

/// The keys of the configuration, with which back ends sign URLs themselves.
#[derive(Clone, Copy, Default)]
pub struct ConfiguredKeys<'a> {
    /// The present one first.
    pub keys: &'a [String],
    /// Whether a cache may check signatures with them. They must then sign Stoa's URLs too, which
    /// therefore outlast their makers.
    pub are_checked_outside: bool,
}

impl ConfiguredKeys<'_> {
    /// A maker's keys, of which the first signs: its `own` with each of them behind a dot, so that
    /// its URLs also end with these.
    fn bind(self, maker: &LinkMaker, own: &str) -> Vec<(LinkMaker, String)> {
        if self.keys.is_empty() {
            return vec![(maker.clone(), own.to_owned())];
        }

        // The others still verify, as another node or an earlier setting may have signed with them.
        let for_caches = self.keys.first().filter(|_| self.are_checked_outside).cloned();
        let bound = self.keys.iter().map(|key| format!("{own}.{key}"));
        for_caches.into_iter().chain(bound).map(|key| (maker.clone(), key)).collect()
    }
}

/// The secrets of a node at one moment.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Keyring {
    /// The keys whose derived secrets sign and verify.
    history: KeyHistory,
    /// The same with the keys that are refused, under whose derived secrets values may be sealed.
    sealing_history: KeyHistory,
    kept: Vec<KeptSetting>,
    earlier_api_secrets: Vec<(String, String)>,
    /// `None`: the cluster has no vault yet, or this node is locked.
    seeds: Option<Seeds>,
    /// The applications that no URL opens, or that no viewer does.
    refusals: Vec<(ApplicationName, LinkRefusal)>,
    /// The API keys that are revoked or withdrawn.
    revoked: Vec<String>,
    /// Those of the stored applications.
    webhook_urls: Vec<(ApplicationName, Vec<WebhookUrl>)>,
    opening_secrets: BTreeMap<String, String>,
}

/// What comes from the vault.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Seeds {
    cluster: Secret,
    is_rotated: bool,
    inherited: Option<Derived>,
    /// Whether one of the keys behind `inherited` is still in the files.
    is_inherited_alive: bool,
    /// Each with its application, and the secret of its links.
    makers: Vec<(LinkMaker, Option<ApplicationName>, Secret)>,
    /// The applications whose seed has been rotated.
    rotated: Vec<(ApplicationName, Secret)>,
}

/// What one set of API keys gives.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Derived {
    chat: Secret,
    push: Secret,
    play: Secret,
}

impl Keyring {
    /// That of a program which has only these keys from the files.
    #[must_use]
    pub fn of_files(keys: &BTreeMap<String, String>) -> Self {
        let history = KeyHistory::default().with(keys);
        Self { sealing_history: history.clone(), history, ..Self::default() }
    }

    /// That of a node whose keys in force are `keys`. It has a `master` key if that opens the
    /// vault.
    pub(crate) fn of_node(
        history: KeyHistory,
        sealing_history: KeyHistory,
        kept: Vec<KeptSetting>,
        master: Option<&MasterKey>,
        keys: &Keys,
        state: &State,
        now: LogTime,
    ) -> Self {
        let refusal = |application: &Application| {
            let refusal = if !application.is_active() {
                LinkRefusal::Suspended
            } else if application.is_exhausted(Limit::ViewerBytes, now) {
                LinkRefusal::ViewerBytes
            } else {
                return None;
            };
            Some((application.name.clone(), refusal))
        };
        let urls = |application: &Application| {
            let urls = webhook_urls(master?, application);
            (!urls.is_empty()).then(|| (application.name.clone(), urls))
        };

        let vault = master.zip(state.api_keys.vault());
        let revoked = state.api_keys.all().filter(|key| key.secrets.is_none()).map(|key| &key.name);
        Self {
            seeds: vault.map(|(master, vault)| Seeds::open(master, vault, &history, keys, state)),
            history,
            sealing_history,
            kept,
            earlier_api_secrets: keys.earlier_secrets(),
            refusals: state.applications.all_with_deleted().filter_map(refusal).collect(),
            revoked: revoked.chain(state.withdrawn_keys.names()).cloned().collect(),
            webhook_urls: state.applications.all().filter_map(urls).collect(),
            opening_secrets: keys.opening_secrets(),
        }
    }

    /// What signs chat's access tokens and links.
    #[must_use]
    pub fn chat_secrets(&self) -> Secrets {
        let own = self.seeds.iter().map(|seeds| Secret::from(seeds.cluster.mac("chat", &[])));
        secrets(own.chain(self.accepted().map(|derived| derived.chat)))
    }

    /// What the library seals with, and derives content keys from.
    #[must_use]
    pub fn sealing_secrets(&self) -> Secrets {
        let inherited = self.seeds.iter().flat_map(|seeds| seeds.inherited.clone());
        // A cluster whose only key is refused makes its vault only after a key has been added, and
        // that vault inherits nothing of the first key alone.
        let alone = self.earlier_api_secrets.iter().flat_map(|key| {
            Vec::from_iter(KeyHistory::default().with(&[key.clone()].into()).secrets())
        });
        let derived = self.sealing_history.secrets().chain(alone).map(|keys| Derived::of(&keys));
        secrets(inherited.chain(derived).map(|derived| derived.chat))
    }

    /// The values that a secret of the configuration has had in this cluster, the oldest first.
    #[must_use]
    pub fn kept_secrets(&self, section: SealingSecret) -> Vec<String> {
        kept::secrets_of(&self.kept, section).cloned().collect()
    }

    /// [`Keys::earlier_secrets`] of the keys in force.
    #[must_use]
    pub fn earlier_api_secrets(&self) -> &[(String, String)] {
        &self.earlier_api_secrets
    }

    /// The secrets of TURN. The first issues credentials.
    #[must_use]
    pub fn turn_secrets(&self) -> Vec<String> {
        let own = self.seeds.iter().map(|seeds| hex::encode(seeds.cluster.mac("turn", &[])));
        own.chain(self.history.secrets().filter(|_| !self.is_rotated())).collect()
    }

    /// The shared keys of streams' URLs, for publishing or else for playing. The first signs.
    #[must_use]
    pub fn shared_stream_keys(&self, purpose: LinkPurpose) -> Vec<String> {
        let own =
            self.seeds.iter().map(|seeds| hex::encode(seeds.cluster.mac(purpose.name(), &[])));
        let derived = self.accepted().map(|derived| {
            let secret = if purpose == LinkPurpose::Push { derived.push } else { derived.play };
            hex::encode(secret.bytes())
        });
        own.chain(derived).collect()
    }

    /// The makers' keys for streams, beside the `configured` ones.
    ///
    /// What publishes an application's stream is its makers' even where the configured keys sign.
    #[must_use]
    pub fn stream_link_keys(
        &self,
        purpose: LinkPurpose,
        configured: ConfiguredKeys<'_>,
    ) -> Arc<LinkKeys> {
        let mut keys = LinkKeys { revoked: self.revoked.clone(), ..LinkKeys::default() };
        for (application, refusal) in &self.refusals {
            if purpose == LinkPurpose::Play || *refusal == LinkRefusal::Suspended {
                entry(&mut keys, application).refusal = Some(*refusal);
            }
        }
        let Some(seeds) = &self.seeds else { return Arc::new(keys) };

        // A suffix would also end the viewers' URLs that back ends sign themselves.
        let takes_suffix = purpose == LinkPurpose::Push || configured.keys.is_empty();
        for (application, seed) in seeds.rotated.iter().filter(|_| takes_suffix) {
            entry(&mut keys, application).suffix = link_key(seed, purpose, "");
        }
        let are_checked_outside = configured.are_checked_outside && purpose == LinkPurpose::Play;
        let for_applications = ConfiguredKeys { are_checked_outside, ..configured };
        for (maker, application, secret) in &seeds.makers {
            let own = link_key(secret, purpose, "");
            if let Some(owner) = application {
                entry(&mut keys, owner).makers.extend(for_applications.bind(maker, &own));
            } else {
                keys.of_cluster.extend(configured.bind(maker, &own));
            }
        }
        Arc::new(keys)
    }

    /// The makers' keys for assets, beside the `configured` ones. They also depend on the
    /// configuration's `secret`.
    #[must_use]
    pub fn asset_link_keys(
        &self,
        purpose: LinkPurpose,
        secret: &str,
        configured: ConfiguredKeys<'_>,
    ) -> Arc<LinkKeys> {
        let mut keys = LinkKeys::default();
        let makers = self.seeds.iter().flat_map(|seeds| &seeds.makers);
        for (maker, _, own) in makers {
            keys.of_cluster.extend(configured.bind(maker, &link_key(own, purpose, secret)));
        }
        Arc::new(keys)
    }

    /// The webhook addresses of the stored applications.
    #[must_use]
    pub fn webhook_urls(&self) -> &[(ApplicationName, Vec<WebhookUrl>)] {
        &self.webhook_urls
    }

    /// [`Keys::opening_secrets`] of the keys in force.
    #[must_use]
    pub const fn opening_secrets(&self) -> &BTreeMap<String, String> {
        &self.opening_secrets
    }

    fn is_rotated(&self) -> bool {
        self.seeds.as_ref().is_some_and(|seeds| seeds.is_rotated)
    }

    /// The derived secrets that verify.
    fn accepted(&self) -> impl Iterator<Item = Derived> {
        let mut all: Vec<Derived> = self.history.secrets().map(|keys| Derived::of(&keys)).collect();
        let alive = self.seeds.iter().filter(|seeds| seeds.is_inherited_alive);
        for inherited in alive.flat_map(|seeds| &seeds.inherited) {
            if !all.contains(inherited) {
                all.push(inherited.clone());
            }
        }
        all.into_iter().filter(|_| !self.is_rotated())
    }
}

impl Seeds {
    fn open(
        master: &MasterKey,
        vault: &Vault,
        history: &KeyHistory,
        keys: &Keys,
        state: &State,
    ) -> Self {
        // Until its first rotation an application's seed is empty, and the master key alone serves.
        let seed_of = |name: &ApplicationName| {
            let seed =
                state.applications.get(name.as_str()).and_then(|own| own.administration.seed);
            master.derive("application", &[name.as_str().as_bytes(), &seed.unwrap_or_default()])
        };
        let cluster = master.derive("cluster", &[&vault.seed]);

        let mut makers = Vec::new();
        for (name, secret) in keys.lasting_secrets() {
            let application = keys.application_of(&name);
            let seed = application.as_ref().map_or_else(|| cluster.clone(), seed_of);
            let own = Secret::from(seed.mac("key", &[name.as_bytes(), secret.as_bytes()]));
            makers.push((LinkMaker::Key(name), application, own));
        }
        for (name, since_s) in state.operators.all() {
            let own =
                Secret::from(cluster.mac("operator", &[name.as_bytes(), &since_s.to_be_bytes()]));
            makers.push((LinkMaker::Operator(name.to_owned()), None, own));
        }

        let rotated = state.applications.all().filter(|any| any.administration.seed.is_some());
        let inherited = master.open(Sealed::Inherited, &vault.inherited).unwrap_or_default();
        let mut words = inherited.split(' ');
        Self {
            is_rotated: vault.is_rotated,
            inherited: Derived::read(&mut words),
            is_inherited_alive: words.any(|word| key_marks(history).any(|mark| mark == word)),
            makers,
            rotated: rotated.map(|any| (any.name.clone(), seed_of(&any.name))).collect(),
            cluster,
        }
    }
}

impl Derived {
    /// From the keys as one text. Released links depend on every byte of this.
    fn of(keys: &str) -> Self {
        let of_streams = |purpose: LinkPurpose| {
            Secret::from(digest(&SHA256, format!("{}\n{keys}", purpose.name()).as_bytes()))
        };
        Self {
            chat: Secret::derived(keys.as_bytes()),
            push: of_streams(LinkPurpose::Push),
            play: of_streams(LinkPurpose::Play),
        }
    }

    fn read<'a>(words: &mut impl Iterator<Item = &'a str>) -> Option<Self> {
        let mut next = || hex::decode(words.next()?).ok().map(Secret::from);
        Some(Self { chat: next()?, push: next()?, play: next()? })
    }
}

/// What a new vault inherits, as hexadecimal words: the three derived secrets, and a mark of each
/// key behind them.
pub(crate) fn inheritance(history: &KeyHistory) -> String {
    let Derived { chat, push, play } = Derived::of(&history.secrets().next().unwrap_or_default());
    let secrets = [chat, push, play].map(|secret| hex::encode(secret.bytes()));
    Vec::from_iter(secrets.into_iter().chain(key_marks(history))).join(" ")
}

/// The addresses of a stored application's webhooks.
fn webhook_urls(master: &MasterKey, application: &Application) -> Vec<WebhookUrl> {
    let sealed = Sealed::WebhookUrls(application.name.as_str());
    let lines = master.open(sealed, &application.administration.webhook_urls).unwrap_or_default();
    webhook_urls::read(&lines)
}

fn key_marks(history: &KeyHistory) -> impl Iterator<Item = String> {
    history
        .current()
        .map(|(name, secret)| hex::encode(fingerprint(&Secret::from(secret), &[name.as_bytes()])))
}

fn link_key(secret: &Secret, purpose: LinkPurpose, salt: &str) -> String {
    hex::encode(secret.mac(purpose.name(), &[salt.as_bytes()]))
}

fn entry<'a>(keys: &'a mut LinkKeys, owner: &ApplicationName) -> &'a mut ApplicationLinkKeys {
    keys.of_applications.entry(owner.to_string()).or_default()
}

/// The first signs. A program without any key, such as an edge, signs nothing.
fn secrets(mut all: impl Iterator<Item = Secret>) -> Secrets {
    let current = all.next().unwrap_or_else(|| Secret::from(rand::random::<[u8; 32]>()));
    Secrets { current, earlier: all.collect() }
}

impl std::fmt::Debug for Keyring {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Keyring(..)")
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::Keyring;

    #[test]
    fn what_the_only_key_has_sealed_opens_although_another_was_added_before_the_vault_was_made() {
        let mut keys = BTreeMap::from([("main".to_owned(), "the first secret".to_owned())]);
        let sealer = Keyring::of_files(&keys).sealing_secrets().current;
        let sealed = sealer.seal("asset", b"content key").unwrap();

        keys.insert("ops".to_owned(), "the second secret".to_owned());
        let restarted = Keyring::of_files(&keys);
        assert_eq!(restarted.sealing_secrets().open("asset", &sealed), None);

        let keyring = Keyring { earlier_api_secrets: keys.into_iter().collect(), ..restarted };
        assert_eq!(keyring.sealing_secrets().open("asset", &sealed).unwrap(), b"content key");
    }
}
