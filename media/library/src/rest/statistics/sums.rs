//! The statistics that a query asks for, added up from the rows.

use std::{cmp::Reverse, collections::BTreeMap};

use media_model::unit::{Seconds, Timestamp};
use proto::{error::NodeError, store::View};
use schemars::JsonSchema;
use serde::Serialize;
use state_library::{library as rows, library::Plays};

use super::Query;
use crate::{Library, api::Scope};

/// Rows that one read loads, so that it does not keep a view of them for long.
const READ_MAX: usize = 4_096;
const DAY_MS: u64 = 86_400_000;

/// How much was played.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct PlayStatistics {
    /// Of all days.
    total: PlaySums,
    /// Each day, oldest first.
    days: Vec<DayPlays>,
    /// Those with the most plays, and then bytes, in all days.
    assets: Vec<AssetPlays>,
}

/// What viewers were sent.
#[derive(Debug, Serialize, JsonSchema)]
struct PlaySums {
    /// Requests for a multivariant playlist, an MPD, or the start of a file with video or audio.
    plays: u64,
    /// Of the segments and files; players load ahead of what they show.
    duration: Seconds,
    /// Of segments, files and images.
    bytes: u64,
}

/// The sums of one day.
#[derive(Debug, Serialize, JsonSchema)]
struct DayPlays {
    /// A date in UTC.
    day: String,
    #[serde(flatten)]
    sums: PlaySums,
}

/// The sums of one asset.
#[derive(Debug, Serialize, JsonSchema)]
struct AssetPlays {
    /// Its id.
    asset: String,
    /// Absent once it is deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(flatten)]
    sums: PlaySums,
}

impl From<Plays> for PlaySums {
    fn from(Plays { count, duration_ms, bytes }: Plays) -> Self {
        Self { plays: count, duration: Seconds(duration_ms as f64 / 1_000.0), bytes }
    }
}

impl Library {
    /// With all that this node has sent, and what the others have reported.
    pub(super) async fn statistics(
        &self,
        scope: &Scope,
        query: Query,
    ) -> Result<PlayStatistics, NodeError> {
        // What cannot be reported now is in a later answer.
        let _ = self.reporter.report().await;
        let (library, Query { days, asset, .. }) = (scope.library.clone(), query.clone());
        let each_day = move |view: &dyn View| -> Vec<(u32, Plays)> {
            days.map(|day| (day, rows::plays(view, day, &library, asset.as_deref()))).collect()
        };
        let (days, mut total) = (self.read(each_day).await?, Plays::default());
        days.iter().for_each(|(_, plays)| total += *plays);
        let played = match query.asset {
            Some(asset) if total != Plays::default() => BTreeMap::from([(asset, total)]),
            None if query.limit > 0 => self.plays_by_asset(scope, &days).await?,
            Some(_) | None => BTreeMap::new(),
        };
        let day = |(day, plays): (u32, Plays)| DayPlays { day: date(day), sums: plays.into() };
        Ok(PlayStatistics {
            total: total.into(),
            days: days.into_iter().map(day).collect(),
            assets: self.most_played(played, query.limit).await?,
        })
    }

    async fn plays_by_asset(
        &self,
        scope: &Scope,
        days: &[(u32, Plays)],
    ) -> Result<BTreeMap<String, Plays>, NodeError> {
        let mut sums = BTreeMap::<String, Plays>::new();
        for &(day, _) in days.iter().filter(|(_, plays)| *plays != Plays::default()) {
            let mut next = Some(String::new());
            while let Some(after) = next {
                let library = scope.library.clone();
                let page = move |view: &dyn View| {
                    rows::played_assets(view, day, &library, &after, READ_MAX)
                };
                let page = self.context.log.read(page).await?;
                next = page.get(READ_MAX - 1).map(|last| last.asset.clone());
                page.into_iter().for_each(|row| *sums.entry(row.asset).or_default() += row.plays);
            }
        }
        Ok(sums)
    }

    async fn most_played(
        &self,
        played: BTreeMap<String, Plays>,
        limit: usize,
    ) -> Result<Vec<AssetPlays>, NodeError> {
        let rank = move |view: &dyn View| {
            let mut played = Vec::from_iter(played);
            played.sort_by_key(|(_, plays)| Reverse((plays.count, plays.bytes)));
            let named = |(asset, plays): (String, Plays)| {
                let name = rows::asset(view, &asset).map(|row| row.spec.details.name);
                AssetPlays { asset, name, sums: plays.into() }
            };
            played.into_iter().take(limit).map(named).collect()
        };
        self.context.log.read(rank).await
    }
}

fn date(day: u32) -> String {
    let time = Timestamp(u64::from(day) * DAY_MS).to_string();
    time.split('T').next().unwrap_or_default().to_owned()
}
