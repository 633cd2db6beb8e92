//! Video input: from one track's RTP packets to the latest decoded frame that is due.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use ffmpeg_next::frame::Video as RawFrame;
use live_core::{
    media::{Frame, VideoConfig},
    rtp::{Receiver, ReceiverEvent, SenderClocks},
    sei::UserData,
    worker_protocol::Packet,
};
use proto::{media::Quality, time::Instant};

use crate::{compositor::NumberedFrame, decode::VideoDecoder};

/// Frames that wait to be due; at 60 a second more than the jitter buffer's delay.
const WAITING_MAX: usize = 60;
/// Frames that are later than this are not made up for: the processor cannot.
const LATE_MAX: Duration = Duration::from_millis(500);
/// A key frame costs a sender as much as many others: no more than one a second is asked for.
const ASK_EVERY: Duration = Duration::from_secs(1);

/// What is to be decoded, in order.
enum Step {
    Config(Arc<VideoConfig>),
    Frame(Frame),
}

/// One visible video track.
#[derive(Default)]
pub(crate) struct VideoInput {
    receiver: Receiver,
    waiting: VecDeque<(Instant, Step)>,
    decoder: Option<VideoDecoder>,
    frame: Option<RawFrame>,
    /// Of the frames that have become due since it was last taken.
    user_data: UserData,
    /// Counts frames.
    number: u64,
    /// Nothing can be decoded before the next key frame.
    is_lost: bool,
    asked_at: Option<Instant>,
}

impl VideoInput {
    /// Chooses the largest encoding wanted.
    pub(crate) fn prefer(&mut self, quality: Quality) {
        self.receiver.prefer(quality);
    }

    /// Which encoding comes.
    pub(crate) const fn quality(&self) -> Option<Quality> {
        self.receiver.quality()
    }

    /// Takes a packet.
    pub(crate) fn push(&mut self, now: Instant, clocks: &mut SenderClocks, packet: &Packet) {
        self.receiver.push(now, clocks, packet);
    }

    /// The newest frame.
    pub(crate) fn latest_frame(&self) -> NumberedFrame<'_> {
        self.frame.as_ref().map(|frame| (self.number, frame))
    }

    /// The newest frame of a track that has ended.
    pub(crate) fn into_last_frame(self) -> Option<RawFrame> {
        self.frame
    }

    /// The user data of the frames that have become due since the last call.
    pub(crate) fn take_user_data(&mut self) -> UserData {
        std::mem::take(&mut self.user_data)
    }

    /// Decodes what is due `until` then. Returns the encoding of which a key frame has to be asked
    /// for; `lost` counts packets.
    pub(crate) fn run(&mut self, now: Instant, until: Instant, lost: &mut u32) -> Option<Quality> {
        let mut wanted = None;
        while let Some(received) = self.receiver.poll(now) {
            match received {
                ReceiverEvent::Video { config } => {
                    self.waiting.push_back((Instant(0), Step::Config(config)));
                }
                ReceiverEvent::Frame { frame, play_at } => {
                    self.waiting.push_back((play_at, Step::Frame(frame)));
                }
                ReceiverEvent::Lost { packets } => *lost += packets,
                ReceiverEvent::NeedKeyframe { quality } => wanted = Some(quality),
                ReceiverEvent::Audio { .. } => {}
            }
        }
        let too_late = self.waiting.iter().find_map(|(play_at, step)| match step {
            Step::Frame(_) => Some(now.since(*play_at) > LATE_MAX),
            Step::Config(_) => None,
        });
        if self.waiting.len() > WAITING_MAX || too_late == Some(true) {
            self.skip_to_keyframe();
        }
        while self.waiting.front().is_some_and(|(play_at, _)| *play_at <= until) {
            let Some((_, step)) = self.waiting.pop_front() else { break };
            self.decode(step);
        }
        let wanted = wanted.or_else(|| self.quality().filter(|_| self.is_lost))?;
        let may = self.asked_at.is_none_or(|at| now.since(at) >= ASK_EVERY);
        may.then(|| {
            self.asked_at = Some(now);
            wanted
        })
    }

    /// Drops what waits up to the last key frame; configurations stay.
    fn skip_to_keyframe(&mut self) {
        let is_key = |step: &Step| matches!(step, Step::Frame(frame) if frame.keyframe);
        let key = self.waiting.iter().rposition(|(_, step)| is_key(step)).filter(|at| *at > 0);
        self.is_lost = key.is_none();
        let keep_from = key.unwrap_or(self.waiting.len());
        let mut at = 0;
        self.waiting.retain(|(_, step)| {
            at += 1;
            at > keep_from || matches!(step, Step::Config(_))
        });
    }

    fn decode(&mut self, step: Step) {
        let frame = match step {
            Step::Config(config) => {
                if !self.decoder.as_mut().is_some_and(|decoder| decoder.follow(&config)) {
                    let opened = VideoDecoder::new(&config);
                    let opened = opened.inspect_err(|error| {
                        tracing::error!(%error, codec = ?config.codec, "no decoder");
                    });
                    self.decoder = opened.ok();
                }
                return;
            }
            Step::Frame(frame) => frame,
        };
        let Some(decoder) = &mut self.decoder else { return };
        self.user_data.append(UserData::of(decoder.codec(), &frame.data));
        if self.is_lost && !frame.keyframe {
            return;
        }
        // The last good frame stays while nothing better comes.
        let video_frame = self.frame.get_or_insert_with(RawFrame::empty);
        match decoder.decode(&frame, video_frame) {
            Ok(came) => {
                self.is_lost = false;
                self.number += u64::from(came);
            }
            Err(error) => {
                tracing::debug!(%error, "video decoding failed");
                self.is_lost = true;
            }
        }
        if self.number == 0 {
            self.frame = None;
        }
    }
}
