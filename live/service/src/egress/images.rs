//! Egress images, such as logos, loaded from a folder of this node.

use std::{collections::BTreeSet, io, path::Path};

use bytes::Bytes;
use proto::egress::{EgressSpec, spec::IMAGE_BYTES_MAX};
use tokio::{fs::File, io::AsyncReadExt as _};

use super::worker_link::WorkerLink;

/// What is known of the images of one egress.
#[derive(Default)]
pub(super) struct Images {
    /// Those that are not there, or are no images.
    missing: BTreeSet<String>,
    reported: BTreeSet<String>,
}

impl Images {
    /// Gives a mixer the images that it needs for a spec and does not have.
    pub(super) async fn load(&mut self, folder: &Path, line: &mut WorkerLink, spec: &EgressSpec) {
        for name in line.new_images(spec) {
            match read(&folder.join(&name)).await {
                Ok(file) => {
                    self.missing.remove(&name);
                    line.send_image(name, file);
                }
                Err(error) => {
                    // No finding: it concerns one egress.
                    tracing::warn!(name, folder = %folder.display(), %error, "could not read an egress image");
                    self.missing.insert(name);
                }
            }
        }
    }

    /// A mixer cannot show this one.
    pub(super) fn miss(&mut self, name: String) {
        self.missing.insert(name);
    }

    /// The spec's missing images, if changed since the last report.
    pub(super) fn missing_update(&mut self, spec: &EgressSpec) -> Option<Vec<String>> {
        let is_wanted = |name: &String| spec.canvas.images().any(|wanted| wanted == name);
        self.missing.retain(is_wanted);
        let is_news = self.reported != self.missing;
        self.reported.clone_from(&self.missing);
        is_news.then(|| self.missing.iter().cloned().collect())
    }
}

/// Reads a file, unless it is too large. Its name was checked by the log: it cannot escape the
/// folder.
async fn read(path: &Path) -> io::Result<Bytes> {
    let mut bytes = Vec::new();
    File::open(path).await?.take(IMAGE_BYTES_MAX + 1).read_to_end(&mut bytes).await?;
    if u64::try_from(bytes.len()).unwrap_or(u64::MAX) > IMAGE_BYTES_MAX {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    Ok(bytes.into())
}
