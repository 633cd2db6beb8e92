//! Signalling client for Stoa: the public client SDKs' protocol, with one peer connection for both
//! directions.

use std::{collections::BTreeMap, io::Write as _, time::Duration};

use anyhow::{Context as _, Result, bail};
use base64::{Engine as _, engine::general_purpose::URL_SAFE};
use bytes::Bytes;
use flate2::{Compression, write::GzEncoder};
use futures_util::{SinkExt as _, StreamExt as _};
use livekit_protocol as pb;
use pb::{
    leave_request::Action as LeaveAction, signal_request::Message as ClientBody,
    signal_response::Message as ServerBody,
};
use prost::Message as _;
use tokio::{
    select,
    time::{interval, sleep_until},
};
use tokio_tungstenite::tungstenite::{Error, Message};

use super::{
    ParticipantSession,
    port_map::redirect,
    websocket::{Connection, Socket},
};
use crate::{
    clock,
    media::{
        client::{CAMERA, MICROPHONE, Sections},
        pool::ClientSlot,
        test_media::Encoding,
    },
};

/// The protocol number of current client SDKs.
const PROTOCOL: i32 = 17;
/// Clients say so often that they are there.
const PING_EVERY: Duration = Duration::from_secs(5);
/// A node that has said nothing for so long is gone. A machine that loses power closes no socket.
const SILENCE_MAX: Duration = Duration::from_secs(15);
/// The pause after a join that has failed, before the next node is tried.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// Joins in a row that may fail after a session was lost. They take at least a minute, which
/// outlasts an election, a restart, and the nodes' limit on joins when all come back at once.
const REJOINS_MAX: usize = 120;
/// Keeps switches from always falling on the same moment between two frames.
const SWITCH_DRIFT: Duration = Duration::from_millis(13);

/// One participant's signalling connection.
struct SignalClient<'a> {
    visit: &'a ParticipantSession,
    url: &'a str,
    place: ClientSlot,
    socket: Socket,
    /// The number of the last offer.
    offers: u32,
    /// It was not answered yet.
    waits: bool,
    /// What the server wants offered next.
    wanted: Option<Sections>,
    /// The sid of each other participant's camera, by its own sid.
    cameras: BTreeMap<String, String>,
    /// The participant's sid.
    sid: String,
    /// The server accepted this socket's join or resume.
    is_accepted: bool,
}

/// How a session ended, unless it failed for good.
#[derive(Debug)]
enum SessionEnd {
    Left,
    /// The node is gone, or has asked for a full reconnect.
    Rejoin,
    /// The node did not answer, or refused the join.
    NotAdmitted(anyhow::Error),
}

/// Is in a room until it is time to leave. With `--reconnect`, each further join goes to the next
/// node, as it would behind a load balancer.
pub(super) async fn attend(visit: &ParticipantSession) -> Result<()> {
    let args = &visit.shared.args;
    let urls = args.urls_of(visit.person);
    let mut tries_left = if args.load.reconnect { urls.len() } else { 1 };

    for url in urls.iter().cycle() {
        match session(visit, url).await? {
            SessionEnd::Left => return Ok(()),
            SessionEnd::Rejoin => tries_left = REJOINS_MAX,
            SessionEnd::NotAdmitted(error) if tries_left == 1 => return Err(error),
            SessionEnd::NotAdmitted(_) => {
                tries_left -= 1;
                select! {
                    () = visit.leaves.cancelled() => return Ok(()),
                    () = sleep_until(clock::now() + RETRY_AFTER) => {}
                }
            }
        }
    }
    bail!("no server was named")
}

async fn session(visit: &ParticipantSession, url: &str) -> Result<SessionEnd> {
    let began = clock::since_beginning(clock::instant());
    let connection = match Connection::reach(url).await {
        Ok(connection) => connection,
        Err(error) => return Ok(SessionEnd::NotAdmitted(error)),
    };
    let (place, offer) = visit.shared.crew.open(visit.setup(began, connection.ip)).await?;
    let done = async {
        let request = join_request(visit, offer.context("nothing to offer")?);
        let socket = match open_socket(visit, connection, &request).await {
            Ok(socket) => socket,
            Err(error) => return Ok(SessionEnd::NotAdmitted(error)),
        };
        SignalClient {
            visit,
            url,
            place,
            socket,
            offers: 1,
            waits: true,
            wanted: None,
            cameras: BTreeMap::new(),
            sid: String::new(),
            is_accepted: false,
        }
        .talk()
        .await
    };
    let done = done.await;
    visit.close(place).await?;
    done
}

impl SignalClient<'_> {
    async fn talk(&mut self) -> Result<SessionEnd> {
        let reconnects = self.visit.shared.args.load.reconnect;
        let mut ping = interval(PING_EVERY);
        let switch = self.visit.shared.args.load.switch.filter(|_| self.visit.receives());
        let every = Duration::from_secs(switch.unwrap_or(0).into()) + SWITCH_DRIFT;
        let (mut switch_at, mut is_large) = (clock::now() + every, true);
        let mut heard_at = clock::now();
        loop {
            select! {
                () = self.visit.leaves.cancelled() => {
                    self.say(ClientBody::Leave(pb::LeaveRequest::default())).await?;
                    self.socket.close(None).await?;
                    return Ok(SessionEnd::Left);
                }
                () = sleep_until(switch_at), if switch.is_some() => {
                    (switch_at, is_large) = (clock::now() + every, !is_large);
                    self.switch(is_large).await?;
                }
                _ = ping.tick() => {
                    if reconnects && clock::now() > heard_at + SILENCE_MAX {
                        return Ok(SessionEnd::Rejoin);
                    }
                    let timestamp = i64::try_from(clock::unix_s()).unwrap_or(0) * 1_000;
                    self.say(ClientBody::PingReq(pb::Ping { timestamp, rtt: 0 })).await?;
                }
                message = self.socket.next() => match frame(message) {
                    Ok(bytes) => match pb::SignalResponse::decode(bytes)?.message {
                        Some(ServerBody::Leave(leave))
                            if reconnects && leave.action() != LeaveAction::Disconnect =>
                        {
                            return Ok(SessionEnd::Rejoin);
                        }
                        response => {
                            heard_at = clock::now();
                            if let Some(response) = response {
                                self.on_response(response).await?;
                            }
                        }
                    },
                    Err(error) if self.sid.is_empty() => return Ok(SessionEnd::NotAdmitted(error)),
                    // Another node would wait for a migration, which these clients cannot do. So
                    // they resume only at the same address.
                    Err(_) if reconnects => {
                        if !self.is_accepted || self.resume().await.is_err() {
                            return Ok(SessionEnd::Rejoin);
                        }
                    }
                    Err(error) => return Err(error),
                }
            }
        }
    }

    /// Replaces a lost socket. The server then accepts the resume, or asks for a full reconnect.
    async fn resume(&mut self) -> Result<()> {
        let request = pb::JoinRequest {
            reconnect: true,
            participant_sid: self.sid.clone(),
            ..client_request(self.visit)
        };
        let connection = Connection::reach(self.url).await?;
        self.socket = open_socket(self.visit, connection, &request).await?;
        self.is_accepted = false;
        Ok(())
    }

    /// Asks for the largest or the smallest encoding of every camera.
    async fn switch(&mut self, is_large: bool) -> Result<()> {
        let mut encodings = (0..).zip(self.visit.shared.args.load.camera());
        let chosen = if is_large { encodings.last() } else { encodings.next() };
        let (layer, Encoding { width, height, .. }) = chosen.context("no camera")?;
        let crew = &self.visit.shared.crew;
        crew.with(self.place, move |client, turn| client.await_layer(layer, turn)).await?;
        let (track_sids, quality) = (self.cameras.values().cloned().collect(), layer.into());
        let settings =
            pb::UpdateTrackSettings { track_sids, quality, width, height, ..Default::default() };
        self.say(ClientBody::TrackSetting(settings)).await
    }

    fn note_cameras(&mut self, participants: Vec<pb::ParticipantInfo>) {
        let own = self.visit.name();
        for other in participants.into_iter().filter(|other| other.identity != own) {
            let is_here = other.state() != pb::participant_info::State::Disconnected;
            match other.tracks.into_iter().find(|track| track.r#type() == pb::TrackType::Video) {
                Some(camera) if is_here => self.cameras.insert(other.sid, camera.sid),
                Some(_) | None => self.cameras.remove(&other.sid),
            };
        }
    }

    async fn on_response(&mut self, response: ServerBody) -> Result<()> {
        let (crew, place) = (&self.visit.shared.crew, self.place);
        match response {
            ServerBody::Answer(answer) if answer.id == self.offers => {
                let sdp = redirect(&answer.sdp, &self.visit.shared.args.target.via);
                let from = self.visit.measured_from();
                let answered = crew.with(place, move |client, turn| {
                    client.sum_up_unlisted(&sdp, from, turn);
                    client.on_answer(&sdp)
                });
                answered.await??;
                self.waits = false;
            }
            ServerBody::MediaSectionsRequirement(needed) => {
                let count = |count| usize::try_from(count).unwrap_or(0);
                let (audio, video) = (count(needed.num_audios), count(needed.num_videos));
                let wanted = self.wanted.get_or_insert_default();
                (wanted.audio, wanted.video) = (wanted.audio + audio, wanted.video + video);
            }
            // Clients that send several encodings leave out those without subscribers; others are
            // not asked to.
            ServerBody::SubscribedQualityUpdate(update)
                if self.visit.shared.args.load.simulcast =>
            {
                let qualities = update.subscribed_codecs.into_iter().flat_map(|c| c.qualities);
                let mut wanted = [false; 3];
                for quality in qualities.filter(|quality| quality.enabled) {
                    let layer = usize::try_from(quality.quality).unwrap_or(usize::MAX);
                    wanted.get_mut(layer).into_iter().for_each(|wanted| *wanted = true);
                }
                crew.with(place, move |client, turn| client.want(turn.at, wanted)).await?;
            }
            ServerBody::Join(join) => {
                (self.sid, self.is_accepted) = (join.participant.unwrap_or_default().sid, true);
                self.note_cameras(join.other_participants);
            }
            ServerBody::Reconnect(_) => self.is_accepted = true,
            ServerBody::Update(update) => self.note_cameras(update.participants),
            ServerBody::Leave(leave) => {
                bail!("the server ended it: {}", leave.reason().as_str_name())
            }
            _ => {}
        }
        if !self.waits
            && let Some(more) = self.wanted.take()
        {
            let sdp = self.visit.shared.crew.with(place, move |client, _| client.offer(more));
            let sdp = sdp.await?.context("nothing to offer")?;
            (self.offers, self.waits) = (self.offers + 1, true);
            self.say(ClientBody::Offer(offer(sdp, self.offers))).await?;
        }
        Ok(())
    }

    async fn say(&mut self, ask: ClientBody) -> Result<()> {
        let frame = pb::SignalRequest { message: Some(ask) }.encode_to_vec();
        let sent = self.socket.send(Message::Binary(Bytes::from(frame))).await;
        // The next read finds the socket broken too, and reconnects.
        if self.visit.shared.args.load.reconnect { Ok(()) } else { Ok(sent?) }
    }
}

/// The payload of a binary frame, empty for other frames; an error when the socket has ended.
fn frame(message: Option<Result<Message, Error>>) -> Result<Bytes> {
    match message.context("the server hung up")?? {
        Message::Binary(bytes) => Ok(bytes),
        Message::Close(_) => bail!("the server closed the socket"),
        _ => Ok(Bytes::new()),
    }
}

fn offer(sdp: String, id: u32) -> pb::SessionDescription {
    let r#type = "offer".to_owned();
    pb::SessionDescription { r#type, sdp, id, ..pb::SessionDescription::default() }
}

fn join_request(visit: &ParticipantSession, sdp: String) -> pb::JoinRequest {
    let load = &visit.shared.args.load;
    let mut tracks = Vec::new();
    if visit.person.publishes {
        tracks.extend(load.audio.then(|| track(MICROPHONE, &[])));
        let camera = load.camera();
        tracks.extend((!camera.is_empty()).then(|| track(CAMERA, &camera)));
    }
    pb::JoinRequest {
        add_track_requests: tracks,
        publisher_offer: Some(offer(sdp, 1)),
        ..client_request(visit)
    }
}

/// What joins and resumes have in common.
fn client_request(visit: &ParticipantSession) -> pb::JoinRequest {
    pb::JoinRequest {
        client_info: Some(pb::ClientInfo { protocol: PROTOCOL, ..pb::ClientInfo::default() }),
        connection_settings: Some(pb::ConnectionSettings {
            auto_subscribe: visit.receives(),
            ..pb::ConnectionSettings::default()
        }),
        ..pb::JoinRequest::default()
    }
}

async fn open_socket(
    visit: &ParticipantSession,
    connection: Connection,
    request: &pb::JoinRequest,
) -> Result<Socket> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(&request.encode_to_vec())?;
    let wrapped = pb::WrappedJoinRequest {
        compression: pb::wrapped_join_request::Compression::Gzip.into(),
        join_request: packed.finish()?,
    };
    // LiveKit's server refuses base64 without padding.
    let encoded = URL_SAFE.encode(wrapped.encode_to_vec()).replace('=', "%3D");
    let path = format!("/rtc/v1?join_request={encoded}");
    let token = visit.key().room(&visit.room(), &visit.name(), visit.person.publishes)?;
    connection.enter(&path, ("authorization", format!("Bearer {token}"))).await
}

/// Announces a camera with these encodings, the smallest first; without any, a microphone.
fn track(cid: &str, encodings: &[Encoding]) -> pb::AddTrackRequest {
    let (kind, source) = if encodings.is_empty() {
        (pb::TrackType::Audio, pb::TrackSource::Microphone)
    } else {
        (pb::TrackType::Video, pb::TrackSource::Camera)
    };
    let layer = |(quality, encoding): (i32, &Encoding)| pb::VideoLayer {
        quality,
        width: encoding.width,
        height: encoding.height,
        bitrate: encoding.bits_per_s,
        ..pb::VideoLayer::default()
    };
    let layers: Vec<pb::VideoLayer> = (0..).zip(encodings).map(layer).collect();
    let codec = (!layers.is_empty()).then(|| pb::SimulcastCodec {
        codec: "vp8".to_owned(),
        cid: cid.to_owned(),
        ..pb::SimulcastCodec::default()
    });
    pb::AddTrackRequest {
        cid: cid.to_owned(),
        name: cid.to_owned(),
        r#type: kind.into(),
        source: source.into(),
        width: encodings.last().map_or(0, |encoding| encoding.width),
        height: encodings.last().map_or(0, |encoding| encoding.height),
        layers,
        simulcast_codecs: codec.into_iter().collect(),
        ..pb::AddTrackRequest::default()
    }
}
