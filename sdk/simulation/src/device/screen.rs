//! The views that a user has open. The application opens them again after a kill.

use std::collections::{BTreeMap, BTreeSet};

use sdk_core::{
    Interests, Topic,
    model::{ThreadList, Timeline},
};
use sdk_store::Store;

use crate::Violation;

/// More than any view of a run holds.
pub(crate) const ALL: usize = 1_000;

/// A timeline, and how many messages it is to show.
#[derive(Debug, Default)]
pub(crate) struct TimelineView {
    pub(crate) count: usize,
    pub(crate) shown: Timeline,
}

/// The open views, as they were last read.
#[derive(Debug, Default)]
pub(crate) struct Screen {
    /// By conversation and the root of the thread.
    pub(crate) timelines: BTreeMap<(String, Option<u64>), TimelineView>,
    /// By conversation and the message at which they were opened. `count` holds for each side.
    pub(crate) windows: BTreeMap<(String, u64), TimelineView>,
    pub(crate) thread_lists: BTreeMap<String, ThreadList>,
    /// Every timeline that was read since the last check.
    pub(crate) unchecked: Vec<Timeline>,
}

impl Screen {
    pub(crate) fn show_more(&mut self, conversation: &str, thread: Option<u64>, count: usize) {
        self.timelines.entry((conversation.to_owned(), thread)).or_default().count += count;
    }

    pub(super) fn close(&mut self, conversation: &str) {
        self.timelines.retain(|(id, _), _| id != conversation);
        self.windows.retain(|(id, _), _| id != conversation);
        self.thread_lists.remove(conversation);
    }

    /// Reads only the views that the topics name, so that a topic that is missing shows.
    pub(super) fn read(
        &mut self,
        store: &Store,
        topics: &BTreeSet<Topic>,
    ) -> Result<(), Violation> {
        let is_affected = |id: &String| {
            topics.contains(&Topic::Everything) || topics.contains(&Topic::Messages(id.clone()))
        };

        for ((id, thread), view) in self.timelines.iter_mut().filter(|((id, _), _)| is_affected(id))
        {
            view.shown = store.timeline(id, *thread, view.count)?;
            self.unchecked.push(view.shown.clone());
        }
        for ((id, seq), view) in self.windows.iter_mut().filter(|((id, _), _)| is_affected(id)) {
            view.shown = store.timeline_at(id, *seq, view.count, view.count)?;
            self.unchecked.push(view.shown.clone());
        }
        for (id, list) in self.thread_lists.iter_mut().filter(|(id, _)| is_affected(id)) {
            *list = store.threads(id, ALL)?;
        }
        Ok(())
    }

    pub(super) fn interests(&self) -> Interests {
        let mut interests = Interests::default();
        self.timelines.values().for_each(|view| interests.add_timeline(&view.shown, view.count));
        for ((_, seq), view) in &self.windows {
            interests.add_window(&view.shown, *seq, view.count, view.count);
        }
        self.thread_lists.values().for_each(|list| interests.add_thread_list(list, ALL));
        interests
    }
}
