//! Looks for faces and number plates, and puts what is planned from them into the workspace.

use std::{
    fs::File,
    io::{self, BufWriter, Write as _},
    path::Path,
};

use media_model::{
    Fault, FaultKind,
    step::{ErasedBox, PictureFilters},
};
use media_sandbox::faces::FACES_MAX;
use media_vision::{
    faces::Detector,
    objects::{self, Subject},
};
use platform_runtime::spawn;

use crate::{
    plan::{
        faces::{
            Sightings, Sought,
            mask::{self, Mask},
            pan::Pan,
            scan::{CUTS_FILE, Scan},
        },
        frame::Size,
        part::Part,
        picture::Faces,
    },
    work::StepWork,
};

/// Where the progress stands when the faces are found.
pub(super) const FOUND: f64 = 0.5;

/// What the filters do with the faces and plates of a part, whose result has frames of this size.
pub(super) async fn plan(
    filters: &PictureFilters,
    part: Part<'_>,
    result: Size,
    work: &StepWork<'_>,
) -> Result<Faces, Fault> {
    let sandbox = work.workspace.sandbox();
    let plate_scan = Scan::of_plates(filters, part);
    let mut searches = Vec::new();
    let mut done = 0.0;

    if Scan::is_needed(filters) {
        let detector = Detector::find(sandbox)?;
        if let Some(scan) = Scan::new(filters, part, detector.frames()) {
            let Size(width, height) = scan.padded_size();
            done = if plate_scan.is_some() { FOUND / 2.0 } else { FOUND };
            let decoder = scan.command().program(part.seconds, 0.0..done);
            let samples = detector.run(work.workspace, &decoder, width, height).await?;
            searches.push(scan.sightings(samples, &work.read(CUTS_FILE).await?));
        }
    }
    if let Some(scan) = plate_scan {
        let detector = objects::Detector::find(sandbox, Subject::Plates)?;
        let Size(width, height) = scan.padded_size();
        let decoder = scan.command().program(part.seconds, done..FOUND);
        let samples = detector.run(work.workspace, &decoder, width, height).await?;
        searches.push(scan.sightings(samples, &work.read(CUTS_FILE).await?));
    }
    searches.iter().try_for_each(|seen| require_whole(filters, seen))?;

    let (filters, folder) = (filters.clone(), work.workspace.path(""));
    let writing = spawn::blocking(move || -> io::Result<_> {
        let mut faces = Faces::default();
        for seen in &searches {
            write_masks(&filters, seen, &folder, &mut faces)?;
            if seen.sought == Sought::Faces {
                write_pan(&filters, seen, result, &folder, &mut faces)?;
            }
        }
        Ok(faces)
    });
    Ok(writing.await.map_err(io::Error::from)??)
}

/// A detector reports only so many of a frame, and the others would stay visible.
fn require_whole(filters: &PictureFilters, seen: &Sightings) -> Result<(), Fault> {
    let erases = filters.erase.iter().any(|erased| seen.sought.is_erased_by(erased));
    if erases && seen.samples.iter().any(|faces| faces.len() == FACES_MAX) {
        let noun = seen.sought.noun();
        let cause = format!("a frame has {FACES_MAX} {noun}s or more, which cannot all be erased");
        return Err(Fault::new(FaultKind::TooLarge, cause));
    }
    Ok(())
}

fn write_masks(
    filters: &PictureFilters,
    seen: &Sightings,
    folder: &Path,
    faces: &mut Faces,
) -> io::Result<()> {
    let items = filters.erase.iter().enumerate();
    for (index, erased) in items.filter(|(_, erased)| seen.sought.is_erased_by(erased)) {
        let name = format!("mask{}", faces.masks.len());
        let mut file = BufWriter::new(File::create(folder.join(&name))?);
        let mask = Mask::write(seen, erased, name, &mut file)?;
        file.flush()?;

        let count = match seen.sought {
            Sought::Faces => &mut faces.count,
            Sought::Plates => &mut faces.plate_count,
        };
        *count.get_or_insert(0) += mask.face_count;
        faces.warnings.extend(mask.warning().map(|it| format!("picture.erase[{index}]: {it}")));
        faces.masks.push(mask);
    }
    Ok(())
}

fn write_pan(
    filters: &PictureFilters,
    seen: &Sightings,
    result: Size,
    folder: &Path,
    faces: &mut Faces,
) -> io::Result<()> {
    let upright = filters.upright.as_ref();
    faces.pan = upright.and_then(|it| Some(Pan::new(it.follow?, it.smoothing, seen.frame, result)));
    if let Some(pan) = &faces.pan {
        for (name, script) in pan.scripts(seen) {
            std::fs::write(folder.join(name), script)?;
        }

        let count = mask::tracks(seen, &ErasedBox::default()).len();
        faces.count.get_or_insert(count);
        if count == 0 {
            let warning = "picture.upright.follow: no face was found, so the crop is in the middle";
            faces.warnings.push(warning.into());
        }
    }
    Ok(())
}
