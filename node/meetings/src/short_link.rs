//! The code of a short link as a request brings it, and the limits on guessing one.

use std::net::IpAddr;

use axum::Json;
use cluster_http::{Error, rate_limit::network_of};
use proto::error::ErrorCode;
use schemars::JsonSchema;
use serde::Deserialize;
use state_calls::owned_rooms::LinkCode;
use tokio::time::Instant;

use crate::{Meetings, entry, viewing};

/// The wrong codes that one address may try in a minute, on each node. A class may share it.
const MISSES_PER_MINUTE_MAX: u32 = 60;
/// All codes that one address may try in a second.
const OPENINGS_PER_SECOND_MAX: u32 = 100;

/// A short link.
#[derive(Deserialize, JsonSchema)]
pub(crate) struct ShortLink {
    /// Its ten letters, in any case, with or without dashes and spaces.
    code: String,
    /// Set it where nobody has pressed the link, as for a card in a chat. Previews have limits of
    /// their own, so that dead links in a class's chat cannot keep the class out of its lesson.
    #[serde(default)]
    preview: bool,
}

impl ShortLink {
    /// Runs an `attempt` at the code, within the limits that an address has for all short links.
    pub(crate) async fn open<T, F: Future<Output = Result<T, Error>>>(
        self,
        meetings: &Meetings,
        address: IpAddr,
        attempt: impl FnOnce(LinkCode) -> F,
    ) -> Result<Json<T>, Error> {
        let purpose = if self.preview { "previews" } else { "openings" };
        let allowance = format!("{purpose} {}", network_of(address));
        let misses = format!("missed {allowance}");
        meetings.guesses.second(Instant::now(), allowance, OPENINGS_PER_SECOND_MAX)?;

        let cause = "ten letters such as abc-defg-hjk are expected, without i, l and o";
        let code = LinkCode::parse(&self.code).ok_or_else(|| Error::field("code", cause))?;

        let is_miss: fn(&Error) -> bool = |error| error.code() == ErrorCode::NotFound;
        let opened =
            meetings.guesses.count_failure(misses, MISSES_PER_MINUTE_MAX, is_miss, attempt(code));
        opened.await.map(Json).inspect_err(|error| {
            if is_miss(error) {
                metrics::counter!("stoa_short_link_misses_total").increment(1);
            }
        })
    }
}

impl Meetings {
    /// The title behind a path such as `/m/CODE`, if the link would open. This counts as a preview,
    /// because a title tells that a code is right.
    pub(crate) async fn title_of_short_link(&self, path: &str, address: IpAddr) -> Option<String> {
        let (folder, code) =
            path.rsplit_once('/').filter(|(folder, _)| ["/m", "/r", "/s"].contains(folder))?;
        let meetings = self;
        let attempt = |code| async move {
            Ok(match folder {
                "/m" => entry::exchange(meetings, code, "").await?.title,
                "/s" => viewing::stream_of(meetings, code).await?.title,
                _ => viewing::recording_of(meetings, code, None).await?.title,
            })
        };
        let link = ShortLink { code: code.to_owned(), preview: true };
        link.open(meetings, address, attempt).await.ok().map(|Json(title)| title)
    }
}
