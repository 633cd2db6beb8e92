//! Writes the pieces of a recording, and stores each as an original of its asset.

use std::{io, path::PathBuf, time::Duration};

use live_core::record::Step;
use live_origin::record::finalize;
use media_library::{Change, Library, api::id, blobs::Blobs};
use media_model::{
    Fault, FaultKind,
    asset::{AssetFile, FileRole},
    unit::Seconds,
};
use media_sandbox::Workspace;
use platform_runtime::spawn;
use proto::error::ErrorCode;
use tokio::{
    fs::{self, File},
    io::AsyncWriteExt as _,
    sync::{mpsc, watch},
    time::sleep,
};

/// Finished pieces that wait on the disk while the storage is slow or away.
const UNSTORED_MAX: usize = 64;
/// Storing a piece is tried so often, so far apart.
const TRIES_MAX: u32 = 30;
const RETRY_AFTER: Duration = Duration::from_secs(4);

/// What has become of the pieces.
#[derive(Clone, Debug, Default)]
pub(super) struct Stored {
    pub(super) bytes: u64,
    /// Why some are lost.
    pub(super) fault: Option<Fault>,
}

struct Piece {
    path: PathBuf,
    /// Where in the recording it begins.
    at: Duration,
}

pub(super) struct PieceWriter {
    pub(super) library: Library,
    pub(super) blobs: Blobs,
    pub(super) workspace: Workspace,
    pub(super) asset: String,
    /// Keeps the ids of this attempt's files apart from those of others.
    pub(super) epoch: u64,
    /// What earlier attempts have recorded.
    pub(super) begins: Duration,
    pub(super) stored: watch::Sender<Stored>,
}

impl PieceWriter {
    /// Follows a recorder's steps until there are no more, and all is stored.
    pub(super) async fn run(self, steps: mpsc::Receiver<Step>) {
        let (finished, mut pieces) = mpsc::channel(UNSTORED_MAX);
        let writing = async { self.note(self.write(steps, finished).await.map(|()| 0)) };
        let storing = async {
            while let Some(piece) = pieces.recv().await {
                self.note(self.store_patiently(&piece).await);
                let _goes_with_the_workspace = fs::remove_file(&piece.path).await;
            }
        };
        tokio::join!(writing, storing);
    }

    fn note(&self, outcome: Result<u64, Fault>) {
        self.stored.send_modify(|stored| match outcome {
            Ok(bytes) => stored.bytes += bytes,
            Err(fault) => _ = stored.fault.get_or_insert(fault),
        });
    }

    /// Where this attempt's first piece goes. Pieces play in the order of their positions, and an
    /// attempt that died may have stored some after it last saved how much it had recorded.
    async fn first_position(&self) -> Result<Duration, Fault> {
        let asset = match self.library.record(&self.asset).await {
            Ok(asset) => asset,
            // Storing the first piece reports that.
            Err(error) if error.code == ErrorCode::AssetNotFound => return Ok(self.begins),
            Err(error) => return Err(error.into()),
        };

        let last = asset.originals().filter_map(|piece| piece.file.at).last();
        let after_last = last.map(|last| last.duration() + Duration::from_millis(1));
        Ok(self.begins.max(after_last.unwrap_or_default()))
    }

    async fn write(
        &self,
        mut steps: mpsc::Receiver<Step>,
        finished: mpsc::Sender<Piece>,
    ) -> Result<(), Fault> {
        let mut at = self.first_position().await?;
        let mut open = None;
        while let Some(step) = steps.recv().await {
            let path = self.workspace.path(format!("{}.mp4", at.as_millis()));
            match step {
                Step::Open(_) => open = Some(File::create(path).await?),
                Step::Write(bytes) => {
                    let Some(file) = &mut open else { continue };
                    self.workspace.sandbox().require_room()?;
                    file.write_all(&bytes).await?;
                }
                Step::Close(end) => {
                    let Some(mut file) = open.take() else { continue };
                    // The last write reports its failure only here.
                    file.flush().await?;
                    let file = file.into_std().await;
                    let lasts = Duration::from_millis(end.lasts_ms.max(1).into());
                    let finishing = spawn::blocking(move || finalize(&file, &end));
                    finishing.await.map_err(io::Error::other)??;
                    finished.try_send(Piece { path, at }).map_err(|_| {
                        Fault::new(FaultKind::Unreachable, "the storage does not keep up")
                    })?;
                    at += lasts;
                }
            }
        }
        Ok(())
    }

    async fn store_patiently(&self, piece: &Piece) -> Result<u64, Fault> {
        for _ in 1..TRIES_MAX {
            match self.store(piece).await {
                Err(fault) if fault.kind == FaultKind::Unreachable => sleep(RETRY_AFTER).await,
                outcome => return outcome,
            }
        }
        self.store(piece).await
    }

    async fn store(&self, Piece { path, at }: &Piece) -> Result<u64, Fault> {
        let blob = self.blobs.store(path).await?;
        let (bytes, name) = (blob.bytes, format!("{:08}-{}.mp4", at.as_millis(), self.epoch));
        let file = AssetFile {
            id: id::derived("FI", &[self.asset.as_bytes(), name.as_bytes()]),
            role: FileRole::Original,
            name,
            media_type: "video/mp4".into(),
            at: Some(Seconds(at.as_secs_f64())),
            ..AssetFile::default()
        };
        self.library
            .commit(vec![Change::AddFile { asset: self.asset.clone(), file, blob }])
            .await?;
        Ok(bytes)
    }
}
