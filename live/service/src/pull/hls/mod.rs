//! An HLS source as one sequence of frames in stream time.
//!
//! A source has one rendition, or two if its audio is separate. The `downloader` fetches their
//! segments through a `client`, and each `rendition` demuxes its own. This file merges them: the
//! next frame of each passes the [`Timeline`], and the earlier one is played. So the order needs
//! no judgement of timestamps here, and audio that is listed late is waited for.
//!
//! At a discontinuity, the rendition that arrives first waits for the other. Both then cross
//! together, and stay in sync however much longer one of them was.

mod client;
mod downloader;
mod rendition;
#[cfg(test)]
mod tests;

use futures_util::future::select_all;
use live_core::{
    media::{Demuxed, Time},
    mp4::OpenSegmentDemuxer,
    timeline::Timeline,
};
use platform_runtime::spawn;
use proto::media::MediaKind;
use reqwest::Url;
use tokio::task::JoinSet;

use self::{
    downloader::Downloader,
    rendition::{Rendition, Supply},
};
use super::{PullError, PullProgress};

/// For how much of the other rendition, in microseconds, one waits at a discontinuity. If the other
/// goes on longer, it does not have that discontinuity.
const OVERHANG_US_MAX: u64 = 10_000_000;
/// Separate audio is joined up to two segments before the video. If it is more microseconds before
/// it, it has a clock of its own.
const LEAD_IN_US_MAX: u64 = 30_000_000;

/// A stream that is pulled by HLS. It downloads until it is dropped.
pub(super) struct HlsReader {
    /// The variant, and then its separate audio.
    lanes: Vec<Lane>,
    timeline: Timeline,
    /// The source time of the variant's first frame.
    first_stamp: Option<Time>,
    /// The latest discontinuity was in only one playlist, so the next is not expected in both.
    was_one_sided: bool,
    downloader: JoinSet<Result<(), PullError>>,
    /// Why the downloader has stopped, once that is known.
    failure: Option<PullError>,
    /// Why the separate audio is left out.
    audio_fault: Option<String>,
}

/// A rendition in the merge.
struct Lane {
    rendition: Rendition,
    /// Its next frame, in stream time.
    head: Option<Demuxed>,
    /// The stream time of its latest frame, which may be the head.
    latest: Option<Time>,
}

impl HlsReader {
    /// Reads the playlists; `inside`: they may be at private addresses.
    pub(super) async fn open(
        url: &Url,
        inside: bool,
        progress: &PullProgress,
        open_mp4: OpenSegmentDemuxer,
    ) -> Result<Self, PullError> {
        let (downloader, main, audio) = Downloader::open(url, inside, progress).await?;
        let lane = |only, downloads| {
            let rendition = Rendition::new(only, downloads, progress, open_mp4);
            Lane { rendition, head: None, latest: None }
        };

        let mut reader = Self {
            lanes: vec![lane(audio.is_some().then_some(MediaKind::Video), main)],
            timeline: Timeline::default(),
            first_stamp: None,
            was_one_sided: false,
            downloader: JoinSet::new(),
            failure: None,
            audio_fault: None,
        };
        match audio {
            Some(Ok(downloads)) => reader.lanes.push(lane(Some(MediaKind::Audio), downloads)),
            Some(Err(error)) => reader.leave_audio_out(&error),
            None => {}
        }
        reader.downloader.spawn(spawn::boxed(downloader.run()));
        Ok(reader)
    }

    /// Why some of the stream is left out, if it is.
    pub(super) fn left_out(&self) -> Option<String> {
        let of_lanes = || self.lanes.iter().rev().find_map(|lane| lane.rendition.left_out());
        self.audio_fault.clone().or_else(of_lanes)
    }

    /// The next piece of the stream, as soon as it is known.
    pub(super) async fn next(&mut self) -> Result<Demuxed, PullError> {
        let next = self.merge().await;
        if next.is_err() {
            // It must not change the progress any more.
            self.downloader.shutdown().await;
        }
        next
    }

    async fn merge(&mut self) -> Result<Demuxed, PullError> {
        loop {
            for index in 0..self.lanes.len() {
                match self.fill(index).await {
                    Ok(Some(piece)) => return Ok(piece),
                    Ok(None) => {}
                    // Audio that was readable before is worth another attempt; this never was.
                    Err(error) if self.is_unreadable_audio(index, &error) => {
                        self.leave_audio_out(&error);
                    }
                    Err(error) => return Err(error),
                }
            }
            if self.cross_discontinuity() {
                continue;
            }

            let with_heads = self.lanes.iter_mut().filter(|lane| lane.head.is_some());
            let earliest = with_heads.min_by_key(|lane| lane.latest);
            if let Some(frame) = earliest.and_then(|lane| lane.head.take()) {
                return Ok(frame);
            }

            let idle = self.lanes.iter_mut().filter(|lane| lane.rendition.supply == Supply::Idle);
            let waits: Vec<_> = idle.map(|lane| Box::pin(lane.rendition.wait())).collect();
            if waits.is_empty() {
                return Err(self.failure.take().unwrap_or(PullError::Ended));
            }
            select_all(waits).await;
        }
    }

    /// Gives a lane its next frame, if one is coming. Returns what precedes that frame.
    async fn fill(&mut self, index: usize) -> Result<Option<Demuxed>, PullError> {
        while let Some(lane) = self.lanes.get_mut(index).filter(|lane| lane.head.is_none()) {
            let Some(mut piece) = lane.rendition.poll()? else {
                match lane.rendition.supply {
                    Supply::Flowing => lane.rendition.wait().await,
                    Supply::Closed { was_idle } => {
                        lane.rendition.supply = Supply::Finished;
                        if let Some(joined) = self.downloader.join_next().await {
                            self.failure = joined.unwrap_or(Err(PullError::CutOff)).err();
                        }
                        if self.failure.is_none() {
                            lane.rendition.finish()?;
                        } else if let Some(error) = self.failure.take_if(|_| !was_idle) {
                            return Err(error);
                        }
                    }
                    Supply::Idle | Supply::Discontinuity | Supply::Finished => break,
                }
                continue;
            };

            if index == 0 {
                self.first_stamp = self.first_stamp.or_else(|| piece.dts());
            } else if lane.is_lead_in(&piece, self.first_stamp) {
                continue;
            }
            self.timeline.allow_pauses_of(lane.rendition.pause_max());
            self.timeline.retime_unpaced(&mut piece);
            match piece.dts() {
                Some(time) => (lane.latest, lane.head) = (Some(time), Some(piece)),
                None if matches!(piece, Demuxed::Discontinuity(_)) => {}
                None => return Ok(Some(piece)),
            }
        }
        Ok(None)
    }

    /// Lets the lanes that have reached a discontinuity go on, unless another is on its way there.
    fn cross_discontinuity(&mut self) -> bool {
        let Some(waiting) = self.lanes.iter().find(|lane| lane.is_at_discontinuity()) else {
            return false;
        };
        let is_on_its_way = |other: &Lane| {
            let times = other.latest.zip(waiting.latest);
            // A live playlist lists its discontinuity only when its longer part is over.
            let may_list_it = other.rendition.is_live && !self.was_one_sided;
            other.head.is_some()
                && (other.rendition.has_discontinuity_ahead() || may_list_it)
                && times.is_some_and(|(other, waiting)| other.since(waiting) <= OVERHANG_US_MAX)
        };
        if self.lanes.iter().any(is_on_its_way) {
            return false;
        }

        self.was_one_sided = self.lanes.iter().any(|lane| lane.head.is_some());
        for lane in self.lanes.iter_mut().filter(|lane| lane.is_at_discontinuity()) {
            lane.rendition.cross();
            for kind in [MediaKind::Video, MediaKind::Audio] {
                if lane.rendition.takes(kind) {
                    self.timeline.mark(kind);
                }
            }
        }
        true
    }

    fn is_unreadable_audio(&self, index: usize, error: &PullError) -> bool {
        let is_unplayed = |lane: &Lane| lane.latest.is_none() && !lane.rendition.has_played();
        // Any other error is the downloader's, which the video needs too.
        let is_of_demuxer = matches!(error, PullError::Segment(_) | PullError::File(_));
        index > 0 && is_of_demuxer && self.lanes.get(index).is_some_and(is_unplayed)
    }

    fn leave_audio_out(&mut self, error: &PullError) {
        self.lanes.truncate(1);
        self.audio_fault = Some(format!("the audio cannot be fetched: {error}"));
    }
}

impl Lane {
    fn is_at_discontinuity(&self) -> bool {
        self.head.is_none() && self.rendition.supply == Supply::Discontinuity
    }

    /// Whether a frame of separate audio precedes the picture at which the source was joined.
    fn is_lead_in(&self, piece: &Demuxed, first_stamp: Option<Time>) -> bool {
        let early_us = piece.dts().zip(first_stamp).map(|(stamp, first)| first.since(stamp));
        self.latest.is_none()
            && !self.rendition.is_from_beginning
            && early_us.is_some_and(|us| (1..=LEAD_IN_US_MAX).contains(&us))
    }
}
