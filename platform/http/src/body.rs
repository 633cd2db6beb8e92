//! Size-limited reading of request bodies.

use std::time::Duration;

use axum::body::{Body, BodyDataStream, Bytes, HttpBody as _};
use futures_util::StreamExt as _;

/// Bytes beyond the limit that are read and discarded before the error is sent: a client cut off
/// while sending never sees the response. Less gives ordinary clients a reset; more invites abuse.
const DISCARDED_MAX: usize = 8 << 20;

/// Throwing away takes no longer than this.
const DISCARD_WITHIN: Duration = Duration::from_secs(2);

/// The body was longer than its limit, or broke off.
#[derive(Debug)]
pub struct TooLarge;

/// Reads a body of at most `limit` bytes.
///
/// # Errors
/// [`TooLarge`].
pub async fn read(body: Body, limit: usize) -> Result<Bytes, TooLarge> {
    // A buffer that grew would leave its smaller forms behind, and so take twice the memory.
    let declared = usize::try_from(body.size_hint().lower()).unwrap_or(usize::MAX);
    let mut read = Vec::with_capacity(if declared <= limit { declared } else { 0 });

    let mut stream = body.into_data_stream();
    while let Some(piece) = stream.next().await {
        let piece = piece.map_err(|_| TooLarge)?;
        if piece.len() > limit - read.len() {
            // Either way the answer is the same.
            let _ = tokio::time::timeout(DISCARD_WITHIN, discard_pieces(stream)).await;
            return Err(TooLarge);
        }
        read.extend_from_slice(&piece);
    }
    Ok(read.into())
}

/// Reads a body and throws it away, unless it is too long or too slow. Returns whether it ended.
pub async fn discard(body: Body) -> bool {
    if body.size_hint().lower() > DISCARDED_MAX as u64 {
        return false;
    }
    let discarding = discard_pieces(body.into_data_stream());
    tokio::time::timeout(DISCARD_WITHIN, discarding).await.unwrap_or(false)
}

/// Returns whether the stream ended.
async fn discard_pieces(mut stream: BodyDataStream) -> bool {
    let mut discarded = 0;
    while let Some(piece) = stream.next().await {
        let Ok(piece) = piece else { return false };
        discarded += piece.len();
        if discarded > DISCARDED_MAX {
            return false;
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use std::sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    };

    use axum::body::Body;
    use futures_util::StreamExt as _;

    use super::read;

    #[tokio::test]
    async fn a_body_is_read_up_to_its_limit() {
        assert_eq!(read(Body::from("abc"), 3).await.unwrap(), "abc");
        assert!(read(Body::from("abcd"), 3).await.is_err());
        assert_eq!(read(Body::empty(), 0).await.unwrap(), "");
    }

    #[tokio::test]
    async fn what_is_beyond_the_limit_is_taken_before_the_refusal() {
        let taken = Arc::new(AtomicUsize::new(0));
        let count = Arc::clone(&taken);
        let pieces = futures_util::stream::iter(0..4).map(move |_| {
            count.fetch_add(1, Ordering::Relaxed);
            Ok::<_, std::io::Error>("ab")
        });
        assert!(read(Body::from_stream(pieces), 3).await.is_err());
        assert_eq!(taken.load(Ordering::Relaxed), 4);
    }
}
