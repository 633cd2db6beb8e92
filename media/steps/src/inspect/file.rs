//! The step `inspect`: runs `ffprobe` and `ffmpeg` over a file, and writes the report.

use std::{cmp::Reverse, collections::VecDeque};

use media_model::{
    Fault, FaultKind,
    asset::FileRole,
    inspection::{Finding, Inspect, InspectionReport, Severity},
    unit::Seconds,
};
use media_sandbox::Program;
use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};

use crate::{
    MadeFile, StepOutcome, StepWork,
    inspect::{
        Detector, HlsSource, ProbeReader, Score, Tracks,
        catalogue::Kind,
        lacks_delimiters, log, probe,
        shake::{self, ShakeRule},
    },
};

/// The findings in the report's file. Further ones still count in the score.
const FILED_MAX: usize = 20_000;
/// The findings in the task's row.
const LISTED_MAX: usize = 50;
/// The lines of the worker's log that a fault keeps.
const ERRORS_MAX: usize = 10;
/// A damaged file whose packets end this many seconds early is cut off.
const CUT_OFF_S: f64 = 1.0;
/// The beginning of a transport stream that is searched for delimiters.
const TRANSPORT_BYTES_MAX: u64 = 4 << 20;
const REPORT: &str = "inspection.json";

/// The last errors of a worker, without the values between them.
#[derive(Debug, Default)]
pub struct WorkerErrors(VecDeque<String>);

impl WorkerErrors {
    /// Takes a line of its log.
    pub fn read(&mut self, line: &str) {
        if let Some(text) = log::error_text(line) {
            if self.0.len() == ERRORS_MAX {
                self.0.pop_front();
            }
            self.0.push_back(text.chars().take(200).collect());
        }
    }

    /// The worker's fault, with these errors as its log.
    #[must_use]
    pub fn explain(self, fault: Fault) -> Fault {
        match self.0.back() {
            Some(last) if fault.kind == FaultKind::Truncated => {
                Fault { message: last.clone(), log: self.0.into(), ..fault }
            }
            _ => Fault { log: self.0.into(), ..fault },
        }
    }
}

struct Inspection {
    detector: Detector,
    duration: f64,
    score: Score,
    report: InspectionReport,
}

/// Inspects the source of a step. Damage is a finding, not a fault of the step.
///
/// # Errors
/// The parameters are wrong, the source has neither video nor audio, or a worker cannot run.
pub async fn run(
    inspect: &Inspect,
    hls: HlsSource<'_>,
    work: &StepWork<'_>,
) -> Result<StepOutcome, Fault> {
    let info = &work.source.info;
    let tracks = Tracks {
        container: info.container.clone(),
        video: info.video.first().cloned(),
        audio: info.audio.first().cloned(),
    };
    let (no_video, no_audio) = (tracks.video.is_none(), tracks.audio.is_none());
    if no_video && no_audio {
        return Err(Fault::new(FaultKind::NotMedia, "the input has neither video nor audio"));
    }
    let detector = Detector::new(inspect);
    let mut inspection = Inspection {
        detector: detector.map_err(|error| Fault::new(FaultKind::InvalidParameter, error))?,
        duration: work.source.intended_duration(),
        score: Score::default(),
        report: InspectionReport { no_video, no_audio, ..InspectionReport::default() },
    };
    let arguments = inspection.detector.begin_worker(tracks, work.source.arguments(), 0.0);
    if let Some(search) = inspection.detector.code_search() {
        search.require_reader(work.workspace.sandbox())?;
    }
    let listed = damage(inspection.list_packets(hls, work).await)?;
    inspection.look_for_delimiters(work).await?;
    damage(inspection.follow_motion(work).await)?;
    let decoded = damage(inspection.decode(arguments, work).await)?;
    let mut report = inspection.finish(decoded.or(listed), work.source.is_cut_off());
    if inspect.score_only {
        (report.findings, report.findings_omitted) = (Vec::new(), 0);
    }
    let path = work.workspace.path(REPORT);
    let text = serde_json::to_vec_pretty(&report).map_err(std::io::Error::from)?;
    tokio::fs::write(&path, text).await?;
    let name = work.export.map(|names| names.main("qualityControl", "json", None)).transpose()?;
    let (name, media_type) = (name.unwrap_or_else(|| REPORT.into()), "application/json".into());
    let file = MadeFile { path, name, role: FileRole::Report, media_type, ..MadeFile::default() };
    Ok(StepOutcome { files: vec![file], report: Some(abridged(report)), ..StepOutcome::default() })
}

/// Why a worker gave up on a damaged input, if it did.
fn damage(ended: Result<(), Fault>) -> Result<Option<String>, Fault> {
    match ended {
        Ok(()) => Ok(None),
        Err(fault) if fault.kind == FaultKind::Truncated => Ok(Some(fault.message)),
        Err(fault) => Err(fault),
    }
}

impl Inspection {
    async fn list_packets(&mut self, hls: HlsSource<'_>, work: &StepWork<'_>) -> Result<(), Fault> {
        let arguments = probe::ARGUMENTS.map(String::from).into_iter();
        let program = Program::ffprobe(arguments.chain(work.source.arguments()));
        let mut child = work.workspace.spawn(&program)?;
        let (stdout, mut reader) = (child.take_stdout(), ProbeReader::new(self.duration));
        reader.begin(hls, &mut self.detector);
        let reading = async {
            let Some(stdout) = stdout else { return Ok(()) };
            let mut lines = BufReader::new(stdout).split(b'\n');
            while let Some(line) = lines.next_segment().await? {
                reader.read(&String::from_utf8_lossy(&line), &mut self.detector);
                self.collect();
            }
            Ok(())
        };
        let listed = tokio::try_join!(reading, child.wait(|_| {}));
        reader.finish(&mut self.detector);
        listed.map(drop)
    }

    async fn look_for_delimiters(&mut self, work: &StepWork<'_>) -> Result<(), Fault> {
        let info = &work.source.info;
        let Some(video) = info.video.first().filter(|_| info.container == "mpegts") else {
            return Ok(());
        };
        let file = tokio::fs::File::open(work.workspace.path(&work.source.name)).await?;
        let mut bytes = Vec::new();
        file.take(TRANSPORT_BYTES_MAX).read_to_end(&mut bytes).await?;
        let has_one_codec = info.video.iter().all(|other| other.codec == video.codec);
        if has_one_codec && lacks_delimiters(&bytes, &video.codec) {
            self.detector.episodes.note(Kind::TsStreamNoAud, 0.0..self.duration, None, "");
        }
        Ok(())
    }

    /// A pass of its own, as no other check needs frames that follow each other.
    async fn follow_motion(&mut self, work: &StepWork<'_>) -> Result<(), Fault> {
        let is_on = self.detector.episodes.settings.is_on(Kind::Jitter);
        let Some(video) = work.source.info.video.first().filter(|_| is_on) else { return Ok(()) };
        let arguments = [work.source.arguments(), shake::arguments(video.index)].concat();
        let mut child = work.workspace.spawn(&Program::ffmpeg(arguments))?;
        let (stdout, mut rule) = (child.take_stdout(), ShakeRule::default());
        let reading = async {
            let Some(mut stdout) = stdout.map(BufReader::new) else { return Ok(()) };
            let mut frame = [0; shake::FRAME_BYTES];
            while stdout.read_exact(&mut frame).await.is_ok() {
                rule.judge(&frame, &mut self.detector.episodes);
                self.collect();
            }
            Ok(())
        };
        tokio::try_join!(reading, child.wait(|_| {})).map(drop)
    }

    async fn decode(&mut self, arguments: Vec<String>, work: &StepWork<'_>) -> Result<(), Fault> {
        let duration = work.source.info.duration.duration();
        let program = Program { duration, ..Program::ffmpeg(arguments) };
        let (mut child, mut errors) = (work.workspace.spawn(&program)?, WorkerErrors::default());
        let codes = self.detector.code_search().and_then(|it| Some((it, child.take_stdout()?)));
        let shared = Mutex::new(self);
        let with = |change: &dyn Fn(&mut Detector)| {
            let mut inspection = shared.lock();
            change(&mut inspection.detector);
            inspection.collect();
        };
        let reading = async {
            let Some((search, frames)) = codes else { return Ok(()) };
            search.read(frames, work.workspace, false, with).await
        };
        let waiting = child.wait(|line| {
            errors.read(line);
            with(&|detector| detector.handle_log(line));
        });
        // The last frames of a worker that gives up are still read.
        let ((), ended) = tokio::try_join!(reading, async { Ok(waiting.await) })?;
        ended.map_err(|fault| errors.explain(fault))
    }

    fn collect(&mut self) {
        while let Some(finding) = self.detector.poll() {
            if finding.end.is_none() {
                continue;
            }
            self.score.add(&finding, self.duration);
            if self.report.findings.len() < FILED_MAX {
                self.report.findings.push(finding);
            } else {
                self.report.findings_omitted = self.report.findings_omitted.saturating_add(1);
            }
        }
    }

    /// `failure` is why a worker gave up, and `is_cut_off` what the probe has found.
    fn finish(mut self, failure: Option<String>, is_cut_off: bool) -> InspectionReport {
        let detector = &mut self.detector;
        let (read, decoded) = (detector.packets.now(), detector.decoded());
        let end = self.duration.max(read);
        detector.note_undecoded(end, failure.as_deref().unwrap_or_default());

        // The demuxer's message is lost when another thread of `ffmpeg` writes into its line.
        let probed_cut = is_cut_off.then(|| "the file is cut off".into());
        let cause = detector.container_error.take().or(probed_cut);
        let cut_off = cause.filter(|_| read + CUT_OFF_S < self.duration);
        if let Some(reason) = cut_off.or(failure) {
            detector.episodes.discard(Kind::StreamParseFailed);
            detector.episodes.note(
                Kind::StreamParseFailed,
                decoded..end,
                Some(Severity::Fatal),
                reason,
            );
        }
        detector.finish();
        self.collect();
        let score = self.score.of(end);
        let episodes = &mut self.detector.episodes;
        if f64::from(score) < episodes.settings.threshold(Kind::LowEvaluation) {
            episodes.note(Kind::LowEvaluation, 0.0..end, None, score.to_string());
        }
        self.collect();
        for finding in &mut self.report.findings {
            // The last sample covers a little more than is there.
            finding.end = finding.end.map(|until| Seconds(until.0.min(end).max(finding.start.0)));
        }
        sort_by_time(&mut self.report.findings);
        InspectionReport { score, ..self.report }
    }
}

/// The report with its most severe findings only.
pub(crate) fn abridged(mut report: InspectionReport) -> InspectionReport {
    let omitted = report.findings.len().saturating_sub(LISTED_MAX);
    report.findings.sort_by_key(|finding| Reverse(finding.severity));
    report.findings.truncate(LISTED_MAX);
    sort_by_time(&mut report.findings);
    let omitted = u32::try_from(omitted).unwrap_or(u32::MAX);
    InspectionReport { findings_omitted: report.findings_omitted.saturating_add(omitted), ..report }
}

fn sort_by_time(findings: &mut [Finding]) {
    findings.sort_by(|one, other| one.start.0.total_cmp(&other.start.0));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_that_the_probe_found_is_reported_without_a_line_of_the_log() {
        let reports_damage = |is_cut_off| {
            let inspection = Inspection {
                detector: Detector::new(&Inspect::default()).unwrap(),
                duration: 6.0,
                score: Score::default(),
                report: InspectionReport::default(),
            };
            let findings = inspection.finish(None, is_cut_off).findings;
            findings.iter().any(|finding| finding.name == "StreamParseFailed")
        };

        assert!(reports_damage(true));
        assert!(!reports_damage(false));
    }
}
