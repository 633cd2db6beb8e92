//! One download from a node, and why it may fail.

use std::{fmt, io, time::Duration};

use axum::body::Bytes;
use futures_util::{Stream, stream};
use reqwest::{Method, Response};
use tokio::time::timeout;

use crate::client::{Client, refusal};

/// A download that pauses for this long is given up.
const STALLED_AFTER: Duration = Duration::from_mins(1);

/// Why a file could not be copied.
pub(super) enum Cause {
    /// It was deleted after the rows were taken.
    Deleted,
    /// No node has it.
    Lost,
    /// The node answers, and reaches none that has it.
    Unavailable,
    /// What arrived has a wrong checksum.
    Damaged,
    /// A node did not answer, or refused.
    Failed(String),
    /// It was not tried, because too many others had failed.
    Skipped,
}

/// The answer to a download that has begun.
pub(super) async fn request(target: &Client, path: &str) -> Result<Response, Cause> {
    let sent = timeout(STALLED_AFTER, target.send(Method::GET, path, None, None)).await;
    let sent = sent.map_err(|_| Cause::Failed("the node does not answer".into()))?;
    let (_, answer) = sent.map_err(|error| Cause::Failed(format!("{error:#}")))?;

    let status = answer.status();
    if status.is_success() {
        return Ok(answer);
    }
    let text = answer.text().await.unwrap_or_default();
    let problem: serde_json::Value = serde_json::from_str(&text).unwrap_or_default();
    Err(match problem.get("name").and_then(serde_json::Value::as_str) {
        Some("FileNotFound") => Cause::Deleted,
        Some("FileLost") => Cause::Lost,
        Some("StorageUnavailable") => Cause::Unavailable,
        _ => Cause::Failed(refusal(status, &text)),
    })
}

/// The body of a download.
pub(super) fn pieces(answer: Response) -> impl Stream<Item = io::Result<Bytes>> {
    stream::try_unfold(answer, |mut answer| async move {
        let piece = timeout(STALLED_AFTER, answer.chunk()).await.map_err(interrupted)?;
        Ok(piece.map_err(interrupted)?.map(|piece| (piece, answer)))
    })
}

/// Tells a fault of the connection from one of the location.
pub(super) fn is_interruption(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::ConnectionAborted
}

fn interrupted(cause: impl fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::ConnectionAborted, format!("the download broke off: {cause}"))
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Deleted => "it was deleted during the backup",
            Self::Lost => "it is lost",
            Self::Unavailable => "no node or bucket in reach has it",
            Self::Damaged => "it arrives with a wrong checksum",
            Self::Failed(cause) => cause,
            Self::Skipped => "too many others have failed",
        })
    }
}
