//! The routes that read and edit the library.
//!
//! Codemap: `assets`; `files` also covers and the played version; `tracks` subtitles and chapters;
//! `staged` their uploads; `publication`; `review`; `categories`; `events`; `statistics`; `embed`
//! the player's page; `conditional` entity tags and merge patches;
//! `transcripts` search in what is said.

mod assets;
mod categories;
mod conditional;
mod embed;
mod events;
mod files;
mod publication;
mod review;
mod staged;
mod statistics;
mod tracks;
mod transcripts;

pub use self::{
    files::{COVER_BYTES_MAX, check_cover},
    staged::StagedFile,
};
use crate::{Library, api::Endpoints};

impl Library {
    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        [files::endpoints(), categories::endpoints(), events::endpoints(), embed::endpoints()]
            .into_iter()
            .fold(assets::endpoints().merge(statistics::endpoints()), Endpoints::merge)
            .merge(publication::endpoints())
            .merge(review::endpoints())
            .merge(tracks::endpoints())
            .merge(transcripts::endpoints())
            .with_state(self.clone())
    }
}
