//! The interface by which handlers reach the live streams of a node or an edge.

use std::{fmt, net::IpAddr, time::Duration};

use axum::http::{header, request::Parts};
use futures_util::future::BoxFuture;
use platform_http::client_address;
use proto::{
    error::ErrorCode,
    id::{NodeId, StreamName},
    link_keys::LinkMaker,
};
use rooms_signal::node_api::{NodeError, ViewerMessage};
use tokio::sync::mpsc;

/// The playback of streams over WebRTC, on a node or on an edge.
pub trait Playback: fmt::Debug + Send + Sync {
    /// Whether `live.applications` has an application.
    fn has_application(&self, _app: &str) -> bool {
        false
    }

    /// Whether the access rules let a client play a stream. Bans and the back end are not asked.
    fn admits(&self, stream: &StreamName, watcher: &StreamClient<'_>) -> bool;

    /// Admits and adds a WebRTC viewer. Dropping the queue removes it.
    ///
    /// # Errors
    /// The client is refused, the stream is unknown or has ended, or there are too many viewers.
    fn watch<'a>(
        &'a self,
        stream: &'a StreamName,
        who: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>>;
}

/// The node's live streaming origin.
pub trait Origin: Playback {
    /// The signed playback query of a stream, without `?`; empty if playback is public.
    fn sign(&self, stream: &StreamName, now_s: u64, maker: &LinkMaker) -> String;

    /// The queries that publish and play a stream until a Unix time in seconds. That for playing
    /// also opens the recorded broadcasts that ran from `since_s` on.
    fn signatures(
        &self,
        _stream: &StreamName,
        _since_s: u64,
        _until_s: u64,
        _maker: &LinkMaker,
    ) -> Signatures {
        Signatures::default()
    }

    /// What a client gets when it plays this stream: the same admission as for HLS.
    ///
    /// # Errors
    /// The access rules, a ban or the back end refuse it.
    fn admit_viewer<'a>(
        &'a self,
        stream: &'a StreamName,
        watcher: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<AdmittedViewer, NodeError>> {
        let viewer =
            || AdmittedViewer { stream: stream.clone(), lifetime: None, label: None, maker: None };
        let admitted = self.admits(stream, watcher).then(viewer);
        Box::pin(async { admitted.ok_or_else(|| ErrorCode::StreamDenied.into()) })
    }

    /// Whether a client may use a name as its own, to publish and to play: it has the name's push
    /// signature, or both are open.
    fn may_own(&self, stream: &StreamName, client: &StreamClient<'_>) -> bool;

    /// Whether a push target or a webhook of an egress is known to have only addresses that it must
    /// not reach.
    fn refuses_target<'a>(&'a self, url: &'a str) -> BoxFuture<'a, bool>;

    /// Where the exports of an egress go that names this bucket, or none. `None`: the configuration
    /// has no such bucket.
    fn bucket(&self, _name: Option<&str>) -> Option<BucketFolder> {
        None
    }

    /// Why an ingress cannot pull from a URL, if that is known.
    fn source_fault<'a>(&'a self, _url: &'a str) -> BoxFuture<'a, Option<&'static str>> {
        Box::pin(async { Some("this node pulls no streams") })
    }

    /// Every stream that is there, here or at another node.
    fn streams(&self) -> Vec<Stream>;

    /// The viewers of a stream on all nodes: by RTMP, FLV, HLS and WHEP.
    fn cluster_viewers(&self, _stream: &StreamName) -> [u32; 4] {
        [0; 4]
    }

    /// Claims a stream for a WebRTC publisher. Dropping the queue ends the stream.
    ///
    /// # Errors
    /// The client is not authorized, another publisher holds the stream, or there are too many
    /// streams.
    fn publish<'a>(
        &'a self,
        stream: &'a StreamName,
        who: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>>;
}

/// The signed queries of a stream, without `?`. Each is empty if that side needs no signature.
#[derive(Default)]
pub struct Signatures {
    /// For its encoder.
    pub push: String,
    /// For its viewers.
    pub play: String,
}

/// The terms on which a client may play a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdmittedViewer {
    /// The stream that it gets. If the back end chose another, the client must not learn the name.
    pub stream: StreamName,
    /// How long it may from now on, by its signature and by the back end.
    pub lifetime: Option<Duration>,
    /// The back end's label, by which it can be banned.
    pub label: Option<String>,
    /// Who has asked for its URL, if the signature tells.
    pub maker: Option<LinkMaker>,
}

/// A folder in a bucket of the configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BucketFolder {
    /// The bucket's name.
    pub bucket: String,
    /// What all keys begin with: nothing, or a path with a final slash.
    pub folder: String,
}

/// A client that requests to play or publish a stream.
#[derive(Clone, Copy, Debug)]
pub struct StreamClient<'a> {
    /// The application in its path, if that is another than `live`.
    pub app: Option<&'a str>,
    /// What stood behind the `?` of the request, as sent.
    pub query: &'a str,
    /// The page that shows the player.
    pub referer: Option<&'a str>,
    /// The client's address.
    pub address: IpAddr,
}

impl<'a> StreamClient<'a> {
    /// The client of a request, whose query holds the stream's signature.
    #[must_use]
    pub fn of(request: &'a Parts) -> Self {
        Self {
            app: None,
            query: request.uri.query().unwrap_or_default(),
            referer: request.headers.get(header::REFERER).and_then(|value| value.to_str().ok()),
            address: client_address::address(&request.extensions),
        }
    }
}

/// A live stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stream {
    pub name: StreamName,
    /// Whether media is arriving.
    pub live: bool,
    /// Viewers on this node.
    pub viewers: usize,
    /// The node that it is sent to.
    pub node: NodeId,
    /// Pull status, if this node pulls it from another server.
    pub pull: Option<Pull>,
    /// Human-readable reasons why parts of it cannot be forwarded, segmented or recorded here.
    pub faults: Vec<String>,
}

/// A stream pulled from another server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pull {
    /// Source URL, without its key.
    pub source: String,
    /// The pull's state.
    pub state: PullState,
}

/// The state of a pull.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PullState {
    /// The first try.
    Connecting,
    /// Media is arriving.
    Live,
    /// It did not work and is tried again.
    Failed {
        /// The last error, human-readable.
        reason: String,
    },
}
