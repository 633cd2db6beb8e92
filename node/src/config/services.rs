//! The settings of services, as they take them at the start and at a reload.

use std::time::Duration;

use anyhow::Context as _;
use applications::SealingSecret;
use cluster_http::rate_limit::{Limits, Rate};
use cluster_store::{Collection, VolumeSettings};
use platform_auth::{
    KeySettings, Token,
    secret::{Secret, Secrets},
};
use platform_files::Bucket;
use proto::room::RoomSettings;
use rooms_signal::node_api::RoomPolicy;

use super::Config;

impl Config {
    pub(crate) fn key_settings(&self) -> KeySettings<'_> {
        let separate = &self.library.separate_keys;
        let owners = applications::key_owners(&self.applications);
        KeySettings { secrets: &self.keys, grants: &self.key_grants, separate, owners }
    }

    /// The key with which a command signs `token` unless it is told another: the only one in
    /// `STOA_KEYS`, which may be a customer's that the files do not have. `None`: the usual one.
    pub(crate) fn chosen_key(&self, token: &Token) -> Option<&str> {
        let [key] = self.source.environment_keys.as_slice() else { return None };
        let settings = self.key_settings();
        // With a section that lists it, the files have it, and other keys for the other rooms.
        let is_listed = settings.owners.contains_key(key);
        (!is_listed && settings.keys().sign(Some(key), token).is_ok()).then_some(key)
    }

    pub(crate) const fn room_policy(&self) -> RoomPolicy {
        let room = &self.room;
        let defaults = RoomSettings {
            empty_timeout: Duration::from_secs(room.empty_timeout_s),
            departure_timeout: Duration::from_secs(room.departure_timeout_s),
            participants_max: room.max_participants,
            metadata: String::new(),
            playout_delay: None,
        };
        RoomPolicy {
            defaults,
            auto_create: room.auto_create,
            enable_remote_unmute: room.enable_remote_unmute,
            enable_data_blobs: room.enable_data_blobs,
            history: self.history.policy(),
        }
    }

    pub(crate) fn gateway_limits(&self) -> Limits {
        let rest = self.chat.limits.over(im_server::Limits::default()).rest;
        let usual = Limits::default();
        Limits {
            sockets_max: self.limit.sockets_max,
            // Each viewer of HTTP-FLV or HLS holds one.
            connections_max: usual.connections_max + self.live.viewers_max,
            send_timeout: self.timeouts.write(),
            download_timeout: self.timeouts.download(),
            joins: Rate { per_second: self.limit.joins_per_second, ..usual.joins },
            rest_user_per_second: rest.user_per_second,
            rest_backend_per_second: rest.backend_per_second,
            ..usual
        }
    }

    /// What the gateways of a node and of an edge have in common.
    pub(crate) fn http_settings(&self) -> gateway::Config {
        gateway::Config {
            behind_proxy: self.behind_proxy,
            trusted_proxies: self.trusted_proxies.iter().map(|network| (*network).into()).collect(),
            metrics_addresses: self
                .metrics_addresses
                .iter()
                .map(|network| (*network).into())
                .collect(),
            path_prefix: self.path_prefix().unwrap_or_default().into(),
            limits: self.gateway_limits(),
            manual: crate::book::find,
            ..gateway::Config::default()
        }
    }

    pub(crate) fn webhooks(&self) -> rooms_webhooks::Config {
        let sections = self.applications.iter();
        let urls =
            sections.map(|(name, section)| (name.as_str().into(), section.webhook_urls.clone()));
        let mut stored_application_urls = Vec::new();
        for (name, urls) in self.keyring.webhook_urls() {
            let own = urls.iter().map(|stored| (name.clone(), stored.queue, stored.url.clone()));
            stored_application_urls.extend(own);
        }
        // The registrar warns of those that find no room.
        stored_application_urls.truncate(self.spare_webhooks());

        rooms_webhooks::Config {
            application_urls: urls.collect(),
            stored_application_urls,
            urls: self.webhook.urls.clone(),
            api_key: self.webhook.api_key.clone(),
            tencent: self.webhook.tencent.clone(),
            archive: self.webhook.archive.clone(),
            strict_order: self.webhook.strict_order,
            include_events: self.webhook.include_events.clone(),
            exclude_events: self.webhook.exclude_events.clone(),
        }
    }

    /// The archive's location is one of the library's.
    pub(crate) fn check_event_archive(&self) -> anyhow::Result<()> {
        let rooms_webhooks::ArchiveConfig { location, path, .. } = &self.webhook.archive;
        if location.is_empty() {
            return Ok(());
        }
        let checked = self.library.sources.check_output(location, path);
        Ok(checked.map_err(|error| error.within("webhook.archive"))?)
    }

    pub(crate) fn library_settings(&self) -> super::library::Settings<'_> {
        super::library::Settings {
            library: &self.library,
            media: &self.media,
            keyring: &self.keyring,
            chat_secret: &self.chat.secret,
            data: &self.data,
            http: self.http(),
            is_dev: self.dev,
        }
    }

    pub(crate) fn engines(&self) -> media_sandbox::engines::Engines {
        self.library_settings().engines()
    }

    pub(crate) fn store_settings(&self) -> anyhow::Result<cluster_store::Settings> {
        let Self { storage, data, live, .. } = self;
        let usual_folder = data.join(Collection::Recordings.name());
        let library = self.library.storage.volume(storage, data);

        Ok(cluster_store::Settings {
            data: data.clone(),
            config: *storage,
            files: self.files.volume(storage, data)?,
            library: library.map_err(|error| anyhow::anyhow!("library.storage.{error}"))?,
            recordings: VolumeSettings::new(
                storage,
                live.recordings.clone(),
                usual_folder,
                live.reserve_bytes,
            ),
            uploaded_recordings: self.recordings_bucket()?,
            region: Some(self.cluster.region.clone()).filter(|region| !region.is_empty()),
        })
    }

    pub(crate) fn recordings_bucket(&self) -> anyhow::Result<Option<Bucket>> {
        let store = Some(&self.live.store).filter(|store| !store.bucket.is_empty());
        store.map(Bucket::open).transpose().context("live.store is invalid")
    }

    /// What 0.4.0 has signed with. It outlasts the upgrade and the rotations of the seed.
    pub(crate) fn lasting_chat_secret(&self) -> Secret {
        match self.chat.secret.as_str() {
            "" => self.keyring.sealing_secrets().current,
            own => Secret::from(own),
        }
    }

    /// [`Self::lasting_chat_secret`], and those that have sealed values before it.
    pub(crate) fn lasting_chat_secrets(&self) -> Secrets {
        let mut earlier: Vec<Secret> = self.keyring.sealing_secrets().all().cloned().collect();
        earlier.extend(self.keyring.kept_secrets(SealingSecret::Chat).iter().map(Secret::from));
        Secrets { current: self.lasting_chat_secret(), earlier }
    }

    pub(crate) fn chat_secrets(&self) -> Secrets {
        match self.chat.secret.as_str() {
            "" => self.keyring.chat_secrets(),
            own => Secrets { current: Secret::from(own), earlier: Vec::new() },
        }
    }
}
