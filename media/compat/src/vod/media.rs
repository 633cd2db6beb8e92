//! Assets in the API's form.

use std::{collections::BTreeMap, time::Duration};

use media_library::{AssetKind, AssetRecord};
use media_model::{
    asset::{Asset, AssetState, FileRole, PlaybackUrls},
    info::MediaInfo,
    publication::AssetPublication,
    task::TaskState,
    track::TrackOrigin,
};
use serde_json::{Value, json};

use super::{
    TASK_PREFIX,
    action::choose,
    classes::Classes,
    search::{KINDS, SOURCES},
};
use crate::{
    Failure,
    mapping::{id::TaskType, results, time, whole},
    table::{NEVER, Reader, get, remove, set},
};

/// The names in `Filters`, each with its field of the answer.
const SECTIONS: [(&str, &str); 8] = [
    ("basicInfo", "BasicInfo"),
    ("metaData", "MetaData"),
    ("transcodeInfo", "TranscodeInfo"),
    ("adaptiveDynamicStreamingInfo", "AdaptiveDynamicStreamingInfo"),
    ("subtitleInfo", "SubtitleInfo"),
    ("imageSpriteInfo", "ImageSpriteInfo"),
    ("snapshotByTimeOffsetInfo", "SnapshotByTimeOffsetInfo"),
    ("keyFrameDescInfo", KEY_FRAMES),
];
/// The one section that needs the content of a file.
pub(super) const KEY_FRAMES: &str = "KeyFrameDescInfo";

/// The fields of `MediaInfo` that a request asks for; none: all.
pub(crate) struct Sections(Vec<&'static str>);

/// An asset with what its description needs.
pub(super) struct Media<'a> {
    pub(super) record: &'a AssetRecord,
    /// Until it plays, at most the playlist that it will have.
    pub(super) urls: PlaybackUrls,
    pub(super) classes: &'a Classes,
}

impl Sections {
    pub(super) fn read(given: &Value) -> Result<Self, Failure> {
        let named = Reader::each(get(given, "Filters"), |name| choose(&SECTIONS, name));
        named.map(Self).map_err(|failure| failure.within("Filters"))
    }

    pub(super) fn contains(&self, section: &str) -> bool {
        self.0.is_empty() || self.0.contains(&section)
    }
}

impl Media<'_> {
    /// `MediaInfo` without [`KEY_FRAMES`].
    pub(super) fn describe(&self, asked: &Sections) -> Value {
        let mut all = json!({
            "FileId": self.record.asset.id,
            "BasicInfo": self.basic_info(),
            "MetaData": self.record.asset.info.as_ref().map(meta_data),
            "TranscodeInfo": {"TranscodeSet": self.transcodes()},
            "AdaptiveDynamicStreamingInfo": {"AdaptiveDynamicStreamingSet": self.manifests()},
            "SubtitleInfo": {"SubtitleSet": self.subtitles()},
            "ImageSpriteInfo": {"ImageSpriteSet": self.sprites()},
            "SnapshotByTimeOffsetInfo": {"SnapshotByTimeOffsetSet": self.snapshots()},
        });
        for (_, name) in SECTIONS.iter().filter(|(_, it)| !asked.contains(it)) {
            remove(&mut all, name);
        }
        all
    }

    /// The answer of `DescribeTaskDetail` for its fetch, which lasts until it plays.
    pub(super) fn describe_fetch(&self) -> Value {
        let asset = &self.record.asset;
        let mut task = pull_task(asset, Some(self));
        if self.wait().is_some_and(|wait| wait.fault.is_none()) {
            set(
                &mut task,
                "",
                json!({"Status": results::status(TaskState::Running), "Progress": 99}),
            );
        }
        json!({
            "TaskType": "PullUpload",
            "Status": get(&task, "Status"),
            "CreateTime": time(asset.created_at),
            "PullUploadTask": task,
        })
    }

    /// Its publication, if that waits for its procedure or has stopped.
    fn wait(&self) -> Option<&AssetPublication> {
        let asset = &self.record.asset;
        asset.publication.as_ref().filter(|it| !it.manual && !asset.is_published())
    }

    /// `MediaSubtitleItem` of the file with this id, unless it is gone.
    pub(super) fn subtitle(&self, id: &str) -> Option<Value> {
        let file = &self.record.file(id)?.file;
        let is_recognised = file.track_origin() == TrackOrigin::Machine;
        Some(json!({
            "Id": id,
            "Name": if file.label.is_empty() { file.track_language() } else { &file.label },
            "Language": file.track_language(),
            "Format": "vtt",
            "Url": self.urls.files.get(id).map_or("", String::as_str),
            "Source": if is_recognised { "AIRecognition" } else { "UserUploaded" },
        }))
    }

    pub(super) fn basic_info(&self) -> Value {
        let Asset { name, description, tags, context, info, source, .. } = &self.record.asset;
        let source = SOURCES.iter().find(|(_, own)| own.contains(source)).map(|(name, _)| *name);
        let is_playable = self.record.asset.is_published() && !self.record.asset.is_withheld();
        let status = if is_playable { "Normal" } else { "Forbidden" };
        let mut basic = json!({
            "Name": name,
            "Description": description,
            "CreateTime": time(self.record.asset.created_at),
            "ExpireTime": self.record.asset.expires_at.map_or_else(|| NEVER.into(), time),
            "CoverUrl": self.urls.cover.as_deref().unwrap_or_default(),
            "MediaUrl": self.url(),
            "Type": self.container(),
            "SourceInfo": {"SourceType": source, "SourceContext": context},
            "TagSet": tags,
            "Category": info.as_ref().and_then(kind),
            "Status": status,
            "StorageClass": "STANDARD",
        });
        set(&mut basic, "", self.classes.of_asset(self.record.asset.category.as_deref()));
        basic
    }

    /// The whole video, or the playlist of one that is encrypted, or else the original.
    pub(super) fn url(&self) -> &str {
        let original = || self.urls.files.get(&self.record.originals().next()?.file.id);
        self.urls
            .mp4
            .as_ref()
            .or(self.urls.hls.as_ref())
            .or_else(original)
            .map_or("", String::as_str)
    }

    /// That of [`Self::url`].
    fn container(&self) -> &str {
        match (&self.urls.mp4, &self.urls.hls) {
            (Some(_), _) => "mp4",
            (None, Some(_)) => "m3u8",
            (None, None) => {
                let media_type = self.record.originals().next().map(|it| &it.file.media_type);
                media_type.and_then(|media_type| media_type.rsplit('/').next()).unwrap_or_default()
            }
        }
    }

    fn transcodes(&self) -> Value {
        let transcodes = self.record.files_of(FileRole::Transcode).filter_map(|stored| {
            let mut item = meta_data(stored.file.info.as_ref()?);
            for name in ["Rotate", "VideoDuration", "AudioDuration"] {
                remove(&mut item, name);
            }
            set(&mut item, "Url", self.urls.files.get(&stored.file.id)?.as_str());
            Some(item)
        });
        transcodes.collect()
    }

    fn subtitles(&self) -> Value {
        let offered = self.record.offered_subtitles().into_iter();
        offered.filter_map(|stored| self.subtitle(&stored.file.id)).collect()
    }

    fn sprites(&self) -> Value {
        let sheets = self.record.files_of(FileRole::Sprite);
        let sheets: Vec<_> =
            sheets.filter_map(|sheet| self.urls.files.get(&sheet.file.id)).collect();
        let set = |index| json!({"ImageUrlSet": sheets, "WebVttUrl": index});
        self.urls.sprites.iter().map(set).collect()
    }

    /// All of them as one set.
    fn snapshots(&self) -> Value {
        let pictures = self.record.files_of(FileRole::Snapshot).filter_map(|stored| {
            let offset_ms = whole(stored.file.at?.0 * 1_000.0);
            Some(json!({"TimeOffset": offset_ms, "Url": self.urls.files.get(&stored.file.id)?}))
        });
        let pictures: Vec<_> = pictures.collect();
        if pictures.is_empty() { json!([]) } else { json!([{"PicInfoSet": pictures}]) }
    }

    fn manifests(&self) -> Value {
        let manifests = [("HLS", &self.urls.hls), ("DASH", &self.urls.dash)].into_iter();
        manifests
            .filter_map(|(name, url)| Some(json!({"Package": name, "Url": url.as_ref()?})))
            .collect()
    }
}

/// `PullUploadTask` of an asset. `media` is that asset as it is now, unless it is gone.
pub(super) fn pull_task(asset: &Asset, media: Option<&Media<'_>>) -> Value {
    let (state, progress) = match asset.state {
        AssetState::Uploading => (TaskState::Running, 0.99 * asset.progress.unwrap_or(0.0)),
        AssetState::Preparing => (TaskState::Running, 0.99),
        AssetState::Ready => (TaskState::Done, 1.0),
        AssetState::Failed => (TaskState::Failed, 1.0),
    };
    let (code, message) = results::outcome(state, asset.fault.as_ref());
    let mut task = json!({
        "TaskId": task_id(&asset.id),
        "Status": results::status(state),
        "ErrCode": code,
        "Message": message,
        "Progress": whole(100.0 * progress),
        "SessionContext": asset.task_context,
    });
    if state == TaskState::Done {
        let made = json!({
            "FileId": asset.id,
            "FileUrl": media.map(Media::url),
            "ProcedureTaskId": procedure_task_id(asset),
            "MediaBasicInfo": media.map(Media::basic_info),
            "MetaData": asset.info.as_ref().map(meta_data),
        });
        set(&mut task, "", made);
    }
    if let Some(fault) = media.and_then(|media| media.wait()?.fault.as_ref()) {
        let (code, message) = results::outcome(TaskState::Failed, Some(fault));
        set(&mut task, "", json!({"ErrCode": code, "Message": message}));
    }
    task
}

/// `MediaKeyFrameDescInfo` of the titles of chapters, by their starts in milliseconds.
pub(super) fn key_frames(titles: &BTreeMap<u64, String>) -> Value {
    let item = |(start_ms, title): (&u64, &String)| json!({"TimeOffset": Duration::from_millis(*start_ms).as_secs_f64(), "Content": title});
    json!({"KeyFrameDescSet": titles.iter().map(item).collect::<Value>()})
}

/// The id of an asset's fetch.
pub(super) fn task_id(asset: &str) -> String {
    format!("{TASK_PREFIX}{}", asset.trim_start_matches("AS_"))
}

/// The id of the task that a ready asset's orchestration runs; empty without one.
pub(super) fn procedure_task_id(asset: &Asset) -> String {
    let id = asset.orchestration.map(|number| media_tasks::orchestrated_task_id(asset, number));
    id.map(|id| TaskType::Schedule.external(&id)).unwrap_or_default()
}

/// As in the MPS API, but its audio streams have no `Channel`.
pub(super) fn meta_data(info: &MediaInfo) -> Value {
    let mut data = results::meta_data(info);
    let streams = data.get_mut("AudioStreamSet").and_then(Value::as_array_mut);
    for stream in streams.into_iter().flatten() {
        remove(stream, "Channel");
    }
    data
}

fn kind(info: &MediaInfo) -> Option<&'static str> {
    KINDS.into_iter().find(|(_, kind)| *kind == AssetKind::of(info)).map(|(name, _)| name)
}
