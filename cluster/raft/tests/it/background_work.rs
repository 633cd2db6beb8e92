//! Tests of commands beside work in the background.

use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
};

use cluster_raft::{Config, Start, describe, log};
use platform_runtime::{background, background::FREE_STEP_BYTES};
use tokio::{
    sync::{mpsc, oneshot},
    time::timeout,
};

use crate::{
    harness::{Node, PATIENCE, Site, agree, check, run, write},
    integrity::until,
};

/// A file whose every write waits until the test drops what it is sent.
struct HeldFile {
    bytes: Vec<u8>,
    steps: mpsc::Sender<oneshot::Sender<()>>,
}

impl Write for HeldFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let (hold, released) = oneshot::channel();
        self.steps.blocking_send(hold).unwrap();
        released.blocking_recv().unwrap_err();
        self.bytes.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Writes more than is freed in one step.
async fn fill(node: &Node) -> Vec<(String, u64)> {
    let acknowledged = write(node.clone(), "x".repeat(900_000), 12).await;
    assert_eq!(acknowledged.len(), 12);
    acknowledged
}

async fn reclaim_space(node: Node) {
    let (progress, _steps) = mpsc::channel(1);
    timeout(PATIENCE, node.handle.reclaim_space(progress)).await.unwrap().unwrap();
}

fn largest_file(dir: &Path) -> PathBuf {
    let paths = fs::read_dir(dir).unwrap().map(|file| file.unwrap().path());
    paths.max_by_key(|path| fs::metadata(path).unwrap().len()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_are_acknowledged_and_rows_scrubbed_while_a_backup_is_held_at_each_step() {
    let site = Site::new();
    let node = site.run(1, Start::Bootstrap).await;
    let mut all = write(node.clone(), "x".repeat(900_000), 3).await;
    let applied = node.handle.status().applied;

    let (steps, mut held) = mpsc::channel(1);
    let handle = node.handle.clone();
    let backup = tokio::task::spawn_blocking(move || {
        let mut file = HeldFile { bytes: Vec::new(), steps };
        handle.snapshot_to(&mut file).unwrap();
        file.bytes
    });
    let before = all.len();
    while let Some(hold) = held.recv().await {
        let command = format!("meanwhile-{}", all.len());
        all.push((command.clone(), node.append(command).await.unwrap()));
        // It flushes and replaces the rows, so it needs every lock of the store.
        if all.len() == before + 6 {
            timeout(PATIENCE, node.handle.scrub()).await.unwrap().unwrap();
        }
        drop(hold);
    }

    assert!(all.len() > before + 6);
    let summary = describe(backup.await.unwrap().as_slice()).unwrap();
    assert!(summary.index >= applied && summary.index < node.handle.status().applied);
    check(&agree(&[&node]).await, &all);
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_are_acknowledged_while_the_old_log_snapshot_and_rows_wait_to_be_freed_in_steps() {
    let site = Site::new();
    let log = log::Options { segment_bytes: 16 << 20, ..log::Options::default() };
    let node = run(Config { log, ..site.config(1, Start::Bootstrap) }).await;
    let mut all = fill(&node).await;
    reclaim_space(node.clone()).await;
    all.extend(write(node.clone(), "later".into(), 1).await);

    let rows = fs::read_to_string(site.path(1).join("store/CURRENT")).unwrap();
    let folders = ["log", "snapshot", &format!("store/rows-{rows}/segments")]
        .map(|folder| site.path(1).join(folder));
    // As readers, these hold up the freeing.
    let files = folders.map(|folder| background::open(&largest_file(&folder)).unwrap());
    let length = |file: &File| file.metadata().unwrap().len();
    let lengths = files.each_ref().map(length);
    assert!(lengths.iter().all(|length| *length > FREE_STEP_BYTES), "{lengths:?}");

    let reclaimed = tokio::spawn(reclaim_space(node.clone()));
    let is_removed = |file: &File| file.metadata().unwrap().nlink() == 0;
    until("the files are removed", || files.iter().all(is_removed)).await;
    all.push(("meanwhile".into(), node.append("meanwhile".into()).await.unwrap()));
    assert_eq!(files.each_ref().map(length), lengths);

    for file in &files {
        file.unlock().unwrap();
        until("the file is shortened", || length(file) <= FREE_STEP_BYTES).await;
    }
    reclaimed.await.unwrap();
    node.kill().await;
    check(&agree(&[&site.run(1, Start::Bootstrap).await]).await, &all);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_that_meets_a_full_disk_does_not_stop_the_node() {
    let site = Site::new();
    let config = Config { snapshot_after_bytes: 64 << 10, ..site.config(1, Start::Bootstrap) };
    let node = run(config).await;
    let unfinished = site.path(1).join("snapshot/building.tmp");
    std::os::unix::fs::symlink("/dev/full", &unfinished).unwrap();

    let mut all = write(node.clone(), "x".repeat(900), 100).await;
    until("the snapshot to be given up", || !unfinished.is_symlink()).await;
    all.extend(write(node.clone(), "after".into(), 20).await);
    check(&agree(&[&node]).await, &all);
    assert!(!*node.handle.failed().borrow());
}
