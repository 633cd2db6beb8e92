//! The reactions of the last day, and their place in a recorded file. Pure.

use std::{
    collections::{BTreeMap, VecDeque},
    ops::Range,
};

use live_origin::record::Excerpt;
use media_model::{audience::AudienceTimeline, unit::Seconds};
use proto::im::live_chat::LiveChatId;
use serde::{Deserialize, Serialize};

use super::Reactions;

/// No recorded file lasts longer, in seconds.
const KEPT_S: u32 = 25 * 3_600;
/// The seconds with reactions that a node keeps of all chats, in 8 bytes each.
const SECONDS_MAX: usize = 2_000_000;
/// A chat takes as much memory as so many of its seconds.
const CHAT_WEIGHT: usize = 64;
/// The returns of encoders that a node keeps.
const RESUMPTIONS_MAX: usize = 16_384;

/// A file goes on without a gap when its stream returns, so from then on it is behind the clock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Resumption {
    /// The stream, or the live task that records it.
    pub(super) recording: String,
    /// When the file began, in Unix seconds.
    pub(super) began_s: u64,
    /// Where it goes on, in milliseconds of the file.
    pub(super) file_ms: u64,
    /// When it goes on, in Unix milliseconds.
    pub(super) at_ms: u64,
}

/// What the viewers on all nodes did.
#[derive(Debug, Default)]
pub(super) struct History {
    /// The Unix seconds with reactions, in order.
    chats: BTreeMap<LiveChatId, VecDeque<(u32, Reactions)>>,
    /// Their number, with [`CHAT_WEIGHT`] for each chat.
    weight: usize,
    resumptions: VecDeque<Resumption>,
    /// The Unix milliseconds that the recordings of this node's live tasks leave out, in order.
    pauses: VecDeque<(String, Range<u64>)>,
}

impl History {
    /// Adds a node's counts, and returns how many old ones had to make room.
    pub(super) fn add(&mut self, now_s: u32, chat: LiveChatId, counts: Reactions) -> usize {
        let lost = self.make_room(now_s);
        let seconds = self.chats.entry(chat).or_insert_with(|| {
            self.weight += CHAT_WEIGHT;
            VecDeque::new()
        });

        // A clock that was set back must not disturb the order.
        if let Some((_, sum)) = seconds.back_mut().filter(|(second, _)| *second >= now_s) {
            sum.likes = sum.likes.saturating_add(counts.likes);
            sum.messages = sum.messages.saturating_add(counts.messages);
        } else {
            seconds.push_back((now_s, counts));
            self.weight += 1;
        }
        lost
    }

    pub(super) fn add_resumption(&mut self, resumption: Resumption) {
        if self.resumptions.len() == RESUMPTIONS_MAX {
            self.resumptions.pop_front();
        }
        self.resumptions.push_back(resumption);
    }

    pub(super) fn add_pause(&mut self, recording: String, span_ms: Range<u64>) {
        if self.pauses.len() == RESUMPTIONS_MAX {
            self.pauses.pop_front();
        }
        self.pauses.push_back((recording, span_ms));
    }

    /// Forgets what no file can need any more.
    pub(super) fn expire(&mut self, now_s: u32) {
        self.forget_until(now_s.saturating_sub(KEPT_S));
    }

    /// The reactions in these chats along excerpts of a recording that play one after the other.
    pub(super) fn timeline(
        &self,
        chats: &[LiveChatId],
        recording: &str,
        excerpts: &[Excerpt],
    ) -> Option<AudienceTimeline> {
        join(excerpts.iter().map(|excerpt| {
            let duration_ms = excerpt.span_ms.end.saturating_sub(excerpt.span_ms.start);
            (duration_ms, self.along(chats, recording, excerpt))
        }))
    }

    fn along(&self, chats: &[LiveChatId], recording: &str, excerpt: &Excerpt) -> AudienceTimeline {
        let is_own = |it: &&Resumption| it.recording == recording && it.began_s == excerpt.began_s;
        let resumptions: Vec<&Resumption> = self.resumptions.iter().filter(is_own).collect();
        let pauses = self.pauses.iter().filter(|(own, _)| own == recording).map(|(_, span)| span);
        let pauses: Vec<_> = pauses.filter(|span| span.start >= excerpt.began_s * 1_000).collect();

        let mut timeline = AudienceTimeline::default();
        for file_ms in excerpt.span_ms.clone().step_by(1_000).take(KEPT_S as usize) {
            let mut at_ms = match resumptions.iter().rfind(|it| it.file_ms <= file_ms) {
                Some(resumed) => resumed.at_ms + (file_ms - resumed.file_ms),
                None => excerpt.began_s * 1_000 + file_ms,
            };
            for pause in &pauses {
                if pause.start <= at_ms {
                    at_ms += pause.end.saturating_sub(pause.start);
                }
            }
            let counts = || chats.iter().filter_map(|chat| self.at(chat, at_ms / 1_000));
            timeline.likes.push(counts().map(|it| u32::from(it.likes)).sum());
            timeline.messages.push(counts().map(|it| u32::from(it.messages)).sum());
        }
        timeline
    }

    fn at(&self, chat: &LiveChatId, second: u64) -> Option<Reactions> {
        let seconds = self.chats.get(chat)?;
        let index = seconds.binary_search_by_key(&second, |(second, _)| (*second).into()).ok()?;
        seconds.get(index).map(|(_, counts)| *counts)
    }

    /// At the limit, it shortens the history until a quarter is free.
    fn make_room(&mut self, now_s: u32) -> usize {
        let before = self.weight;
        let mut kept_s = KEPT_S;
        while before >= SECONDS_MAX && self.weight > SECONDS_MAX / 4 * 3 {
            kept_s = kept_s / 4 * 3;
            self.forget_until(if kept_s == 0 { u32::MAX } else { now_s.saturating_sub(kept_s) });
        }
        before - self.weight
    }

    fn forget_until(&mut self, last_s: u32) {
        self.chats.retain(|_, seconds| {
            seconds.drain(..seconds.partition_point(|(second, _)| *second <= last_s));
            seconds.shrink_to(seconds.len() * 2);
            !seconds.is_empty()
        });
        self.weight = self.chats.values().map(|seconds| seconds.len() + CHAT_WEIGHT).sum();
    }
}

/// The time line of videos that play one after the other, each given with its milliseconds. `None`:
/// nobody reacted.
pub(crate) fn join(
    parts: impl IntoIterator<Item = (u64, AudienceTimeline)>,
) -> Option<AudienceTimeline> {
    let mut whole = AudienceTimeline { interval: Seconds(1.0), ..AudienceTimeline::default() };
    let mut end_ms = 0;
    for (duration_ms, part) in parts {
        // The sum is rounded, not each part, so that errors do not add up.
        end_ms += duration_ms;
        let seconds = usize::try_from((end_ms + 500) / 1_000).ok()?;
        for (all, own) in [(&mut whole.likes, part.likes), (&mut whole.messages, part.messages)] {
            all.extend(own);
            all.resize(seconds, 0);
        }
    }

    let has_reactions = whole.likes.iter().chain(&whole.messages).any(|count| *count > 0);
    has_reactions.then_some(whole)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BEGAN_S: u32 = 1_800_000_000;

    fn chat(name: &str) -> LiveChatId {
        name.try_into().unwrap()
    }

    /// Likes in the chat `show`, by the seconds since the file began.
    fn history(likes: &[(u32, u16)]) -> History {
        let mut history = History::default();
        for &(second, likes) in likes {
            history.add(BEGAN_S + second, chat("show"), Reactions { likes, messages: 0 });
        }
        history
    }

    fn likes(history: &History, spans_ms: impl IntoIterator<Item = Range<u64>>) -> Vec<u32> {
        let excerpt = |span_ms| Excerpt { began_s: BEGAN_S.into(), span_ms };
        let excerpts: Vec<Excerpt> = spans_ms.into_iter().map(excerpt).collect();
        history.timeline(&[chat("show")], "show", &excerpts).unwrap_or_default().likes
    }

    #[test]
    fn the_counts_of_all_nodes_add_up_along_a_file_and_its_clips() {
        let history = history(&[(1, 2), (1, 3), (4, 7), (9, 1)]);
        assert_eq!(likes(&history, Some(0..6_000)), [0, 5, 0, 0, 7, 0]);
        assert_eq!(likes(&history, [3_000..5_000, 9_000..10_000]), [0, 7, 1]);
        assert!(likes(&history, Some(5_000..9_000)).is_empty(), "nobody reacted");
    }

    #[test]
    fn an_interruption_is_left_out_as_the_file_leaves_it_out() {
        let mut history = history(&[(1, 1), (10, 9), (21, 2)]);
        let resumed = |recording: &str, second: u64| Resumption {
            recording: recording.into(),
            began_s: BEGAN_S.into(),
            file_ms: 3_000,
            at_ms: (u64::from(BEGAN_S) + second) * 1_000,
        };
        history.add_resumption(resumed("show", 20));
        history.add_resumption(resumed("other", 10));
        assert_eq!(likes(&history, Some(0..5_000)), [0, 1, 0, 0, 2]);
    }

    #[test]
    fn the_pauses_of_a_task_shift_only_the_file_in_which_they_lie() {
        let mut history = history(&[(1, 1), (10, 9), (21, 2), (31, 3)]);
        let ms = |second: u32| u64::from(second) * 1_000;
        history.add_pause("show".into(), ms(BEGAN_S - 9)..ms(BEGAN_S - 1));
        history.add_pause("show".into(), ms(BEGAN_S + 3)..ms(BEGAN_S + 20));
        history.add_pause("show".into(), ms(BEGAN_S + 22)..ms(BEGAN_S + 30));
        assert_eq!(likes(&history, Some(0..7_000)), [0, 1, 0, 0, 2, 0, 3]);
    }

    #[test]
    fn many_pieces_of_odd_lengths_do_not_drift() {
        let liked = AudienceTimeline { likes: vec![4, 0], ..AudienceTimeline::default() };
        let silent = (0..100).map(|_| (2_400, AudienceTimeline::default()));
        let whole = join(silent.chain([(2_000, liked)])).unwrap();
        assert_eq!(whole.likes.iter().position(|count| *count == 4), Some(240));
    }

    #[test]
    fn at_the_limit_the_oldest_seconds_go() {
        let mut history = History::default();
        let counts = Reactions { likes: 1, messages: 0 };
        let mut lost = 0;
        for number in 0..40_000 {
            lost += history.add(BEGAN_S + number, chat(&number.to_string()), counts);
            assert!(history.weight <= SECONDS_MAX + CHAT_WEIGHT);
        }
        assert!(lost > 0 && !history.chats.contains_key(&chat("0")));
        assert!(history.chats.contains_key(&chat("39000")));

        history.expire(BEGAN_S + 40_000 + KEPT_S);
        assert_eq!(history.weight, 0);
    }
}
