//! Assets in the API's form.

use media_library::AssetRecord;
use media_model::{
    asset::{Asset, AssetState, FileRole, PlaybackUrls},
    info::MediaInfo,
    task::TaskState,
};
use serde_json::{Value, json};

use super::{TASK_PREFIX, action::choose, classes::Classes, search::SOURCES};
use crate::{
    Failure,
    mapping::{results, time, whole},
    table::{NEVER, Reader, get, remove, set},
};

/// The names in `Filters`, each with its field of the answer.
const SECTIONS: [(&str, &str); 4] = [
    ("basicInfo", "BasicInfo"),
    ("metaData", "MetaData"),
    ("transcodeInfo", "TranscodeInfo"),
    ("adaptiveDynamicStreamingInfo", "AdaptiveDynamicStreamingInfo"),
];

/// The fields of `MediaInfo` that a request asks for; none: all.
pub(crate) struct Sections(Vec<&'static str>);

/// An asset with what its description needs.
pub(super) struct Media<'a> {
    pub(super) record: &'a AssetRecord,
    /// Empty until it plays.
    pub(super) urls: PlaybackUrls,
    pub(super) classes: &'a Classes,
}

impl Sections {
    pub(super) fn read(given: &Value) -> Result<Self, Failure> {
        let named = Reader::each(get(given, "Filters"), |name| choose(&SECTIONS, name));
        named.map(Self).map_err(|failure| failure.within("Filters"))
    }
}

impl Media<'_> {
    /// `MediaInfo`.
    pub(super) fn describe(&self, Sections(asked): &Sections) -> Value {
        let mut all = json!({
            "FileId": self.record.asset.id,
            "BasicInfo": self.basic_info(),
            "MetaData": self.record.asset.info.as_ref().map(meta_data),
            "TranscodeInfo": {"TranscodeSet": self.transcodes()},
            "AdaptiveDynamicStreamingInfo": {"AdaptiveDynamicStreamingSet": self.manifests()},
        });
        for (_, name) in SECTIONS.iter().filter(|(_, it)| !asked.is_empty() && !asked.contains(it))
        {
            remove(&mut all, name);
        }
        all
    }

    /// The answer of `DescribeTaskDetail` for its fetch, which lasts until it plays.
    pub(super) fn describe_fetch(&self) -> Value {
        let asset = &self.record.asset;
        let (state, progress) = match asset.state {
            AssetState::Uploading => (TaskState::Running, 0.99 * asset.progress.unwrap_or(0.0)),
            AssetState::Preparing => (TaskState::Running, 0.99),
            AssetState::Ready => (TaskState::Done, 1.0),
            AssetState::Failed => (TaskState::Failed, 1.0),
        };
        let (status, (code, message)) =
            (results::status(state), results::outcome(state, asset.fault.as_ref()));
        let mut task = json!({
            "TaskId": task_id(&asset.id),
            "Status": status,
            "ErrCode": code,
            "Message": message,
            "Progress": whole(100.0 * progress),
            "SessionContext": asset.task_context,
        });
        if state == TaskState::Done {
            let made = json!({
                "FileId": asset.id,
                "FileUrl": self.url(),
                "MediaBasicInfo": self.basic_info(),
                "MetaData": asset.info.as_ref().map(meta_data),
            });
            set(&mut task, "", made);
        }
        let created = time(asset.created_at);
        json!({"TaskType": "PullUpload", "Status": status, "CreateTime": created, "PullUploadTask": task})
    }

    fn basic_info(&self) -> Value {
        let Asset { name, description, tags, context, info, source, .. } = &self.record.asset;
        let source = SOURCES.iter().find(|(_, own)| own.contains(source)).map(|(name, _)| *name);
        let status = if self.record.asset.is_withheld() { "Forbidden" } else { "Normal" };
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
            "Category": info.as_ref().map(kind),
            "Status": status,
            "StorageClass": "STANDARD",
        });
        set(&mut basic, "", self.classes.of_asset(self.record.asset.category.as_deref()));
        basic
    }

    /// The whole video, or the playlist of one that is encrypted, or else the original.
    fn url(&self) -> &str {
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

    fn manifests(&self) -> Value {
        let manifests = [("HLS", &self.urls.hls), ("DASH", &self.urls.dash)].into_iter();
        manifests
            .filter_map(|(name, url)| Some(json!({"Package": name, "Url": url.as_ref()?})))
            .collect()
    }
}

/// The id of an asset's fetch.
pub(super) fn task_id(asset: &str) -> String {
    format!("{TASK_PREFIX}{}", asset.trim_start_matches("AS_"))
}

/// As in the MPS API, but its audio streams have no `Channel`.
fn meta_data(info: &MediaInfo) -> Value {
    let mut data = results::meta_data(info);
    let streams = data.get_mut("AudioStreamSet").and_then(Value::as_array_mut);
    for stream in streams.into_iter().flatten() {
        remove(stream, "Channel");
    }
    data
}

fn kind(info: &MediaInfo) -> &'static str {
    match (info.is_image(), info.video.is_empty()) {
        (true, _) => "Image",
        (false, true) => "Audio",
        (false, false) => "Video",
    }
}
