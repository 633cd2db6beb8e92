//! Writes that replace no file. Keys that may only write need a conditional write
//! (`If-None-Match: *`) for that, and write nothing where the store refuses or ignores it.
//!
//! The library cannot complete a multipart upload conditionally, and reports a failed abort in
//! place of the refusal. So the transport adds the header, and notes the answer, for the task that
//! writes.

use std::{cell::Cell, io};

use hyper::{
    Method, StatusCode,
    header::{HeaderValue, IF_NONE_MATCH},
};
use object_store::client::{HttpError, HttpRequest, HttpResponse};

use super::{Bucket, signer::unsent, transport::read_answer, xml};
use crate::disk;

/// Codes of the status 400 that concern the line or the session, and never a header.
const PASSING_CODES: [&str; 4] = ["RequestTimeout", "IncompleteBody", "BadDigest", "ExpiredToken"];
/// A file that is written twice, to find out whether the store respects the condition.
const PROBE: &str = ".probe.stoa-cluster";

tokio::task_local! {
    /// Why the store has not taken this task's conditional write.
    static REFUSAL: Cell<Option<Creation>>;
}

/// The result of a write that must not replace another file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Creation {
    /// The bucket has the file now.
    Created,
    /// Another file is there.
    Occupied,
    /// Nothing was written, because the keys cannot see the bucket's files and the store has no
    /// conditional writes. Only a name that nobody else can choose is safe.
    Unverifiable,
}

/// What a bucket shows of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// It has none.
    Absent,
    /// It has one of so many bytes.
    Present(u64),
    /// It refuses to tell: the keys may not read, or may not list and the file is absent.
    Hidden,
}

impl Bucket {
    /// Asks for a file before a write.
    ///
    /// # Errors
    /// The store does not answer, so the file may be there.
    pub async fn presence(&self, name: &str) -> io::Result<Presence> {
        match self.len(name).await {
            Ok(bytes) => Ok(Presence::Present(bytes)),
            Err(error) if Self::is_denial(&error) => Ok(Presence::Hidden),
            Err(error) if Self::is_refusal(&error) => Ok(Presence::Absent),
            Err(error) => Err(error),
        }
    }

    /// Lets one `put` into this bucket write only if its key is known to be free.
    ///
    /// The file that is there may be this one, if the answer to an earlier attempt was lost.
    ///
    /// # Errors
    /// As [`Self::put`].
    pub async fn if_absent(
        &self,
        put: impl Future<Output = io::Result<()>>,
    ) -> io::Result<Creation> {
        if !self.has_conditional_writes().await? {
            return Ok(Creation::Unverifiable);
        }
        conditionally(put).await
    }

    /// Uploads a file with this checksum, unless that could replace other content. It is never
    /// [`Creation::Unverifiable`] under a [`Self::content_name`].
    ///
    /// # Errors
    /// As [`Self::put`].
    pub async fn put_new(
        &self,
        name: &str,
        file: tokio::fs::File,
        sha256: &[u8; 32],
    ) -> io::Result<Creation> {
        let bytes = file.metadata().await?.len();
        match self.presence(name).await? {
            Presence::Present(there) => {
                // An earlier attempt may have stored this very file.
                let is_same =
                    there == bytes && disk::digest(self.read(name, 0, bytes)).await? == *sha256;
                Ok(if is_same { Creation::Created } else { Creation::Occupied })
            }
            Presence::Hidden if !name.contains(&content_mark(sha256)) => {
                self.if_absent(self.put(name, file)).await
            }
            Presence::Hidden | Presence::Absent => {
                self.put(name, file).await.map(|()| Creation::Created)
            }
        }
    }

    /// A variant of `name` that only a file with this checksum gets.
    #[must_use]
    pub fn content_name(name: &str, sha256: &[u8; 32]) -> String {
        let mark = content_mark(sha256);
        match name.rsplit_once('.') {
            Some((stem, ending)) => format!("{stem}{mark}.{ending}"),
            None => format!("{name}{mark}"),
        }
    }

    /// Some stores answer a conditional write with success and ignore its condition, so it is tried
    /// on a file that does not matter.
    async fn has_conditional_writes(&self) -> io::Result<bool> {
        let known = &self.connection.session.has_conditional_writes;
        if let Some(has_them) = known.get() {
            return Ok(*has_them);
        }

        let put = || self.put_bytes(PROBE, "probe\n".into(), "text/plain");
        let mut answer = conditionally(put()).await?;
        if answer == Creation::Created {
            answer = conditionally(put()).await?;
        }

        // The store may have refused the keys, and not the condition.
        if answer == Creation::Unverifiable
            && let Err(error) = put().await
        {
            // In another's bucket, the keys may be limited to some folders.
            let may_be_limited = self.cluster.is_none() && Self::is_denial(&error);
            return if may_be_limited { Ok(false) } else { Err(error) };
        }
        Ok(*known.get_or_init(|| answer == Creation::Occupied))
    }
}

async fn conditionally(put: impl Future<Output = io::Result<()>>) -> io::Result<Creation> {
    let judged = async {
        match put.await {
            Ok(()) => Ok(Creation::Created),
            Err(error) => REFUSAL.with(Cell::get).ok_or(error),
        }
    };
    REFUSAL.scope(Cell::new(None), judged).await
}

fn content_mark(sha256: &[u8; 32]) -> String {
    let head = sha256.iter().take(8).fold(0_u64, |head, byte| (head << 8) | u64::from(*byte));
    format!("_{head:016x}")
}

/// The request with its condition, if it is the one by which a conditional write makes its file.
pub(super) fn with_condition(request: &HttpRequest) -> Option<HttpRequest> {
    REFUSAL.try_with(|_| ()).ok()?;
    let has_upload = request.uri().query().is_some_and(|query| query.contains("uploadId="));
    let last_method = if has_upload { Method::POST } else { Method::PUT };
    if *request.method() != last_method {
        return None;
    }

    let mut conditional = request.clone();
    conditional.headers_mut().insert(IF_NONE_MATCH, HeaderValue::from_static("*"));
    Some(conditional)
}

/// Takes the answer to such a request. It fails, without a retry, if the store may have refused
/// the header itself, as Backblaze B2 does with 501.
pub(super) async fn on_answer(response: HttpResponse) -> Result<HttpResponse, HttpError> {
    let status = response.status();
    let occupied = (status == StatusCode::PRECONDITION_FAILED).then_some(Creation::Occupied);
    REFUSAL.with(|refusal| refusal.set(occupied));

    match status {
        StatusCode::NOT_IMPLEMENTED | StatusCode::FORBIDDEN => {}
        StatusCode::BAD_REQUEST => {
            let (head, body) = response.into_parts();
            let body = read_answer(body).await?;
            let code = xml::text(&body, "Code").unwrap_or_default();
            if PASSING_CODES.iter().any(|passing| code == *passing) {
                return Ok(HttpResponse::from_parts(head, body.into()));
            }
        }
        _ => return Ok(response),
    }
    REFUSAL.with(|refusal| refusal.set(Some(Creation::Unverifiable)));
    Err(unsent(io::Error::other("the store refuses a conditional write")))
}
