//! Search in what is said, which is in the subtitles that viewers get.
//!
//! Subtitles are blobs, and too large to keep in memory. So a search reads those of each candidate,
//! in the order asked for, until its page is full or its time is up. It leaves each asset's
//! *vocabulary* in the index, by which later searches pass over assets that lack one of their
//! words. Any change of an asset drops its vocabulary. An answer never depends on what is kept.
//!
//! Codemap: `transcript` the search in one track.

mod transcript;

use std::{collections::BTreeSet, sync::Arc};

use futures_util::{StreamExt as _, stream};
use media_model::{
    asset::{Asset, AssetSource},
    subtitles::CueList,
    unit::Seconds,
};
use platform_runtime::spawn;
use proto::{
    egress::model::is_off_air,
    error::{ErrorCode, NodeError},
};
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) use self::transcript::Phrases;
use self::transcript::Transcript;
use crate::{
    AssetRecord, Library,
    api::Scope,
    search::{Candidates, Cursor, Search, Term, count_refusals},
    service::TRANSCRIPT_SEARCHES_MAX,
};

/// After this time a search answers with what it has, and with a cursor.
const SEARCH_MS_MAX: u64 = 2_000;
/// The assets that one scan of the index selects.
const CANDIDATES_MAX: usize = 1_024;
/// The assets whose subtitles one search reads at once.
const READS_MAX: usize = 4;

/// A search in transcripts.
pub(crate) struct TranscriptSearch {
    /// The assets to look at, their order, and the size of the page.
    pub(crate) assets: Search,
    pub(crate) phrases: Phrases,
    /// Most hits that are shown of one asset.
    pub(crate) hits_max: usize,
    /// Whether the caller may play assets that are unpublished, held or blocked.
    pub(crate) opens_withheld: bool,
    /// Whether the caller may play those for which [`is_for_admins`] holds.
    pub(crate) opens_calls: bool,
}

/// A page of the assets in which something is said.
#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct TranscriptResults {
    /// In the order asked for.
    results: Vec<TranscriptResult>,
    /// The assets whose subtitles could not be read, and why.
    warnings: Vec<String>,
    /// The `after` of the next page, unless all assets were searched. A page may be short or
    /// empty, and still have one.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// An asset in which the words are said.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct TranscriptResult {
    /// As `GET /v1/assets/{id}` has it.
    asset: Asset,
    /// The first ones, by their starts.
    hits: Vec<TranscriptHit>,
    /// The number of all its hits.
    hit_count: usize,
}

/// One cue with the words, or two that have them together.
#[derive(Serialize, JsonSchema)]
struct TranscriptHit {
    /// The player's `start`.
    start: Seconds,
    /// When its last cue ends.
    end: Seconds,
    /// Plain text, of up to 1000 characters.
    text: String,
    /// Of the subtitles, as a BCP 47 tag.
    language: String,
}

/// Whether, of the operators, only admins may listen to an asset: it is a recorded call, or a task
/// may have been given one. The stream of a private call can also be recorded like any other.
#[must_use]
pub(crate) fn is_for_admins(asset: &Asset) -> bool {
    matches!(asset.source, AssetSource::Call | AssetSource::Task)
        || asset.stream.as_deref().is_some_and(is_off_air)
}

impl TranscriptSearch {
    /// A transcript shows no more than playing would.
    fn may_read(&self, asset: &Asset) -> bool {
        let is_for_viewers = asset.is_published() && !asset.is_withheld();
        (self.opens_withheld || is_for_viewers) && (self.opens_calls || !is_for_admins(asset))
    }
}

impl Library {
    /// A page of the caller's assets in which the words are said, after a linearizable read.
    pub(crate) async fn search_transcripts(
        &self,
        scope: &Scope,
        search: &TranscriptSearch,
    ) -> Result<TranscriptResults, NodeError> {
        let _place = self.transcript_searches.try_acquire().map_err(|_| {
            count_refusals("transcript_searches");
            let message =
                format!("the node runs {TRANSCRIPT_SEARCHES_MAX} searches in transcripts already");
            NodeError::new(ErrorCode::NodeOverloaded, message)
        })?;
        let until_ms = self.context.log.log_time().0 + SEARCH_MS_MAX;

        let mut assets = search.assets.clone();
        assets.limit = CANDIDATES_MAX;
        assets.clauses.extend(search.phrases.words().map(|word| vec![Term::MaySay(word.into())]));

        let mut page = TranscriptResults::default();
        loop {
            let Candidates { cursors, has_more } = self.candidates(scope, &assets).await?;
            let mut left = cursors.len();
            let read = |cursor: Cursor| async move {
                let found = self.search_asset(cursor.asset(), search).await;
                (cursor, found)
            };

            let mut reads = stream::iter(cursors).map(read).buffered(READS_MAX);
            while let Some((cursor, found)) = reads.next().await {
                match found {
                    Ok(result) => page.results.extend(result),
                    Err(error) if error.code == ErrorCode::AssetNotFound => {}
                    Err(error) => {
                        page.warnings.push(format!("{}: {}", cursor.asset(), error.message));
                    }
                }

                left -= 1;
                let is_full = page.results.len() + page.warnings.len() >= search.assets.limit;
                if is_full || self.context.log.log_time().0 >= until_ms {
                    page.next = (left > 0 || has_more).then(|| cursor.write());
                    return Ok(page);
                }
                assets.after = Some(cursor);
            }
            if !has_more {
                return Ok(page);
            }
        }
    }

    async fn candidates(&self, scope: &Scope, search: &Search) -> Result<Candidates, NodeError> {
        let now = self.context.log.log_time();
        loop {
            let mut index = Arc::clone(&self.index).lock_owned().await;
            let library = scope.library.clone();
            let search = search.clone();
            let found = self.read(move |view| {
                index.follow(view).then(|| index.candidates(view, &library, &search, now))
            });
            if let Some(found) = found.await? {
                return found;
            }
        }
    }

    async fn search_asset(
        &self,
        id: &str,
        search: &TranscriptSearch,
    ) -> Result<Option<TranscriptResult>, NodeError> {
        let record = self.record(id).await?;
        if !search.may_read(&record.asset) {
            return Ok(None);
        }

        let mut found = Found::default();
        for (language, blob, bytes) in searched_tracks(&record) {
            let webvtt = self.blobs.read(blob, 0..bytes).await?;
            let language = language.to_owned();
            let phrases = search.phrases.clone();
            let searched = spawn::blocking(move || found.add(&webvtt, &language, &phrases));
            found = searched.await.map_err(|_| ErrorCode::Internal)??;
        }

        let Found { mut hits, vocabulary } = found;
        let vocabulary = Vec::from_iter(vocabulary).join(" ");
        self.index.lock().await.keep_vocabulary(id, record.asset.version, vocabulary);

        // A name is the same in every language. The sort is stable, so the first track's hit stays.
        hits.sort_by_key(|hit| hit.start.duration());
        hits.dedup_by_key(|hit| hit.start.duration());
        let hit_count = hits.len();
        hits.truncate(search.hits_max);
        Ok((hit_count > 0).then_some(TranscriptResult { asset: record.asset, hits, hit_count }))
    }
}

/// What the tracks of one asset have.
#[derive(Default)]
struct Found {
    hits: Vec<TranscriptHit>,
    vocabulary: BTreeSet<String>,
}

impl Found {
    fn add(mut self, webvtt: &[u8], language: &str, phrases: &Phrases) -> Result<Self, NodeError> {
        let cues = CueList::read(&String::from_utf8_lossy(webvtt)).map_err(|error| {
            NodeError::new(ErrorCode::Internal, format_args!("subtitles in {language}: {error}"))
        })?;
        let transcript = Transcript::new(&cues);
        let words: BTreeSet<&str> = transcript.words().collect();
        self.vocabulary.extend(words.into_iter().map(String::from));

        let seconds = |ms: u64| Seconds(ms as f64 / 1_000.0);
        self.hits.extend(transcript.matches(phrases).into_iter().map(|found| TranscriptHit {
            start: seconds(found.time_ms.start),
            end: seconds(found.time_ms.end),
            text: found.text,
            language: language.to_owned(),
        }));
        Ok(self)
    }
}

/// The language, blob and size of the subtitles that viewers get; the chosen ones first.
fn searched_tracks(record: &AssetRecord) -> Vec<(&str, &str, u64)> {
    let chosen = record.chosen_subtitles().map(|stored| &stored.file.id);
    let mut tracks = record.offered_subtitles();
    tracks.sort_by_key(|stored| Some(&stored.file.id) != chosen);

    let tracks = tracks.into_iter();
    tracks.map(|stored| (stored.file.track_language(), &*stored.blob, stored.file.bytes)).collect()
}

#[cfg(test)]
mod tests {
    use super::{Asset, AssetSource, is_for_admins};

    #[test]
    fn a_private_call_is_for_admins_also_when_its_stream_was_recorded() {
        let recording = |stream: &str| Asset {
            source: AssetSource::Live,
            stream: Some(stream.into()),
            ..Asset::default()
        };
        let streams = ["stoa.rec.board-1", "stoa.rec.board-1-watermarked", "show"];
        assert_eq!(streams.map(|stream| is_for_admins(&recording(stream))), [true, true, false]);
    }
}
