//! Rows in the API's types.

use std::collections::BTreeSet;

use media_model::{
    asset::{Asset, AssetFile, AssetSource, AssetState, FileRole},
    encryption::Encryption,
    sources,
    step::Watermark,
    timeline::Timeline,
    track,
};
use platform_auth::secret::{Secret, Secrets};
use proto::error::{ErrorCode, NodeError};
use serde::{Deserialize, Serialize};
use state_library::library as rows;

use crate::{
    api::Scope,
    versions::{self, Offer},
};

/// The purpose for which an asset's encryption is sealed.
pub(crate) const ENCRYPTION_SEAL: &str = "asset encryption";
/// The same for its watermarks, whose URLs may hold tickets.
pub(crate) const WATERMARKS_SEAL: &str = "asset watermarks";

/// An asset with everything that belongs to it.
#[derive(Clone, Debug)]
pub struct AssetRecord {
    /// As callers see it.
    pub asset: Asset,
    /// Who created it.
    pub scope: Scope,
    /// Oldest first.
    pub files: Vec<StoredFile>,
    /// How its playback is encrypted, with the secrets.
    pub encryption: Option<Encryption>,
    /// The secret that opened `encryption`. Content keys are derived from it, so that segments in
    /// caches still play after the library's secret has changed.
    pub content_secret: Option<Secret>,
    /// What its publication waits for, beside the tasks that protect it.
    pub publish_when: rows::PublishWhen,
    /// The ids of the files that are not part of its published version.
    superseded: BTreeSet<String>,
    /// Sealed, because only steps need them.
    watermarks: Option<Vec<u8>>,
}

/// What steps have drawn on the version of an asset that viewers get.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DrawnWatermarks {
    /// On its renditions, beyond the watermarks of their input.
    pub renditions: Vec<Watermark>,
    /// On its played transcode, by a step that named none and inherited them.
    pub played: Vec<Watermark>,
    /// Whether its original was cut from a watermarked file. No step can draw those again.
    #[serde(default)]
    pub in_original: bool,
}

/// A file, and where its bytes are.
#[derive(Clone, Debug)]
pub struct StoredFile {
    /// Its asset's id.
    pub asset: String,
    /// As callers see it.
    pub file: AssetFile,
    /// Its blob's id.
    pub blob: String,
}

impl AssetRecord {
    /// Its files of a role, oldest first.
    pub fn files_of(&self, role: FileRole) -> impl Iterator<Item = &StoredFile> {
        self.files.iter().filter(move |stored| stored.file.role == role)
    }

    /// Its originals in the order in which they play. A piece of a recording may be stored after
    /// those that follow it.
    pub fn originals(&self) -> impl Iterator<Item = &StoredFile> {
        let mut pieces: Vec<_> = self.files_of(FileRole::Original).collect();
        pieces.sort_by_key(|piece| piece.file.at.unwrap_or_default().duration());
        pieces.into_iter()
    }

    /// Its files as callers see them, oldest first.
    #[must_use]
    pub fn descriptions(&self) -> Vec<&AssetFile> {
        self.files.iter().map(|stored| &stored.file).collect()
    }

    /// Its file of an id.
    #[must_use]
    pub fn file(&self, id: &str) -> Option<&StoredFile> {
        self.files.iter().find(|stored| stored.file.id == id)
    }

    /// Whose times one of its files has.
    #[must_use]
    pub fn timeline_of(&self, stored: &StoredFile) -> Timeline {
        Timeline::of(&stored.file, &self.descriptions(), self.asset.info.as_ref())
    }

    /// The subtitles that viewers get, one for each language, oldest first.
    #[must_use]
    pub fn offered_subtitles(&self) -> Vec<&StoredFile> {
        let offered = track::offered_subtitles(&self.descriptions());
        offered.into_iter().filter_map(|file| self.file(&file.id)).collect()
    }

    /// The dubs that viewers get, one for each language, oldest first.
    #[must_use]
    pub fn offered_audio(&self) -> Vec<&StoredFile> {
        let mut files = self.descriptions();
        files.retain(|file| !self.hides(file));
        track::offered_audio(&files).into_iter().filter_map(|file| self.file(&file.id)).collect()
    }

    /// The subtitles that steps read.
    #[must_use]
    pub fn chosen_subtitles(&self) -> Option<&StoredFile> {
        self.file(&track::chosen_subtitles(&self.descriptions())?.id)
    }

    /// The chapters that viewers get.
    #[must_use]
    pub fn chosen_chapters(&self) -> Option<&StoredFile> {
        self.file(&track::chosen_chapters(&self.descriptions())?.id)
    }

    /// The transcode that viewers and steps get in place of its original.
    #[must_use]
    pub fn played_version(&self) -> Option<&StoredFile> {
        // It supersedes at least the original, so most assets need no search.
        if self.superseded.is_empty() {
            return None;
        }
        self.file(&versions::played(&self.descriptions())?.id)
    }

    /// The image that stands for it: its cover, or else one of its played version.
    #[must_use]
    pub(crate) fn shown_cover(&self) -> Option<&StoredFile> {
        let cover = self.file(self.asset.cover.as_deref()?)?;
        let images = self.files_of(FileRole::Cover).chain(self.files_of(FileRole::Snapshot));
        let images = images.filter(|image| !image.file.has_own_timeline());
        [cover].into_iter().chain(images).find(|image| !self.is_superseded(image))
    }

    /// Whether viewers get a processed version of its video in place of the original.
    #[must_use]
    pub fn hides_original(&self) -> bool {
        !self.superseded.is_empty()
    }

    /// The largest video among the renditions that viewers get.
    #[must_use]
    pub fn largest_rendition(&self) -> Option<&StoredFile> {
        let streamed = self.files_of(FileRole::Rendition);
        let streamed = streamed.filter(|it| !self.is_superseded(it) && !it.file.has_own_timeline());
        let videos = streamed.filter_map(|it| Some((it, it.file.info.as_ref()?.video.first()?)));
        Some(videos.max_by_key(|(_, video)| video.height)?.0)
    }

    /// What was drawn on the version that viewers get. None if it was sealed with a retired secret.
    #[must_use]
    pub fn watermarks(&self, secrets: &Secrets) -> DrawnWatermarks {
        let mut drawn = self.stored_watermarks(secrets);

        let streamed = versions::streamed_version(&self.descriptions());
        if !streamed.is_some_and(|it| it.role == FileRole::Rendition && it.watermarked) {
            drawn.renditions.clear();
        }
        if !self.played_version().is_some_and(|it| it.file.watermarked) {
            drawn.played.clear();
        }
        drawn
    }

    /// The watermarks that a cut has inherited, while it waits for renditions with them.
    #[must_use]
    pub fn inherited_watermarks(&self, secrets: &Secrets) -> Vec<Watermark> {
        let waits = self.asset.source == AssetSource::Task
            && (self.asset.state != AssetState::Ready || !self.asset.is_published())
            && !self.hides_original();
        if waits { self.stored_watermarks(secrets).renditions } else { Vec::new() }
    }

    fn stored_watermarks(&self, secrets: &Secrets) -> DrawnWatermarks {
        let json = self.watermarks.as_ref().and_then(|it| secrets.open(WATERMARKS_SEAL, it));
        json.and_then(|json| serde_json::from_slice(&json).ok()).unwrap_or_default()
    }

    /// Refuses to put these of its `files` on air, unless its own viewers may see them.
    ///
    /// # Errors
    /// The asset is held, blocked or unpublished, or a file lacks the marks of its renditions.
    pub fn check_broadcast(&self, files: &[&StoredFile]) -> Result<(), NodeError> {
        let cause = if self.asset.is_withheld() {
            return Err(ErrorCode::AssetWithheld.into());
        } else if !self.asset.is_published() {
            "the asset is not published; wait for asset_published"
        } else if files.iter().any(|file| self.is_superseded(file)) {
            "only the asset's renditions have its marks; run a transcode with play"
        } else {
            return Ok(());
        };
        Err(NodeError::new(ErrorCode::MalformedRequest, cause))
    }

    /// How viewers get a file, once the asset is published.
    #[must_use]
    pub fn offer(&self, stored: &StoredFile) -> Offer {
        if self.is_superseded(stored) || versions::has_lasting_metadata(&stored.file, &self.asset) {
            return Offer::Hidden;
        }
        Offer::of(stored.file.role, self.encryption.is_some())
    }

    /// Whether a file is outside the published version, because it may show what that hides.
    #[must_use]
    pub fn is_superseded(&self, stored: &StoredFile) -> bool {
        self.hides(&stored.file)
    }

    fn hides(&self, file: &AssetFile) -> bool {
        self.superseded.contains(&file.id) || versions::dubs_replaced_video(file)
    }

    /// An asset whose encryption cannot be opened is an error, so that it never plays in the clear.
    pub(crate) fn read(
        row: rows::Asset,
        files: Vec<rows::File>,
        secrets: &Secrets,
    ) -> Result<Self, NodeError> {
        let Some(sealed) = &row.encryption else { return Self::without_encryption(row, files) };
        let open = |secret: &Secret| Some((secret.clone(), secret.open(ENCRYPTION_SEAL, sealed)?));
        let (secret, json) = secrets.all().find_map(open).ok_or_else(|| {
            let message = "the asset's encryption was sealed with another library.secret";
            NodeError::new(ErrorCode::Internal, message)
        })?;

        Ok(Self {
            encryption: Some(serde_json::from_slice(&json).map_err(unreadable)?),
            content_secret: Some(secret),
            ..Self::without_encryption(row, files)?
        })
    }

    /// For editing and deleting, which must work whatever the secret is.
    pub(crate) fn without_encryption(
        row: rows::Asset,
        files: Vec<rows::File>,
    ) -> Result<Self, NodeError> {
        let mut record = Self {
            asset: asset(&row)?,
            scope: Scope { library: row.spec.library, key: row.spec.key },
            files: files.into_iter().map(StoredFile::read).collect::<Result<_, _>>()?,
            encryption: None,
            content_secret: None,
            publish_when: row.publication.when,
            superseded: BTreeSet::new(),
            watermarks: row.publication.watermarks,
        };
        record.superseded = versions::unpublished(&record.descriptions());

        let outdated = sources::outdated(&record.descriptions());
        for StoredFile { file, .. } in &mut record.files {
            file.outdated = outdated.contains(&file.id);
        }
        Ok(record)
    }
}

impl StoredFile {
    pub(crate) fn read(row: rows::File) -> Result<Self, NodeError> {
        let mut file: AssetFile = serde_json::from_str(&row.spec.json).map_err(unreadable)?;
        file.created_at = row.created_at.into();
        let is_listed = file.is_track() || file.role == FileRole::Audio;
        file.origin = is_listed.then(|| file.track_origin());
        if let Some(probe) = row.probe {
            file.info = Some(serde_json::from_str(&probe.info).map_err(unreadable)?);
            file.playable = probe.is_playable;
        }
        Ok(Self { asset: row.asset, file, blob: row.spec.blob })
    }
}

pub(crate) fn asset(row: &rows::Asset) -> Result<Asset, NodeError> {
    serde_json::from_value(row.to_json()).map_err(unreadable)
}

pub(crate) fn unreadable(error: serde_json::Error) -> NodeError {
    NodeError::new(ErrorCode::Internal, format_args!("a row of the library is unreadable: {error}"))
}

#[cfg(test)]
mod tests {
    use super::{
        Asset, AssetFile, AssetRecord, BTreeSet, FileRole, Offer, Scope, StoredFile, rows,
    };

    #[test]
    fn viewers_get_no_dub_with_the_sound_of_a_replaced_video() {
        let dub = |language: &str, sources: &[&str]| {
            let file = AssetFile {
                id: language.into(),
                role: FileRole::Audio,
                language: language.into(),
                sources: sources.iter().map(|id| (*id).to_owned()).collect(),
                ..AssetFile::default()
            };
            StoredFile { asset: "AS".into(), file, blob: String::new() }
        };
        let record = AssetRecord {
            asset: Asset::default(),
            scope: Scope { library: String::new(), key: String::new() },
            files: vec![dub("de", &["subtitles", "old video"]), dub("fr", &["subtitles"])],
            encryption: None,
            content_secret: None,
            publish_when: rows::PublishWhen::default(),
            superseded: BTreeSet::new(),
            watermarks: None,
        };

        let offers = Vec::from_iter(record.files.iter().map(|dub| record.offer(dub)));
        assert_eq!(offers, [Offer::Hidden, Offer::Whole]);
        assert_eq!(Vec::from_iter(record.offered_audio().iter().map(|it| &it.file.id)), ["fr"]);
    }
}
