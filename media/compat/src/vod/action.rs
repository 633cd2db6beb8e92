//! A request as the action that it asks for.

use std::collections::{BTreeMap, BTreeSet};

use media_library::AssetEdit;
use media_model::{
    asset::NewAsset,
    json::{self, is_same_name},
    task::NewTask,
    unit::Seconds,
};
use platform_auth::KeyGrant;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::{TASK_PREFIX, media::Sections, processing, search::MediaSearch};
use crate::{
    Buckets, Failure,
    mapping::{base64, id::TaskType, templates},
    table::{
        Form::{Deadline, Text},
        NEVER, Reader, Table, at, field, fixed, get, ignored, include, object, unsupported, value,
    },
};

/// The most files of one `DescribeMediaInfos` or `ForbidMediaDistribution`.
const FILE_IDS_MAX: usize = 20;
/// The most events of one `PullEvents` or `ConfirmEvents`.
pub(super) const EVENTS_MAX: usize = 16;
/// The most subtitles that one `ModifyMediaInfo` adds.
const SUBTITLES_MAX: usize = 16;

/// The library is chosen before an action is read, so every table ignores `SubAppId`.
const NOTHING: Table = &[ignored("SubAppId")];
const CREATE_CLASS: Table = &[ignored("SubAppId ParentId ClassName")];
const MODIFY_CLASS: Table = &[ignored("SubAppId ClassId ClassName")];
const DELETE_CLASS: Table = &[ignored("SubAppId ClassId")];
const DESCRIBE_MEDIA: Table = &[ignored("SubAppId FileIds Filters")];
const DELETE_MEDIA: Table = &[ignored("SubAppId FileId"), unsupported("DeleteParts")];
const DESCRIBE_TASK: Table = &[ignored("SubAppId TaskId")];
const MODIFY_MEDIA: Table = &[
    ignored("SubAppId FileId Name Description ClassId ExpireTime AddTags DeleteTags ClearTags"),
    ignored("CoverData AddSubtitles DeleteSubtitleIds ClearSubtitles"),
    ignored("AddKeyFrameDescs DeleteKeyFrameDescs ClearKeyFrameDescs"),
    unsupported("DeleteKnowledgeBases ClearKnowledgeBases"),
];
/// The format is read from the content, and subtitles have the id of their file.
const SUBTITLES: Table =
    &[ignored("Name Language Content"), fixed("Format", "vtt srt"), unsupported("Id")];
const KEY_FRAME: Table = &[ignored("TimeOffset Content")];
const FORBID: Table = &[ignored("SubAppId FileIds Operation")];
const DESCRIBE_TEMPLATES: Table = &[ignored("SubAppId"), include(templates::QUERY)];
const PULL_EVENTS: Table = &[ignored("SubAppId"), unsupported("ExtInfo")];
const CONFIRM_EVENTS: Table = &[ignored("SubAppId EventHandles"), unsupported("ExtInfo")];
/// The type is read from the content, a cluster is one region, and fetches have no queue.
const PULL_UPLOAD: Table = &[
    value("MediaName", "asset.name", Text),
    value("ExpireTime", "asset.expiresAt", Deadline),
    value("SourceContext", "asset.context", Text),
    value("SessionContext", "asset.taskContext", Text),
    ignored("MediaUrl ClassId Procedure SessionId SubAppId MediaType StorageRegion TasksPriority"),
    ignored("CoverUrl"),
    unsupported("ExtInfo MediaStoragePath"),
];

/// What a request asks for. Classes have their numbers, and files the ids of assets.
pub(crate) enum Action {
    CreateClass {
        parent: i64,
        name: String,
    },
    RenameClass {
        class: i64,
        name: String,
    },
    DeleteClass(i64),
    DescribeClasses,
    Search(Box<MediaSearch>, Sections),
    Describe(Vec<String>, Sections),
    Modify(String, Box<MediaChange>),
    Delete(String),
    Forbid {
        files: Vec<String>,
        is_forbidden: bool,
    },
    DescribeTranscodeTemplates(Value),
    Fetch(Box<Fetch>),
    DescribeFetch(String),
    Process(Box<NewTask>),
    /// With the name or number of an orchestration.
    ProcessByProcedure(Box<NewTask>, String),
    DescribeTask(String),
    PullEvents,
    /// By their sequence numbers.
    ConfirmEvents(Vec<u64>),
}

/// The request of `ModifyMediaInfo`.
pub(crate) struct MediaChange {
    /// Without the category and the tags.
    pub(super) edit: AssetEdit,
    pub(super) class: Option<i64>,
    clears_tags: bool,
    added_tags: Vec<String>,
    deleted_tags: Vec<String>,
    /// An image.
    pub(super) cover: Option<Vec<u8>>,
    pub(super) added_subtitles: Vec<NewSubtitles>,
    /// The ids of their files.
    pub(super) deleted_subtitles: Vec<String>,
    pub(super) clears_subtitles: bool,
    /// `None`: the request names no key frames.
    pub(super) chapters: Option<ChapterChange>,
}

/// The descriptions of key frames are an asset's uploaded chapters. Times are in milliseconds.
pub(super) struct ChapterChange {
    pub(super) clears: bool,
    deleted: Vec<u64>,
    added: Vec<(u64, String)>,
}

/// `MediaSubtitleInput`.
pub(super) struct NewSubtitles {
    pub(super) label: Option<String>,
    pub(super) language: String,
    pub(super) content: Vec<u8>,
}

/// The request of `PullUpload`.
pub(crate) struct Fetch {
    pub(super) url: String,
    pub(super) cover_url: Option<String>,
    /// Without the category and the orchestration.
    pub(super) asset: NewAsset,
    pub(super) class: i64,
    /// The name or number of an orchestration.
    pub(super) procedure: Option<String>,
    pub(super) session: Option<String>,
}

impl Action {
    /// The grant that the same request needs over REST.
    pub(crate) const fn grant(&self) -> KeyGrant {
        match self {
            Self::DescribeClasses
            | Self::Search(..)
            | Self::Describe(..)
            | Self::DescribeTask(_)
            | Self::DescribeTranscodeTemplates(_)
            | Self::DescribeFetch(_) => KeyGrant::LibraryRead,
            // An event that one consumer pulls is hidden from the others.
            Self::PullEvents
            | Self::ConfirmEvents(_)
            | Self::Modify(..)
            | Self::Delete(_)
            | Self::Forbid { .. }
            | Self::Fetch(_)
            | Self::Process(_)
            | Self::ProcessByProcedure(..) => KeyGrant::LibraryWrite,
            Self::CreateClass { .. } | Self::RenameClass { .. } | Self::DeleteClass(_) => {
                KeyGrant::LibraryAdmin
            }
        }
    }

    pub(crate) fn read(buckets: &dyn Buckets, name: &str, body: &[u8]) -> Result<Self, Failure> {
        let (reader, given) = (Reader::new(buckets), &object(body)?);
        let allow = |table| reader.read(table, given).map(|_| given);
        Ok(match name {
            "CreateClass" => Self::CreateClass {
                parent: required(allow(CREATE_CLASS)?, "ParentId")?,
                name: required(given, "ClassName")?,
            },
            "ModifyClass" => Self::RenameClass {
                class: required(allow(MODIFY_CLASS)?, "ClassId")?,
                name: required(given, "ClassName")?,
            },
            "DeleteClass" => Self::DeleteClass(required(allow(DELETE_CLASS)?, "ClassId")?),
            "DescribeAllClass" => allow(NOTHING).map(|_| Self::DescribeClasses)?,
            "SearchMedia" => {
                Self::Search(Box::new(MediaSearch::read(reader, given)?), Sections::read(given)?)
            }
            "DescribeMediaInfos" => {
                Self::Describe(file_ids(allow(DESCRIBE_MEDIA)?)?, Sections::read(given)?)
            }
            "ModifyMediaInfo" => {
                let change = MediaChange::read(reader, allow(MODIFY_MEDIA)?)?;
                Self::Modify(required(given, "FileId")?, Box::new(change))
            }
            "DeleteMedia" => Self::Delete(required(allow(DELETE_MEDIA)?, "FileId")?),
            "ForbidMediaDistribution" => {
                let files = file_ids(allow(FORBID)?)?;
                let operations = [("forbid", true), ("recover", false)];
                let is_forbidden = choose(&operations, &required(given, "Operation")?);
                Self::Forbid {
                    files,
                    is_forbidden: is_forbidden.map_err(|it| it.within("Operation"))?,
                }
            }
            "DescribeTranscodeTemplates" => {
                Self::DescribeTranscodeTemplates(allow(DESCRIBE_TEMPLATES)?.clone())
            }
            "PullUpload" => Self::Fetch(Box::new(Fetch::read(reader, given)?)),
            "DescribeTaskDetail" => {
                Self::of_task(&required::<String>(allow(DESCRIBE_TASK)?, "TaskId")?)?
            }
            "ProcessMedia" => Self::Process(Box::new(processing::process_media(reader, given)?)),
            "ProcessMediaByProcedure" => {
                let (task, procedure) = processing::by_procedure(reader, given)?;
                Self::ProcessByProcedure(Box::new(task), procedure)
            }
            "PullEvents" => allow(PULL_EVENTS).map(|_| Self::PullEvents)?,
            "ConfirmEvents" => Self::ConfirmEvents(event_handles(allow(CONFIRM_EVENTS)?)?),
            _ => {
                let cause = format_args!("the action {name:.64} is not supported");
                return Err(Failure::unsupported(cause));
            }
        })
    }

    fn of_task(id: &str) -> Result<Self, Failure> {
        Ok(match id.trim().strip_prefix(TASK_PREFIX) {
            Some(digits) => Self::DescribeFetch(format!("AS_{digits}")),
            None => Self::DescribeTask(TaskType::parse(id)?.1),
        })
    }
}

impl MediaChange {
    fn read(reader: Reader<'_>, given: &Value) -> Result<Self, Failure> {
        let text = |name| json::read(get(given, name)).map_err(|error| error.within(name));
        let never = |time: String| if time.trim() == NEVER { String::new() } else { time };
        let edit = AssetEdit {
            name: field(given, "Name")?,
            description: text("Description")?,
            expires_at: field(given, "ExpireTime")?.map(never),
            ..AssetEdit::default()
        };

        let cover = field::<String>(given, "CoverData")?.map(|image| base64(&image)).transpose();
        let added_subtitles =
            Reader::each(get(given, "AddSubtitles"), |item| NewSubtitles::read(reader, item));
        let added_subtitles = added_subtitles.map_err(|failure| failure.within("AddSubtitles"))?;
        check_count("AddSubtitles", added_subtitles.len(), SUBTITLES_MAX)?;
        let mut languages = BTreeSet::new();
        if !added_subtitles.iter().all(|new| languages.insert(new.language.to_lowercase())) {
            let cause = "a file offers one track for each language";
            return Err(Failure::unsupported(cause).within("AddSubtitles"));
        }

        Ok(Self {
            edit,
            class: field(given, "ClassId")?,
            clears_tags: field::<i64>(given, "ClearTags")? == Some(1),
            added_tags: field(given, "AddTags")?.unwrap_or_default(),
            deleted_tags: field(given, "DeleteTags")?.unwrap_or_default(),
            cover: cover.map_err(|failure| failure.within("CoverData"))?,
            added_subtitles,
            deleted_subtitles: field(given, "DeleteSubtitleIds")?.unwrap_or_default(),
            clears_subtitles: field::<i64>(given, "ClearSubtitles")? == Some(1),
            chapters: ChapterChange::read(reader, given)?,
        })
    }

    /// The tags of an asset that has `tags` now.
    pub(super) fn tags(&self, tags: &[String]) -> Vec<String> {
        let is_deleted = |tag: &str| {
            self.clears_tags
                || self.deleted_tags.iter().any(|it| it.trim().to_lowercase() == tag.to_lowercase())
        };
        tags.iter().filter(|tag| !is_deleted(tag)).chain(&self.added_tags).cloned().collect()
    }
}

impl ChapterChange {
    fn read(reader: Reader<'_>, given: &Value) -> Result<Option<Self>, Failure> {
        let ms = |time: Seconds| time.duration().as_micros().saturating_add(500) / 1_000;
        let ms = |time| u64::try_from(ms(time)).unwrap_or(u64::MAX);
        let added = Reader::each(get(given, "AddKeyFrameDescs"), |item| {
            reader.read(KEY_FRAME, item)?;
            Ok((ms(required(item, "TimeOffset")?), required(item, "Content")?))
        });
        let added = added.map_err(|failure| failure.within("AddKeyFrameDescs"))?;
        let deleted: Vec<Seconds> = field(given, "DeleteKeyFrameDescs")?.unwrap_or_default();
        let clears = field::<i64>(given, "ClearKeyFrameDescs")? == Some(1);

        let is_asked = clears || !added.is_empty() || !deleted.is_empty();
        Ok(is_asked.then(|| Self { clears, deleted: deleted.into_iter().map(ms).collect(), added }))
    }

    /// Changes the `titles` that are not cleared. An addition replaces the title at its time.
    pub(super) fn apply(&self, titles: &mut BTreeMap<u64, String>) {
        for start_ms in &self.deleted {
            titles.remove(start_ms);
        }
        titles.extend(self.added.iter().cloned());
    }
}

impl NewSubtitles {
    fn read(reader: Reader<'_>, given: &Value) -> Result<Self, Failure> {
        reader.read(SUBTITLES, given)?;
        let content = base64(&required::<String>(given, "Content")?);
        Ok(Self {
            label: field(given, "Name")?,
            language: required(given, "Language")?,
            content: content.map_err(|failure| failure.within("Content"))?,
        })
    }
}

impl Fetch {
    fn read(reader: Reader<'_>, given: &Value) -> Result<Self, Failure> {
        let asset: Option<NewAsset> = json::read(at(&reader.read(PULL_UPLOAD, given)?, "asset"))?;
        Ok(Self {
            url: required(given, "MediaUrl")?,
            cover_url: field(given, "CoverUrl")?,
            asset: asset.unwrap_or_default(),
            class: field(given, "ClassId")?.unwrap_or_default(),
            procedure: field(given, "Procedure")?,
            session: field(given, "SessionId")?,
        })
    }
}

/// One of these names in any letter case, each with its meaning.
pub(super) fn choose<T: Copy>(names: &[(&str, T)], given: &Value) -> Result<T, Failure> {
    let given: String = json::read(given)?;
    let found = names.iter().find(|(name, _)| is_same_name(name, given.trim()));
    found.map(|(_, meaning)| *meaning).ok_or_else(|| {
        let names: Vec<_> = names.iter().map(|(name, _)| *name).collect();
        Failure::unsupported(format_args!("only {} are supported", names.join(", ")))
    })
}

pub(super) fn required<T: DeserializeOwned>(given: &Value, name: &str) -> Result<T, Failure> {
    field(given, name)?.ok_or_else(|| Failure::missing(name))
}

fn file_ids(given: &Value) -> Result<Vec<String>, Failure> {
    let ids: Vec<String> = required(given, "FileIds")?;
    check_count("FileIds", ids.len(), FILE_IDS_MAX)?;
    Ok(ids)
}

fn event_handles(given: &Value) -> Result<Vec<u64>, Failure> {
    let handles: Vec<u64> = required(given, "EventHandles")?;
    check_count("EventHandles", handles.len(), EVENTS_MAX)?;
    Ok(handles)
}

fn check_count(name: &str, count: usize, max: usize) -> Result<(), Failure> {
    if count > max {
        return Err(Failure::invalid(format_args!("it has more than {max}")).within(name));
    }
    Ok(())
}
