//! The latest captions of a task, and which of them the library's events have had. Pure.

use std::time::Duration;

use media_model::{Fault, unit::Seconds};

use crate::{LiveCaption, LiveTranscript};

/// The captions that a task lists.
const CAPTIONS_MAX: usize = 40;
/// So many are announced without waiting, before the next piece can push one out of the list.
pub(crate) const BATCH_MAX: usize = 25;

impl LiveTranscript {
    /// The number of the next caption.
    pub(crate) fn next(&self) -> u64 {
        self.captions.last().map_or(0, |last| last.number + 1)
    }

    /// Numbers and lists new captions.
    pub(crate) fn add(&mut self, new: Vec<LiveCaption>) {
        let numbered = new.into_iter().zip(self.next()..);
        self.captions.extend(numbered.map(|(caption, number)| LiveCaption { number, ..caption }));
        self.captions.drain(..self.captions.len().saturating_sub(CAPTIONS_MAX));
        self.fault = None;
    }

    pub(crate) fn lose(&mut self, speech: Duration, fault: Option<Fault>) {
        self.lost = Seconds(((self.lost.0 + speech.as_secs_f64()) * 1e3).round() / 1e3);
        self.fault = fault.or_else(|| self.fault.take());
    }

    /// Those from this number on.
    pub(crate) fn since(&self, number: u64) -> &[LiveCaption] {
        self.captions.split_at(self.captions.partition_point(|it| it.number < number)).1
    }
}

#[cfg(test)]
mod tests {
    use super::{CAPTIONS_MAX, LiveCaption, LiveTranscript};

    #[test]
    fn numbers_go_on_while_old_captions_make_room() {
        let mut transcript = LiveTranscript::default();
        (0..50).for_each(|_| transcript.add(vec![LiveCaption::default(); 2]));
        assert_eq!((transcript.next(), transcript.since(0).len()), (100, CAPTIONS_MAX));
        assert_eq!(transcript.since(98).iter().map(|it| it.number).collect::<Vec<_>>(), [98, 99]);
    }
}
