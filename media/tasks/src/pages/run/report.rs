//! Checkpoints of a recording, and the events of its states.

use cluster_log::jobs::Attempt;
use media_model::task::NotifyWhen;
use proto::error::NodeError;
use tokio::sync::{mpsc, oneshot};

use crate::{
    CallbackEvent,
    pages::{
        EVENT, EVENT_FIELD, PageState, egress_info,
        host::{Host, Reply},
        job::{PageJob, Row},
    },
};

/// A row to save, and the caller who waits for that.
pub(super) type Report = (Row, Option<oneshot::Sender<Reply>>);

impl Host {
    /// Saves rows in order, beside the session: media never waits for the log. Returns the last
    /// state that was announced.
    pub(super) async fn report_all(
        &self,
        attempt: &Attempt<PageJob>,
        mut announced: Option<PageState>,
        mut reports: mpsc::Receiver<Report>,
    ) -> Option<PageState> {
        while let Some((row, caller)) = reports.recv().await {
            let mut row = Row { announced, ..row };
            // Saving comes first: a node that has lost its lease announces nothing.
            if let Err(error) = attempt.save(&row.encode()).await {
                tracing::debug!(page = row.page.id, %error, "page recording was not saved");
                continue;
            }
            if let Some(caller) = caller {
                let _has_left = caller.send(Reply::Row(row.encode()));
            }
            if let Err(error) = self.announce(&mut row).await {
                tracing::warn!(page = row.page.id, %error, "page recording was not announced");
            }
            announced = row.announced;
        }
        announced
    }

    /// Tells receivers of a state that they have not heard of.
    pub(super) async fn announce(&self, row: &mut Row) -> Result<(), NodeError> {
        let (page, state, library) = (&row.page, row.page.state, &self.parts.library);
        if row.announced == Some(state) {
            return Ok(());
        }
        let body = serde_json::to_value(page).unwrap_or_default();
        library.announce(&row.scope.library, &page.id, EVENT, EVENT_FIELD, &body).await?;
        if let Some((event, info)) = egress_info::event(row) {
            library.announce(&row.scope.library, &page.id, event, "egressInfo", &info).await?;
        }
        let request = row.request(&self.context.access.get().secrets).ok();
        let is_last = matches!(state, PageState::Done | PageState::Failed);
        let callback = request.and_then(|request| request.callback);
        if let Some(callback) = callback.filter(|it| is_last || it.notify == NotifyWhen::Change) {
            let event = CallbackEvent { name: EVENT.into(), field: EVENT_FIELD.into(), body };
            self.parts.tasks.call_back(&row.scope, &callback, &page.id, event).await?;
        }
        row.announced = Some(state);
        Ok(())
    }
}
