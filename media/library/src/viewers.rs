//! What ends viewers' playback URLs from outside the asset: the revocation of the viewer whom they
//! name, and the ban of the stream that was recorded.

use std::collections::BTreeSet;

use media_model::asset::{Asset, AssetSource};
use proto::{
    error::{ErrorCode, NodeError},
    store::View,
    time::LogTime,
};
use state_library::library::{self as rows, LibraryCommand};

use crate::{Library, api::Scope};

/// The reason in `stoa_library_refused_total`.
const REFUSAL: &str = "revocations";

impl Library {
    /// Sets what says whether a stream's ban covers its recordings. Only the first call counts.
    pub fn follow_stream_bans(&self, is_banned: fn(&dyn View, &str) -> bool) {
        self.is_stream_banned.get_or_init(|| is_banned);
    }

    /// Refuses a viewer a recording or a clip of a banned stream, and what tasks have made of it.
    ///
    /// # Errors
    /// `AssetWithheld`, or the log cannot be read.
    pub async fn check_stream_ban(&self, asset: &Asset) -> Result<(), NodeError> {
        let Some(&is_banned) = self.is_stream_banned.get() else { return Ok(()) };
        if asset.stream.is_none()
            && matches!(asset.source, AssetSource::Upload | AssetSource::Fetch)
        {
            return Ok(());
        }

        let id = asset.id.clone();
        let recorded = asset.stream.clone();
        let is_covered = self.context.log.read(move |view| {
            streams_of(view, &id, recorded).iter().any(|stream| is_banned(view, stream))
        });
        if is_covered.await? {
            let cause = "the asset's stream has a ban that covers its recordings";
            return Err(NodeError::new(ErrorCode::AssetWithheld, cause));
        }
        Ok(())
    }

    /// The live streams whose bans cover an asset, and so what a task makes of it.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn streams_shown_by(&self, asset: &Asset) -> Result<BTreeSet<String>, NodeError> {
        let id = asset.id.clone();
        let recorded = asset.stream.clone();
        self.context.log.read(move |view| streams_of(view, &id, recorded)).await
    }

    /// Ends the URLs that have been signed for the viewer with this digest.
    ///
    /// # Errors
    /// Too many viewers are revoked, or the log does not answer.
    pub(crate) async fn revoke_viewer(
        &self,
        scope: &Scope,
        viewer: String,
    ) -> Result<(), NodeError> {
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
    pub(crate) async fn viewer_revoked_at(
        &self,
        scope: &Scope,
        viewer: String,
    ) -> Result<LogTime, NodeError> {
        let library = scope.library.clone();
        self.context.log.read(move |view| rows::viewer_revoked_at(view, &library, &viewer)).await
    }
}

fn streams_of(view: &dyn View, asset: &str, recorded: Option<String>) -> BTreeSet<String> {
    let mut streams = rows::shown_streams(view, asset);
    streams.extend(recorded);
    streams
}
