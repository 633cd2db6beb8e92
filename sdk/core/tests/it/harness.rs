//! A core whose server is the test.

use prost::Message as _;
use sdk_core::{
    ChatCore, Config, Error, Now, Output, Token,
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
    record::{ConversationRecord, ProgressRecord, Stored, Write},
};

pub(crate) const CHAT: &str = "c:ada:bob";
/// The lowest feature level of a server that the client talks to.
pub(crate) const LEVEL: u32 = 6;

pub(crate) struct Harness {
    pub(crate) core: ChatCore,
    pub(crate) now: Now,
    /// All but those that concern the socket.
    pub(crate) outputs: Vec<Output>,
    /// How far the server's clock is ahead of the device's.
    pub(crate) server_ahead_ms: u64,
    unanswered: Vec<pb::ClientFrame>,
}

impl Harness {
    /// A client that has synced before, and knows this of the chat.
    pub(crate) fn with_chat(state: pb::Conversation) -> Self {
        let state = pb::Conversation { id: CHAT.to_owned(), first_visible: 1, ..state };
        Self::new(Stored {
            progress: ProgressRecord { position: Some(pb::Sync::default()), ..Default::default() },
            conversations: vec![ConversationRecord { state, ..Default::default() }],
            ..Stored::default()
        })
    }

    pub(crate) fn new(stored: Stored) -> Self {
        let config = Config {
            user: "ada".into(),
            device: "phone".into(),
            platform: pb::Platform::default(),
            app_version: String::new(),
            seed: 1,
        };
        let core = ChatCore::new(config, stored);
        Self {
            core,
            now: Now::default(),
            outputs: Vec::new(),
            server_ahead_ms: 0,
            unanswered: Vec::new(),
        }
    }

    /// Replaces the socket, if there is one.
    pub(crate) fn connect(&mut self) {
        self.core.handle_network_change(self.now);
        self.unanswered.clear();

        let limits = Some(pb::Limits { requests_in_flight: 64, ..pb::Limits::default() });
        let connected = pb::Connected {
            user: "ada".into(),
            limits,
            ping_every_ms: u32::MAX,
            feature_level: LEVEL,
            server_time: self.now.unix_ms + self.server_ahead_ms,
            ..pb::Connected::default()
        };
        self.answer(|own| matches!(own, Request::Connect(_)), Response::Connected(connected));
    }

    pub(crate) fn answer_sync(&mut self, synced: pb::Synced) {
        self.answer(|request| matches!(request, Request::Sync(_)), Response::Synced(synced));
    }

    pub(crate) fn answer(&mut self, fits: impl Fn(&Request) -> bool, response: Response) {
        self.run();
        let index = self.requests().position(fits).unwrap();
        let rid = self.unanswered.remove(index).rid;

        let frame = pb::ServerFrame { rid, push: 0, body: Some(response) };
        self.core.handle_frame(self.now, &frame.encode_to_vec());
        self.run();
    }

    /// The requests that wait for a response.
    pub(crate) fn requests(&self) -> impl Iterator<Item = &Request> {
        self.unanswered.iter().map(|frame| frame.body.as_ref().unwrap())
    }

    /// The frame of the first such request that waits for a response.
    pub(crate) fn frame(&self, fits: impl Fn(&Request) -> bool) -> Option<&pb::ClientFrame> {
        self.unanswered.iter().find(|frame| frame.body.as_ref().is_some_and(&fits))
    }

    /// The results of the application's calls.
    pub(crate) fn results(&self) -> Vec<Result<Response, Error>> {
        let results = self.outputs.iter().filter_map(|output| match output {
            Output::Response { result, .. } => Some((**result).clone()),
            _ => None,
        });
        results.collect()
    }

    pub(crate) fn writes(&self) -> impl Iterator<Item = &Write> {
        self.outputs.iter().flat_map(|output| match output {
            Output::Commit(writes) => writes.as_slice(),
            _ => &[],
        })
    }

    pub(crate) fn run(&mut self) {
        while let Some(output) = self.core.poll_output(self.now) {
            match output {
                Output::FetchToken { .. } => {
                    let token = Token { text: "token".into(), expires_at_s: None };
                    self.core.handle_token(self.now, Ok(token));
                }
                Output::Connect => self.core.handle_opened(self.now),
                Output::Frame(frame) => self.unanswered.push(*frame),
                other => self.outputs.push(other),
            }
        }
    }
}
