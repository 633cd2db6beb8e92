//! Requests to the control loop that wait for their answer.

use std::time::Duration;

use platform_http::overloaded;
use proto::error::{ErrorCode, NodeError, Retry};
use tokio::sync::oneshot;

use super::{AdminAnswer, AdminCall, ControlLoopRequest, Reply, Requests};

/// The way to this node's rooms. Cheap to clone.
#[derive(Clone, Debug)]
pub struct RoomsClient {
    requests: Requests,
    answer_after_max: Duration,
}

impl RoomsClient {
    /// A client that waits `answer_after_max` for room in the queue, and again for the answer.
    #[must_use]
    pub const fn new(requests: Requests, answer_after_max: Duration) -> Self {
        Self { requests, answer_after_max }
    }

    /// Asks the node on behalf of an administrator or back end whose rights were checked.
    ///
    /// # Errors
    /// The node refuses, is stopping, or does not answer in time.
    pub async fn call(&self, call: AdminCall) -> Result<AdminAnswer, NodeError> {
        self.ask(|reply| ControlLoopRequest::Api { call, reply }).await
    }

    /// Asks the node and waits for its answer.
    ///
    /// # Errors
    /// The node refuses, is stopping, or does not answer in time.
    pub async fn ask<T>(
        &self,
        request: impl FnOnce(Reply<T>) -> ControlLoopRequest,
    ) -> Result<T, NodeError> {
        let (reply, answer) = oneshot::channel();
        let patience = self.answer_after_max;
        let sent = self.requests.send_timeout(request(reply).in_current_trace(), patience).await;
        if let Err(error) = sent {
            metrics::counter!("stoa_gateway_requests_refused_total").increment(1);
            return Err(match error {
                tokio::sync::mpsc::error::SendTimeoutError::Timeout(_) => overloaded(),
                tokio::sync::mpsc::error::SendTimeoutError::Closed(_) => stopping(),
            });
        }
        match tokio::time::timeout(patience, answer).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(_)) => Err(stopping()),
            Err(_) => Err(overloaded()),
        }
    }
}

fn stopping() -> NodeError {
    NodeError { retry: Retry::After(Duration::from_secs(1)), ..ErrorCode::NodeDraining.into() }
}
