//! Results of a run, as text, JSON and HTML.

mod page;
mod plot;
mod saturation;

use std::{collections::BTreeMap, fs, path::Path, time::Duration};

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

pub(crate) use self::saturation::{Saturation, dropped};
use super::{
    scenario::Args,
    stats::{Latencies, Stats},
};
use crate::{
    histogram::Histogram,
    report::{self, float, ms},
};

/// Everything that is known after a run.
pub(crate) struct Outcome {
    pub(crate) args: Args,
    /// Join latencies over the whole run.
    pub(crate) arrivals: Latencies,
    /// What was counted while it was measured.
    pub(crate) stats: Stats,
    /// For how long that was.
    pub(crate) time: Duration,
    /// Every second, from the first on.
    pub(crate) seconds: Vec<Second>,
    /// Of these, the first that was measured.
    pub(crate) measured_from: usize,
    /// Participants expected, and present at the end.
    pub(crate) participants: [u64; 2],
    /// What servers said to those who were not let in or sent away, and how often.
    pub(crate) refusals: BTreeMap<String, u64>,
    /// Processor time of the server while it was measured, in seconds.
    pub(crate) server_s: Option<f64>,
    pub(crate) saturation: Saturation,
}

/// One second.
#[derive(Clone, Copy, Debug, Default, serde::Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Second {
    pub(crate) people: u64,
    pub(crate) sent_mbit: f64,
    pub(crate) received_mbit: f64,
    /// In percent.
    pub(crate) loss: f64,
    /// Video latency: median, 99th percentile and maximum.
    pub(crate) picture_ms: [f64; 3],
    /// In percent.
    pub(crate) frozen: f64,
    /// How late the generator was at the 99th percentile.
    pub(crate) late_ms: f64,
}

impl Second {
    /// What was counted in a second, while so many were there.
    pub(crate) fn new(participants: u64, time: Duration, stats: &Stats) -> Self {
        let frames = &stats.latencies.frame;
        Self {
            people: participants,
            sent_mbit: stats.sent.mbit_per_s(time),
            received_mbit: stats.received.mbit_per_s(time),
            loss: stats.media.missing() * 100.0,
            picture_ms: [frames.ms(500), frames.ms(990), frames.max_ms()],
            frozen: stats.video.frozen_part() * 100.0,
            late_ms: stats.generator.late.ms(990),
        }
    }
}

impl Outcome {
    /// Says everything, and writes what was asked for.
    ///
    /// # Errors
    /// A file cannot be written.
    pub(crate) fn print(&self) -> Result<()> {
        report::say(&format!("\n{}\n", self.args.load.describe()));
        report::head(&["latency", "median", "95 %", "99 %", "longest"]);
        for (name, [median, most, nearly_all, longest]) in self.waits() {
            report::row(&[name.to_owned(), median, most, nearly_all, longest]);
        }
        report::say("");
        self.facts().iter().for_each(|(name, fact)| report::say(&format!("{name}: {fact}")));
        report::say(&self.verdict());
        let write = |path: Option<&Path>, text: String| {
            let Some(path) = path else { return Ok(()) };
            fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
        };
        write(self.args.json.as_deref(), serde_json::to_string_pretty(&self.json())?)?;
        write(self.args.html.as_deref(), page::page(self))
    }

    /// Waits that there were, in milliseconds.
    fn waits(&self) -> Vec<(&'static str, [String; 4])> {
        let Latencies { frame, audio, message, switch_up, switch_down, .. } = &self.stats.latencies;
        let all = [
            ("join, ms", &self.arrivals.join),
            ("first frame, ms", &self.arrivals.first_frame),
            ("video, ms", frame),
            ("audio, ms", audio),
            ("data message, ms", message),
            ("switch up, ms", switch_up),
            ("switch down, ms", switch_down),
        ];
        let reported = |of: &Histogram| [of.ms(500), of.ms(950), of.ms(990), of.max_ms()].map(ms);
        let there = all.into_iter().filter(|(_, of)| of.count() > 0);
        there.map(|(name, of)| (name, reported(of))).collect()
    }

    /// The rest, in words.
    fn facts(&self) -> Vec<(&'static str, String)> {
        let Stats { media, audio, video: seen, sent, received, participants, .. } = &self.stats;
        let [expected, here] = self.participants;
        let percent = |part: f64| format!("{:.2} %", part * 100.0);
        let mut facts =
            vec![("people", format!("{here} of {expected}, {} lost", participants.lost))];
        let refusals = self.refusals.iter();
        facts.extend(refusals.map(|(why, count)| ("refused", format!("{count} times: {why}"))));
        let rate = |traffic: &super::stats::Traffic| {
            let packets = float(traffic.packets) / self.time.as_secs_f64().max(1e-3);
            format!("{packets:.0} datagrams/s, {:.1} Mbit/s", traffic.mbit_per_s(self.time))
        };
        facts.push(("sent", rate(sent)));
        facts.push(("received", rate(received)));
        if media.due > 0 {
            let overtaken = float(self.stats.overtaken) / float(media.due);
            let reported =
                format!("{}, {} came late", percent(media.missing()), percent(overtaken));
            facts.push(("lost after repair", reported));
        }
        if audio.due > 0 {
            facts.push(("audio concealed", percent(audio.missing())));
        }
        if seen.views > 0 {
            let (times, whom) = (seen.freezes, seen.frozen_views);
            let part = percent(seen.frozen_part());
            let reported =
                format!("{part} of the time, {times} times, {whom} of {} views", seen.views);
            facts.push(("video frozen", reported));
            facts.push(("encodings seen", self.layers()));
        }
        if self.stats.written > 0 {
            let (written, read) = (self.stats.written, self.stats.latencies.message.count());
            facts.push(("messages", format!("{written} written, {read} read")));
        }
        if let Some(seconds) = self.server_s {
            let cores = seconds / self.time.as_secs_f64().max(1e-3);
            let each = self.server_us_each().map(|us| format!(", {us:.2} us a forwarded packet"));
            facts.push(("server", format!("{cores:.2} cores{}", each.unwrap_or_default())));
        }
        facts
    }

    /// Processor time of the server for each packet of media that it forwarded, in microseconds.
    pub(crate) fn server_us_each(&self) -> Option<f64> {
        let packets = Some(self.stats.media.there).filter(|packets| *packets > 0)?;
        Some(self.server_s? * 1e6 / float(packets))
    }

    /// Which encodings were seen, the largest first.
    fn layers(&self) -> String {
        let seen = &self.stats.video;
        let all = float((seen.layers.iter().sum::<u64>() + seen.foreign).max(1));
        let camera = self.args.load.camera();
        let ours = camera.iter().zip(seen.layers).rev();
        let mut parts: Vec<String> = ours
            .map(|(encoding, count)| {
                format!("{}p {:.1} %", encoding.height, float(count) * 100.0 / all)
            })
            .collect();
        if seen.foreign > 0 {
            parts.push(format!("others' {:.1} %", float(seen.foreign) * 100.0 / all));
        }
        parts.join(", ")
    }

    /// Whether any participant's media connection came about.
    pub(crate) fn has_anybody_joined(&self) -> bool {
        self.arrivals.join.count() > 0
    }

    /// Whether the results say something about the server.
    fn is_trusted(&self) -> bool {
        self.has_anybody_joined() && self.saturation.complaints().is_empty()
    }

    /// Whether the results are to be trusted, and why not.
    fn verdict(&self) -> String {
        if !self.has_anybody_joined() {
            return "NOTHING WAS MEASURED".to_owned();
        }

        let complaints = self.saturation.complaints();
        if complaints.is_empty() {
            let Saturation { late_p99_ms, busy, .. } = self.saturation;
            let busy = busy * 100.0;
            return format!("the generator kept up: {late_p99_ms:.1} ms late, {busy:.0} % busy");
        }
        let complaints = complaints.join("; ");
        format!("THE GENERATOR WAS OVERLOADED, delays and losses may be its own: {complaints}")
    }

    /// Everything, for programs.
    pub(crate) fn json(&self) -> Value {
        let Latencies { frame, audio, message, switch_up, switch_down, .. } = &self.stats.latencies;
        let wait = |of: &Histogram| json!({ "count": of.count(), "p50": of.ms(500), "p95": of.ms(950), "p99": of.ms(990), "max": of.max_ms() });
        let Stats { media, sent, received, video, participants, .. } = &self.stats;
        let [expected, here] = self.participants;
        json!({
            "people": { "expected": expected, "here": here, "lost": participants.lost, "refused": self.refusals },
            "joinMs": wait(&self.arrivals.join), "firstPictureMs": wait(&self.arrivals.first_frame),
            "pictureMs": wait(frame), "soundMs": wait(audio), "messageMs": wait(message),
            "switchUpMs": wait(switch_up), "switchDownMs": wait(switch_down),
            "measuredS": self.time.as_secs_f64(),
            "sent": { "packets": sent.packets, "bytes": sent.bytes },
            "received": { "packets": received.packets, "bytes": received.bytes, "media": media.there, "payloadBytes": self.stats.payload_bytes },
            "lostPercent": media.missing() * 100.0, "overtaken": self.stats.overtaken, "concealedPercent": self.stats.audio.missing() * 100.0,
            "pictures": { "seen": video.layers, "ofOthers": video.foreign, "frozenPercent": video.frozen_part() * 100.0,
                "freezes": video.freezes, "views": video.views, "frozenViews": video.frozen_views },
            "serverCpuS": self.server_s, "serverUsEach": self.server_us_each(),
            "generator": self.saturation, "trusted": self.is_trusted(),
            "measuredFrom": self.measured_from, "seconds": self.seconds,
        })
    }
}
