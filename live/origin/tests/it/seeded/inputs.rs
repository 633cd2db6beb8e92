//! A show that changes its input: a call or a rerun takes it from the encoder, and gives it back.
//!
//! Each of the two sources comes by a way of its own, into a cache of its own. The switcher reads
//! both, and its stream has the outputs.

use std::{collections::BTreeMap, time::Duration};

use live_core::{
    failover::{Input, Link, Output, Policy, Source, Switcher},
    media::{Time, Unit},
};
use proto::{media::MediaKind, time::Instant};

use super::{
    Dice,
    clips::{Clips, Coding},
    judge::{self, FrameKey, Listing, Sent},
    outputs::ReadCache,
    test_stream::{Plan, Sound, TestStream, Way},
    ways,
};

/// No viewer may wait longer for the next picture, in microseconds.
const WAIT_US_MAX: u64 = 2_000_000;
/// The second source sends for so many microseconds.
const SECOND_SOURCE_US: u64 = 1_600_000;
const POLICY: Policy = Policy {
    slate_after: Duration::from_secs(1),
    slate_for_max: Duration::from_mins(10),
    covers_stop: false,
    switch_back_after: Duration::from_secs(10),
};

/// What a seed has chosen.
#[derive(Debug)]
struct Show {
    /// Of the encoder, and of the second source.
    plans: [Plan; 2],
    second_input: Input,
    /// The second source begins so many microseconds after the encoder.
    second_after_us: u64,
}

/// What a switcher hears of an input.
enum News {
    Unit(Unit),
    Stopped,
}

/// What has been on air.
#[derive(Default)]
struct Aired {
    /// Each source in its turn, with the number of its pictures.
    turns: Vec<(Source, usize)>,
    frames: usize,
    pictures_at: Vec<Time>,
}

impl Show {
    /// Seeds take turns at the ways of both sources.
    fn draw(seed: u64, dice: &mut Dice) -> Self {
        let mut plans = [seed, seed + 2 + seed / 8].map(|turn| Plan::draw(turn, dice));
        // Nothing is transcoded, and FFmpeg cannot follow a change of codec.
        let (coding, sound) = match plans.iter().any(|plan| plan.way == Way::Rtp) {
            true => (Coding::Baseline, Sound::Opus),
            false => (plans[0].coding, plans[0].sound),
        };
        for plan in &mut plans {
            (plan.coding, plan.sound) = (coding, sound);
            (plan.pps_changes_every, plan.resized_at, plan.mono_from) = (None, None, None);
            (plan.pause, plan.jump) = (None, None);
        }
        plans[1].is_second_source = true;
        plans[1].resized_at = dice.one_in(2).then_some(0);
        Self {
            plans,
            second_input: dice.pick(&[Input::Egress, Input::Rerun]),
            second_after_us: 1_000_000 + dice.us_below_ms(300),
        }
    }

    /// What the caches of both inputs give to the switcher, in the order of time.
    fn news(&self, sources: &[TestStream; 2], dice: &mut Dice) -> Vec<(Instant, Input, News)> {
        let mut news = Vec::new();
        let starts = [(Input::Primary, 0), (self.second_input, self.second_after_us)];
        for ((plan, source), (input, after_us)) in self.plans.iter().zip(sources).zip(starts) {
            let mut source = source.clone();
            if plan.is_second_source {
                source.video.retain(|it| it.picture.dts < Time(SECOND_SOURCE_US));
                source.audio.retain(|(_, frame)| frame.dts < Time(SECOND_SOURCE_US));
            }

            let mut cache = ReadCache::new();
            let mut now = Instant(0);
            let of = |now, unit| (now, input, News::Unit(unit));
            for (arrived, demuxed) in ways::send(plan, &source, dice) {
                now = Instant(arrived.0 + after_us);
                news.extend(cache.push(now, demuxed).into_iter().map(|unit| of(now, unit)));
            }
            news.extend(cache.end().into_iter().map(|unit| of(now, unit)));
            news.push((now, input, News::Stopped));
        }
        news.sort_by_key(|(now, ..)| *now);
        news
    }

    /// All frames of both sources, on the encoder's clock. Each turn is a span.
    async fn sent(&self, sources: &[TestStream; 2], aired: &Aired) -> BTreeMap<FrameKey, Sent> {
        let [encoder, _] = sources;
        let returns_at = encoder.video[encoder.video.len() - aired.turns[2].1].picture.dts;

        let mut sent = BTreeMap::new();
        for (plan, source) in self.plans.iter().zip(sources) {
            let (format, video) = (plan.coding.bare_format(), source.annex_b());
            let pictures = judge::decode(format, [&video].into_iter(), &[]).await.unwrap();
            for (key, Sent { at, .. }) in judge::sent_frames(plan, source, &pictures[0]) {
                let frame = if plan.is_second_source {
                    Sent { at: at + self.second_after_us.cast_signed(), span: 1 }
                } else {
                    Sent { at, span: if at < returns_at.0.cast_signed() { 0 } else { 2 } }
                };
                assert!(sent.insert(key, frame).is_none(), "the sources differ");
            }
        }
        sent
    }

    async fn check(&self, clips: &Clips, dice: &mut Dice) -> Result<(), String> {
        let sources = self.plans.each_ref().map(|plan| TestStream::make(plan, clips, dice));
        let (aired, stream) = switch(self.news(&sources, dice));

        let turns = [Input::Primary, self.second_input, Input::Primary].map(Source::Input);
        if !aired.turns.iter().map(|(source, _)| source).eq(&turns) {
            return Err(format!("on air were {:?}", aired.turns));
        }
        let waits = aired.pictures_at.windows(2).map(|pair| pair[1].since(pair[0]));
        if let Some(wait_us) = waits.max().filter(|us| *us > WAIT_US_MAX) {
            return Err(format!("viewers wait for {wait_us} us"));
        }

        let sent = self.sent(&sources, &aired).await;
        let outputs = stream.outputs();
        // The judge's first file is bare video.
        let video = sources[0].annex_b();
        let files = [&video].into_iter().chain(outputs.iter().flat_map(|output| &output.pieces));
        let listings = judge::decode(self.plans[0].coding.bare_format(), files, &[]).await?;
        let mut listings = listings.into_iter().skip(1);

        for output in outputs {
            let (name, pieces, dropped) = (output.name, output.pieces.len(), output.dropped);
            // Other parameter sets are a discontinuity of HLS, but need no new file.
            let is_split = name == "HLS" || self.plans[1].resized_at.is_some();
            let pieces_max = if is_split { turns.len() } else { 1 };
            let listings: Vec<Listing> = listings.by_ref().take(pieces).collect();
            let off_air = (sent.len() - aired.frames) as u64;
            judge::check_frames(&sent, &listings, off_air)
                .map_err(|fault| format!("{name}: {fault}"))?;
            if pieces > pieces_max || dropped > 0 {
                return Err(format!("{name}: {pieces} pieces, {dropped} frames dropped"));
            }
        }
        Ok(())
    }
}

/// Runs a switcher as a node does, and publishes what it decides.
fn switch(news: Vec<(Instant, Input, News)>) -> (Aired, ReadCache) {
    let mut switcher = Switcher::new(POLICY);
    let mut stream = ReadCache::new();
    let mut aired = Aired::default();
    for (now, input, news) in news {
        match news {
            News::Unit(unit) => {
                switcher.set_link(input, Link::Connected);
                switcher.handle_unit(now, input, unit);
            }
            News::Stopped => switcher.set_link(input, Link::Stopped),
        }
        switcher.handle_timeout(now);

        while let Some(output) = switcher.poll_output() {
            match output {
                Output::Switch { source, splice } => {
                    aired.turns.push((source, 0));
                    splice.into_iter().for_each(|gap| stream.cache.splice(gap, false));
                }
                Output::Unit(unit) => {
                    aired.note(&unit);
                    stream.push(now, unit.into());
                }
                Output::Ended | Output::Interrupted => {
                    stream.end();
                    return (aired, stream);
                }
            }
        }
    }
    panic!("the show outlasts its sources");
}

impl Aired {
    fn note(&mut self, unit: &Unit) {
        let Unit::Frame(frame) = unit else { return };
        self.frames += 1;
        if frame.kind == MediaKind::Video {
            self.turns.last_mut().unwrap().1 += 1;
            self.pictures_at.push(frame.dts);
        }
    }
}

#[tokio::test]
async fn every_output_has_all_that_was_on_air_in_sync() {
    let clips = Clips::encoded().await;
    let mut failures = Vec::new();
    for seed in super::seeds() {
        let mut dice = Dice(seed);
        let show = Show::draw(seed, &mut dice);
        if let Err(fault) = show.check(clips, &mut dice).await {
            failures.push(format!("SEEDS={seed}..{}: {fault}\n  {show:?}", seed + 1));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
