//! The files that a task's watermarks name, fetched once for an attempt.

use std::{collections::BTreeMap, path::PathBuf};

use media_library::StoredFile;
use media_model::{Fault, FaultKind, location::MediaInput, step::Watermark};
use media_sandbox::Workspace;
use tokio_util::sync::CancellationToken;

use crate::task::{job::Spec, node::Node};

pub(crate) struct Images {
    pub(crate) files: BTreeMap<MediaInput, PathBuf>,
    _folder: Workspace,
}

impl Images {
    pub(crate) async fn fetch(
        node: &Node,
        spec: &Spec,
        marks: &[Watermark],
    ) -> Result<Self, Fault> {
        let (folder, mut files) =
            (node.sandbox.workspace(CancellationToken::new())?, BTreeMap::new());
        for (index, input) in marks.iter().filter_map(|mark| mark.image.as_ref()).enumerate() {
            let path = folder.path(index.to_string());
            match input {
                MediaInput::Object(object) => node.sources.get(object, &path).await?,
                _ => {
                    node.library
                        .blobs()
                        .materialise(&stored(node, spec, input).await?.blob, &path)
                        .await?;
                }
            }
            files.insert(input.clone(), path);
        }
        Ok(Self { files, _folder: folder })
    }
}

async fn stored(
    node: &Node,
    Spec { scope, .. }: &Spec,
    input: &MediaInput,
) -> Result<StoredFile, Fault> {
    let found = match input {
        MediaInput::Asset(id) => node.library.find(scope, id).await?.originals().next().cloned(),
        MediaInput::File(id) => Some(node.library.find_file(scope, id).await?),
        MediaInput::Url(_) | MediaInput::Object(_) => None,
    };
    found.ok_or_else(|| Fault::new(FaultKind::SourceGone, "a watermark's image is not there"))
}
