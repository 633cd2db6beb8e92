//! Retention of the recordings and screenshots in the folder.

use std::{
    io,
    path::Path,
    sync::Weak,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use live_core::record::is_name;
use platform_runtime::spawn;

use super::{Config, RecordingsInner, files::entries, queue::remove_file, upload::mark};
use crate::clock::unix_ms;

/// Interval between retention sweeps.
const SWEEP_INTERVAL: Duration = Duration::from_hours(1);

/// How long finished files are kept; zero: for good.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FileRetention {
    pub recordings: Duration,
    pub screenshots: Duration,
}

/// Deletes expired files until the recordings handle is dropped.
pub(super) async fn run(shared: Weak<RecordingsInner>) {
    let mut looks = tokio::time::interval(SWEEP_INTERVAL);
    loop {
        looks.tick().await;
        let Some(shared) = shared.upgrade() else { return };
        let work = move || {
            let now = UNIX_EPOCH + Duration::from_millis(unix_ms());
            let Config { folder, retention: keep, store, .. } = &shared.config;
            expire(folder, (*keep, store.is_some()), now)
        };
        match spawn::blocking(work).await {
            Ok(Ok(0)) => {}
            Ok(Ok(deleted)) => {
                tracing::info!(deleted, "deleted expired recordings and screenshots");
            }
            Ok(Err(error)) => {
                tracing::error!(%error, "old recordings cannot be deleted");
                crate::failures::RECORDING_FAILED
                    .occurred("expiry", format_args!("Old recordings cannot be deleted: {error}"));
            }
            Err(error) => tracing::error!(%error, "recording retention task failed"),
        }
    }
}

/// Deletes the finished files that were last written to so long before `now`; says how many. Where
/// there is a store, those that are not in it yet stay: they are nowhere else.
fn expire(
    folder: &Path,
    (keep, has_s3): (FileRetention, bool),
    now: SystemTime,
) -> io::Result<usize> {
    let mut deleted = 0;
    for (name, entry) in entries(folder, is_name)? {
        let kept_for = if name.ends_with(".jpg") { keep.screenshots } else { keep.recordings };
        // It may have moved into the catalog meanwhile.
        let Ok(metadata) = entry.metadata() else { continue };
        let age = now.duration_since(metadata.modified()?).unwrap_or_default();
        let is_old = !kept_for.is_zero() && age > kept_for;
        if is_old && (!has_s3 || mark(&entry.path()).try_exists()?) {
            remove_file(&entry.path())?;
            deleted += 1;
        }
    }
    Ok(deleted)
}

#[cfg(test)]
mod tests {
    use std::{
        collections::BTreeSet,
        fs::{self, File},
    };

    use super::*;

    #[test]
    fn each_kind_of_file_is_kept_for_its_own_time() {
        const DAY: Duration = Duration::from_hours(24);
        let folder = tempfile::tempdir().unwrap();
        let now = UNIX_EPOCH + 20_000 * DAY;
        for (name, days) in
            [("a.mp4", 9), ("b.mp4", 40), ("a.jpg", 9), ("b.jpg", 1), ("c.mp4.part", 99), ("x", 99)]
        {
            let file = File::create(folder.path().join(name)).unwrap();
            file.set_modified(now - days * DAY).unwrap();
        }
        let left = || -> BTreeSet<String> {
            let names =
                fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().file_name());
            names.map(|name| name.into_string().unwrap()).collect()
        };
        assert_eq!(expire(folder.path(), (FileRetention::default(), false), now).unwrap(), 0);
        let keep = FileRetention { recordings: 30 * DAY, screenshots: 7 * DAY };
        assert_eq!(expire(folder.path(), (keep, true), now).unwrap(), 0, "none is stored yet");
        assert_eq!(expire(folder.path(), (keep, false), now).unwrap(), 2);
        assert_eq!(left(), ["a.mp4", "b.jpg", "c.mp4.part", "x"].map(String::from).into());
    }
}
