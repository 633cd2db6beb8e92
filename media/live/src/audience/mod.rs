//! The likes and chat messages of streams, as time lines for their recordings.
//!
//! Once a second, each node tells all others how many of its viewers have reacted. So whichever
//! node finishes a file has the counts of all, and none of this enters the log.
//!
//! Codemap: `history` what a node remembers, without I/O; `file` a time line in the library.

pub(crate) mod file;
mod history;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use bytes::Bytes;
use cluster_mesh::Channel;
use live_origin::record::{Excerpt, Interruption};
use media_library::api::MediaContext;
use media_model::audience::AudienceTimeline;
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::{
    egress::Egress,
    id::{RoomName, StreamName},
    im::live_chat::LiveChatId,
    recorded_file::RecordedFile,
};
use serde::{Deserialize, Serialize};
use state_streams::stream_details;
use tokio::{
    sync::broadcast::{self, error::RecvError},
    time::interval,
};
use tokio_util::sync::CancellationToken;

pub(crate) use self::history::join;
use self::history::{History, Resumption};

const COUNT_EVERY: Duration = Duration::from_secs(1);
const EXPIRE_EVERY: Duration = Duration::from_mins(10);
/// The chats of one message, whose names have up to 256 bytes.
const CHATS_MAX: usize = 128;
/// A stream is back for this many milliseconds when its first fragment is written.
const FRAGMENT_MS: u64 = 1_000;

/// How many people reacted in a live chat.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reactions {
    /// Those who liked it.
    pub likes: u16,
    /// Those who wrote a message.
    pub messages: u16,
}

/// The counts on one node. Cheap to clone.
#[derive(Clone)]
pub struct Audience {
    context: MediaContext,
    history: Arc<Mutex<History>>,
    stopped: CancellationToken,
}

/// What a node tells the others. Variants are append-only.
#[derive(Serialize, Deserialize)]
enum Message {
    /// The likes and the messages of the last second.
    Reactions(Vec<(LiveChatId, u16, u16)>),
    Resumed(Resumption),
}

impl Audience {
    /// Starts counting. `take` returns the reactions on this node since its last call.
    #[must_use]
    pub fn start(
        context: &MediaContext,
        take: impl Fn() -> BTreeMap<LiveChatId, Reactions> + Send + 'static,
    ) -> Self {
        lost().increment(0);
        let stopped = CancellationToken::new();
        let audience = Self { context: context.clone(), history: Arc::default(), stopped };
        let counting = audience.clone().count(take);
        spawn::task(audience.stopped.clone().run_until_cancelled_owned(counting));
        audience
    }

    /// Ends the counting. What was counted stays.
    pub fn stop(&self) {
        self.stopped.cancel();
    }

    /// Notes when a recorder's streams return, for as long as that recorder exists.
    pub(crate) fn follow(&self, mut interruptions: broadcast::Receiver<Arc<Interruption>>) {
        let audience = self.clone();
        spawn::task(self.stopped.clone().run_until_cancelled_owned(async move {
            loop {
                match interruptions.recv().await {
                    Ok(it) => drop(spawn::task(audience.clone().await_return(it))),
                    Err(RecvError::Lagged(missed)) => lost().increment(missed),
                    Err(RecvError::Closed) => return,
                }
            }
        }));
    }

    /// Notes that a live task's recording goes on now, after a pause of this length. Its recorder
    /// sees no interruption, and no other node finishes its files.
    pub(crate) fn end_pause(&self, recording: &str, pause: Duration) {
        let now_ms = self.context.now().0;
        let began_ms = now_ms.saturating_sub(pause.as_millis().try_into().unwrap_or(u64::MAX));
        self.history.lock().add_pause(recording.into(), began_ms..now_ms);
    }

    /// The reactions to a stream, and in the call that it shows, along excerpts of files that the
    /// recorder made under the name `recording`. `None`: nobody reacted.
    pub(crate) fn timeline(
        &self,
        stream: &str,
        call: Option<&RoomName>,
        recording: &str,
        excerpts: &[Excerpt],
    ) -> Option<AudienceTimeline> {
        let own = stream_details::room_of(&StreamName::from(stream));
        let rooms = [&own].into_iter().chain(call.filter(|call| **call != own));
        let chats: Vec<LiveChatId> = rooms.filter_map(|it| it.as_str().try_into().ok()).collect();
        self.history.lock().timeline(&chats, recording, excerpts)
    }

    async fn count(self, take: impl Fn() -> BTreeMap<LiveChatId, Reactions>) {
        let mut messages = self.context.mesh.subscribe_channel(Channel::Reactions);
        let mut expiries = interval(EXPIRE_EVERY);
        let mut ticks = self.context.log.ticks(COUNT_EVERY);

        loop {
            tokio::select! {
                _ = ticks.tick() => {
                    let counts = take().into_iter().map(|(chat, it)| (chat, it.likes, it.messages));
                    for chats in counts.collect::<Vec<_>>().chunks(CHATS_MAX) {
                        self.share(Message::Reactions(chats.to_vec()));
                    }
                }
                Some((_, bytes)) = messages.recv() => {
                    postcard::from_bytes(&bytes).into_iter().for_each(|it| self.remember(it));
                }
                _ = expiries.tick() => self.history.lock().expire(self.counted_second()),
            }
        }
    }

    /// An interruption is also over when its file is finished. A return at its end does no harm.
    async fn await_return(self, interruption: Arc<Interruption>) {
        let over = interruption.over.clone();
        let RecordedFile { source, began_at, duration_ms, .. } = interruption.file.clone();
        // It keeps a copy of the file on the disk.
        drop(interruption);
        over.cancelled().await;

        self.share(Message::Resumed(Resumption {
            recording: source.stream.map(|stream| stream.to_string()).unwrap_or_default(),
            began_s: began_at.0 / 1_000,
            file_ms: duration_ms.into(),
            at_ms: self.context.now().0.saturating_sub(FRAGMENT_MS),
        }));
    }

    fn share(&self, message: Message) {
        // Names and numbers can always be written.
        let Ok(bytes) = postcard::to_vec(&message).map(Bytes::from) else { return };

        let mesh = &self.context.mesh;
        let peers = mesh.peers().borrow().clone();
        for node in peers.into_keys() {
            if mesh.send(node, Channel::Reactions, bytes.clone()).is_err() {
                lost().increment(1);
            }
        }
        self.remember(message);
    }

    fn remember(&self, message: Message) {
        let second = self.counted_second();
        let mut history = self.history.lock();
        match message {
            Message::Reactions(chats) => {
                for (chat, likes, messages) in chats {
                    let dropped = history.add(second, chat, Reactions { likes, messages });
                    lost().increment(dropped as u64);
                }
            }
            Message::Resumed(resumption) => history.add_resumption(resumption),
        }
    }

    /// The Unix second in the middle of the interval whose counts arrive now.
    fn counted_second(&self) -> u32 {
        u32::try_from(self.context.now().0.saturating_sub(500) / 1_000).unwrap_or(u32::MAX)
    }
}

/// The call that a stream shows, if an egress makes it.
pub(crate) fn call_of(context: &MediaContext, stream: &str) -> Option<RoomName> {
    let state = context.log.state();
    let egresses = state.egresses.egresses().filter(|egress| makes(egress, stream));
    egresses.max_by_key(|egress| egress.runs()).map(|egress| egress.room.clone())
}

/// Whether a stream is an egress's own, and no show that the egress has joined.
pub(crate) fn makes(egress: &Egress, stream: &str) -> bool {
    egress.stream.as_str() == stream && !egress.spec.joins_show
}

/// All of a file.
pub(crate) fn whole(file: &RecordedFile) -> [Excerpt; 1] {
    [Excerpt { began_s: file.began_at.0 / 1_000, span_ms: 0..file.duration_ms.into() }]
}

fn lost() -> metrics::Counter {
    metrics::counter!("stoa_live_reactions_lost_total")
}
