//! The settings of the live streaming service.

use std::{collections::BTreeMap, path::PathBuf};

use live_core::name_rules::OutputRule;
use live_origin::{hls, record, registry};
use platform_files::S3;

/// What the service takes from a node's configuration. It holds secrets, and so is not `Debug`.
pub struct Settings {
    /// The node's data directory.
    pub data: PathBuf,
    /// API keys and their secrets.
    pub keys: BTreeMap<String, String>,
    /// Access rules and limits of streams.
    pub streams: registry::Config,
    /// Which streams are recorded and forwarded without a request.
    pub output_rules: Vec<OutputRule>,
    /// Whether viewers who leave cause webhooks.
    pub viewer_events: bool,
    /// The keys with which edges are admitted.
    pub edge_keys: Vec<String>,
    /// Segments and playlists.
    pub hls: hls::Config,
    /// Where recordings are kept, and for how long.
    pub recordings: record::Config,
    /// The section `[live.store]`, also if it names no bucket.
    pub store: S3,
    /// Further buckets of that store, for the exports of egresses.
    pub egress_buckets: Vec<String>,
    /// Most RTMP connections from one address; 0: no limit.
    pub rtmp_per_address: usize,
    /// How many streams are transcoded for WebRTC.
    pub transcoders: TranscoderLimits,
    /// Most videos that are transcoded for RTMP sessions; `None`: four for each core.
    pub call_transcoders: Option<usize>,
    /// Whether this node pulls from its own machine and from private networks.
    pub pull_private_networks: bool,
    /// Whether egresses push to them.
    pub egress_private_networks: bool,
    /// Most URLs that this node pulls.
    pub pulls_max: usize,
    /// Most recordings on request, for each node of the cluster.
    pub recorded_max: usize,
    /// Whether streams and egresses are pushed to their targets at all.
    pub push_to_targets: bool,
    /// The program that mixes and decodes; empty: `stoa-mixer` beside this program.
    pub worker: PathBuf,
    /// The folder of egress images.
    pub images: PathBuf,
    /// This node's URL for clients; empty: the one that the cluster knows.
    pub public_url: String,
}

/// How many streams are transcoded for WebRTC at once. Each takes a process.
#[derive(Clone, Copy, Debug)]
pub struct TranscoderLimits {
    /// Video for WHEP viewers; `None`: one for each core.
    pub whep_video: Option<usize>,
    /// Audio to Opus; `None`: 64.
    pub opus: Option<usize>,
}
