//! The model's file in the folder of models, downloaded and converted on first use.

use std::{
    ops::Range,
    path::{Path, PathBuf},
};

use media_model::{Fault, FaultKind};
use tokio::sync::watch;

use crate::Config;

/// The configured model on this node.
#[derive(Debug)]
pub(crate) struct Model {
    name: String,
    folder: PathBuf,
    source: String,
}

impl Model {
    pub(crate) fn new(config: &Config, data: &Path) -> Self {
        Self {
            name: config.model.clone(),
            folder: if config.folder.is_empty() {
                data.join("models")
            } else {
                (&config.folder).into()
            },
            source: config.source.base().to_owned(),
        }
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.folder.join(format!("ggml-{}.bin", self.name))
    }

    pub(crate) fn is_present(&self) -> bool {
        self.path().is_file()
    }

    /// Downloads it unless it is there. Steps that need it at the same time wait for one download.
    pub(crate) async fn obtain(
        &self,
        progress: &watch::Sender<f64>,
        share: Range<f64>,
    ) -> Result<(), Fault> {
        if self.is_present() {
            return Ok(());
        }
        self.download(progress, share).await.map_err(|Fault { kind, message, .. }| {
            let (name, folder) = (&self.name, self.folder.display());
            let advice = format!("put whisper.cpp's file ggml-{name}.bin into the folder {folder}");
            Fault::new(kind, format_args!("the speech model is missing: {message}; {advice}"))
        })
    }

    async fn download(
        &self,
        progress: &watch::Sender<f64>,
        share: Range<f64>,
    ) -> Result<(), Fault> {
        if self.source.is_empty() {
            return Err(Fault::new(FaultKind::NotInstalled, "media.speech.source is empty"));
        }
        tracing::info!(model = self.name, "downloading the speech model");

        let report =
            |done: f64| _ = progress.send_replace(share.start + (share.end - share.start) * done);
        Ok(media_sandbox::engines::download_whisper(&self.name, &self.source, &self.folder, report)
            .await?)
    }
}
