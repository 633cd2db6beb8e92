//! Playout model of a receiver. Pure: time is an argument, counted from program start.
//!
//! - [`VideoReceiver`]: frame assembly, freezes and key frame requests
//! - [`AudioReceiver`]: audio that arrives in time for playout
//!
//! Both use an adaptive jitter buffer, simpler than a browser's.

mod arrivals;
mod frames;
mod freezes;
mod jitter_buffer;
#[cfg(test)]
mod tests;

use std::time::Duration;

pub(crate) use self::frames::PacketInfo;
use self::{
    arrivals::Arrivals, frames::FrameAssembler, freezes::FreezeDetector,
    jitter_buffer::JitterBuffer,
};
use super::{
    stats::{DeliveryCount, Stats},
    test_media::Mark,
};

/// A key frame is asked for when nothing could be shown for so long, as libwebrtc does: before the
/// first frame, and later.
const BLIND_MAX: Duration = Duration::from_millis(200);
const STUCK_MAX: Duration = Duration::from_secs(3);
/// What players wait at least, for video and for audio.
const DELAYS: [Duration; 2] = [Duration::ZERO, Duration::from_millis(40)];

/// One camera as one viewer sees it.
#[derive(Debug)]
pub(crate) struct VideoReceiver {
    arrivals: Arrivals,
    video: FrameAssembler,
    buffer: JitterBuffer,
    flow: FreezeDetector,
    /// When something was last shown or a key frame asked for.
    moved_at: Duration,
    is_shown: bool,
    froze_at: Option<Duration>,
    /// The encoding of the last frame.
    layer: Option<u8>,
    /// Another one that was asked for, and when.
    awaited: Option<(u8, Duration)>,
}

impl VideoReceiver {
    /// A camera whose first packet comes now.
    pub(crate) fn new(at: Duration) -> Self {
        Self {
            arrivals: Arrivals::default(),
            video: FrameAssembler::default(),
            buffer: JitterBuffer::new(at, DELAYS[0]),
            flow: FreezeDetector::default(),
            moved_at: at,
            is_shown: false,
            froze_at: None,
            layer: None,
            awaited: None,
        }
    }

    /// Takes a packet; whether something could be shown.
    pub(crate) fn on_piece(
        &mut self,
        at: Duration,
        seq: u64,
        piece: PacketInfo,
        stats: &mut Stats,
    ) -> bool {
        stats.count(self.arrivals.on_packet(seq));
        let mut is_new = false;
        let Self { video, buffer, flow, froze_at, layer, awaited, .. } = self;
        video.on_piece(seq, piece, |piece| {
            is_new = true;
            note_video(at, piece.mark, stats);
            *layer = piece.mark.map(|mark| mark.layer);
            if let Some(switch) = awaited.take_if(|(wanted, _)| Some(*wanted) == *layer) {
                note_switch(at, switch, stats);
            }
            let shown_at = at + buffer.wait(at, piece.made).unwrap_or_default();
            let Some(gap) = flow.on_frame(shown_at) else { return };
            stats.video.watched += gap.time;
            if gap.is_freeze {
                stats.video.frozen += gap.time;
                stats.video.freezes += 1;
                *froze_at = Some(at);
            }
        });
        if is_new {
            (self.is_shown, self.moved_at) = (true, at);
        }
        is_new
    }

    /// Starts timing a switch of encodings. An unfinished one counts with its time so far.
    pub(crate) fn await_layer(&mut self, at: Duration, layer: u8, stats: &mut Stats) {
        if let Some(unfinished) = self.awaited {
            note_switch(at, unfinished, stats);
        }
        self.awaited = self.layer.filter(|shown| *shown != layer).map(|_| (layer, at));
    }

    /// Whether a key frame has to be asked for now.
    pub(crate) fn wants_key(&mut self, at: Duration) -> bool {
        let patience = if self.is_shown { STUCK_MAX } else { BLIND_MAX };
        let is_late = at.saturating_sub(self.moved_at) >= patience && self.video.is_stuck();
        if is_late {
            self.moved_at = at;
        }
        is_late
    }

    /// Ends playout. Freezes from `from` on count.
    pub(crate) fn end(&mut self, at: Duration, from: Duration, stats: &mut Stats) {
        if let Some(gap) = self.flow.open(at) {
            stats.video.watched += gap.time;
            if gap.is_freeze {
                stats.video.frozen += gap.time;
                stats.video.freezes += 1;
                self.froze_at = Some(at);
            }
        }
        stats.video.views += 1;
        stats.video.frozen_views += u64::from(self.froze_at.is_some_and(|froze| froze >= from));
    }
}

fn note_switch(at: Duration, (layer, asked_at): (u8, Duration), stats: &mut Stats) {
    let all = &mut stats.latencies;
    let switches = if layer == 0 { &mut all.switch_down } else { &mut all.switch_up };
    switches.record(at.saturating_sub(asked_at));
}

fn note_video(at: Duration, mark: Option<Mark>, stats: &mut Stats) {
    let Some(mark) = mark else {
        stats.video.foreign += 1;
        return;
    };
    stats.latencies.frame.record(at.saturating_sub(mark.sent_at));
    if let Some(count) = stats.video.layers.get_mut(usize::from(mark.layer)) {
        *count += 1;
    }
}

/// One microphone as one listener hears it.
#[derive(Debug)]
pub(crate) struct AudioReceiver {
    arrivals: Arrivals,
    buffer: JitterBuffer,
}

impl AudioReceiver {
    /// A microphone whose first packet comes now.
    pub(crate) fn new(at: Duration) -> Self {
        Self { arrivals: Arrivals::default(), buffer: JitterBuffer::new(at, DELAYS[1]) }
    }

    /// Takes a packet by its extended number, and when it was made on the sender's clock.
    pub(crate) fn on_audio(
        &mut self,
        at: Duration,
        (seq, made): (u64, Duration),
        mark: Option<Mark>,
        stats: &mut Stats,
    ) {
        let arrived = self.arrivals.on_packet(seq);
        stats.count(arrived);
        let is_in_time = self.buffer.wait(at, made).is_some();
        let there = if is_in_time { arrived.there } else { 0 };
        stats.audio.add(DeliveryCount { due: arrived.due, there });
        if let Some(mark) = mark.filter(|_| arrived.there > 0) {
            stats.latencies.audio.record(at.saturating_sub(mark.sent_at));
        }
    }
}
