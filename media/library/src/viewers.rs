//! Viewers whom playback URLs name, so that a back end can revoke all URLs of one of them.

use media_api::Scope;
use proto::{
    error::{ErrorCode, NodeError},
    level::Rule,
    time::LogTime,
};
use state_library::library::{self as rows, LibraryCommand};

use crate::Library;

/// The reason in `stoa_library_refused_total`.
const REFUSAL: &str = "revocations";

impl Library {
    /// Ends the URLs that have been signed for the viewer with this digest.
    ///
    /// # Errors
    /// The cluster's level is too low, too many viewers are revoked, or the log does not answer.
    pub async fn revoke_viewer(&self, scope: &Scope, viewer: String) -> Result<(), NodeError> {
        self.context.log.require_rule_for("viewer", Rule::ViewerRevocations)?;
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
