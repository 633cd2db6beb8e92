//! Calls and tests: sent at once, to connected devices too, and never retried.

use std::sync::Arc;

use futures_util::future::join_all;
use proto::error::NodeError;
use state_chat::push::Kind;

use super::Dispatcher;
use crate::push::{counters::Skip, direct::DirectPush, holder::Record};

impl Dispatcher {
    /// Returns what each device's service answered.
    pub(crate) async fn send_direct(&self, direct: DirectPush) -> Result<Vec<Record>, NodeError> {
        if self.log.require_active(direct.user.as_str()).is_err() {
            Skip::Suspended.count(1);
            return Ok(Vec::new());
        }

        let (clients, event) = (self.clients().await?, direct.name());
        let (shared, now, policy) = (Arc::clone(&clients), self.log.now(), self.holder().policy);
        let pushes =
            self.read(move |rows| direct.compose(rows, now, policy, &shared.secret)).await?;
        if !pushes.is_empty() {
            let has_apns = pushes.iter().any(|push| push.kind == Kind::Apns);
            self.claim(Vec::new(), &clients, has_apns).await?;
        }
        let providers = &clients.providers;
        let sends = pushes.iter().map(|push| async move {
            providers.send(&push.target, &self.with_avatar_link(&push.notification), now).await
        });
        let reports = join_all(sends.collect::<Vec<_>>()).await;
        let (now, mut holder) = (self.log.now(), self.holder());
        let answered = pushes.iter().zip(reports);
        Ok(answered.map(|(push, report)| holder.record(push, event, &report, now)).collect())
    }
}
