//! Asks `ffprobe` what the headers of a file state.

use media_model::{Fault, FaultKind};
use media_sandbox::{Program, Workspace};

use super::{
    BOUNDS, Source,
    extents::Extents,
    report::{
        Symptoms, {self},
    },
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

pub(super) async fn read_headers(workspace: &Workspace, name: &str) -> Result<Headers, Fault> {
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
