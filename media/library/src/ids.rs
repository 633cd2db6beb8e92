//! The id that a client's key stands for. Signed URLs name an asset by its id, so a key that is
//! used again after a deletion gets another.

use proto::error::{ErrorCode, NodeError};
use state_library::library as rows;

use crate::{Library, api::id::AssetIds};

impl Library {
    /// The id of the asset that a key has created, or else the id for its next one.
    ///
    /// # Errors
    /// The assets of all `ids` were deleted, or the log cannot be read.
    pub async fn choose_id(&self, ids: AssetIds) -> Result<String, NodeError> {
        if let Some(id) = ids.fresh() {
            return Ok(id.to_owned());
        }
        self.context.log.linearizable().await?;
        self.known_id(ids).await
    }

    /// The same, as this node knows it.
    ///
    /// # Errors
    /// As [`Self::choose_id`].
    pub async fn known_id(&self, ids: AssetIds) -> Result<String, NodeError> {
        let log = &self.context.log;
        let found = log.read(move |view| ids.in_order().find(|id| !rows::is_retired(view, id)));
        found.await?.ok_or_else(|| {
            let message = format!(
                "{} assets of this idempotency key, session id or path were deleted; use another",
                AssetIds::MAX
            );
            NodeError::new(ErrorCode::NameTaken, message)
        })
    }
}
