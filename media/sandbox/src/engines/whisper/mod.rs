//! Whisper's weights in the format of whisper.cpp, as `ggml-NAME.bin` in the folder of models.

mod ggml;
mod numbers;

use std::{
    fs::{self, File},
    io::Write as _,
    path::Path,
    sync::Arc,
};

use self::ggml::Converter;
use crate::engines::{
    Catalog, Engine, Error, Event, Model, Report, Role, Sources, error::AtPath as _, files,
    scratch::Scratch,
};

/// The first bytes of a ggml file.
pub(crate) const MAGIC: [u8; 4] = ggml::MAGIC.to_le_bytes();

/// The name of a model's file.
pub(crate) fn file_name(model: &str) -> String {
    format!("ggml-{model}.bin")
}

/// Downloads and converts a size of Whisper for a node that lacks it. The file appears whole or not
/// at all. `progress` gets how far the download is, from 0 to 1.
///
/// # Errors
/// The name is unknown, the hub does not give the pinned files, or the folder cannot take them.
pub async fn download_whisper(
    name: &str,
    hub: &str,
    folder: &Path,
    progress: impl Fn(f64) + Sync,
) -> Result<(), Error> {
    let catalog = Catalog::built_in();
    let model = catalog.model(Engine::Speech, Some(name))?;
    let weights = model.pin(Role::Model)?;
    let report = |event: Event<'_>| match event {
        Event::Progress(pin, bytes) if pin.name == weights.name => {
            progress(bytes as f64 / pin.bytes as f64);
        }
        _ => {}
    };

    let scratch = Arc::new(Scratch::acquire(folder, &report).await?);
    let target = folder.join(file_name(name));
    // The previous holder of the lock may have made it.
    if target.is_file() {
        return Ok(());
    }

    let sources = Sources { hub: Some(hub.to_owned()), ..Sources::default() };
    let downloads = scratch.downloads();
    files::require_room(folder, sources.bytes_to_fetch(weights, &downloads) + weights.bytes / 2)?;
    obtain(model, &sources, &scratch, &target, &report).await?;
    model.pins().try_for_each(|pin| files::remove(&downloads.join(&pin.name)))
}

/// Fetches the makers' files, and converts them into `target`.
pub(crate) async fn obtain(
    model: &Model,
    sources: &Sources,
    scratch: &Arc<Scratch>,
    target: &Path,
    report: Report<'_>,
) -> Result<(), Error> {
    let downloads = scratch.downloads();
    let vocabulary = sources.fetch(model.pin(Role::Vocabulary)?, &downloads, report).await?;
    let weights = sources.fetch(model.pin(Role::Model)?, &downloads, report).await?;

    // The thread keeps the lock, since it goes on if the step that waits for it is cancelled.
    let scratch = Arc::clone(scratch);
    let target = target.to_owned();
    files::blocking(move || {
        let converted = scratch.work().join("whisper.bin");
        convert(&vocabulary, &weights, &converted)?;
        fs::rename(converted, &target).at(&target)
    })
    .await
}

fn convert(vocabulary: &Path, weights: &Path, target: &Path) -> Result<(), Error> {
    let unusable = |cause| Error::content(weights.display(), cause);
    let mut converter = Converter::new(&fs::read(vocabulary).at(vocabulary)?).map_err(unusable)?;

    let mut file = File::create(target).at(target)?;
    files::read_pieces(weights, |piece| {
        file.write_all(&converter.push(piece).map_err(unusable)?).at(target)
    })?;
    converter.finish().map_err(unusable)?;
    file.sync_all().at(target)
}

#[cfg(test)]
mod tests {
    use std::{net::TcpListener, thread};

    use media_model::{Fault, FaultKind};

    #[tokio::test]
    async fn a_step_is_not_tried_again_for_a_hub_that_never_answers() {
        let hub = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", hub.local_addr().unwrap());
        thread::spawn(move || hub.incoming().for_each(drop));
        let folder = tempfile::tempdir().unwrap();

        let failed = super::download_whisper("tiny", &url, folder.path(), |_| {}).await;

        let fault = Fault::from(failed.unwrap_err());
        assert!(fault.message.contains("cannot be reached"), "{fault}");
        assert_eq!(fault.kind, FaultKind::NotInstalled);
    }
}
