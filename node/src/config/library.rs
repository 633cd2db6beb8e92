//! The sections `[library]` and `[media]`.

use std::{
    fmt,
    net::SocketAddr,
    path::{Path, PathBuf},
};

use anyhow::ensure;
use applications::{ConfiguredKeys, Keyring, LinkPurpose, SealingSecret};
use media_library::api::{Access, AssetLinkKeys};
use media_sandbox::engines::Engines;
use platform_auth::secret::{Secret, Secrets};
use serde::{Deserialize, Serialize};

const SECRET_BYTES_MIN: usize = 32;

/// The section `[library]`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct LibraryConfig {
    /// The secret that signs URLs, derives content keys and seals the secrets of requests. It
    /// needs at least 32 bytes, and must be the same on all nodes. Empty means `chat.secret`.
    /// A change ends the URLs of assets. The cluster keeps the earlier secret for what it has
    /// sealed, so encrypted assets go on playing.
    pub(crate) secret: String,
    /// The API keys that each have a library of their own; all others share one. Unless
    /// `key_grants` lists such a key or it is the only one, it may not sign `nodeAdmin` and
    /// `imAdmin`, nor the grants of the telephone.
    pub(crate) separate_keys: Vec<String>,
    /// What the URLs in answers begin with, such as the address of a CDN. If it is empty, they are
    /// paths.
    pub(crate) public_url: platform_outbound::HttpUrl,
    /// Whether URLs that callers give may lead to private addresses. In development mode they
    /// always may.
    pub(crate) private_networks: bool,
    /// Whether an original is kept after it was converted for playback.
    pub(crate) keep_original: bool,
    /// Where the library keeps its files.
    pub(crate) storage: media_library::blobs::Config,
    /// Limits of [uploads](../library/uploads.md) and of files that the node fetches.
    pub(crate) ingest: media_library::ingest::Config,
    /// The URLs, folders and buckets that [tasks](../library/tasks.md) work with.
    pub(crate) sources: media_library::sources::Config,
    /// Recordings of live streams as assets.
    pub(crate) recordings: media_live::recorded_assets::Config,
    /// The mirror moves videos from an old server into the library when they are first asked for.
    pub(crate) mirror: media_library::ingest::mirror::Config,
    /// Who may [play](../library/playback.md) assets, and how they are cut into segments.
    pub(crate) play: media_library::playback::Config,
}

/// The section `[media]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct MediaConfig {
    /// Whether workers refuse to run on a kernel without Landlock. With `false` they run there,
    /// and can read the node's files.
    pub(crate) sandbox: bool,
    /// Whether workers run at idle priority, and are suspended while calls suffer. With `false`
    /// they run at normal priority.
    pub(crate) calls_first: bool,
    /// The file of the face detector's model. Empty means `models/seeta_fd_frontal_v1.0.bin` in
    /// the data folder.
    pub(crate) face_model: String,
    /// The ONNX file of a detector of [number plates](../library/faces.md#hide-number-plates).
    pub(crate) plate_model: PathBuf,
    /// The ONNX file of a detector of
    /// [people](../library/splitting.md#keep-the-parts-with-people).
    pub(crate) people_model: PathBuf,
    /// How this node takes part in [tasks](../library/tasks.md).
    pub(crate) tasks: media_tasks::Config,
    /// Speech recognition for [subtitles](../library/subtitles.md) and captions.
    pub(crate) speech: media_speech::Config,
    /// The language model for translations and [summaries](../library/summaries.md).
    pub(crate) language: media_speech::LanguageConfig,
    /// Speech synthesis for [dubbing](../library/dubbing.md).
    pub(crate) voice: media_speech::dubbing::Config,
    /// The [recording of web pages](../library/page-recording.md).
    pub(crate) pages: media_tasks::pages::Config,
    /// Smaller [renditions](../streaming/renditions.md) of live streams.
    pub(crate) renditions: media_live::renditions::Config,
    /// The classifier that [reviews](../library/review.md) videos and streams.
    pub(crate) review: media_steps::review::Config,
    /// The live streams that are [reviewed](../streaming/review.md) without a request.
    pub(crate) stream_review: media_live::StreamReviewConfig,
}

/// What the services take from a node's configuration.
pub(crate) struct Settings<'a> {
    /// The section `[library]`.
    pub(crate) library: &'a LibraryConfig,
    /// The section `[media]`.
    pub(crate) media: &'a MediaConfig,
    /// What the node signs and seals with.
    pub(crate) keyring: &'a Keyring,
    /// `chat.secret`.
    pub(crate) chat_secret: &'a str,
    /// The node's data folder.
    pub(crate) data: &'a Path,
    /// Its HTTP listener.
    pub(crate) http: SocketAddr,
    /// Whether it runs with `--dev`.
    pub(crate) is_dev: bool,
}

impl Settings<'_> {
    /// Checks both sections.
    ///
    /// # Errors
    /// Names the key and the cause.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        let (library, media) = (self.library, self.media);
        ensure!(
            library.secret.is_empty() || library.secret.len() >= SECRET_BYTES_MIN,
            "library.secret must have at least {SECRET_BYTES_MIN} bytes"
        );
        for (section, checked) in [
            ("library.storage", library.storage.check()),
            ("library.ingest", library.ingest.check()),
            ("library.sources", library.sources.check()),
            ("library.recordings", library.recordings.check()),
            ("library.mirror", library.mirror.check()),
            ("library.play", library.play.check()),
            ("media.tasks", media.tasks.check()),
            ("media.speech", media.speech.check()),
            ("media.language", media.language.check()),
            ("media.voice", media.voice.check()),
            ("media.pages", media.pages.check()),
            ("media.renditions", media.renditions.check()),
            ("media.review", media.review.check()),
            ("media.stream_review", media.stream_review.check()),
        ] {
            checked.map_err(|error| error.within(section))?;
        }
        Ok(())
    }

    pub(crate) fn face_model(&self) -> PathBuf {
        match self.media.face_model.as_str() {
            "" => self.data.join("models").join(media_sandbox::faces::MODEL_FILE),
            path => path.into(),
        }
    }

    /// The folder of models.
    pub(crate) fn engines(&self) -> Engines {
        match self.media.speech.folder.as_str() {
            "" => Engines::new(&self.data.join("models")),
            folder => Engines::new(Path::new(folder)),
        }
    }

    /// Puts `library.secret`, or else `chat.secret`, in the place of the node's own secret.
    fn configured_before(&self, mut secrets: Secrets) -> Secrets {
        for configured in [self.chat_secret, &self.library.secret] {
            if !configured.is_empty() {
                let before = std::mem::replace(&mut secrets.current, Secret::from(configured));
                secrets.earlier.insert(0, before);
            }
        }
        secrets
    }

    pub(crate) fn access(&self) -> Access {
        let (library, keyring) = (self.library, self.keyring);
        let configured = ConfiguredKeys {
            keys: &library.play.keys,
            are_checked_outside: library.play.sign_with_keys,
        };
        let link_keys = |purpose, beside| keyring.asset_link_keys(purpose, &library.secret, beside);
        let links = AssetLinkKeys {
            secrets: self.configured_before(keyring.chat_secrets()),
            play: link_keys(LinkPurpose::Asset, configured),
            preview: link_keys(LinkPurpose::Preview, ConfiguredKeys::default()),
        };
        let mut sealing = self.configured_before(keyring.sealing_secrets());
        for section in [SealingSecret::Library, SealingSecret::Chat] {
            sealing.earlier.extend(keyring.kept_secrets(section).iter().map(Secret::from));
        }
        Access {
            secrets: sealing,
            links,
            separate_keys: library.separate_keys.clone(),
            public_url: library.public_url.base().to_owned(),
            private_networks: library.private_networks || self.is_dev,
        }
    }
}

impl Default for LibraryConfig {
    fn default() -> Self {
        Self {
            secret: String::new(),
            separate_keys: Vec::new(),
            public_url: platform_outbound::HttpUrl::default(),
            private_networks: false,
            keep_original: true,
            storage: media_library::blobs::Config::default(),
            ingest: media_library::ingest::Config::default(),
            sources: media_library::sources::Config::default(),
            recordings: media_live::recorded_assets::Config::default(),
            mirror: media_library::ingest::mirror::Config::default(),
            play: media_library::playback::Config::default(),
        }
    }
}

impl fmt::Debug for LibraryConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LibraryConfig").finish_non_exhaustive()
    }
}

impl Default for MediaConfig {
    fn default() -> Self {
        Self {
            sandbox: true,
            calls_first: true,
            face_model: String::new(),
            plate_model: PathBuf::new(),
            people_model: PathBuf::new(),
            tasks: media_tasks::Config::default(),
            speech: media_speech::Config::default(),
            language: media_speech::LanguageConfig::default(),
            voice: media_speech::dubbing::Config::default(),
            pages: media_tasks::pages::Config::default(),
            renditions: media_live::renditions::Config::default(),
            review: media_steps::review::Config::default(),
            stream_review: media_live::StreamReviewConfig::default(),
        }
    }
}
