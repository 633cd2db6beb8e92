//! Finds out what a file holds, by its content.

use std::path::Path;

use media_model::{Fault, FaultKind};
use media_sandbox::Workspace;

use super::{Layout, Source, headers::read_headers, measure, orientation, photo, report};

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

fn unsupported(cause: &str) -> Fault {
    Fault::new(FaultKind::Unsupported, cause)
}
