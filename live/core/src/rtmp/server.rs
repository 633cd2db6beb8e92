//! RTMP server session for publishers and players.

use std::{collections::BTreeSet, fmt, iter};

use bytes::Bytes;
use proto::media::MediaKind;

use super::{
    RtmpError,
    chunk::Message,
    command::{RtmpCommand, codec_fields, knows_opus, status},
    kind,
    peer::{self, RtmpPeer, Side},
};
use crate::{
    amf::{self, Value},
    flv,
    media::{Demuxed, LegacyAudio, Unit},
    player_audio::PlayerAudio,
    url_signing::other_app,
};

/// A request to publish or play.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Request {
    /// What stands before the stream in the address, such as `live`; may be empty.
    pub app: String,
    /// The name of the stream.
    pub stream: String,
    /// What stands behind a `?` in the stream's name, or else in the application's: signatures.
    /// Secret.
    pub query: String,
    /// The page a player is on, as it says itself.
    pub page_url: Option<String>,
    /// The audio codecs that the player supports.
    pub audio: PlayerAudio,
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { app, stream, .. } = self;
        f.debug_struct("Request").field("app", app).field("stream", stream).finish_non_exhaustive()
    }
}

/// What happens on a connection.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// The client wants to publish. Answer with [`Server::accept`] or [`Server::refuse`].
    Publish(Request),
    /// The client wants to play. Answer in the same way, then send what [`super::put_message`]
    /// makes.
    Play(Request),
    /// A piece of what is published.
    Unit(Unit),
    /// Its audio, if that needs transcoding.
    LegacyAudio(LegacyAudio),
    /// Publishing or playing has ended, as the peer says.
    Ended,
}

impl Event {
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
    Publish,
    Play,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Idle,
    /// Waits for an answer of ours.
    Asking(Role),
    Doing(Role),
}

/// One connection.
#[derive(Debug)]
pub struct Server {
    link: RtmpPeer,
    state: State,
    /// What was said when connecting.
    connection: Option<Request>,
    reader: flv::Reader,
}

impl Default for Server {
    fn default() -> Self {
        Self {
            link: RtmpPeer::new(Side::Server),
            state: State::Idle,
            connection: None,
            reader: flv::Reader::default(),
        }
    }
}

impl Server {
    /// Takes what came. Call [`Self::poll_event`] until there is none before the next; nothing is
    /// read while a request waits.
    pub fn handle_input(&mut self, bytes: &[u8]) {
        self.link.handle_input(bytes);
    }

    /// The next thing that happens. `None`: more must come, or a request must be answered.
    ///
    /// # Errors
    /// The connection cannot go on; [`Self::refuse`] may still say why.
    pub fn poll_event(&mut self) -> Result<Option<Event>, RtmpError> {
        while !matches!(self.state, State::Asking(_)) {
            let Some(message) = self.link.poll_message()? else { return Ok(None) };
            if let Some(event) = self.on_message(message)? {
                return Ok(Some(event));
            }
        }
        Ok(None)
    }

    /// Why the publisher's audio, or else its rotation, is not passed on, if it is not.
    #[must_use]
    pub fn left_out(&self) -> Option<flv::FlvError> {
        self.reader.left_out()
    }

    /// What is to be sent; never between the bytes of a shared message.
    pub fn poll_output(&mut self) -> Option<Bytes> {
        self.link.poll_output()
    }

    /// Accepts the pending request.
    pub fn accept(&mut self) {
        let State::Asking(role) = self.state else { return };
        self.state = State::Doing(role);
        self.link.stream_begins();
        match role {
            Role::Publish => {
                self.link.trust();
                self.status("status", "NetStream.Publish.Start", "publishing");
            }
            Role::Play => {
                self.link.rest();
                self.status("status", "NetStream.Play.Reset", "playing from the start");
                self.status("status", "NetStream.Play.Start", "playing");
            }
        }
    }

    /// Says why something asked for is refused, or cannot go on. Close the connection when it is
    /// sent.
    pub fn refuse(&mut self, text: &str) {
        let code = match self.state {
            State::Asking(Role::Publish) => "NetStream.Publish.BadName",
            State::Doing(Role::Publish) => "NetStream.Publish.Failed",
            State::Asking(Role::Play) => "NetStream.Play.StreamNotFound",
            State::Doing(Role::Play) | State::Idle => "NetStream.Play.Failed",
        };
        self.state = State::Idle;
        self.status("error", code, text);
    }

    /// Notifies a player that the stream has ended.
    pub fn finish(&mut self) {
        if self.state == State::Doing(Role::Play) {
            self.state = State::Idle;
            self.status("status", "NetStream.Play.UnpublishNotify", "the stream has ended");
            self.status("status", "NetStream.Play.Stop", "the stream has ended");
        }
    }

    fn status(&mut self, level: &str, code: &str, text: &str) {
        self.link.command(1, "onStatus", 0, &[Value::Null, status(level, code, text)]);
    }

    fn on_message(&mut self, message: Message) -> Result<Option<Event>, RtmpError> {
        let publishing = self.state == State::Doing(Role::Publish);
        let media = match message.kind {
            kind::AUDIO => MediaKind::Audio,
            kind::VIDEO => MediaKind::Video,
            kind::COMMAND | kind::COMMAND_AMF3 => {
                return self.on_command(&peer::command(&message)?);
            }
            _ => {
                let script = publishing.then(|| self.reader.read_script(peer::values(&message)));
                return Ok(script.flatten().and_then(Event::of));
            }
        };
        if !publishing {
            return Ok(None);
        }
        Ok(self.reader.read(media, message.timestamp, message.body)?.and_then(Event::of))
    }

    fn on_command(&mut self, command: &RtmpCommand) -> Result<Option<Event>, RtmpError> {
        match command.name.as_str() {
            "connect" => self.on_connect(command)?,
            "createStream" => self.answer(command, 1_u32.into()),
            "publish" => return self.on_request(command, Role::Publish),
            "play" => return self.on_request(command, Role::Play),
            "FCUnpublish" | "deleteStream" | "closeStream" => {
                if matches!(self.state, State::Doing(_)) {
                    self.state = State::Idle;
                    return Ok(Some(Event::Ended));
                }
            }
            // A live stream has no duration.
            "getStreamLength" => self.answer(command, Value::Number(0.0)),
            "FCPublish" => {
                // Some hardware encoders wait for this call. Whether they may publish is decided
                // by their `publish`.
                let start = status("status", "NetStream.Publish.Start", "ready to publish");
                self.link.command(0, "onFCPublish", 0, &[Value::Null, start]);
                self.answer(command, Value::Undefined);
            }
            // releaseStream and others: the client waits for an answer and ignores its
            // content.
            _ => self.answer(command, Value::Undefined),
        }
        Ok(None)
    }

    fn answer(&mut self, command: &RtmpCommand, value: Value) {
        if command.id > 0.0 {
            let id = Value::Number(command.id);
            let body = amf::write_all(&["_result".into(), id, Value::Null, value]);
            self.link.send(kind::COMMAND, 0, &body);
        }
    }

    fn on_connect(&mut self, command: &RtmpCommand) -> Result<(), RtmpError> {
        if self.connection.is_some() {
            return Err(RtmpError::Order);
        }
        let (app, query) = split_query(command.field("app").unwrap_or_default());
        let query = match query {
            "" => split_query(command.field("tcUrl").unwrap_or_default()).1,
            query => query,
        };
        self.connection = Some(Request {
            app: app.trim_matches('/').to_owned(),
            stream: String::new(),
            query: query.to_owned(),
            page_url: command.field("pageUrl").map(str::to_owned),
            audio: if command.args.iter().any(knows_opus) {
                PlayerAudio::Any
            } else {
                PlayerAudio::Aac
            },
        });
        // FFmpeg closes its socket without reading. An acknowledgement that waits there resets the
        // connection, which discards its last frames and its `deleteStream`. Other encoders may
        // stall without acknowledgements, although they ask for none.
        if command.field("flashVer").is_some_and(|version| version.contains("Lavf")) {
            self.link.acknowledge_only_on_request();
        }
        self.link.announce_window();
        self.link.lengthen_chunks();
        let enhanced = command.args.iter().any(|arg| {
            arg.field("fourCcList").is_some() || arg.field("videoFourCcInfoMap").is_some()
        });
        let mut server = amf::fields([
            ("fmsVer", "FMS/3,5,7,7009".into()),
            ("capabilities", 31_u32.into()),
            ("mode", 1_u32.into()),
        ]);
        if enhanced {
            server.extend(amf::fields(codec_fields()));
        }
        let mut info = status("status", "NetConnection.Connect.Success", "connected");
        if let Value::Object(fields) = &mut info {
            fields.extend(amf::fields([("objectEncoding", 0_u32.into())]));
        }
        let id = Value::Number(command.id);
        let body = amf::write_all(&["_result".into(), id, Value::Object(server), info]);
        self.link.send(kind::COMMAND, 0, &body);
        Ok(())
    }

    fn on_request(
        &mut self,
        command: &RtmpCommand,
        role: Role,
    ) -> Result<Option<Event>, RtmpError> {
        let connection = self.connection.as_ref().filter(|_| self.state == State::Idle);
        let mut request = connection.ok_or(RtmpError::Order)?.clone();
        let (stream, query) = split_query(command.text(1).ok_or(RtmpError::Order)?);
        // Copied keys have spaces and slashes around them, and some encoders take the whole address
        // for the server's.
        let around = |letter: char| letter == '/' || letter.is_whitespace();
        stream.trim_matches(around).clone_into(&mut request.stream);
        // Clients differ in where they cut a path. The stream is its last part, unless the key is
        // missing behind the node's own application.
        if !request.stream.is_empty() || other_app(&request.app).is_some() {
            let path = format!("{}/{}", request.app, request.stream);
            let path = path.trim_matches('/');
            let (app, stream) = path.rsplit_once('/').unwrap_or(("", path));
            app.clone_into(&mut request.app);
            stream.clone_into(&mut request.stream);
        }
        if !query.is_empty() {
            request.query = joined_query(query, &request.query);
        }
        self.state = State::Asking(role);
        Ok(Some(match role {
            Role::Publish => {
                self.reader = flv::Reader::default();
                Event::Publish(request)
            }
            Role::Play => Event::Play(request),
        }))
    }
}

/// The parameters behind a stream key, and those behind the application that have other names.
fn joined_query(of_key: &str, of_app: &str) -> String {
    fn name(parameter: &str) -> &str {
        parameter.split_once('=').map_or(parameter, |(name, _)| name)
    }
    let taken: BTreeSet<&str> = of_key.split('&').map(name).collect();
    let others = of_app.split('&').filter(|it| !it.is_empty() && !taken.contains(name(it)));
    iter::once(of_key).chain(others).collect::<Vec<_>>().join("&")
}

/// What is before the first `?`, and what is behind it.
fn split_query(name: &str) -> (&str, &str) {
    name.split_once('?').unwrap_or((name, ""))
}

#[cfg(test)]
mod tests {
    use super::joined_query;

    #[test]
    fn a_keys_query_adds_to_the_applications_and_wins_where_both_have_a_name() {
        assert_eq!(joined_query("backup=1&t=2", "sign=x&t=1"), "backup=1&t=2&sign=x");
        assert_eq!(joined_query("a=1", ""), "a=1");
    }
}
