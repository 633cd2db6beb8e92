//! Keeps a connection of HTTP/1 usable after a request whose body its handler did not read.
//!
//! The HTTP library closes such a connection, often after a response that promised to keep it. A
//! client's next request is then lost. So the rest of the body is discarded before the response is
//! sent, and where that is not possible, the response says that the connection ends.

use std::{
    pin::Pin,
    task::{Context, Poll, ready},
};

use axum::{
    body::{Body, HttpBody},
    extract::Request,
    http::{HeaderValue, header},
    response::Response,
};
use bytes::Bytes;
use hyper::body::{Frame, SizeHint};
use tokio::sync::oneshot::{self, error::TryRecvError};

/// What becomes of a request's body.
pub(crate) struct BodyWatch(oneshot::Receiver<Option<Body>>);

/// A body that goes back to its [`BodyWatch`] if it is dropped before its end.
struct LentBody {
    body: Body,
    /// Whether the client waits for a `100 Continue`, which the first read sends.
    is_withheld: bool,
    /// Gone at the end of the body. It gets the rest, or `None` if that will not come.
    back: Option<oneshot::Sender<Option<Body>>>,
}

impl BodyWatch {
    /// Watches a request's body; `None`: it has none.
    pub(crate) fn attach(request: &mut Request) -> Option<Self> {
        if request.body().is_end_stream() {
            return None;
        }

        let (back, watch) = oneshot::channel();
        let is_withheld = request.headers().contains_key(header::EXPECT);
        let body = std::mem::take(request.body_mut());
        *request.body_mut() = Body::new(LentBody { body, is_withheld, back: Some(back) });
        Some(Self(watch))
    }

    /// Makes the connection ready for the next request, or has the response end it.
    pub(crate) async fn settle(mut self, response: &mut Response) {
        let is_reusable = match self.0.try_recv() {
            Err(TryRecvError::Closed) => true,
            // Boxed, or every connection would be as large.
            Ok(Some(rest)) => Box::pin(cluster_http::body::discard(rest)).await,
            Ok(None) => false,
            // Somebody still holds the body, and goes on reading unless the request has failed.
            Err(TryRecvError::Empty) => response.status().as_u16() < 400,
        };
        if !is_reusable {
            response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
    }
}

impl HttpBody for LentBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        self.is_withheld = false;
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if frame.is_none() || self.body.is_end_stream() {
            self.back = None;
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl Drop for LentBody {
    fn drop(&mut self) {
        if let Some(back) = self.back.take() {
            let rest = (!self.is_withheld).then(|| std::mem::take(&mut self.body));
            // Nobody waits for it once the response is on its way.
            let _ = back.send(rest);
        }
    }
}
