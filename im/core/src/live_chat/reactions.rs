//! Counts the people who like and write in the chats of streams and calls, for their recordings.

use std::{collections::BTreeMap, time::Duration};

use proto::im::live_chat::LiveChatId;
use tokio::time::Instant;

use super::{AccessProof, ChatMember};

/// A user counts once in this time, so that nobody makes a highlight alone.
const COUNTS_EVERY: Duration = Duration::from_secs(10);
/// The reactions of that time that a node counts. They take some 100 bytes each.
const COUNTED_MAX: usize = 200_000;

/// How many people reacted in a live chat.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reactions {
    /// Those who liked it.
    pub likes: u16,
    /// Those who wrote a message.
    pub messages: u16,
}

/// What a member did.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reaction {
    Like,
    Message,
}

/// The reactions of this node's members.
#[derive(Debug, Default)]
pub(super) struct ReactionCounter {
    /// When a user last counted. A guest may have the id of an account, hence the flag.
    counted: BTreeMap<(LiveChatId, Reaction, bool, String), Instant>,
    untaken: BTreeMap<LiveChatId, Reactions>,
}

impl ReactionCounter {
    pub(super) fn count(
        &mut self,
        now: Instant,
        room: &LiveChatId,
        member: &ChatMember,
        reaction: Reaction,
    ) {
        // Other chats have no recording.
        if member.proof == AccessProof::Nothing {
            return;
        }
        let user = (room.clone(), reaction, member.guest, member.id.clone());
        if self.counted.get(&user).is_some_and(|at| now < *at + COUNTS_EVERY) {
            return;
        }
        if self.counted.len() >= COUNTED_MAX {
            return metrics::counter!("stoa_live_reactions_lost_total").increment(1);
        }

        self.counted.insert(user, now);
        let counts = self.untaken.entry(room.clone()).or_default();
        match reaction {
            Reaction::Like => counts.likes = counts.likes.saturating_add(1),
            Reaction::Message => counts.messages = counts.messages.saturating_add(1),
        }
    }

    /// The counts since the last call.
    pub(super) fn take(&mut self, now: Instant) -> BTreeMap<LiveChatId, Reactions> {
        self.counted.retain(|_, at| now < *at + COUNTS_EVERY);
        std::mem::take(&mut self.untaken)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn viewer(id: &str) -> ChatMember {
        ChatMember {
            id: id.into(),
            proof: AccessProof::ViewerToken(Box::default()),
            ..ChatMember::default()
        }
    }

    #[test]
    fn a_user_counts_once_in_ten_seconds_however_often_it_reacts() {
        let room = LiveChatId::try_from("stoa.stream.show").unwrap();
        let start = Instant::now();
        let mut counter = ReactionCounter::default();

        let mut likes = Vec::new();
        for second in 0..12 {
            let now = start + Duration::from_secs(second);
            (0..50).for_each(|_| counter.count(now, &room, &viewer("eve"), Reaction::Like));
            likes.push(counter.take(now).get(&room).map_or(0, |counts| counts.likes));
        }
        assert_eq!(likes, [1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0]);

        let now = start + Duration::from_secs(12);
        counter.count(now, &room, &viewer("ada"), Reaction::Like);
        counter.count(now, &room, &viewer("bob"), Reaction::Like);
        counter.count(now, &room, &viewer("eve"), Reaction::Message);
        counter.count(now, &room, &ChatMember::default(), Reaction::Message);
        assert_eq!(counter.take(now)[&room], Reactions { likes: 2, messages: 1 });
    }
}
