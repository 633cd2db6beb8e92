//! `/v1/library/transcripts`: search in what is said.

use axum::{Json, extract::State};
use cluster_http::rest::query_of;
use proto::error::ErrorCode;

use crate::{
    Library, Search, Term,
    api::{ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, Right, invalid},
    spoken::{Phrases, TranscriptResults, TranscriptSearch},
};

const HITS_DEFAULT: usize = 5;
/// Most hits that an answer has of one asset.
const HITS_MAX: usize = 200;

/// Its own three, and then those that select and order assets as in `GET /v1/assets`.
const PARAMETERS: &[&str] = &[
    "query", "asset", "hits", "tag", "category", "review", "source", "stream", "day", "from", "to",
    "sort", "after", "limit",
];

const SEARCH: Endpoint<LibraryCaller> = Endpoint::get(
    "/v1/library/transcripts",
    LibraryCaller::READ,
    "Finds where the words of `query` are said, in the subtitles that viewers get. Words in quotes \
     are a phrase. `asset` searches one asset, and `hits` is the most that are shown of each: 5 by \
     default, and up to 200. Unpublished, held and blocked assets need library: write.",
)
.names_in_token()
.query(PARAMETERS)
.errors(&[ErrorCode::CategoryNotFound, ErrorCode::NodeOverloaded]);

pub(super) fn endpoints() -> Endpoints<Library> {
    Endpoints::default().serve(SEARCH, search)
}

async fn search(
    State(library): State<Library>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<TranscriptResults>, Error> {
    let parameters = query_of(request.parts.uri.query(), PARAMETERS)?;
    let mut query = String::new();
    let mut ids = Vec::new();
    let mut hits_max = HITS_DEFAULT;
    let mut filters = Vec::new();
    for (name, value) in parameters.iter().filter(|(_, value)| !value.trim().is_empty()) {
        match &**name {
            "query" => query = format!("{query} {value}"),
            "asset" => ids.push(Term::Id(value.trim().into())),
            "hits" => hits_max = checked_hits(value)?,
            name => filters.push((name, &**value)),
        }
    }

    let mut assets = Search::read(filters).map_err(invalid)?;
    assets.require_any(ids).map_err(|error| invalid(error.within("asset")))?;
    let search = TranscriptSearch {
        assets,
        phrases: Phrases::read(&query).map_err(invalid)?,
        hits_max,
        opens_withheld: request.caller.require(Right::Write).is_ok(),
        opens_calls: !request.is_of_lower_role(),
    };
    Ok(Json(library.search_transcripts(request.caller.scope(), &search).await?))
}

fn checked_hits(text: &str) -> Result<usize, Error> {
    let hits = text.trim().parse().ok().filter(|hits| (1..=HITS_MAX).contains(hits));
    hits.ok_or_else(|| Error::field("hits", format_args!("give a number from 1 to {HITS_MAX}")))
}
