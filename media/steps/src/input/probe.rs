//! Finds out what a file holds, by its content.

use std::path::Path;

use media_model::{Fault, FaultKind};
use media_sandbox::{Program, Workspace};

use super::{
    BOUNDS, Layout, Source,
    extents::Extents,
    measure, orientation, photo,
    report::{self, Symptoms},
    source::{CONTAINERS, window_options},
};

/// How far into a file the coding of a stream is looked for. FFmpeg holds that much in memory.
pub(super) const WINDOW_BYTES_MAX: u64 = 512 << 20;

/// A file as its headers describe it.
#[derive(Debug)]
pub(super) struct Headers {
    pub(super) source: Source,
    pub(super) stated: Extents,
}

/// Admits a file under `name`, which must not be a user's text, and probes it.
///
/// # Errors
/// It is no media, is damaged, has a format that is not read, or exceeds a bound.
pub async fn probe(workspace: &Workspace, file: &Path, name: &str) -> Result<Source, Fault> {
    workspace.admit(file, name)?;
    examine(workspace, name).await
}

/// Probes a file of the workspace.
pub(crate) async fn examine(workspace: &Workspace, name: &str) -> Result<Source, Fault> {
    let layout = Layout::of_file(&workspace.path(name)).await?;
    if layout.is_encrypted {
        return Err(unsupported("the input is encrypted (DRM)"));
    }
    if layout.is_photo() {
        return photo::decode(workspace, name).await;
    }

    let headers = read_headers(workspace, name).await?;
    let source = match headers.source.info.container.as_str() {
        _ if report::is_still(&headers.source.info) => {
            let mut image = headers.source;
            orientation::read(workspace.path(name), &mut image).await?;
            image
        }
        "mov" => measure::mp4(workspace, headers, layout).await?,
        _ => measure::stream(workspace, headers).await?,
    };
    report::check_duration(&source.info)?;
    Ok(source)
}

async fn read_headers(workspace: &Workspace, name: &str) -> Result<Headers, Fault> {
    let mut symptoms = Symptoms::default();
    let answer = ask(workspace, name, 0, "", &mut symptoms).await;
    match answer {
        // The video may begin behind what FFmpeg analyses by default.
        Err(Fault { kind: FaultKind::Truncated, .. }) if symptoms.lacks_parameters => {
            ask(workspace, name, WINDOW_BYTES_MAX, "", &mut Symptoms::default()).await
        }
        Ok(headers) if headers.source.info.container.ends_with("_pipe") => {
            // Only its frame shows how a photo is turned.
            let frame =
                "-read_intervals %+#1 -show_entries frame=stream_index:frame_side_data=rotation";
            ask(workspace, name, 0, frame, &mut Symptoms::default()).await
        }
        answer => answer,
    }
}

/// Runs `ffprobe`, which analyses `window_bytes` of the file; 0: as many as it does by default.
pub(super) async fn ask(
    workspace: &Workspace,
    name: &str,
    window_bytes: u64,
    more: &str,
    symptoms: &mut Symptoms,
) -> Result<Headers, Fault> {
    let options = format!(
        "-loglevel warning {BOUNDS} {} -format_whitelist {CONTAINERS} \
         -of json -show_entries {} {more} -i",
        window_options(window_bytes),
        report::ENTRIES
    );
    let program = Program::ffprobe(options.split_whitespace().chain([name]));
    let answer = workspace.run_with_log(&program, |line| symptoms.read(line)).await;
    let answer = answer.map_err(|fault| symptoms.explain(fault))?;

    let (info, mut traits) = report::read(&answer, *symptoms)?;
    traits.window_bytes = window_bytes;
    let stated = Extents::stated(&report::parse(&answer));
    Ok(Headers { source: Source { traits, ..Source::new(name.to_owned(), info) }, stated })
}

fn unsupported(cause: &str) -> Fault {
    Fault::new(FaultKind::Unsupported, cause)
}
