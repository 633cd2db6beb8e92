//! Checking a whole copy against its checksum. A sound one gets the sums of its blocks, and a
//! damaged one is set aside, to be replaced like a missing one.

use std::{io, os::unix::fs::MetadataExt as _, sync::Arc, time::Duration};

use futures_util::TryStreamExt as _;
use platform_files::{
    checked::{BlockSummer, BlockSums, UNSUMMED_BYTES_MAX},
    disk,
};
use platform_runtime::spawn;
use state_cluster::objects::{Object, ObjectId, Part, PartName};
use tokio::{
    fs::{self, File},
    sync::watch,
    time::sleep,
};

use crate::{Operation, Volume, checks::Verdict, failures::count_refusal};

/// Checks that requests wait for, or whose results are kept.
const CHECKS_MAX: usize = 256;
/// Shorter pauses are saved up, because timers count milliseconds.
const PAUSE_MIN: Duration = Duration::from_millis(10);
/// Linux's error for a sector that cannot be read.
const EIO: i32 = 5;

/// Whether a failed read calls for a check of the whole copy.
pub(crate) fn may_be_damage(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::InvalidData || error.raw_os_error() == Some(EIO)
}

impl Volume {
    /// Says whether this node has a sound copy of every part of an object. `None`: one could not be
    /// judged, or not be set aside.
    pub(crate) async fn verify_object(&self, object: &Object, bytes_per_s: u64) -> Option<bool> {
        let (mut is_sound, mut is_known) = (true, true);
        for part in &object.parts {
            match self.verify(&object.id, part, bytes_per_s).await {
                Ok(is_part_sound) => is_sound &= is_part_sound,
                Err(error) => {
                    self.record_failure(&object.id, Operation::Verify, &error);
                    is_known = false;
                }
            }
        }
        is_known.then_some(is_sound)
    }

    /// Says whether this node has a sound copy of a part. A damaged one is set aside.
    ///
    /// # Errors
    /// The copy cannot be judged, or not be set aside.
    pub(crate) async fn verify(
        &self,
        id: &ObjectId,
        part: &Part,
        bytes_per_s: u64,
    ) -> io::Result<bool> {
        let name = id.part(part.variant);
        match self.judge(&name, part, bytes_per_s).await {
            Verdict::Sound(sums) => {
                self.folder.keep_sums(&name, part.bytes, &sums).await;
                Ok(true)
            }
            Verdict::Missing => Ok(false),
            Verdict::Damaged { inode, cause } => {
                self.set_damaged_aside(&name, inode, cause).await.map(|()| false)
            }
            Verdict::Unknown(error) => Err(io::Error::new(error.kind(), error)),
        }
    }

    /// The sums of this node's copy of a part, if it is sound. The answer waits for no write, and
    /// the check goes on if the future is dropped.
    ///
    /// # Errors
    /// The copy is missing, damaged or cannot be judged, or too many checks are waiting.
    pub(crate) async fn check_copy(
        self: &Arc<Self>,
        name: &PartName,
        part: &Part,
    ) -> io::Result<BlockSums> {
        let mut check = self.begin_check(name, part).ok_or(io::ErrorKind::ResourceBusy)?;
        let verdict = check.wait_for(Option::is_some).await.ok().and_then(|seen| seen.clone());
        match verdict {
            Some(Verdict::Sound(sums)) => Ok(sums),
            Some(Verdict::Missing) | None => Err(io::ErrorKind::NotFound.into()),
            Some(Verdict::Damaged { cause, .. }) => {
                Err(io::Error::new(io::ErrorKind::InvalidData, cause))
            }
            Some(Verdict::Unknown(error)) => Err(io::Error::new(error.kind(), error)),
        }
    }

    /// Has the sums of a new copy made in the background, so that no reader waits for them.
    pub(crate) fn prepare_sums(self: &Arc<Self>, id: &ObjectId, parts: &[Part]) {
        for part in parts.iter().filter(|part| part.bytes > UNSUMMED_BYTES_MAX) {
            self.begin_check(&id.part(part.variant), part);
        }
    }

    fn begin_check(
        self: &Arc<Self>,
        name: &PartName,
        part: &Part,
    ) -> Option<watch::Receiver<Option<Verdict>>> {
        let mut checks = self.checks.by_part.lock();
        if let Some(check) = checks.get(name) {
            return Some(check.clone());
        }

        if checks.len() >= CHECKS_MAX {
            checks.retain(|_, check| check.borrow().is_none());
        }
        if checks.len() >= CHECKS_MAX {
            count_refusal("busy", 1);
            return None;
        }

        let (verdict, check) = watch::channel(None);
        checks.insert(name.clone(), check.clone());
        spawn::task(Arc::clone(self).run_check(name.clone(), *part, verdict));
        Some(check)
    }

    async fn run_check(
        self: Arc<Self>,
        name: PartName,
        part: Part,
        readers: watch::Sender<Option<Verdict>>,
    ) {
        let is_large = part.bytes > UNSUMMED_BYTES_MAX;
        let turn = if is_large { self.checks.turns.acquire().await.ok() } else { None };
        let verdict = self.judge(&name, &part, u64::MAX).await;
        drop(turn);
        readers.send_replace(Some(verdict.clone()));

        match verdict {
            Verdict::Sound(sums) => {
                if !self.folder.keep_sums(&name, part.bytes, &sums).await {
                    // They stay in memory, or every range would cost a read of the whole copy.
                    return;
                }
            }
            Verdict::Damaged { inode, cause } => {
                if let Err(error) = self.set_damaged_aside(&name, inode, cause).await {
                    self.record_failure(&name.object, Operation::Verify, &error);
                }
                self.note_missing(&name.object).await;
            }
            Verdict::Missing | Verdict::Unknown(_) => {}
        }
        self.checks.forget(&name);
    }

    /// Only reads.
    async fn judge(&self, name: &PartName, part: &Part, bytes_per_s: u64) -> Verdict {
        let opened = async {
            let copy = File::open(self.folder.copy(name)).await?;
            io::Result::Ok((copy.metadata().await?, copy))
        };
        let (metadata, copy) = match opened.await {
            Ok(opened) => opened,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Verdict::Missing,
            Err(error) => return Verdict::Unknown(error.into()),
        };

        let damaged = |cause| Verdict::Damaged { inode: metadata.ino(), cause };
        if metadata.len() != part.bytes {
            return damaged("this node's copy has a wrong size");
        }

        let mut summer = BlockSummer::new(&part.sha256);
        match paced_sha256(copy, bytes_per_s, &mut summer).await {
            Ok(sha256) if sha256 == part.sha256 => Verdict::Sound(summer.finish()),
            Ok(_) => damaged("this node's copy has a wrong checksum"),
            Err(error) if may_be_damage(&error) => damaged("this node's copy cannot be read"),
            Err(error) => Verdict::Unknown(error.into()),
        }
    }

    async fn set_damaged_aside(&self, name: &PartName, inode: u64, cause: &str) -> io::Result<()> {
        // A scrub reads slowly, and a sound copy may have replaced this one meanwhile.
        if !fs::metadata(self.folder.copy(name)).await.is_ok_and(|file| file.ino() == inode) {
            return Ok(());
        }

        let set_aside = self.folder.quarantine(name).await;
        // Another check was quicker, and has counted it.
        if set_aside.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::NotFound) {
            return Ok(());
        }
        metrics::counter!("stoa_storage_damaged_copies_total").increment(1);
        self.record_failure(&name.object, Operation::Verify, &cause);
        set_aside
    }
}

async fn paced_sha256(
    copy: File,
    bytes_per_s: u64,
    summer: &mut BlockSummer,
) -> io::Result<[u8; 32]> {
    let mut owed = Duration::ZERO;
    let pieces = disk::read(copy, 0..u64::MAX).await?.and_then(|piece| {
        let bytes = piece.len() as u64;
        metrics::counter!("stoa_storage_verified_bytes_total").increment(bytes);
        summer.update(&piece);

        owed += Duration::from_micros(bytes * 1_000_000 / bytes_per_s);
        let pause = (owed >= PAUSE_MIN).then(|| std::mem::take(&mut owed));
        async move {
            if let Some(pause) = pause {
                sleep(pause).await;
            }
            Ok(piece)
        }
    });

    let sha256 = disk::digest(pieces).await;
    // Small files would otherwise be read without any pause.
    if !owed.is_zero() {
        sleep(owed).await;
    }
    sha256
}
