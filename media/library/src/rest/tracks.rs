//! An asset's subtitles and chapters: listing, uploading, naming and choosing them.

use std::{borrow::Cow, collections::BTreeMap};

use axum::{
    Json,
    body::Bytes,
    extract::State,
    http::{HeaderMap, Uri, header},
};
use cluster_http::rest::query_of;
use media_model::{
    asset::{AssetFile, FileRole},
    language::{language_tag, shortest_tag},
    subtitles::{
        ConvertedTrack, CueList, EncodingHints, SubtitleError, to_chapters, to_subtitles,
        write_chapters,
    },
    timeline::Timeline,
    track::{self, LABEL_CHARS_MAX, TrackMethod, TrackOrigin},
};
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use super::{
    StagedFile,
    assets::change,
    conditional::patch,
    files::{description, new_file, read, removal, unpinning},
};
use crate::{
    AssetRecord, Change, Library, StoredFile,
    api::{
        ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, LibraryJson, PathParameters, Unread,
        Upload,
    },
};

const UPLOAD_BYTES_MAX: usize = 4 << 20;

const LIST: Endpoint<LibraryCaller> = Endpoint::get(
    "/v1/assets/{id}/tracks",
    LibraryCaller::READ,
    "The subtitles, chapters and dubs of an asset, with their origins.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound]);
const EDIT: Endpoint<LibraryCaller> = Endpoint::patch(
    "/v1/assets/{id}/tracks/{file}",
    LibraryCaller::WRITE,
    "Names a track, corrects its language, or pins it as the chosen one.",
)
.names_in_token()
.errors(&[ErrorCode::AssetNotFound, ErrorCode::FileNotFound, ErrorCode::VersionChanged]);
const PUT_SUBTITLES: Endpoint<LibraryCaller> = Endpoint::put(
    "/v1/assets/{id}/subtitles/{language}",
    LibraryCaller::WRITE,
    "Makes the body, WebVTT, SRT, ASS or TTML, the asset's subtitles in a language. The file may \
     have 4 MiB.",
)
.names_in_token()
.query(&["label"])
.errors(&[ErrorCode::AssetNotFound, ErrorCode::VersionChanged]);
const PUT_CHAPTERS: Endpoint<LibraryCaller> = Endpoint::put(
    "/v1/assets/{id}/chapters",
    LibraryCaller::WRITE,
    "Makes the body, a subtitle file or lines such as `1:30 Title`, the asset's chapters.",
)
.names_in_token()
.query(&["label", "language"])
.errors(&[ErrorCode::AssetNotFound, ErrorCode::VersionChanged]);

/// Reads an uploaded file for a video that lasts so many milliseconds.
type Converter = fn(&[u8], EncodingHints<'_>, Option<u64>) -> Result<ConvertedTrack, SubtitleError>;

/// The tracks of an asset.
#[derive(Serialize, JsonSchema)]
struct AssetTrackList {
    /// Oldest first.
    subtitles: Vec<AssetTrack>,
    /// Oldest first.
    chapters: Vec<AssetTrack>,
    /// Its dubs, oldest first.
    audio: Vec<AssetTrack>,
}

/// Subtitles, chapters or a dub of an asset.
#[derive(Serialize, JsonSchema)]
struct AssetTrack {
    /// The id of its file: WebVTT, or the M4A of a dub.
    file: String,
    /// A BCP 47 tag; `und` if it is unknown.
    language: String,
    /// Its name for viewers; empty if it has none.
    label: String,
    /// Who wrote it.
    origin: TrackOrigin,
    /// How a machine made subtitles, or the translation that they correct.
    #[serde(skip_serializing_if = "Option::is_none")]
    method: Option<TrackMethod>,
    /// `own` if it was made for a file with other times than the asset. It is then not offered.
    #[serde(skip_serializing_if = "Option::is_none")]
    timeline: Option<Timeline>,
    /// Whether it has no cue. It is then not offered.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    empty: bool,
    /// The ids of the tracks that it was made from.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sources: Vec<String>,
    /// Whether one of those has been corrected, replaced or deleted since. It is still offered.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    outdated: bool,
    /// Whether viewers get it: one track of chapters, and one of subtitles in each language.
    offered: bool,
    /// Whether it is the one of its kind that counts. Steps read the chosen subtitles.
    chosen: bool,
    /// Whether it is chosen by request, and not by its origin.
    pinned: bool,
}

/// The file of an uploaded track.
#[derive(Serialize)]
struct UploadedTrack {
    #[serde(flatten)]
    file: AssetFile,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
}

/// Generated clients know this answer as an `AssetFile`, so its schema keeps that name.
impl JsonSchema for UploadedTrack {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "UploadedTrack".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = generator.subschema_for::<AssetFile>();
        let warnings = json_schema!({
            "type": "array",
            "items": { "type": "string" },
            "description": "The text of the upload that viewers do not get.",
        });
        schema.insert("properties".into(), json_schema!({ "warnings": warnings }).into());
        schema
    }
}

/// Changes of a track. Absent fields stay.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
struct AssetTrackEdit {
    /// Up to 64 characters; `null` or an empty text removes it.
    label: Option<String>,
    /// A BCP 47 tag.
    language: Option<String>,
    /// Chooses it whatever its origin, and keeps tasks from replacing it.
    pinned: Option<bool>,
    /// `false` confirms that an uploaded or pinned track is still right.
    outdated: Option<bool>,
}

pub(super) fn endpoints() -> Endpoints<Library> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(EDIT, edit)
        .serve(PUT_SUBTITLES, put_subtitles)
        .serve(PUT_CHAPTERS, put_chapters)
}

async fn list(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<LibraryCaller, Unread>,
) -> Result<Json<AssetTrackList>, Error> {
    let record = library.find_to_edit(request.caller.scope(), &id).await?;
    let subtitles = tracks(&record, FileRole::Subtitles);
    let chapters = tracks(&record, FileRole::Chapters);
    Ok(Json(AssetTrackList { subtitles, chapters, audio: tracks(&record, FileRole::Audio) }))
}

fn tracks(record: &AssetRecord, role: FileRole) -> Vec<AssetTrack> {
    let (offered, chosen) = match role {
        FileRole::Subtitles => (record.offered_subtitles(), record.chosen_subtitles()),
        FileRole::Audio => (record.offered_audio(), None),
        _ => (Vec::from_iter(record.chosen_chapters()), record.chosen_chapters()),
    };
    let track = |StoredFile { file, .. }: &StoredFile| AssetTrack {
        file: file.id.clone(),
        language: file.track_language().into(),
        label: file.label.clone(),
        origin: file.track_origin(),
        method: file.method,
        timeline: file.timeline,
        empty: file.empty,
        sources: file.sources.clone(),
        outdated: file.outdated,
        offered: offered.iter().any(|other| other.file.id == file.id),
        chosen: chosen.is_some_and(|other| other.file.id == file.id),
        pinned: file.pinned,
    };
    record.files_of(role).map(track).collect()
}

async fn edit(
    State(library): State<Library>,
    PathParameters((id, file)): PathParameters<(String, String)>,
    request: ApiRequest<LibraryCaller, LibraryJson<AssetTrackEdit>>,
) -> Result<Json<AssetTrack>, Error> {
    let scope = request.caller.scope();
    let AssetTrackEdit { label, language, pinned, outdated } = patch(request.fields.into())?;
    let record = library.find_to_edit(scope, &id).await?;
    let is_listed = |it: &&StoredFile| it.file.is_track() || it.file.role == FileRole::Audio;
    let stored = record.file(&file).filter(is_listed);
    let stored = stored.ok_or(ErrorCode::FileNotFound)?;
    if pinned == Some(true) && !stored.file.can_be_offered() {
        return Err(Error::field("pinned", "the track has no cue, or not the times of the asset"));
    }

    let mut edited = AssetFile { outdated: false, ..stored.file.clone() };
    edited.label = label.as_deref().map_or(Ok(edited.label), checked_label)?;
    edited.language = language.as_deref().map_or(Ok(edited.language), checked_language)?;
    edited.pinned = pinned.unwrap_or(edited.pinned);
    if let Some(outdated) = outdated {
        if outdated || !(edited.pinned || edited.track_origin() == TrackOrigin::Person) {
            let cause = "it can only be false, for an uploaded or pinned track; refresh the others";
            return Err(Error::field("outdated", cause));
        }
        edited.sources.clear();
    }

    let role = edited.role;
    let mut changes = if pinned == Some(true) { unpinning(&record, role) } else { Vec::new() };
    changes.push(description(stored, edited));
    change(&library, &request.parts.headers, &record.asset, changes).await?;

    let record = library.find_to_edit(scope, &id).await?;
    let track = tracks(&record, role).into_iter().find(|track| track.file == file);
    Ok(Json(track.ok_or(ErrorCode::FileNotFound)?))
}

async fn put_subtitles(
    State(library): State<Library>,
    PathParameters((id, language)): PathParameters<(String, String)>,
    mut request: ApiRequest<LibraryCaller, Upload>,
) -> Result<Json<UploadedTrack>, Error> {
    let record = library.find_to_edit(request.caller.scope(), &id).await?;
    let language = checked_language(&language)?;
    let label = parameter(&request.parts.uri, &PUT_SUBTITLES, "label", checked_label)?;
    let upload = read(request.take_body(), UPLOAD_BYTES_MAX).await?;

    let headers = &request.parts.headers;
    let staged =
        library.stage_subtitles(&record, &language, label.as_deref(), upload, charset(headers));
    let (file, warnings) = staged.await?.commit(&library, headers, &record).await?;
    Ok(Json(UploadedTrack { file, warnings }))
}

impl Library {
    /// Stores a subtitle file as WebVTT. It is to replace all subtitles of its language that have
    /// the times of the asset.
    ///
    /// # Errors
    /// The language, the label or the file is invalid, or the file cannot be stored.
    pub async fn stage_subtitles(
        &self,
        record: &AssetRecord,
        language: &str,
        label: Option<&str>,
        upload: Bytes,
        charset: Option<&str>,
    ) -> Result<StagedFile, Error> {
        let language = checked_language(language)?;
        let label = label.map(checked_label).transpose()?;
        let ConvertedTrack { webvtt, warnings } =
            convert(record, upload, charset, &language, "subtitles", to_subtitles).await?;

        let compared = shortest_tag(&language).into_owned();
        let replaced: Vec<_> = record
            .files_of(FileRole::Subtitles)
            .filter(|old| !old.file.has_own_timeline())
            .filter(|old| old.file.compared_language().eq_ignore_ascii_case(&compared))
            .collect();
        let file = new_file(FileRole::Subtitles, format!("{language}.vtt"), "text/vtt");
        let file = AssetFile {
            language,
            label: label.unwrap_or_else(|| earlier_label(&replaced)),
            sources: current_sources(record, &replaced),
            ..file
        };
        let old = Vec::from_iter(replaced.iter().map(|old| &old.file));
        let file = track::correction(file, &old, &record.descriptions());

        let changes = replaced.into_iter().map(removal).collect();
        let staged = StagedFile::store(self, record, file, webvtt.into(), changes).await?;
        Ok(StagedFile { warnings, ..staged })
    }

    /// Stores chapters as WebVTT. They are to replace those that were uploaded before, whose
    /// language and label are the defaults, and to become the chosen ones.
    async fn stage_chapters(
        &self,
        record: &AssetRecord,
        language: Option<String>,
        label: Option<String>,
        upload: Bytes,
        charset: Option<&str>,
    ) -> Result<StagedFile, Error> {
        let replaced = uploaded_chapters(record);
        let language =
            language.or_else(|| Some(replaced.last()?.file.language.clone())).unwrap_or_default();
        let ConvertedTrack { webvtt, warnings } =
            convert(record, upload, charset, &language, "chapters", to_chapters).await?;

        let file = AssetFile {
            language,
            label: label.unwrap_or_else(|| earlier_label(&replaced)),
            pinned: record.files_of(FileRole::Chapters).any(|old| old.file.pinned),
            ..new_file(FileRole::Chapters, "chapters.vtt".into(), "text/vtt")
        };
        let mut changes = unpinning(record, FileRole::Chapters);
        changes.extend(replaced.into_iter().map(removal));
        let staged = StagedFile::store(self, record, file, webvtt.into(), changes).await?;
        Ok(StagedFile { warnings, ..staged })
    }

    /// The titles of an asset's uploaded chapters, by their starts in milliseconds.
    ///
    /// # Errors
    /// Their file cannot be read.
    pub async fn chapter_titles(
        &self,
        record: &AssetRecord,
    ) -> Result<BTreeMap<u64, String>, Error> {
        let Some(stored) = uploaded_chapters(record).pop() else { return Ok(BTreeMap::new()) };
        let webvtt = self.blobs.read(&stored.blob, 0..stored.file.bytes).await;
        let cues = CueList::read(&String::from_utf8_lossy(&webvtt.map_err(NodeError::from)?));

        let mut titles = BTreeMap::new();
        for (time, title) in cues.map_err(|_| Error::Internal)?.plain_cues() {
            titles.insert(time.start, title.trim_end().to_owned());
        }
        Ok(titles)
    }

    /// The changes after which an asset has these [`Self::chapter_titles`]. Each chapter lasts
    /// until the next.
    ///
    /// # Errors
    /// The asset is not ready, a chapter begins after its end, or the file cannot be stored.
    pub async fn stage_chapter_titles(
        &self,
        record: &AssetRecord,
        titles: BTreeMap<u64, String>,
    ) -> Result<Vec<Change>, Error> {
        if titles.is_empty() {
            return Ok(uploaded_chapters(record).into_iter().map(removal).collect());
        }

        let mut end_ms = duration_ms(record).ok_or(ErrorCode::AssetNotReady)?;
        let mut chapters = Vec::new();
        for (start_ms, title) in titles.into_iter().rev() {
            chapters.push((start_ms..end_ms.max(start_ms), title));
            end_ms = start_ms;
        }
        let webvtt = write_chapters(&chapters).map_err(|error| Error::field("chapters", error))?;
        Ok(self.stage_chapters(record, None, None, webvtt.into(), None).await?.changes)
    }
}

async fn put_chapters(
    State(library): State<Library>,
    PathParameters(id): PathParameters<String>,
    mut request: ApiRequest<LibraryCaller, Upload>,
) -> Result<Json<UploadedTrack>, Error> {
    let record = library.find_to_edit(request.caller.scope(), &id).await?;
    let label = parameter(&request.parts.uri, &PUT_CHAPTERS, "label", checked_label)?;
    let language = parameter(&request.parts.uri, &PUT_CHAPTERS, "language", checked_language)?;
    let upload = read(request.take_body(), UPLOAD_BYTES_MAX).await?;

    let headers = &request.parts.headers;
    let staged = library.stage_chapters(&record, language, label, upload, charset(headers));
    let (file, warnings) = staged.await?.commit(&library, headers, &record).await?;
    Ok(Json(UploadedTrack { file, warnings }))
}

fn uploaded_chapters(record: &AssetRecord) -> Vec<&StoredFile> {
    let chapters = record.files_of(FileRole::Chapters);
    chapters.filter(|stored| stored.file.track_origin() == TrackOrigin::Person).collect()
}

fn duration_ms(record: &AssetRecord) -> Option<u64> {
    record.asset.info.as_ref()?.duration.duration().as_millis().try_into().ok()
}

/// A corrected translation still depends on the subtitles that it translates.
fn current_sources(record: &AssetRecord, replaced: &[&StoredFile]) -> Vec<String> {
    let is_source = |file: &AssetFile| {
        replaced.iter().any(|old| old.file.sources.contains(&file.id))
            && !replaced.iter().any(|old| old.file.id == file.id)
    };
    let offered = record.offered_subtitles().into_iter().map(|stored| &stored.file);
    offered.filter(|file| !file.outdated && is_source(file)).map(|file| file.id.clone()).collect()
}

/// A correction keeps the name that a person gave.
fn earlier_label(replaced: &[&StoredFile]) -> String {
    let uploaded = replaced.iter().rfind(|old| old.file.track_origin() == TrackOrigin::Person);
    uploaded.map(|old| old.file.label.clone()).unwrap_or_default()
}

fn parameter(
    uri: &Uri,
    endpoint: &Endpoint<LibraryCaller>,
    name: &str,
    check: fn(&str) -> Result<String, Error>,
) -> Result<Option<String>, Error> {
    let query = query_of(uri.query(), endpoint.operation.query)?;
    query.into_iter().find(|(given, _)| given == name).map(|(_, value)| check(&value)).transpose()
}

fn checked_label(text: &str) -> Result<String, Error> {
    if text.trim().chars().count() > LABEL_CHARS_MAX {
        let cause = format!("it has more than {LABEL_CHARS_MAX} characters");
        return Err(Error::field("label", cause));
    }
    Ok(track::label(text))
}

fn checked_language(text: &str) -> Result<String, Error> {
    language_tag(text)
        .ok_or_else(|| Error::field("language", "a tag such as en or zh-Hans is expected"))
}

/// An upload as WebVTT. Detecting its encoding takes too long for the reactor.
async fn convert(
    record: &AssetRecord,
    upload: Bytes,
    charset: Option<&str>,
    language: &str,
    field: &str,
    converter: Converter,
) -> Result<ConvertedTrack, Error> {
    let duration_ms = duration_ms(record);
    let charset = charset.map(str::to_owned);
    let language = language.to_owned();

    let converted = spawn::blocking(move || {
        let hints = EncodingHints { charset: charset.as_deref(), language: &language };
        converter(&upload, hints, duration_ms)
    });
    converted.await.map_err(|_| Error::Internal)?.map_err(|error| Error::field(field, error))
}

/// The parameter `charset` of the `Content-Type`.
fn charset(headers: &HeaderMap) -> Option<&str> {
    let content_type = headers.get(header::CONTENT_TYPE)?.to_str().ok()?;
    let mut parameters = content_type.split(';').filter_map(|parameter| parameter.split_once('='));
    let (_, value) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
    Some(value.trim().trim_matches('"'))
}
