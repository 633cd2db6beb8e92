//! Both kinds of callbacks on one node, as the gateway's reviewer.

use std::{fmt, sync::Arc};

use futures_util::future::BoxFuture;
use im_core::wire::pb;
use im_server::{
    ServiceContext,
    review::{ReviewKind, ReviewSubject, Reviewer},
};
use live_core::{
    back_end::{BackEnd, Verdict},
    url_signing::{AccessRequest, Action},
};
use proto::{
    error::NodeError,
    im::{DeviceId, UserId},
};
use state_chat::callbacks::PresenceChange;

use crate::callbacks::{
    after::After, before::Before, client::Client, config::Addresses, wire::Wire,
};

/// The gateway owns it, so it must not own the gateway.
pub(crate) struct Service {
    pub(crate) before: Before,
    pub(crate) after: After,
    client: Arc<Client>,
}

impl Service {
    pub(crate) fn new(context: &ServiceContext) -> Self {
        let client = Arc::new(Client::new(context.log.clone(), context.keys.clone()));
        let wire = Wire::new(&context.chat);
        let before = Before::new(Arc::clone(&client), wire.clone());
        Self { before, after: After::new(Arc::clone(&client), wire), client }
    }

    pub(crate) fn configure(&self, api_key: &str, Addresses { before, after }: Addresses) {
        // Made now, so that the first sender does not wait for it.
        if !before.is_empty()
            && let Err(failure) = self.client.http()
        {
            // Finding: callbackFailing.
            tracing::error!(%failure, "the HTTP client for callbacks could not be created");
        }
        self.client.api_key.set(api_key.to_owned());
        self.before.configure(before);
        self.after.configure(after);
    }

    /// What only this node knows.
    pub(crate) fn report(&self) -> pb::CallbackStatus {
        pb::CallbackStatus {
            before: self.before.status(),
            after: self.after.origins(),
            calls: self.client.calls(),
            silent_nodes: Vec::new(),
        }
    }
}

impl Reviewer for Service {
    fn reviews(&self, kind: ReviewKind) -> bool {
        self.before.reviews(kind)
    }

    fn review<'a>(
        &'a self,
        subject: ReviewSubject<'a>,
        context: &'a str,
    ) -> BoxFuture<'a, Result<(), NodeError>> {
        Box::pin(self.before.review(subject, context))
    }

    fn note_presence(&self, user: &UserId, device: &DeviceId, is_online: bool) {
        self.after.report_presence(PresenceChange {
            user: user.clone(),
            device: device.clone(),
            is_online,
        });
    }
}

impl BackEnd for Service {
    fn reviews(&self, action: Action) -> bool {
        self.before.reviews_clients(action)
    }

    fn ask<'a>(&'a self, request: &'a AccessRequest<'a>) -> BoxFuture<'a, Verdict> {
        Box::pin(self.before.review_client(request))
    }
}

impl fmt::Debug for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Service").finish_non_exhaustive()
    }
}
