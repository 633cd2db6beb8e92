//! Looks for faces, and puts what is planned from them into the workspace.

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
use media_vision::faces::Detector;

use crate::{
    plan::{
        faces::{
            Sightings,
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

/// What the filters do with the faces of a part, whose result has frames of this size.
pub(super) async fn plan(
    filters: &PictureFilters,
    part: Part<'_>,
    result: Size,
    work: &StepWork<'_>,
) -> Result<Faces, Fault> {
    if !Scan::is_needed(filters) {
        return Ok(Faces::default());
    }
    let detector = Detector::find(work.workspace.sandbox())?;
    let Some(scan) = Scan::new(filters, part, detector.frames()) else {
        return Ok(Faces::default());
    };

    let Size(width, height) = scan.padded_size();
    let decoder = scan.command().program(part.seconds, 0.0..FOUND);
    let samples = detector.run(work.workspace, &decoder, width, height).await?;

    let erases = filters.erase.iter().any(|erased| erased.faces);
    if erases && samples.iter().any(|faces| faces.len() == FACES_MAX) {
        let cause = format!("a frame has {FACES_MAX} faces or more, which cannot all be erased");
        return Err(Fault::new(FaultKind::TooLarge, cause));
    }
    let seen = scan.sightings(samples, &work.read(CUTS_FILE).await?);
    let (filters, folder) = (filters.clone(), work.workspace.path(""));
    let writing = spawn::blocking(move || write(&filters, &seen, result, &folder));
    Ok(writing.await.map_err(io::Error::from)??)
}

fn write(
    filters: &PictureFilters,
    seen: &Sightings,
    result: Size,
    folder: &Path,
) -> io::Result<Faces> {
    let mut faces = Faces::default();
    for (index, erased) in filters.erase.iter().enumerate().filter(|(_, erased)| erased.faces) {
        let name = format!("mask{}", faces.masks.len());
        let mut file = BufWriter::new(File::create(folder.join(&name))?);
        let mask = Mask::write(seen, erased, name, &mut file)?;
        file.flush()?;

        *faces.count.get_or_insert(0) += mask.face_count;
        faces.warnings.extend(mask.warning().map(|it| format!("picture.erase[{index}]: {it}")));
        faces.masks.push(mask);
    }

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
    Ok(faces)
}
