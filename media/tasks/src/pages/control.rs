//! What callers do, on any node: start, read and control recordings.

use std::time::Duration;

use futures_util::future::join_all;
use media_library::{
    Change,
    api::{Demand, Error, Permit, Scope, id, invalid},
};
use media_model::{
    FieldError,
    asset::{AssetSource, AssetState, NewAsset},
    unit::Seconds,
};
use platform_auth::Claims;
use proto::{
    error::{ErrorCode, NodeError, Retry},
    id::NodeId,
};
use state_machine::jobs::{self, Job, JobKind as _, JobPolicy, Jobs};
use tokio::time::{Instant, sleep, timeout};

use crate::pages::{
    NewPageRecording, PageAction, PageRecording, PageState,
    guard::{Refusal, host_and_port},
    host::{Call, Host, Reply, Room},
    job::{PageJob, Row},
    machine::Wish,
    refusals::Limit,
    request::{Plan, check_pushes},
};

/// How long a recording can be read after its end.
const KEPT_FOR: Duration = Duration::from_hours(7 * 24);
/// Beyond so many recordings the oldest finished one is forgotten earlier.
const KEPT_MAX: usize = 2_048;
/// How long a call waits for a recording that is between two nodes.
const HOLDER_WITHIN: Duration = Duration::from_secs(4);
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// After this the log's row is shown instead of the holder's newer one.
const STATUS_WITHIN: Duration = Duration::from_secs(2);

impl Host {
    /// Starts a recording, unless its id exists. `egress` is as in [`Row`].
    pub(crate) async fn create(
        &self,
        caller: &Claims,
        scope: &Scope,
        id: &str,
        request: NewPageRecording,
        egress: Option<String>,
    ) -> Result<(Row, bool), Error> {
        let plan = Plan::of(&request).map_err(invalid)?;
        match self.find(scope, id).await {
            Err(error) if error.code() == ErrorCode::TaskNotFound => {}
            found => return found.map(|row| (row, false)),
        }
        let permit = self.context.permit(scope, Demand::Storage)?;
        self.check_targets(scope, &request, &plan, egress.is_some()).await?;
        let node = self.choose_node().await?;
        let mut row = self.new_row(scope, id, &request, &plan);
        if !request.live_only {
            row.asset = Some(self.choose_asset(id).await?);
        }
        row.egress = egress;
        row.provenance = self.context.api.authenticator.provenance(caller);
        row.set_request(&self.context.access.get().secrets, &request).map_err(NodeError::from)?;
        if let Some(id) = row.asset.clone() {
            let mut asset = self.parts.library.resolve_new(scope, request.asset).await?;
            if asset.name.is_empty() {
                asset.name = plan.url.host_str().unwrap_or_default().chars().take(100).collect();
            }
            self.create_asset(scope, id, asset, permit).await?;
        }
        self.forget_oldest().await?;
        self.context
            .submit::<Jobs>(&jobs::create::<PageJob>(id, &row.encode(), policy(node)))
            .await?;
        Ok((row, true))
    }

    /// The id of a new recording's asset. A recording's id comes back with its idempotency key
    /// once the recording is forgotten, and its finished asset must not be taken for the new one's.
    async fn choose_asset(&self, id: &str) -> Result<String, NodeError> {
        let library = &self.parts.library;
        let asset = library.choose_id(id::AssetIds::derived(&[id.as_bytes()])).await?;
        if library.record(&asset).await.is_ok_and(|it| it.asset.state != AssetState::Uploading) {
            let message = format!("this idempotency key has recorded asset {asset}; use another");
            return Err(NodeError::new(ErrorCode::NameTaken, message));
        }
        Ok(asset)
    }

    async fn create_asset(
        &self,
        scope: &Scope,
        id: String,
        asset: NewAsset,
        permit: Permit,
    ) -> Result<(), Error> {
        media_library::check_new(&asset, self.context.now())
            .map_err(|error| invalid(error.within("asset")))?;
        self.parts.blobs.require_room(0)?;
        let create =
            Change::Create { id, scope: scope.clone(), asset, source: AssetSource::Page, permit };
        Ok(self.parts.library.commit(vec![create]).await?)
    }

    fn new_row(&self, scope: &Scope, id: &str, request: &NewPageRecording, plan: &Plan) -> Row {
        let page = PageRecording {
            id: id.to_owned(),
            url: plan.shown_url(),
            width: plan.format.width,
            height: plan.format.height,
            frame_rate: plan.format.frame_rate,
            stream: scope.own_name(&format!("page-{id}")),
            max_duration: Seconds(plan.max_duration.as_secs_f64()),
            context: request.context.clone(),
            created_at: self.context.now(),
            ..PageRecording::default()
        };
        Row {
            page,
            scope: scope.clone(),
            wish: if request.manual_start { Wish::AwaitSignal } else { Wish::Record },
            ..Row::default()
        }
    }

    /// Refuses now what would fail after hours.
    async fn check_targets(
        &self,
        scope: &Scope,
        request: &NewPageRecording,
        plan: &Plan,
        is_egress: bool,
    ) -> Result<(), Error> {
        let refused = |field: &str, cause: String| -> Error {
            NodeError::new(ErrorCode::SourceRefused, FieldError::new(field, cause).to_string())
                .into()
        };
        if let Some((host, port)) = host_and_port(&plan.url)
            && let Err(refusal @ Refusal::Private) = self.guard.resolve(&host, port).await
        {
            return Err(refused("url", format!("{host} {refusal}")));
        }
        for push in check_pushes(&request.push).map_err(invalid)? {
            if let Err(error) = self.push_guard(is_egress).addresses(&push.host, push.port).await
                && error.kind() == std::io::ErrorKind::PermissionDenied
            {
                return Err(refused("push", error.to_string()));
            }
        }
        if let Some(callback) = &request.callback {
            self.parts.tasks.check_callback(callback).await?;
        }
        if let Some(export) = &request.export {
            let sources = &self.parts.sources;
            sources
                .check_object(scope, &export.to)
                .map_err(|it| invalid(it.within("export.to")))?;
            sources.check_writable(&export.to).await.map_err(NodeError::from)?;
        }
        Ok(())
    }

    async fn choose_node(&self) -> Result<NodeId, NodeError> {
        match self.roomiest().await {
            (node, Room::Free(1..)) => Ok(node),
            (_, Room::Free(0)) => {
                Limit::Recordings.count();
                Err(NodeError {
                    retry: Retry::After(Duration::from_secs(10)),
                    ..NodeError::new(ErrorCode::TooManyTasks, "no node has room for another page")
                })
            }
            (_, Room::Unable(cause)) => Err(NodeError::new(
                ErrorCode::ProcessingUnavailable,
                format!("no node can record pages: {cause}"),
            )),
        }
    }

    async fn forget_oldest(&self) -> Result<(), Error> {
        let state = self.context.log.state();
        let all: Vec<&Job> = state.jobs.of_kind(PageJob::KIND).collect();
        let oldest = all.iter().filter(|job| job.is_finished()).min_by_key(|job| job.created_at);
        if let Some(oldest) = oldest.filter(|_| all.len() >= KEPT_MAX) {
            self.context.submit::<Jobs>(&jobs::remove::<PageJob>(&oldest.id.name)).await?;
        }
        Ok(())
    }

    /// A recording of the caller's library, as the log has it.
    pub(crate) async fn find(&self, scope: &Scope, id: &str) -> Result<Row, Error> {
        self.context.log.linearizable().await?;
        let row = self.job(id).as_ref().and_then(Row::of);
        let missing = || NodeError::new(ErrorCode::TaskNotFound, "there is no such page recording");
        Ok(row.filter(|row| row.scope.library == scope.library).ok_or_else(missing)?)
    }

    /// All of them as this node knows them, newest first.
    pub(crate) fn rows(&self, scope: &Scope) -> Vec<Row> {
        let state = self.context.log.state();
        let all = state.jobs.of_kind(PageJob::KIND).filter_map(Row::of);
        let mut rows: Vec<Row> = all.filter(|row| row.scope.library == scope.library).collect();
        rows.sort_by_key(|row| std::cmp::Reverse(row.page.created_at));
        rows
    }

    /// With what the node that runs it has recorded since.
    pub(crate) async fn current(&self, row: Row) -> Row {
        let Some(node) = row.page.node.filter(|_| !row.page.state.has_ended()) else { return row };
        match timeout(STATUS_WITHIN, self.call_at(NodeId(node), &row.page.id, Call::Status)).await {
            Ok(Reply::Row(json)) => Row::decode(&json).unwrap_or(row),
            _ => row,
        }
    }

    pub(crate) async fn all_current(&self, rows: Vec<Row>) -> Vec<Row> {
        join_all(rows.into_iter().map(|row| self.current(row))).await
    }

    /// Changes a recording, and returns its row once that is in the log.
    pub(crate) async fn change(&self, scope: &Scope, id: &str, call: Call) -> Result<Row, Error> {
        match self.call_holder(scope, id, call).await? {
            Reply::Row(json) => Ok(Row::decode(&json).ok_or(ErrorCode::Internal)?),
            Reply::Invalid(cause) => Err(invalid(FieldError::new("", cause))),
            Reply::Picture(_) | Reply::Absent => Err(ErrorCode::Internal.into()),
        }
    }

    /// Hands a call to whichever node runs the recording.
    pub(crate) async fn call_holder(
        &self,
        scope: &Scope,
        id: &str,
        call: Call,
    ) -> Result<Reply, Error> {
        let is_stop = matches!(call, Call::Act(PageAction::Stop));
        let until = Instant::now() + HOLDER_WITHIN;
        loop {
            let mut row = self.find(scope, id).await?;
            match row.page.node {
                _ if row.page.state.has_ended() && is_stop => return Ok(Reply::Row(row.encode())),
                _ if row.page.state.has_ended() => {
                    return Err(wrong_state("has ended", Retry::Never));
                }
                Some(node) => match self.call_at(NodeId(node), id, call.clone()).await {
                    Reply::Absent => {}
                    reply => return Ok(reply),
                },
                // Any node concludes it, and a node that has just claimed it loses its lease.
                None if is_stop => {
                    row.page.state = PageState::Ending;
                    let policy = policy(self.context.log.node());
                    self.context
                        .submit::<Jobs>(&jobs::put::<PageJob>(id, &row.encode(), policy))
                        .await?;
                    return Ok(Reply::Row(row.encode()));
                }
                None => {}
            }
            if Instant::now() >= until {
                return Err(wrong_state("is starting or busy", Retry::After(HOLDER_WITHIN)));
            }
            sleep(LOOK_EVERY).await;
        }
    }
}

fn policy(node: NodeId) -> JobPolicy {
    JobPolicy { keep_for: KEPT_FOR, prefer: Some(node), ..JobPolicy::default() }
}

fn wrong_state(state: &str, retry: Retry) -> Error {
    let message = format!("the page recording {state}");
    NodeError { code: ErrorCode::TaskStateWrong, message, retry }.into()
}
