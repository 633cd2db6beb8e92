//! Slow mode: a least time between two messages of one user.
//!
//! Every node knows which chats are in it. The sequencer enforces it, since all messages of a user
//! meet there, from every tab and node.

use std::{collections::BTreeMap, time::Duration};

use proto::{id::RoomName, im::LiveChatId};

use super::{LiveChatError, LiveChats, rate_limits::SenderKey, ring::Ring};
use crate::wire::pb;

/// A viewer's request to join the call, and its withdrawal. No page shows them as lines.
const JOIN_REQUEST_KINDS: [&str; 2] = ["stoa.ask", "stoa.ask.back"];
/// Fewer senders than this are not worth looking through for those who may write again.
const PRUNE_AT_MIN: usize = 256;

/// When the users of a chat in slow mode last wrote. The chat's rate limits bound how many can do
/// so within one pause.
#[derive(Debug, Default)]
pub(super) struct LastMessages {
    /// In milliseconds since 1970.
    at: BTreeMap<SenderKey, u64>,
    /// The number of senders at which those are dropped whose pause is over.
    prune_at: usize,
}

impl LastMessages {
    /// Those of the newest messages, with which a chat goes on after a failover.
    pub(super) fn of(ring: &Ring) -> Self {
        let messages = ring.between(0, u64::MAX).into_iter();
        let written = messages.filter(|message| !message.system && !is_join_request(message));
        let at = written.map(|message| ((message.guest, message.sender), message.at)).collect();
        Self { at, prune_at: 0 }
    }

    /// Refuses a message that comes before its sender's `pause` is over.
    pub(super) fn check(
        &self,
        sender: &SenderKey,
        at_ms: u64,
        pause: Duration,
    ) -> Result<(), LiveChatError> {
        let Some(last_ms) = self.at.get(sender) else { return Ok(()) };
        let wait = pause.saturating_sub(Duration::from_millis(at_ms.saturating_sub(*last_ms)));
        if wait.is_zero() {
            return Ok(());
        }
        metrics::counter!("stoa_im_live_throttled_total").increment(1);
        Err(LiveChatError::SlowMode(wait))
    }

    /// Begins a sender's pause.
    pub(super) fn note(&mut self, sender: SenderKey, at_ms: u64, pause: Duration) {
        if self.at.len() >= self.prune_at {
            let since = |last_ms: u64| Duration::from_millis(at_ms.saturating_sub(last_ms));
            self.at.retain(|_, last_ms| since(*last_ms) < pause);
            self.prune_at = PRUNE_AT_MIN.max(2 * self.at.len());
        }
        self.at.insert(sender, at_ms);
    }
}

impl LiveChats {
    /// Sets a chat's slow mode, and tells its members here. 0 seconds switch it off.
    pub fn set_slow_mode(&mut self, room: &LiveChatId, seconds: u32) {
        if seconds == 0 {
            self.slow_modes.remove(room);
        } else {
            self.slow_modes.insert(room.clone(), seconds);
        }
        if let Some(edge) = self.edges.get_mut(room) {
            edge.set_slow_mode(room.as_str(), seconds);
        }
    }

    /// Replaces the slow modes of all chats.
    pub fn set_slow_modes(&mut self, all: &BTreeMap<LiveChatId, u32>) {
        let ended = self.slow_modes.keys().filter(|room| !all.contains_key(*room));
        let ended: Vec<LiveChatId> = ended.cloned().collect();
        for room in &ended {
            self.set_slow_mode(room, 0);
        }
        for (room, seconds) in all {
            self.set_slow_mode(room, *seconds);
        }
    }

    /// The pause that slow mode demands around this message, if it applies to it.
    pub(super) fn pause_for(
        &self,
        room: &LiveChatId,
        message: &pb::LiveMessage,
    ) -> Option<Duration> {
        let seconds = *self.slow_modes.get(room)?;
        // Participants also write over the call's data channel. Slow mode would only make the chat
        // lose some of what they say there.
        let is_of_call = !room.as_str().starts_with(RoomName::STREAM_PREFIX);
        let is_participant = is_of_call && message.guest && !message.viewer;
        let is_exempt =
            message.system || message.host || is_participant || is_join_request(message);
        (!is_exempt).then(|| Duration::from_secs(seconds.into()))
    }
}

fn is_join_request(message: &pb::LiveMessage) -> bool {
    let kind = message.content.as_ref().and_then(|content| content.kind.as_ref());
    matches!(kind, Some(pb::content::Kind::Custom(custom))
        if JOIN_REQUEST_KINDS.contains(&custom.kind.as_str()))
}
