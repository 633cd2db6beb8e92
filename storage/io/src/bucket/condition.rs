//! Conditional writes (`If-None-Match: *`), by which keys that may only write spare another file.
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

use super::{Bucket, transport::read_answer, xml};

/// Codes of the status 400 that concern the line or the session, and never a header.
const PASSING_CODES: [&str; 4] = ["RequestTimeout", "IncompleteBody", "BadDigest", "ExpiredToken"];

tokio::task_local! {
    /// Whether the store has a file where this task writes conditionally.
    static IS_OCCUPIED: Cell<bool>;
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

    /// Lets one `put` write only if its key is free, and returns whether it was. A store without
    /// conditional writes takes the file in any case.
    ///
    /// The file that is there may be this one, if the answer to an earlier attempt was lost.
    ///
    /// # Errors
    /// As [`Self::put`].
    pub async fn if_absent(put: impl Future<Output = io::Result<()>>) -> io::Result<bool> {
        let judged = async {
            match put.await {
                Err(_) if IS_OCCUPIED.with(Cell::get) => Ok(false),
                written => written.map(|()| true),
            }
        };
        IS_OCCUPIED.scope(Cell::new(false), judged).await
    }
}

/// The request with its condition, if it is the one by which a conditional write makes its file.
pub(super) fn with_condition(request: &HttpRequest) -> Option<HttpRequest> {
    IS_OCCUPIED.try_with(|_| ()).ok()?;
    let has_upload = request.uri().query().is_some_and(|query| query.contains("uploadId="));
    let last_method = if has_upload { Method::POST } else { Method::PUT };
    if *request.method() != last_method {
        return None;
    }

    let mut conditional = request.clone();
    conditional.headers_mut().insert(IF_NONE_MATCH, HeaderValue::from_static("*"));
    Some(conditional)
}

/// Takes the answer to such a request. `None`: the store may have refused the header itself, as
/// Backblaze B2 does with 501.
pub(super) async fn on_answer(response: HttpResponse) -> Result<Option<HttpResponse>, HttpError> {
    match response.status() {
        StatusCode::NOT_IMPLEMENTED | StatusCode::FORBIDDEN => Ok(None),
        StatusCode::BAD_REQUEST => {
            let (head, body) = response.into_parts();
            let body = read_answer(body).await?;
            let code = xml::text(&body, "Code").unwrap_or_default();
            let is_passing = PASSING_CODES.iter().any(|passing| code == *passing);
            Ok(is_passing.then(|| HttpResponse::from_parts(head, body.into())))
        }
        status => {
            IS_OCCUPIED.with(|it| it.set(status == StatusCode::PRECONDITION_FAILED));
            Ok(Some(response))
        }
    }
}
