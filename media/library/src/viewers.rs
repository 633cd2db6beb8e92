//! What ends viewers' playback URLs from outside the asset: the revocation of the viewer whom they
//! name, and the ban of the stream that was recorded.

use media_api::Scope;
use media_model::asset::Asset;
use proto::{
    error::{ErrorCode, NodeError},
    store::View,
    time::LogTime,
};
use state_library::library::{self as rows, LibraryCommand};

use crate::Library;

/// The reason in `stoa_library_refused_total`.
const REFUSAL: &str = "revocations";

impl Library {
    /// Sets what says whether a stream's ban covers its recordings. Only the first call counts.
    pub fn follow_stream_bans(&self, is_banned: fn(&dyn View, &str) -> bool) {
        self.is_stream_banned.get_or_init(|| is_banned);
    }

    /// Refuses a viewer a recording or a clip of a banned stream.
    ///
    /// # Errors
    /// `AssetWithheld`, or the log cannot be read.
    pub async fn check_stream_ban(&self, asset: &Asset) -> Result<(), NodeError> {
        let Some(&is_banned) = self.is_stream_banned.get() else { return Ok(()) };
        let Some(stream) = asset.stream.clone() else { return Ok(()) };

        if self.context.log.read(move |view| is_banned(view, &stream)).await? {
            let cause = "the asset's stream has a ban that covers its recordings";
            return Err(NodeError::new(ErrorCode::AssetWithheld, cause));
        }
        Ok(())
    }

    /// Ends the URLs that have been signed for the viewer with this digest.
    ///
    /// # Errors
    /// Too many viewers are revoked, or the log does not answer.
    pub async fn revoke_viewer(&self, scope: &Scope, viewer: String) -> Result<(), NodeError> {
        let command = LibraryCommand::RevokeViewer { library: scope.library.clone(), viewer };
        self.submit(&command).await.inspect_err(|error| {
            if error.code == ErrorCode::TooMany {
                metrics::counter!("stoa_library_refused_total", "reason" => REFUSAL).increment(1);
            }
        })
    }

    /// The last revocation of the viewer with this digest as this node knows it, or the time 0.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn viewer_revoked_at(
        &self,
        scope: &Scope,
        viewer: String,
    ) -> Result<LogTime, NodeError> {
        let library = scope.library.clone();
        self.context.log.read(move |view| rows::viewer_revoked_at(view, &library, &viewer)).await
    }
}
