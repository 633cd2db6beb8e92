//! Looks for logos and burnt-in subtitles, and puts the masks that hide them into the workspace.

use std::{
    fs::File,
    io::{self, BufWriter, Write as _},
    ops::Range,
};

use media_model::{
    Fault,
    info::VideoStream,
    step::{ErasedBox, ErasedKind, PictureFilters},
};
use media_vision::text::{Area, Cue, OUTPUT, Purpose, SAMPLE_MS, Search};
use platform_runtime::spawn;

use crate::{
    plan::{
        decoding::Decoding,
        erase::{
            Bounds, Erasure, Showing, clip,
            logos::{NoLogo, scan::LogoScan},
            patch::Patch,
            summary,
        },
        frame::Size,
        part::Part,
        unfit,
        video::Rate,
    },
    work::StepWork,
};

const SAMPLES_FILE: &str = "samples";
/// Where the progress stands after a search for logos alone, and after one for subtitles.
const LOGOS_FOUND: f64 = 0.2;
const SUBTITLES_FOUND: f64 = 0.6;

/// One item of `erase` that is searched for.
struct Item<'a> {
    /// The time that both the item and the result cover.
    part: Part<'a>,
    stream: &'a VideoStream,
    area: Option<Bounds>,
    share: Range<f64>,
}

/// Searches a part for the logos and subtitles that the filters erase from frames at this rate.
pub(super) async fn plan(
    filters: &PictureFilters,
    part: Part<'_>,
    rate: Rate,
    work: &StepWork<'_>,
) -> Result<Erasure, Fault> {
    let items = filters.erase.iter().enumerate().filter(|(_, it)| it.logos || it.subtitles);
    let items: Vec<_> = items.collect();
    let Some(stream) = part.source.video() else { return Ok(Erasure::default()) };
    let frame = Size::of(stream);
    let step = progress(filters) / items.len().max(1) as f64;

    // Where frames are dropped, those that stay are shown up to half a frame early.
    let drops_frames = rate.per_second() < stream.frame_rate * 0.99;
    let lead = if drops_frames { 0.5 / rate.per_second() } else { 0.0 };

    let mut erasure = Erasure::default();
    for (index, erased) in items {
        let field = format!("picture.erase[{index}]");
        let area = Bounds::of_box(erased, frame);
        if area.is_some_and(Bounds::is_empty) {
            return Err(unfit(&field, "it is outside the frame"));
        }
        let Some(searched) = part.within(erased.start, erased.end) else {
            erasure.warnings.push(format!("{field}: its time is outside the result"));
            continue;
        };

        let share = erasure.progress..erasure.progress + step;
        erasure.progress = share.end;
        let item = Item { part: searched, stream, area, share };
        let (kind, found, warning) = if erased.logos {
            let found = logos(&item, work).await?;
            let cause = found.as_ref().err().copied().unwrap_or(NoLogo::Absent);
            (ErasedKind::Logo, found.unwrap_or_default(), cause.warning())
        } else {
            let warning = "no subtitles were found, so nothing was erased";
            (ErasedKind::Subtitles, vec![subtitles(&item, work).await?], warning)
        };

        let known = erasure.patches.len();
        for mut showings in found {
            showings.iter_mut().for_each(|showing| showing.time.start -= lead);
            clip(&mut showings, &(searched.start..searched.start + searched.seconds), frame);
            add(&mut erasure, kind, showings, erased, &part, frame, work).await?;
        }
        if erasure.patches.len() == known {
            erasure.warnings.push(format!("{field}: {warning}"));
        }
    }
    Ok(erasure)
}

/// Where the progress stands after all searches. That for faces follows, and counts from 0.
fn progress(filters: &PictureFilters) -> f64 {
    let follows = filters.upright.as_ref().is_some_and(|upright| upright.follow.is_some());
    if follows || filters.erase.iter().any(|erased| erased.faces || erased.plates) {
        0.0
    } else if filters.finds_text() {
        SUBTITLES_FOUND
    } else {
        LOGOS_FOUND
    }
}

/// The showings of each logo.
async fn logos(
    item: &Item<'_>,
    work: &StepWork<'_>,
) -> Result<Result<Vec<Vec<Showing>>, NoLogo>, Fault> {
    let scan = LogoScan::new(item.part, item.stream);
    let program = scan.command(SAMPLES_FILE).program(scan.seconds(), item.share.clone());
    work.workspace.run(&program).await?;

    let path = work.workspace.path(SAMPLES_FILE);
    let area = item.area;
    let mut footage = scan.footage();
    let search = move || -> io::Result<_> {
        footage.read(File::open(&path)?)?;
        std::fs::remove_file(&path)?;
        Ok(footage.logos(area))
    };
    Ok(spawn::blocking(search).await.map_err(io::Error::from)??)
}

/// A showing for each cue.
async fn subtitles(item: &Item<'_>, work: &StepWork<'_>) -> Result<Vec<Showing>, Fault> {
    let area =
        item.area.map(|it| Area { x: it.left, y: it.top, width: it.width(), height: it.height() });
    let search = Search::new(Purpose::LocateSubtitles, item.stream.width, item.stream.height, area);
    let mut decoding = Decoding::of(item.part);
    decoding.video(&search.filters())?;
    decoding.output(OUTPUT);
    let found = search.run(work.workspace, &decoding.program(item.share.clone())).await?;

    // A cue may have come just after the sample before, and gone just before the next.
    let time = |ms: u32| item.part.start + f64::from(ms) / 1e3;
    let showing = |Cue { time: ms, lines, .. }| Showing {
        time: time(ms.start.saturating_sub(SAMPLE_MS))..time(ms.end.saturating_add(SAMPLE_MS)),
        areas: lines.iter().map(|it| Bounds::new(it.x, it.y, it.width, it.height)).collect(),
    };
    Ok(found.subtitles().into_iter().map(showing).collect())
}

/// Writes the mask of some showings, if there are any.
async fn add(
    erasure: &mut Erasure,
    kind: ErasedKind,
    showings: Vec<Showing>,
    erased: &ErasedBox,
    part: &Part<'_>,
    frame: Size,
    work: &StepWork<'_>,
) -> Result<(), Fault> {
    let file = format!("patch{}", erasure.patches.len());
    let Some(patch) = Patch::new(&showings, erased, part, frame, file) else { return Ok(()) };
    erasure.areas.extend(summary(kind, &showings));

    let path = work.workspace.path(patch.file());
    let write = move || -> io::Result<_> {
        let mut file = BufWriter::new(File::create(path)?);
        patch.write(&showings, &mut file)?;
        file.flush()?;
        Ok(patch)
    };
    erasure.patches.push(spawn::blocking(write).await.map_err(io::Error::from)??);
    Ok(())
}
