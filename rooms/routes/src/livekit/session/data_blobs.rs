//! Carrying out a session's requests for data blobs. Each runs in a task of its own, so that the
//! session answers pings while the log is slow.

use cluster_http::overloaded;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
};
use rooms_signal::livekit::signal::{DataBlobAnswer, DataBlobRequest};
use state_calls::data_blobs::{self, DataBlobCommand, DataBlobs, Requester};
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use super::Session;
use crate::state::CallState;

/// The request that is in flight, if there is one.
#[derive(Default)]
pub(super) struct DataBlobTask(Option<AbortOnDropHandle<Result<DataBlobAnswer, NodeError>>>);

impl DataBlobTask {
    /// Waits for the answer; for ever, if no request is in flight. Cancel safe.
    pub(super) async fn answer(&mut self) -> Result<DataBlobAnswer, NodeError> {
        let Some(task) = &mut self.0 else { return std::future::pending().await };
        let joined = task.await;
        self.0 = None;
        joined.unwrap_or_else(|_| Err(ErrorCode::Internal.into()))
    }
}

impl Session {
    pub(super) fn start_data_blob_task(&mut self, room: RoomName, request: DataBlobRequest) {
        let identity = self.signal.room_and_identity().1.into();
        let requester = Requester { room, identity, sid: self.registered.sid.clone() };
        let shared = self.shared.clone();

        let task = spawn::task(async move {
            let answer = carry_out(&shared, requester, request);
            timeout(shared.limits.answer_after_max, answer).await.map_err(|_| overloaded())?
        });
        self.data_blob_task = DataBlobTask(Some(AbortOnDropHandle::new(task)));
    }
}

async fn carry_out(
    shared: &CallState,
    requester: Requester,
    request: DataBlobRequest,
) -> Result<DataBlobAnswer, NodeError> {
    if !shared.config.rooms.get().enable_data_blobs {
        let message = "data blobs are turned off by room.enable_data_blobs";
        return Err(NodeError::new(ErrorCode::NotPermitted, message));
    }

    match request {
        DataBlobRequest::Store(blob) => {
            shared
                .log
                .submit_screened::<DataBlobs>(&DataBlobCommand::Store(requester, blob))
                .await?;
            Ok(DataBlobAnswer::Stored)
        }
        DataBlobRequest::Get { owner, key } => {
            // The owner may have stored or replaced the blob through another node.
            shared.log.linearizable().await?;
            let state = shared.log.state();
            let read = shared
                .log
                .read(move |rows| data_blobs::contents(&state, rows, &requester, owner, &key));
            read.await?.map(DataBlobAnswer::Found)
        }
    }
}
