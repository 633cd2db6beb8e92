//! Shell scripts stand in for workers that misbehave. The real one is tested end to end.

use std::{fs, os::unix::fs::PermissionsExt as _, path::PathBuf, task::Poll};

use platform_formats::{MediaType, Size};
use tempfile::TempDir;

use crate::files::intake::{Error, Intake, Prepared, Variant, queue::QUEUE_MAX};

const GIF: &[u8] = b"GIF89a\x02\0\x01\0\0\0\0;";
const GIF_WITH_COMMENT: &[u8] = b"GIF89a\x02\0\x01\0\0\0\0\x21\xFE\x02hi\0;";

/// The headers of a JPEG that is one pixel high.
fn jpeg(width: u16) -> Vec<u8> {
    let start = b"\xFF\xD8\xFF\xC0\0\x08\x08\0\x01".as_slice();
    [start, &width.to_be_bytes(), b"\x01\xFF\xDA\0\x02\xFF\xD9"].concat()
}

struct Folder(TempDir);

impl Folder {
    fn new() -> Self {
        Self(TempDir::new().unwrap())
    }

    fn write(&self, name: &str, bytes: &[u8]) -> PathBuf {
        let path = self.0.path().join(name);
        fs::write(&path, bytes).unwrap();
        path
    }

    /// An intake whose worker runs `script`. Another process writes it: a file that this one has
    /// open for writing while it forks cannot be executed.
    fn intake(&self, script: &str) -> Intake {
        let source = self.write("script", format!("#!/bin/sh\n{script}\n").as_bytes());
        let worker = self.0.path().join("worker");
        std::process::Command::new("cp").args([&source, &worker]).status().unwrap();
        fs::set_permissions(&worker, fs::Permissions::from_mode(0o755)).unwrap();
        Intake::new(Some(worker))
    }

    async fn answered(&self, blurhash: &str, thumbnail: &[u8]) -> Prepared {
        let report = serde_json::json!({ "blurhash": blurhash, "thumbnails": [thumbnail.len()] });
        let answer = self.write("answer", &[format!("{report}\n").as_bytes(), thumbnail].concat());
        let intake = self.intake(&format!("exec /bin/cat {}", answer.display()));
        self.prepare(&intake, GIF).await.unwrap()
    }

    async fn prepare(&self, intake: &Intake, upload: &[u8]) -> Result<Prepared, Error> {
        intake.prepare(&self.write("upload", upload), self.0.path()).await
    }
}

#[tokio::test]
async fn without_a_worker_an_image_is_cleaned_and_measured_and_the_upload_stays_as_it_was() {
    let folder = Folder::new();
    let prepared = folder.prepare(&Intake::new(None), GIF_WITH_COMMENT).await.unwrap();
    assert_eq!((prepared.media_type, prepared.size), (MediaType::Gif, Size::new(2, 1)));
    assert_eq!((fs::read(&prepared.path).unwrap(), prepared.bytes), (GIF.to_vec(), 14));
    assert_eq!(fs::read(folder.0.path().join("upload")).unwrap(), GIF_WITH_COMMENT);
    assert!(prepared.thumbnails.is_empty() && !prepared.thumbnails_failed);
}

#[tokio::test]
async fn a_document_is_not_copied_and_a_damaged_image_is_refused() {
    let (folder, intake) = (Folder::new(), Intake::new(None));
    assert!(folder.prepare(&intake, b"%PDF-1.7").await.unwrap().path.ends_with("upload"));
    assert!(matches!(folder.prepare(&intake, b"\xFF\xD8\xFF").await, Err(Error::Damaged(_))));
}

#[tokio::test]
async fn of_a_workers_answer_only_small_images_and_a_blurhash_are_believed() {
    let (folder, blurhash) = (Folder::new(), "L".repeat(28));
    let good = folder.answered(&blurhash, &jpeg(320)).await;
    let [thumbnail] = good.thumbnails.as_slice() else { panic!("{good:?}") };
    assert_eq!(
        (thumbnail.variant, fs::read(&thumbnail.path).unwrap()),
        (Variant::Small, jpeg(320))
    );
    assert_eq!(good.blurhash.as_ref(), Some(&blurhash));
    assert_eq!(folder.answered(&"<".repeat(28), &jpeg(320)).await.blurhash, None);
    for bad in [jpeg(321), b"<html>".to_vec()] {
        assert!(folder.answered(&blurhash, &bad).await.thumbnails_failed);
    }
}

#[tokio::test]
async fn a_worker_that_is_missing_dies_or_never_stops_writing_costs_only_the_thumbnails() {
    let folder = Folder::new();
    let missing = Intake::new(Some(folder.0.path().join("none")));
    assert!(folder.prepare(&missing, GIF).await.unwrap().thumbnails_failed);
    for script in ["exit 1", "exec /bin/cat /dev/zero"] {
        assert!(folder.prepare(&folder.intake(script), GIF).await.unwrap().thumbnails_failed);
    }
}

#[tokio::test(start_paused = true)]
async fn a_worker_that_hangs_is_ended() {
    let folder = Folder::new();
    let intake = folder.intake("exec /usr/bin/tail -f /dev/null");
    assert!(folder.prepare(&intake, GIF).await.unwrap().thumbnails_failed);
}

#[tokio::test]
async fn a_full_queue_refuses_at_once_and_has_room_again_when_callers_give_up() {
    let folder = Folder::new();
    let (intake, upload) = (folder.intake("exit 1"), folder.write("upload", GIF));
    let prepare = || Box::pin(intake.prepare(&upload, folder.0.path()));
    let mut waiting: Vec<_> = (0..QUEUE_MAX).map(|_| prepare()).collect();
    for call in &mut waiting {
        let poll = std::future::poll_fn(|context| Poll::Ready(call.as_mut().poll(context)));
        assert!(poll.await.is_pending());
    }
    assert!(matches!(prepare().await, Err(Error::Busy)));
    drop(waiting);
    assert!(prepare().await.is_ok());
}
