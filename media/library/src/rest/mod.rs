//! The routes that read and edit the library.
//!
//! Codemap: `assets`; `files` also covers and the played version; `tracks` subtitles and chapters;
//! `review`; `categories`; `events`; `statistics`; `embed` the player's page; `conditional` entity
//! tags and merge patches.

mod assets;
mod categories;
mod conditional;
mod embed;
mod events;
mod files;
mod review;
mod statistics;
mod tracks;

use media_api::Endpoints;

use crate::Library;

impl Library {
    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        [files::endpoints(), categories::endpoints(), events::endpoints(), embed::endpoints()]
            .into_iter()
            .fold(assets::endpoints().merge(statistics::endpoints()), Endpoints::merge)
            .merge(review::endpoints())
            .merge(tracks::endpoints())
            .with_state(self.clone())
    }
}
