//! Egress logic shared by REST and the server API: authorization, commands, playback URLs.

use std::{fmt, net::IpAddr, path::PathBuf, sync::Arc};

use axum::http::{HeaderMap, header};
use proto::{
    egress::{
        Command, Egress, EgressSpec,
        command::{Action, Quota},
    },
    error::ErrorCode,
    id::{EgressId, NodeId, RoomName, StreamName},
};
use tokio::sync::mpsc;

use crate::{
    ApiState,
    auth::Claims,
    error::Error,
    node_api::{Answer, Call, NodeError, ViewerMessage},
};

/// Most attempts of an unversioned update that conflicts with concurrent ones.
const CHANGES_MAX: u32 = 8;
/// Digits of ids: as many letters as digits of base 58, so that none is more likely.
const DIGITS: &[u8] = b"123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

/// Egress and live streaming configuration.
#[derive(Clone, Debug)]
pub struct LiveConfig {
    /// The RTMP port advertised to callers.
    pub rtmp_port: u16,
    /// Egress quota per API key.
    pub quota: Quota,
    /// The node's live streams; `None`: it has none.
    pub origin: Option<Arc<dyn Origin>>,
    /// Directory of egress logo and background images.
    pub images: PathBuf,
    /// The node has no program that mixes rooms.
    pub is_mixing_disabled: bool,
}

impl Default for LiveConfig {
    /// Port 1935; 100 egresses for each key, of any length.
    fn default() -> Self {
        let quota = Quota { egresses: 100, minutes: 0 };
        Self {
            rtmp_port: 1935,
            quota,
            origin: None,
            images: PathBuf::new(),
            is_mixing_disabled: false,
        }
    }
}

/// The node's live streaming origin.
pub trait Origin: fmt::Debug + Send + Sync {
    /// The signed playback query of a stream, without `?`; empty if playback is public.
    fn sign(&self, stream: &StreamName, now_s: u64) -> String;

    /// Whether a client may play a stream: the same check as at its playback endpoints.
    fn admits(&self, stream: &StreamName, watcher: &StreamClient<'_>) -> bool;

    /// Every stream that is there, here or at another node.
    fn streams(&self) -> Vec<Stream>;

    /// Adds a WebRTC viewer that [`Self::admits`] accepted. Dropping the queue removes it.
    ///
    /// # Errors
    /// The stream is unknown or has ended, or there are too many viewers.
    fn watch(&self, stream: &StreamName) -> Result<mpsc::Sender<ViewerMessage>, NodeError>;

    /// Claims a stream for a WebRTC publisher. Dropping the queue ends the stream.
    ///
    /// # Errors
    /// The client is not authorized, another publisher holds the stream, or there are too many
    /// streams.
    fn publish(
        &self,
        stream: &StreamName,
        who: &StreamClient<'_>,
    ) -> Result<mpsc::Sender<ViewerMessage>, NodeError>;
}

/// A client that requests to play or publish a stream.
#[derive(Clone, Copy, Debug)]
pub struct StreamClient<'a> {
    /// What stood behind the `?` of the request, as sent.
    pub query: &'a str,
    /// The page that shows the player.
    pub referer: Option<&'a str>,
    /// The client's address.
    pub address: IpAddr,
}

/// A live stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stream {
    /// Its name.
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

/// Playback URLs of a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PlaybackUrls {
    pub(crate) rtmp: String,
    pub(crate) flv: String,
    pub(crate) hls: String,
    pub(crate) whep: String,
}

/// The address that a request was sent to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Host<'a> {
    /// `http` or `https`.
    pub(crate) scheme: &'static str,
    /// With the port.
    pub(crate) authority: &'a str,
    /// Without it.
    pub(crate) name: &'a str,
}

/// An id made of 96 bits that are random, or that come of an idempotency key.
pub(crate) fn egress_id(bits: [u8; 12]) -> EgressId {
    minted("MX_", &bits).into()
}

/// Letters and digits made of bytes.
pub(crate) fn minted(prefix: &str, bytes: &[u8]) -> String {
    let digit = |byte: &u8| DIGITS.get(usize::from(*byte) % DIGITS.len()).copied().map(char::from);
    prefix.chars().chain(bytes.iter().filter_map(digit)).collect()
}

/// A name that no stream has.
pub(crate) fn stream_name() -> StreamName {
    format!("{:016x}", rand::random::<u64>()).into()
}

/// Whether a token allows egresses of a room: `roomRecord` or `roomAdmin`. One that names no room
/// is a back end's, for all.
pub(crate) fn check_rights(claims: &Claims, room: &RoomName) -> Result<(), Error> {
    let grant = &claims.grant;
    match &grant.room {
        _ if !grant.room_record && !grant.room_admin => Err(Error::GrantMissing("roomRecord")),
        Some(granted) if granted == room => Ok(()),
        Some(_) => Err(Error::WrongRoom),
        None if grant.room_record => Ok(()),
        None => Err(Error::GrantMissing("room")),
    }
}

impl ApiState {
    /// Applies an egress command and returns the new state.
    pub(crate) async fn change_egress(
        &self,
        egress: EgressId,
        action: Action,
    ) -> Result<Egress, Error> {
        match self.call(Call::Egress(Box::new(Command { egress, action }))).await? {
            Answer::Egress(mix) => Ok(*mix),
            answer => Err(unexpected(&answer)),
        }
    }

    /// The egresses of a room, the newest last, or of all.
    pub(crate) async fn egresses(&self, room: Option<RoomName>) -> Result<Vec<Egress>, Error> {
        match self.call(Call::Egresses { room }).await? {
            Answer::Egresses(egresses) => Ok(egresses),
            answer => Err(unexpected(&answer)),
        }
    }

    /// Updates the spec of an egress that was just read. Without a version, concurrent changes are
    /// preserved.
    pub(crate) async fn update_egress_spec(
        &self,
        mut egress: Egress,
        version: Option<u32>,
        change: impl Fn(&mut EgressSpec) -> Result<(), Error>,
    ) -> Result<Egress, Error> {
        let mut changes = 0;
        loop {
            let mut spec = egress.spec.clone();
            change(&mut spec)?;
            let of = version.unwrap_or(egress.version);
            let update = Action::Update { version: Some(of), spec: Box::new(spec) };
            changes += 1;
            match self.change_egress(egress.id.clone(), update).await {
                Err(error)
                    if error.code() == ErrorCode::MixChanged
                        && version.is_none()
                        && changes < CHANGES_MAX => {}
                answer => return answer,
            }
            let egresses = self.egresses(Some(egress.room.clone())).await?;
            egress =
                egresses.into_iter().find(|other| other.id == egress.id).ok_or(Error::NotFound)?;
        }
    }

    /// The address that a request was sent to.
    pub(crate) fn host<'a>(&self, headers: &'a HeaderMap) -> Host<'a> {
        let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
        let authority = text(header::HOST).unwrap_or("localhost");
        let proto = text(header::HeaderName::from_static("x-forwarded-proto"));
        let is_secure = self.config.behind_proxy && proto == Some("https");
        // An IPv6 address has colons of its own, in brackets.
        let name = match authority.rsplit_once(':') {
            Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
            Some(_) | None => authority,
        };
        Host { scheme: if is_secure { "https" } else { "http" }, authority, name }
    }

    /// Playback URLs of a stream, on the request's host.
    pub(crate) fn playback(&self, headers: &HeaderMap, stream: &StreamName) -> PlaybackUrls {
        let Host { scheme: http, authority: host, name } = self.host(headers);
        let live = &self.config.live;
        let now_s = self.clock.now().as_secs();
        let query = live.origin.as_ref().map(|origin| origin.sign(stream, now_s));
        let query = query.filter(|query| !query.is_empty()).map(|query| format!("?{query}"));
        let query = query.unwrap_or_default();
        PlaybackUrls {
            rtmp: format!("rtmp://{name}:{}/live/{stream}{query}", live.rtmp_port),
            flv: format!("{http}://{host}/live/{stream}.flv{query}"),
            hls: format!("{http}://{host}/live/{stream}.m3u8{query}"),
            whep: format!("{http}://{host}/whep/live/{stream}{query}"),
        }
    }
}

fn unexpected(answer: &Answer) -> Error {
    tracing::error!(?answer, "internal: unexpected response type");
    Error::Internal
}
