//! The recordings of owned streams. They have no rows of their own: each is an asset that the
//! library has made of the stream's name. An encoder that is away for more than 30 s begins
//! another.

use std::ops::RangeInclusive;

use cluster_http::Error;
use media_library::{AssetRecord, Change, Search, Term, api::invalid};
use media_model::{asset::AssetSource, unit::Timestamp};
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
};

use crate::{Meetings, recordings::duration_s};

/// The newest recordings among which the successor of a deleted one is looked for.
const NEWER_MAX: usize = 200;
/// The longest that an encoder is taken to be away within one recording, all pauses together.
const PAUSES_S_MAX: u64 = 60 * 60;

impl Meetings {
    /// At most `limit` recordings of some streams of one account, which the library got before a
    /// time, the newest first.
    pub(crate) async fn recordings_of_streams(
        &self,
        streams: &[StreamName],
        before: Option<Timestamp>,
        limit: usize,
    ) -> Result<Vec<AssetRecord>, Error> {
        let Some(first) = streams.first() else { return Ok(Vec::new()) };
        let last = before.map(|Timestamp(ms)| Timestamp(ms.saturating_sub(1)).to_string());
        let mut search = Search::read(last.as_deref().map(|last| ("to", last))).map_err(invalid)?;
        let names = streams.iter().map(|stream| Term::Stream(stream.to_string())).collect();
        search.require_any(names).map_err(invalid)?;
        search.require_any(vec![Term::Source(AssetSource::Live)]).map_err(invalid)?;
        search.set_page(0, limit).map_err(invalid)?;

        let scope = self.context.scope_of_stream(first.as_str(), "");
        let mut records = Vec::new();
        for asset in self.library.search(&scope, search).await?.assets {
            records.extend(self.record_of(&asset.id).await?);
        }
        Ok(records)
    }

    /// An asset with its files, unless it is gone.
    pub(crate) async fn record_of(&self, asset: &str) -> Result<Option<AssetRecord>, Error> {
        match self.library.record(asset).await {
            Ok(record) => Ok(Some(record)),
            Err(error) if error.code == ErrorCode::AssetNotFound => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Deletes a recording with the files that it was made of, which viewers could still rewind to.
    pub(crate) async fn delete_stream_recording(&self, record: AssetRecord) -> Result<(), Error> {
        if let (Some(stream), Some(first)) = (&record.asset.stream, first_file_at(&record)) {
            // No row says which files it had: they are those up to the stream's next recording.
            let all =
                self.recordings_of_streams(&[stream.as_str().into()], None, NEWER_MAX).await?;
            let next = all.iter().filter_map(first_file_at).filter(|other| *other > first).min();
            let before_next_s = next.map_or(u64::MAX, |next| (next.0 / 1_000).saturating_sub(1));

            let first_s = first.0 / 1_000;
            let last_s = before_next_s.min(first_s + duration_s(&record.asset) + PAUSES_S_MAX);
            self.delete_files(stream, first_s..=last_s).await?;
        }
        self.library.commit(vec![Change::Delete { asset: record.asset.id }]).await?;
        Ok(())
    }

    /// Deletes the files of a stream that began in a span of seconds since 1970.
    pub(crate) async fn delete_files(
        &self,
        stream: &str,
        began_s: RangeInclusive<u64>,
    ) -> Result<(), Error> {
        let deleted = self.files.delete_of_stream(stream, began_s).await;
        deleted.map_err(|error| NodeError::new(ErrorCode::StorageUnavailable, error).into())
    }
}

/// When the recording of a stream began. Its asset is made only when its first file is finished.
pub(crate) fn began_at(record: &AssetRecord) -> Timestamp {
    first_file_at(record).unwrap_or(record.asset.created_at)
}

/// The library notes it as the asset's context. A clip was not made of whole files, and has none.
fn first_file_at(record: &AssetRecord) -> Option<Timestamp> {
    record.asset.context.parse().ok()
}
