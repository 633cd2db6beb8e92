//! Paths, times and messages. Messages are in postcard's format.
//!
//! Edges are upgraded apart from their cluster, so a test pins these bytes, and with them those of
//! the types inside. Fields may be appended to a message, because readers ignore further bytes. Any
//! other change needs new paths.

use std::{collections::BTreeMap, fmt, net::IpAddr, sync::Arc, time::Duration};

use bytes::Bytes;
use live_core::{
    gop_cache::NewUnits,
    name_rules::ApplicationRule,
    url_signing::{AccessRequest, AccessRules, Action, Network, Protocol, is_name},
};
use proto::{id::StreamName, link_keys::LinkKeys};
use serde::{Deserialize, Deserializer, Serialize};

use crate::registry::{AudienceSample, Banned, Departure, ListedViewer, ViewerId, ViewerInquiry};

/// A WebSocket with [`LinkMessage`]s down and [`Report`]s up, each with a [`ViewerReport`] behind
/// it.
pub(crate) const LINK_PATH: &str = "/v1/edge/link";
/// With a stream's name behind it, a WebSocket with [`StreamMessage`]s.
pub(crate) const STREAMS_PATH: &str = "/v1/edge/streams/";
/// Takes the path and query of an HLS request, and answers with a relayed file.
pub(crate) const HLS_PATH: &str = "/v1/edge/hls";
/// Takes a [`Question`], and answers with the back end's verdict.
pub(crate) const ADMISSION_PATH: &str = "/v1/edge/admission";
/// The tier of the edge that asks. Only a lower tier answers, so no request goes round in a circle,
/// whatever a load balancer does.
pub(crate) const TIER_HEADER: &str = "stoa-edge-tier";

/// Most edges in a chain.
pub(crate) const TIERS_MAX: usize = 8;
/// Longest name and version of an edge.
pub const NAME_BYTES_MAX: usize = 128;
/// Every sender sends something this often.
pub(crate) const HEARTBEAT_EVERY: Duration = Duration::from_secs(1);
/// A silent peer is gone after this long. Shorter takes a busy machine for dead; longer empties the
/// buffers of players.
pub(crate) const SILENCE_MAX: Duration = Duration::from_secs(3);
/// Time for the bans and streams with which a link begins: megabytes, over any distance.
pub(crate) const SNAPSHOT_WITHIN: Duration = Duration::from_secs(30);

/// An edge's process. It is random.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct EdgeId(pub u64);

/// What an upstream says on a link. It begins with `Terms`, `Bans` and `Streams`.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkMessage {
    /// Nothing has changed.
    Heartbeat,
    /// Replaces the terms.
    Terms(Box<Terms>),
    /// Replaces all bans.
    Bans(Vec<Banned>),
    /// Changes the streams that can be played.
    Streams {
        /// Those that have begun.
        added: Vec<StreamName>,
        /// Those that have lost their publisher.
        removed: Vec<StreamName>,
    },
    /// Adds a ban.
    Banned(Banned),
    /// Ends a ban.
    Lifted(Banned),
    /// Disconnects some viewers of a stream, or all.
    Disconnected(StreamName, Option<ViewerId>),
    /// Asks about viewers, with a number for the answer.
    Inquiry(u64, ViewerInquiry),
}

/// An upstream's state, and the cluster's rules. It holds secrets, and so is not `Debug`.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Terms {
    /// The edges from the cluster down to the upstream itself; empty for a node.
    pub(crate) chain: Vec<EdgeId>,
    /// Whether the node and all those edges are ready.
    pub(crate) is_ready: bool,
    #[serde(with = "PlayRules")]
    pub(crate) play: AccessRules,
    /// Whether the back end approves viewers.
    pub(crate) reviews_viewers: bool,
    /// The digests of the keys with which further edges are admitted.
    pub(crate) key_digests: Vec<String>,
    pub(crate) applications: Vec<ApplicationRule>,
    pub(crate) links: Links,
    /// By owned stream: the key with which its short link signs.
    pub(crate) short_link_keys: BTreeMap<String, String>,
}

/// The keys of links.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Links {
    /// How many keys at the end of [`Terms::play`] repeat the makers' keys. Upstreams of 0.5.0 add
    /// those, and an edge must not take them for shared keys.
    added_keys: usize,
    keys: LinkKeys,
}

impl Links {
    /// Takes them out of a server's rules.
    pub(crate) fn take_from(play: &mut AccessRules) -> Self {
        Self { added_keys: 0, keys: Arc::unwrap_or_clone(std::mem::take(&mut play.links)) }
    }

    /// Puts them back into the rules that an edge has received.
    pub(crate) fn put_into(self, play: &mut AccessRules) {
        play.keys.truncate(play.keys.len().saturating_sub(self.added_keys));
        play.links = Arc::new(self.keys);
    }
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "AccessRules")]
struct PlayRules {
    keys: Vec<String>,
    #[serde(skip)]
    links: Arc<LinkKeys>,
    open: bool,
    referers: Vec<String>,
    addresses: Vec<Network>,
    addresses_denied: Vec<Network>,
}

/// What an edge says each second, for itself and for all edges behind it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub edges: Vec<EdgeStatus>,
    /// Their viewers together.
    pub audiences: Vec<AudienceSample>,
}

/// What follows a [`Report`] in its message.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ViewerReport {
    /// Viewers who have left the edge, or one behind it.
    pub departures: Vec<Departure>,
    /// The answer to the [`LinkMessage::Inquiry`] with this number.
    pub answer: Option<(u64, InquiryAnswer)>,
}

/// What a server and the edges behind it say about their viewers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InquiryAnswer {
    /// In the order of their ids.
    pub viewers: Vec<ListedViewer>,
    /// `false`: an edge has not answered in time.
    pub is_complete: bool,
}

/// One edge, for operators.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EdgeStatus {
    /// Its process.
    pub id: EdgeId,
    /// The name that its operator gave it.
    pub name: String,
    /// The version of its program.
    pub version: String,
    /// The edge above it; `None`: that is a node.
    pub upstream: Option<EdgeId>,
    /// Its place in its chain, from 1.
    pub tier: usize,
    /// Whether it is about to stop.
    pub is_draining: bool,
    /// The streams that it pulls or has viewers of.
    pub streams: usize,
    /// Its own viewers.
    pub viewers: usize,
}

/// What an upstream sends of a stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StreamMessage {
    /// What is new, from the newest key frame on. Without units it is a heartbeat.
    Units(NewUnits),
    /// The stream has ended. Without this, the edge pulls it again.
    Ended,
}

/// A viewer that the back end must approve.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    protocol: String,
    stream: String,
    query: String,
    referer: Option<String>,
    address: Option<IpAddr>,
    /// Without one, the message ends before this field.
    #[serde(deserialize_with = "appended", skip_serializing_if = "Option::is_none")]
    app: Option<String>,
}

impl Question {
    pub(crate) fn about(request: &AccessRequest<'_>) -> Self {
        Self {
            protocol: request.protocol.name().to_owned(),
            stream: request.stream.to_owned(),
            query: request.unsigned_query(),
            referer: request.referer.map(str::to_owned),
            address: request.address,
            app: request.app.map(str::to_owned),
        }
    }

    /// The viewer's request; `None`: no viewer could have made it.
    #[must_use]
    pub fn request(&self) -> Option<AccessRequest<'_>> {
        let protocols =
            [Protocol::Rtmp, Protocol::Rtmps, Protocol::Flv, Protocol::Hls, Protocol::Whep];
        Some(AccessRequest {
            action: Action::Play,
            protocol: protocols.into_iter().find(|known| known.name() == self.protocol)?,
            app: self.app.as_deref(),
            stream: Some(self.stream.as_str()).filter(|name| is_name(name))?,
            query: &self.query,
            referer: self.referer.as_deref(),
            address: self.address,
        })
    }
}

impl fmt::Display for EdgeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// The two parts of an edge's message; `None`: it is malformed.
#[must_use]
pub fn read_report(message: &[u8]) -> Option<(Report, ViewerReport)> {
    postcard::from_bytes(message).ok()
}

/// Reads a field before which a message may end.
fn appended<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Default + Deserialize<'de>,
{
    Ok(T::deserialize(deserializer).unwrap_or_default())
}

#[expect(clippy::expect_used, reason = "only sequences of unknown length fail")]
pub(crate) fn encode(message: &impl Serialize) -> Bytes {
    postcard::to_vec(message).expect("messages consist of vectors, texts and numbers").into()
}

#[cfg(test)]
mod tests {
    use live_core::media::{AudioCodec, AudioConfig, Frame, Time, Unit, VideoCodec, VideoConfig};
    use proto::media::MediaKind;

    use super::*;
    use crate::registry::{Grant, LeaveReason, Verdict, ViewerCounts};

    #[test]
    fn the_bytes_of_a_link_stay_as_running_edges_know_them() {
        let addresses_denied = vec!["::1".parse().unwrap()];
        let terms = Terms {
            chain: vec![EdgeId(7)],
            is_ready: true,
            play: AccessRules { keys: vec!["k".into()], addresses_denied, ..Default::default() },
            reviews_viewers: true,
            key_digests: vec!["s".into()],
            applications: Vec::new(),
            links: Links::default(),
            short_link_keys: BTreeMap::new(),
        };
        let bytes = b"\x01\x01\x07\x01\x01\x01k\0\0\0\x01\x03::1\x01\x01\x01s";
        let without = LinkMessage::Terms(terms.clone().into());
        assert_eq!(encode(&without), [&bytes[..], b"\0\0\0\0\0"].concat());
        assert!(postcard::from_bytes(&encode(&without)) == Ok(without));

        let applications = vec![ApplicationRule { name: "a".into(), stream: "b".into() }];
        let with = LinkMessage::Terms(Terms { applications, ..terms }.into());
        assert_eq!(encode(&with), [&bytes[..], b"\x01\x01a\x01b\0\0\0\0"].concat());
        assert!(postcard::from_bytes(&encode(&with)) == Ok(with));

        let ban = Banned { stream: "s".into(), viewer: Some(ViewerId::Label("v".into())) };
        assert_eq!(encode(&LinkMessage::Lifted(ban)), b"\x05\x01s\x01\0\x01v"[..]);

        let edge = EdgeStatus {
            id: EdgeId(7),
            name: "n".into(),
            version: "v".into(),
            upstream: None,
            tier: 1,
            is_draining: false,
            streams: 2,
            viewers: 3,
        };
        let viewers = ViewerCounts([1, 2, 3, 4]);
        let sample = AudienceSample { stream: "s".into(), viewers, bytes: [5, 6, 7, 8] };
        assert_eq!(
            encode(&Report { edges: vec![edge], audiences: vec![sample] }),
            b"\x01\x07\x01n\x01v\0\x01\0\x02\x03\x01\x01s\x01\x02\x03\x04\x05\x06\x07\x08"[..]
        );
    }

    #[test]
    fn an_edge_gets_the_keys_of_makers_and_takes_none_for_a_shared_key() {
        let maker = proto::link_keys::LinkMaker::Key("backend".into());
        let links =
            LinkKeys { of_cluster: vec![(maker.clone(), "m".into())], ..Default::default() };
        let at_node =
            AccessRules { keys: vec!["k".into()], links: links.into(), ..Default::default() };

        for added in [vec![], vec!["m".to_owned()]] {
            let mut sent = at_node.clone();
            let links = Links { added_keys: added.len(), ..Links::take_from(&mut sent) };
            sent.keys.extend(added);
            links.put_into(&mut sent);
            assert_eq!(sent, at_node);
        }
    }

    #[test]
    fn the_bytes_of_changes_and_requests_stay_as_running_edges_know_them() {
        let streams = LinkMessage::Streams { added: vec!["s".into()], removed: Vec::new() };
        assert_eq!(encode(&streams), b"\x03\x01\x01s\0"[..]);

        let viewer = Some(ViewerId::Address("::1".parse().unwrap()));
        let disconnected = LinkMessage::Disconnected("s".into(), viewer);
        assert_eq!(encode(&disconnected), b"\x06\x01s\x01\x01\x03::1"[..]);

        let bytes = b"\x03hls\x01s\x01q\x01\x01r\x01\0\xc0\0\x02\x01";
        let question: Question = postcard::from_bytes(bytes).unwrap();
        let AccessRequest { stream, query, referer, address, .. } = question.request().unwrap();
        assert_eq!((stream, query, referer), ("s", "q", Some("r")));
        assert_eq!(address, "192.0.2.1".parse().ok());

        let file = crate::hls::RelayedFile::from(axum::http::Response::new(Bytes::from("m")));
        assert_eq!(encode(&file), b"\xc8\x01\x01m"[..]);
    }

    #[test]
    fn the_bytes_about_viewers_stay_as_running_edges_know_them() {
        let viewer = ListedViewer {
            id: 1,
            protocol: "p".into(),
            address: None,
            label: Some("v".into()),
            since_ms: 2,
            edge: Some("e".into()),
        };
        let reason = LeaveReason::Disconnected;
        let departure = Departure { stream: "s".into(), viewer, watched_ms: 3, reason };
        let answer = Some((4, InquiryAnswer { viewers: Vec::new(), is_complete: true }));
        let viewers = ViewerReport { departures: vec![departure], answer };

        let bytes = b"\0\0\x01\x01s\x01\x01p\0\x01\x01v\x02\x01\x01e\x03\x01\x01\x04\0\x01";
        assert_eq!(read_report(bytes), Some((Report::default(), viewers)));

        let list = ViewerInquiry::List { stream: "s".into(), only: None, from: 5, limit: 6 };
        assert_eq!(encode(&LinkMessage::Inquiry(4, list)), b"\x07\x04\0\x01s\0\x05\x06"[..]);
    }

    #[test]
    fn the_bytes_of_media_and_verdicts_stay_as_running_edges_know_them() {
        let video = VideoConfig { codec: VideoCodec::Vp9, record: "v".into(), width: 4, height: 3 };
        let audio =
            AudioConfig { codec: AudioCodec::Opus, record: "s".into(), rate_hz: 8, channels: 2 };
        let kind = MediaKind::Video;
        let frame = Frame { kind, dts: Time(5), pts: Time(6), keyframe: true, data: "p".into() };
        let units =
            vec![Unit::Video(Arc::new(video)), Unit::Audio(Arc::new(audio)), Unit::Frame(frame)];
        assert_eq!(
            encode(&StreamMessage::Units(NewUnits { units, opus: Vec::new() })),
            b"\0\x03\0\x04\x01v\x04\x03\x01\x01\x01s\x08\x02\x02\x01\x05\x06\x01\x01p\0"[..]
        );

        let lifetime = Some(Duration::from_secs(9));
        let viewer = Some("v".into());
        let grant = Grant { stream: Some("s".into()), lifetime, viewer, ..Grant::default() };
        assert_eq!(encode(&Verdict::Allowed(grant)), b"\0\x01\x01s\x01\x09\0\x01\x01v"[..]);
        assert_eq!(encode(&Verdict::FailedClosed), b"\x03"[..]);
    }
}
