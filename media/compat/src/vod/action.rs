//! A request as the action that it asks for.

use media_library::AssetEdit;
use media_model::{
    asset::NewAsset,
    json::{self, is_same_name},
};
use platform_auth::KeyGrant;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::{TASK_PREFIX, media::Sections, search::MediaSearch};
use crate::{
    Buckets, Failure,
    table::{
        Form::{Deadline, Text},
        NEVER, Reader, Table, at, field, get, ignored, object, unsupported, value,
    },
};

/// The most files of one `DescribeMediaInfos`.
const FILE_IDS_MAX: usize = 20;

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
    unsupported(
        "CoverData AddKeyFrameDescs DeleteKeyFrameDescs ClearKeyFrameDescs AddSubtitles \
         DeleteSubtitleIds ClearSubtitles DeleteKnowledgeBases ClearKnowledgeBases",
    ),
];
/// The type is read from the content, a cluster is one region, and fetches have no queue.
const PULL_UPLOAD: Table = &[
    value("MediaName", "asset.name", Text),
    value("ExpireTime", "asset.expiresAt", Deadline),
    value("SourceContext", "asset.context", Text),
    value("SessionContext", "asset.taskContext", Text),
    ignored("MediaUrl ClassId Procedure SessionId SubAppId MediaType StorageRegion TasksPriority"),
    unsupported("CoverUrl ExtInfo MediaStoragePath"),
];

/// What a request asks for. Classes have their numbers, and files the ids of assets.
pub(crate) enum Action {
    CreateClass { parent: i64, name: String },
    RenameClass { class: i64, name: String },
    DeleteClass(i64),
    DescribeClasses,
    Search(Box<MediaSearch>, Sections),
    Describe(Vec<String>, Sections),
    Modify(String, Box<MediaChange>),
    Delete(String),
    Fetch(Box<Fetch>),
    DescribeFetch(String),
}

/// The request of `ModifyMediaInfo`.
pub(crate) struct MediaChange {
    /// Without the category and the tags.
    pub(super) edit: AssetEdit,
    pub(super) class: Option<i64>,
    clears_tags: bool,
    added_tags: Vec<String>,
    deleted_tags: Vec<String>,
}

/// The request of `PullUpload`.
pub(crate) struct Fetch {
    pub(super) url: String,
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
            | Self::DescribeFetch(_) => KeyGrant::LibraryRead,
            Self::Modify(..) | Self::Delete(_) | Self::Fetch(_) => KeyGrant::LibraryWrite,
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
                let change = MediaChange::read(allow(MODIFY_MEDIA)?)?;
                Self::Modify(required(given, "FileId")?, Box::new(change))
            }
            "DeleteMedia" => Self::Delete(required(allow(DELETE_MEDIA)?, "FileId")?),
            "PullUpload" => Self::Fetch(Box::new(Fetch::read(reader, given)?)),
            "DescribeTaskDetail" => Self::DescribeFetch(fetched_asset(allow(DESCRIBE_TASK)?)?),
            _ => {
                let cause = format_args!("the action {name:.64} is not supported");
                return Err(Failure::unsupported(cause));
            }
        })
    }
}

impl MediaChange {
    fn read(given: &Value) -> Result<Self, Failure> {
        let text = |name| json::read(get(given, name)).map_err(|error| error.within(name));
        let never = |time: String| if time.trim() == NEVER { String::new() } else { time };
        let edit = AssetEdit {
            name: field(given, "Name")?,
            description: text("Description")?,
            expires_at: field(given, "ExpireTime")?.map(never),
            ..AssetEdit::default()
        };
        Ok(Self {
            edit,
            class: field(given, "ClassId")?,
            clears_tags: field::<i64>(given, "ClearTags")? == Some(1),
            added_tags: field(given, "AddTags")?.unwrap_or_default(),
            deleted_tags: field(given, "DeleteTags")?.unwrap_or_default(),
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

impl Fetch {
    fn read(reader: Reader<'_>, given: &Value) -> Result<Self, Failure> {
        let asset: Option<NewAsset> = json::read(at(&reader.read(PULL_UPLOAD, given)?, "asset"))?;
        Ok(Self {
            url: required(given, "MediaUrl")?,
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

fn required<T: DeserializeOwned>(given: &Value, name: &str) -> Result<T, Failure> {
    field(given, name)?.ok_or_else(|| Failure::missing(name))
}

fn file_ids(given: &Value) -> Result<Vec<String>, Failure> {
    let ids: Vec<String> = required(given, "FileIds")?;
    if ids.len() > FILE_IDS_MAX {
        let cause = format_args!("it has more than {FILE_IDS_MAX}");
        return Err(Failure::invalid(cause).within("FileIds"));
    }
    Ok(ids)
}

fn fetched_asset(given: &Value) -> Result<String, Failure> {
    let task: String = required(given, "TaskId")?;
    let asset = task.trim().strip_prefix(TASK_PREFIX).map(|digits| format!("AS_{digits}"));
    asset.ok_or_else(|| Failure::invalid("it is not the id of a PullUpload").within("TaskId"))
}
