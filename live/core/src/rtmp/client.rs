//! RTMP client session: publishes to, or plays from, another server.

use bytes::Bytes;
use proto::media::MediaKind;

use super::{
    RtmpError, Target,
    chunk::Message,
    command::{RtmpCommand, codec_fields, knows_opus, knows_vp8},
    kind,
    peer::{self, RtmpPeer, Side},
    write::put_unit,
};
use crate::{
    amf::{self, Value},
    flv::{self, Context},
    media::{AudioConfig, Demuxed, Frame, LegacyAudio, Time, Unit, VideoConfig},
    player_audio::PlayerAudio,
};

/// Transaction IDs.
const CONNECT: u32 = 1;
const RELEASE: u32 = 2;
const ANNOUNCE: u32 = 3;
const CREATE: u32 = 4;
const BEGIN: u32 = 5;

/// What happens on a connection.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientEvent {
    /// The peer accepted. A push may begin.
    Ready,
    /// A piece of what is played.
    Unit(Unit),
    /// Its audio, if that needs transcoding.
    LegacyAudio(LegacyAudio),
    /// The peer says that the stream has ended.
    Ended,
}

impl ClientEvent {
    fn of(demuxed: Demuxed) -> Option<Self> {
        match demuxed {
            Demuxed::Unit(unit) => Some(Self::Unit(unit)),
            Demuxed::LegacyAudio(audio) => Some(Self::LegacyAudio(audio)),
            Demuxed::Discontinuity(_) => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Push,
    Play,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Greeting,
    Connecting,
    Creating,
    Asking { stream: u32 },
    Live { stream: u32 },
    Ended,
}

/// One connection.
#[derive(Debug)]
pub struct Client {
    link: RtmpPeer,
    target: Target,
    role: Role,
    state: State,
    reader: flv::Reader,
    push: Push,
    peer_audio: PlayerAudio,
    peer_knows_vp8: bool,
}

/// What a push has sent.
#[derive(Debug, Default)]
struct Push {
    context: Context,
    /// The stream's time at the first frame; the peer counts from 0.
    from: Option<Time>,
    video: Option<VideoConfig>,
    audio: Option<AudioConfig>,
}

impl Client {
    /// Will publish there.
    #[must_use]
    pub fn push_to(target: Target) -> Self {
        Self::new(target, Role::Push)
    }

    /// Will play from there.
    #[must_use]
    pub fn play(target: Target) -> Self {
        Self::new(target, Role::Play)
    }

    fn new(target: Target, role: Role) -> Self {
        Self {
            link: RtmpPeer::new(Side::Client),
            target,
            role,
            state: State::Greeting,
            reader: flv::Reader::default(),
            push: Push::default(),
            peer_audio: PlayerAudio::Aac,
            peer_knows_vp8: false,
        }
    }

    /// Takes what came. Call [`Self::poll_event`] until there is none before the next.
    pub fn handle_input(&mut self, bytes: &[u8]) {
        self.link.handle_input(bytes);
    }

    /// What is to be sent.
    pub fn poll_output(&mut self) -> Option<Bytes> {
        self.link.poll_output()
    }

    /// The audio that the peer takes, by what it has said before [`ClientEvent::Ready`].
    #[must_use]
    pub const fn peer_audio(&self) -> PlayerAudio {
        self.peer_audio
    }

    /// Whether the peer has declared VP8 by then.
    #[must_use]
    pub const fn peer_knows_vp8(&self) -> bool {
        self.peer_knows_vp8
    }

    /// Why the stream's audio, or else its rotation, is not passed on, if it is not.
    #[must_use]
    pub fn left_out(&self) -> Option<flv::FlvError> {
        self.reader.left_out()
    }

    /// The next thing that happens. `None`: more must come.
    ///
    /// # Errors
    /// The peer refused, or the connection cannot go on.
    pub fn poll_event(&mut self) -> Result<Option<ClientEvent>, RtmpError> {
        if self.state == State::Greeting && self.link.is_open()? {
            self.connect();
        }
        while let Some(message) = self.link.poll_message()? {
            if let Some(event) = self.on_message(message)? {
                return Ok(Some(event));
            }
        }
        Ok(None)
    }

    /// Sends pieces of the stream, configurations before the frames that need them. Nothing is sent
    /// before [`ClientEvent::Ready`].
    pub fn push(&mut self, units: &[Unit]) {
        let State::Live { stream } = self.state else { return };
        if self.role != Role::Push {
            return;
        }
        if self.push.learn(units) {
            let values = flv::metadata_values(self.push.video.as_ref(), self.push.audio.as_ref());
            let mut body = amf::write_all(&["@setDataFrame".into()]).to_vec();
            body.extend_from_slice(&amf::write_all(&values));
            self.link.send(kind::DATA, stream, &body);
        }
        for unit in units {
            // What comes late and is of before the beginning has no time there.
            if matches!((unit, self.push.from), (Unit::Frame(f), Some(from)) if f.dts < from) {
                continue;
            }
            let unit = self.push.shifted(unit);
            self.push.context = self.push.context.after(&unit);
            put_unit(self.link.output(), stream, &unit, self.push.context);
        }
    }

    /// Says that this is the end.
    pub fn finish(&mut self) {
        if let State::Live { stream } = self.state {
            let name = self.target.stream.as_str().into();
            if self.role == Role::Push {
                self.link.command(0, "FCUnpublish", 0, &[Value::Null, name]);
            }
            self.link.command(0, "deleteStream", 0, &[Value::Null, stream.into()]);
            self.state = State::Ended;
        }
    }

    fn connect(&mut self) {
        let mut fields = amf::fields([
            ("app", self.target.app.as_str().into()),
            ("type", "nonprivate".into()),
            ("flashVer", "FMLE/3.0 (compatible; stoa)".into()),
            ("tcUrl", self.target.application_url().as_str().into()),
        ]);
        if self.role == Role::Play {
            // Media is forwarded, not decoded: advertise every codec.
            let all = Value::List(vec!["*".into()]);
            fields.extend(amf::fields([("fourCcList", all)]));
        } else {
            // The stream's codecs are not known yet, and may change.
            fields.extend(amf::fields(codec_fields()));
        }
        self.link.command(0, "connect", CONNECT, &[Value::Object(fields)]);
        self.state = State::Connecting;
    }

    fn on_message(&mut self, message: Message) -> Result<Option<ClientEvent>, RtmpError> {
        let media = match message.kind {
            kind::AUDIO => MediaKind::Audio,
            kind::VIDEO => MediaKind::Video,
            kind::COMMAND | kind::COMMAND_AMF3 => {
                return self.on_command(&peer::command(&message)?);
            }
            _ => {
                let script = self.reader.read_script(peer::values(&message));
                return Ok(script.filter(|_| self.role == Role::Play).and_then(ClientEvent::of));
            }
        };
        if self.role == Role::Push {
            return Ok(None);
        }
        Ok(self.reader.read(media, message.timestamp, message.body)?.and_then(ClientEvent::of))
    }

    fn on_command(&mut self, command: &RtmpCommand) -> Result<Option<ClientEvent>, RtmpError> {
        let failed = command.name == "_error" || command.field("level") == Some("error");
        match self.state {
            State::Connecting if command.answers(CONNECT) => {
                check(command, failed)?;
                if command.args.iter().any(knows_opus) {
                    self.peer_audio = PlayerAudio::Any;
                }
                self.peer_knows_vp8 = command.args.iter().any(knows_vp8);
                self.create();
            }
            State::Creating if command.answers(CREATE) => {
                check(command, failed)?;
                let stream = command.args.iter().find_map(Value::as_number).unwrap_or(1.0);
                self.begin(whole(stream));
            }
            State::Asking { stream } if command.name == "onStatus" || command.answers(BEGIN) => {
                check(command, failed)?;
                let code = command.field("code").unwrap_or_default();
                if matches!(code, "NetStream.Publish.Start" | "NetStream.Play.Start") {
                    self.state = State::Live { stream };
                    return Ok(Some(ClientEvent::Ready));
                }
            }
            State::Live { .. } if command.name == "onStatus" => {
                check(command, failed)?;
                let code = command.field("code").unwrap_or_default();
                let over = [
                    "NetStream.Play.Stop",
                    "NetStream.Play.UnpublishNotify",
                    "NetStream.Unpublish.Success",
                ];
                if over.contains(&code) {
                    self.state = State::Ended;
                    return Ok(Some(ClientEvent::Ended));
                }
            }
            _ => {}
        }
        Ok(None)
    }

    fn create(&mut self) {
        self.link.lengthen_chunks();
        if self.role == Role::Push {
            // Some platforms require the name first. Their answers do not matter.
            let name = Value::from(self.target.stream.as_str());
            self.link.command(0, "releaseStream", RELEASE, &[Value::Null, name.clone()]);
            self.link.command(0, "FCPublish", ANNOUNCE, &[Value::Null, name]);
        }
        self.link.command(0, "createStream", CREATE, &[Value::Null]);
        self.state = State::Creating;
    }

    fn begin(&mut self, stream: u32) {
        let name = self.target.stream.as_str().into();
        match self.role {
            Role::Push => {
                self.link.command(stream, "publish", BEGIN, &[Value::Null, name, "live".into()]);
            }
            // -1000: what is live.
            Role::Play => {
                let live = Value::Number(-1_000.0);
                self.link.command(stream, "play", BEGIN, &[Value::Null, name, live]);
            }
        }
        self.state = State::Asking { stream };
    }
}

impl Push {
    /// Remembers configurations; whether there were any.
    fn learn(&mut self, units: &[Unit]) -> bool {
        let mut news = false;
        for unit in units {
            match unit {
                Unit::Video(config) => self.video = Some(VideoConfig::clone(config)),
                Unit::Audio(config) => self.audio = Some(AudioConfig::clone(config)),
                Unit::Frame(_) | Unit::Data(_) => continue,
            }
            news = true;
        }
        news
    }

    /// The unit as seconds are counted on the peer.
    fn shifted(&mut self, unit: &Unit) -> Unit {
        match unit {
            Unit::Frame(frame) => {
                let from = *self.from.get_or_insert(frame.dts);
                let (dts, pts) = (Time(frame.dts.since(from)), Time(frame.pts.since(from)));
                Unit::Frame(Frame { dts, pts, ..frame.clone() })
            }
            other => other.clone(),
        }
    }
}

/// Fails with what the peer said.
fn check(command: &RtmpCommand, failed: bool) -> Result<(), RtmpError> {
    if !failed {
        return Ok(());
    }
    let text = command.field("description").filter(|text| !text.is_empty());
    let text = text.or_else(|| command.field("code")).unwrap_or("without a reason");
    Err(RtmpError::Refused(text.chars().take(200).collect()))
}

/// A message stream ID; these are small in practice.
#[expect(clippy::cast_possible_truncation, reason = "cut to what fits")]
const fn whole(stream: f64) -> u32 {
    stream as u32
}
