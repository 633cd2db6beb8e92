//! What a step gets, and what it gives.

use std::{collections::BTreeMap, io, path::PathBuf};

use media_model::{
    Fault, FaultKind, asset::FileRole, findings::Findings, info::MediaInfo,
    inspection::InspectionReport, location::MediaInput, step::ErasedArea, unit::Seconds,
};
use media_sandbox::{Program, Workspace};
use tokio::{fs, io::AsyncReadExt as _};

use crate::{export::ExportNames, input::Source};

/// A playlist, a script or a list of frames.
const TEXT_BYTES_MAX: u64 = 64 << 20;

/// What a step works with.
#[derive(Clone, Copy, Debug)]
pub struct StepWork<'a> {
    /// Where its programs run, and its results are.
    pub workspace: &'a Workspace,
    /// Its input.
    pub source: &'a Source,
    /// For `prepare`: the further pieces of a recording, to be joined behind the source.
    pub pieces: &'a [PathBuf],
    /// Local files for all that [`crate::inputs`] lists.
    pub inputs: &'a BTreeMap<MediaInput, PathBuf>,
    /// `None`: the results are for the library.
    pub export: Option<&'a ExportNames>,
}

/// A result in the workspace.
#[derive(Clone, Debug, Default)]
pub struct MadeFile {
    pub path: PathBuf,
    /// Its path in the export's location, or its name in the library.
    pub name: String,
    /// What it is for.
    pub role: FileRole,
    /// Such as `video/mp4`.
    pub media_type: String,
    /// What it holds, if it is video, audio or an image.
    pub info: Option<MediaInfo>,
    /// Whether it is an MP4 that browsers play, and that can be packaged at request.
    pub playable: bool,
    /// Of subtitles, as a BCP 47 tag.
    pub language: String,
    /// Of subtitles: their name for viewers.
    pub label: String,
    /// The time in the input of a snapshot.
    pub at: Option<Seconds>,
    /// Segments and the playlists of renditions are exported first, and are not listed.
    pub is_part: bool,
}

/// What a step made.
#[derive(Clone, Debug, Default)]
pub struct StepOutcome {
    /// Its results.
    pub files: Vec<MadeFile>,
    /// What an inspection found.
    pub report: Option<InspectionReport>,
    /// Of `prepare`: the source plays as it is. Otherwise `files` has a `main`, unless it is an
    /// image.
    pub source_is_playable: bool,
    /// Of `prepare`: the source has video or audio tracks that are not offered.
    pub has_omitted_tracks: bool,
    /// What the caller should know although the step is done, such as a track that the results
    /// lack, or that nothing was found to erase.
    pub warnings: Vec<String>,
    /// The logos and subtitles that were found and erased.
    pub erased: Vec<ErasedArea>,
    /// Of `edit`: what it shows of each clip's input. Empty if that is not known, as where clips
    /// begin at key frames.
    pub cuts: Vec<Cut>,
    /// How much its engines found.
    pub found: Findings,
}

/// A stretch of an input within a result.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Cut {
    /// In seconds of the input.
    pub start: f64,
    /// How long it lasts in the result.
    pub seconds: f64,
}

impl StepWork<'_> {
    /// The local file of a further input.
    ///
    /// # Errors
    /// It was not fetched.
    pub fn file(&self, input: &MediaInput) -> Result<&PathBuf, Fault> {
        let missing = || Fault::new(FaultKind::SourceGone, "a further input was not fetched");
        self.inputs.get(input).ok_or_else(missing)
    }

    /// A file of the workspace as a result.
    #[must_use]
    pub fn made(&self, file: &str, name: String, role: FileRole, media_type: &str) -> MadeFile {
        let (path, media_type) = (self.workspace.path(file), media_type.to_owned());
        MadeFile { path, name, role, media_type, ..MadeFile::default() }
    }

    /// Runs a program. Returns `false` if it gave up on a damaged or unsupported track.
    pub(crate) async fn try_run(&self, program: &Program) -> Result<bool, Fault> {
        match self.workspace.run(program).await {
            Ok(_) => Ok(true),
            Err(Fault { kind: FaultKind::Truncated | FaultKind::Unsupported, .. }) => Ok(false),
            Err(fault) => Err(fault),
        }
    }

    /// The size of a file that a worker was to write. Without a frame it writes none.
    ///
    /// # Errors
    /// The file is absent or empty.
    pub async fn bytes(&self, file: &str) -> Result<u64, Fault> {
        let bytes = fs::metadata(self.workspace.path(file)).await.map_or(0, |it| it.len());
        let nothing = || Fault::new(FaultKind::Truncated, "the input cannot be decoded");
        (bytes > 0).then_some(bytes).ok_or_else(nothing)
    }

    /// A text that a worker wrote; empty if it wrote none.
    ///
    /// # Errors
    /// It has 64 MiB or more, or cannot be read.
    pub async fn read(&self, file: &str) -> Result<String, Fault> {
        let bytes = self.read_start(file, TEXT_BYTES_MAX).await?;
        if bytes.len() as u64 == TEXT_BYTES_MAX {
            return Err(Fault::new(FaultKind::TooLarge, "a worker's list is too long"));
        }
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// The first bytes of a file that a worker wrote; none if it wrote none.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(crate) async fn read_start(&self, file: &str, bytes_max: u64) -> Result<Vec<u8>, Fault> {
        let mut bytes = Vec::new();
        match fs::File::open(self.workspace.path(file)).await {
            Ok(file) => drop(file.take(bytes_max).read_to_end(&mut bytes).await?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error.into()),
        }
        Ok(bytes)
    }

    /// Writes a file of the workspace.
    ///
    /// # Errors
    /// The disk fails or is full.
    pub async fn write(&self, file: &str, content: impl AsRef<[u8]>) -> Result<(), Fault> {
        Ok(fs::write(self.workspace.path(file), content).await?)
    }
}

/// A fault of a further input, prefixed with the field that names it.
#[must_use]
pub fn of_field(field: &str, fault: Fault) -> Fault {
    Fault { message: format!("{field}: {}", fault.message), ..fault }
}
