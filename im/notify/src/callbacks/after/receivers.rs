//! This node's addresses of after-callbacks, and one request to one of them.

use std::{sync::Arc, time::Duration};

use im_core::wire::pb;
use platform_auth::Reloadable;
use platform_telemetry::traces::Span;
use reqwest::StatusCode;
use tokio::time::timeout;
use url::Url;

use crate::callbacks::{
    client::{Call, Client, Failure, Request, read_body},
    config::AfterAddress,
    wire::Wire,
};

/// The longest time one request may take.
const REQUEST_MAX: Duration = Duration::from_secs(10);
/// How long the body of an answer is waited for. It is read only to keep the connection.
const BODY_WITHIN: Duration = Duration::from_millis(100);

/// Why events were not taken.
pub(super) enum Refusal {
    /// The address answered 410.
    Gone,
    Failed(Failure),
}

/// The addresses that this node can deliver to. Cheap to clone.
#[derive(Clone)]
pub(super) struct Receivers {
    pub(super) client: Arc<Client>,
    pub(super) wire: Wire,
    pub(super) addresses: Reloadable<Vec<AfterAddress>>,
}

impl Receivers {
    pub(super) fn url(&self, name: &str) -> Option<Url> {
        let addresses = self.addresses.get();
        addresses.iter().find(|one| one.terms.name == name).map(|one| one.url.clone())
    }

    /// Sends a request, and returns its record too.
    pub(super) async fn send(
        &self,
        name: &str,
        url: &Url,
        request: Request,
    ) -> (pb::CallbackCall, Result<(), Refusal>) {
        let (client, call) = (&self.client, Call::begin(name, &request));
        let mut span = Span::client("after-callback");
        span.set("stoa.callback.name", name);

        let failure = match timeout(REQUEST_MAX, client.post(name, url, request, &mut span)).await {
            Ok(Ok(response)) if response.status().is_success() => {
                let _ = timeout(BODY_WITHIN, read_body(response)).await;
                return (client.succeeded(call, "delivered", ""), Ok(()));
            }
            Ok(Ok(response)) if response.status() == StatusCode::GONE => {
                return (client.failed(call, &Failure::status(&response)), Err(Refusal::Gone));
            }
            Ok(Ok(response)) => Failure::status(&response),
            Ok(Err(failure)) => failure,
            Err(_) => {
                span.fail("no_response");
                Failure::timeout(REQUEST_MAX)
            }
        };
        (client.failed(call, &failure), Err(Refusal::Failed(failure)))
    }
}
