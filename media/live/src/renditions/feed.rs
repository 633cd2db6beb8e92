//! What the maker of a stream's renditions sends to the nodes that serve them.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use live_core::media::{Frame, Time, Unit, VideoConfig};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::broadcast;

/// A subscriber that is so many messages behind is dropped.
const BEHIND_MAX: usize = 4_096;
/// A new subscriber gets about so much of the past, in microseconds, and at most so many messages.
const BACKLOG_US: u64 = 6_000_000;
const BACKLOG_MAX: usize = 2_048;

/// Times are those of the source on the maker's node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Message {
    /// The source has this key frame.
    Landmark(Landmark),
    /// Video of the rendition of this height.
    Video(u32, Unit),
}

/// A key frame of the source, by which another node finds the same moment in its copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Landmark {
    pub(crate) checksum: u32,
    pub(crate) at: Time,
}

impl Landmark {
    pub(crate) fn of(frame: &Frame) -> Self {
        Self { checksum: crc32fast::hash(&frame.data), at: frame.dts }
    }
}

/// The sending end. Subscriptions end when it is dropped.
#[derive(Debug)]
pub(crate) struct Feed {
    sender: broadcast::Sender<Message>,
    past: Mutex<Past>,
}

#[derive(Debug, Default)]
struct Past {
    configs: BTreeMap<u32, Arc<VideoConfig>>,
    messages: VecDeque<(Time, Message)>,
}

/// The receiving end.
#[derive(Debug)]
pub(crate) struct Subscription {
    past: VecDeque<Message>,
    receiver: broadcast::Receiver<Message>,
}

impl Feed {
    pub(crate) fn new() -> Self {
        Self { sender: broadcast::Sender::new(BEHIND_MAX), past: Mutex::default() }
    }

    pub(crate) fn send(&self, message: Message) {
        let mut past = self.past.lock();
        match &message {
            Message::Video(height, Unit::Video(config)) => {
                past.configs.insert(*height, Arc::clone(config));
            }
            Message::Landmark(Landmark { at, .. })
            | Message::Video(_, Unit::Frame(Frame { dts: at, .. })) => {
                let is_old = |(then, _): &(Time, _)| at.since(*then) > BACKLOG_US;
                while past.messages.len() >= BACKLOG_MAX
                    || past.messages.front().is_some_and(is_old)
                {
                    past.messages.pop_front();
                }
                past.messages.push_back((*at, message.clone()));
            }
            Message::Video(_, Unit::Audio(_) | Unit::Data(_)) => return,
        }
        let _nobody_listens = self.sender.send(message);
    }

    pub(crate) fn subscribe(&self) -> Subscription {
        let past = self.past.lock();
        let config =
            |(height, config): (&u32, _)| Message::Video(*height, Unit::Video(Arc::clone(config)));
        let messages = past.messages.iter().map(|(_, message)| message.clone());
        let all = past.configs.iter().map(config).chain(messages).collect();
        Subscription { past: all, receiver: self.sender.subscribe() }
    }

    pub(crate) fn has_subscribers(&self) -> bool {
        self.sender.receiver_count() > 0
    }
}

impl Subscription {
    /// `None`: the maker has ended, or this is too far behind. Cancel safe.
    pub(crate) async fn next(&mut self) -> Option<Message> {
        match self.past.pop_front() {
            Some(message) => Some(message),
            None => self.receiver.recv().await.ok(),
        }
    }
}
