//! Tests of what requests are read as, and of the numbers of classes.

use media_model::{
    asset::{AssetFile, FileRole},
    json,
    step::{Adaptive, StepKind},
    task::{Template, TemplateKind},
    unit::Timestamp,
};
use serde_json::{Value, json};

use super::{Action, classes::number_of, processing::join_playlists};
use crate::{
    Buckets,
    mapping::{marks::stream_marks, requests},
    table::{NEVER, Reader},
};

struct NoBuckets;

impl Buckets for NoBuckets {
    fn location(&self, _: &str) -> Option<String> {
        None
    }

    fn bucket(&self, _: &str) -> (String, String) {
        Default::default()
    }
}

fn read(name: &str, body: &Value) -> Result<Action, String> {
    let action = Action::read(&NoBuckets, name, body.to_string().as_bytes());
    action.map_err(|failure| format!("{}: {failure}", failure.code()))
}

fn transcoding(subtasks: &Value) -> Value {
    json!({"FileId": "a", "MediaProcessTask": {"TranscodeTaskSet": subtasks}})
}

fn template((number, container, height): (u32, &str, u32)) -> Template {
    Template {
        kind: TemplateKind::Transcode,
        number,
        name: String::new(),
        description: String::new(),
        preset: false,
        parameters: json::read(&json!({"container": container, "video": {"height": height}}))
            .unwrap(),
        created_at: Timestamp::default(),
        updated_at: Timestamp::default(),
    }
}

#[test]
fn transcodes_with_marks_take_the_place_of_the_original() {
    let templates = [(1, "mp4", 720), (2, "mp4", 360), (3, "mp3", 360)].map(template);
    let streamed = |subtasks: Value, files: &[&AssetFile]| {
        let Ok(Action::Process(mut task)) = read("ProcessMedia", &transcoding(&subtasks)) else {
            panic!()
        };
        stream_marks(&mut task, &templates, files);

        // The whole ladder is made from the asset's video, with the marks of one transcode.
        let step = task.steps.iter().find(|step| step.kind == StepKind::Adaptive)?;
        let adaptive: Adaptive = json::read(&step.parameters.clone().into()).unwrap();
        assert_eq!((step.input_step, adaptive.renditions), (None, Adaptive::default().renditions));
        Some((adaptive.picture.watermarks.len(), adaptive.picture.erase.len()))
    };
    let marked = |number| json!({"Definition": number, "WatermarkSet": [{"Definition": 7}]});
    let excerpt = json!({"Definition": 1, "WatermarkSet": [{"Definition": 7}], "EndTimeOffset": 5});

    let twice = json!({"Definition": 1, "WatermarkSet": [{"Definition": 7}, {"Definition": 8}]});
    assert_eq!(streamed(json!([twice, marked(2)]), &[]), Some((2, 0)));
    assert_eq!(streamed(json!([marked(2), {"Definition": 1}]), &[]), Some((1, 0)));
    assert_eq!(streamed(json!([{"Definition": 1}]), &[]), None);
    assert_eq!(streamed(json!([marked(2), {"Definition": 3}]), &[]), Some((1, 0)));
    assert_eq!(streamed(json!([excerpt]), &[]), None);

    let erased = AssetFile { role: FileRole::Rendition, erased: true, ..AssetFile::default() };
    let mosaic = json!({"Definition": 1, "MosaicSet": [{"Width": "20%"}]});
    assert_eq!(streamed(json!([marked(1)]), &[&erased]), None);
    assert_eq!(streamed(json!([mosaic]), &[&erased]), Some((0, 1)));
    assert_eq!(streamed(json!([mosaic, marked(2), mosaic]), &[]), Some((1, 1)));
}

#[test]
fn an_mps_transcode_with_watermarks_takes_the_place_of_the_original_only_in_the_library() {
    let request = json!({
        "InputInfo": {"Type": "VOD", "VODInputInfo": {"FileId": "a"}},
        "MediaProcessTask": {"TranscodeTaskSet": [{
            "RawParameter": {"Container": "mp4"},
            "WatermarkSet": [{"Definition": 7}],
        }]},
    });
    let kinds = |output| {
        let mut task = requests::process_media(Reader::new(&NoBuckets), &request).unwrap();
        task.output = output;
        stream_marks(&mut task, &[], &[]);
        Vec::from_iter(task.steps.iter().map(|step| step.kind))
    };

    assert_eq!(kinds(None), [StepKind::Transcode, StepKind::Adaptive]);
    let export = json::read(&json!({"export": {"location": "out", "path": "/"}})).unwrap();
    assert_eq!(kinds(export), [StepKind::Transcode]);
}

#[test]
fn transcodes_into_hls_become_the_renditions_of_one_step_if_they_show_the_same() {
    let templates = [(1, "hls", 360), (2, "mp4", 360), (3, "hls", 720)].map(template);
    let joined = |subtasks: Value| {
        let Ok(Action::Process(mut task)) = read("ProcessMedia", &transcoding(&subtasks)) else {
            panic!()
        };
        join_playlists(&mut task, &templates).map(|()| json!(task.steps))
    };

    let steps = joined(json!([{"Definition": 1}, {"Definition": 2}, {"Definition": 3}])).unwrap();
    assert_eq!((&steps[0]["template"], &steps[2]), (&json!(2), &Value::Null));
    assert_eq!(steps[1]["parameters"]["renditions"][1]["height"], 720);

    let marked = json!({"Definition": 3, "WatermarkSet": [{"Definition": 7}]});
    let steps = joined(json!([marked])).unwrap();
    assert_eq!(steps[0]["parameters"]["picture"]["watermarks"][0]["template"], 7);
    assert!(joined(json!([{"Definition": 1}, marked])).is_err());
    assert!(joined(json!([{"Definition": 1, "EndTimeOffset": 5}])).is_err());
}

#[test]
fn a_cover_is_a_snapshot_and_the_preset_12_encrypts() {
    let sets = json!({
        "CoverBySnapshotTaskSet": [{"Definition": 10, "PositionType": "Percent", "PositionValue": 0}],
        "SnapshotByTimeOffsetTaskSet": [{"Definition": 10, "TimeOffsetSet": [500]}],
        "SampleSnapshotTaskSet": [{"Definition": 10}],
        "AdaptiveDynamicStreamingTaskSet": [{"Definition": 12}],
    });
    let request = json!({"FileId": "a", "MediaProcessTask": sets});
    let Ok(Action::Process(task)) = read("ProcessMedia", &request) else { panic!() };

    let steps = json!(task.steps);
    let covers = [0, 1, 2].map(|index| steps[index]["parameters"]["cover"] == true);
    assert_eq!(covers, [false, true, false]);
    assert_eq!(steps[1]["parameters"]["at"], json!(["0%"]));
    assert_eq!(steps[3]["template"], 10);
    assert_eq!(steps[3]["parameters"]["encryption"], json!({}));
}

#[test]
fn what_is_wrong_or_not_carried_out_is_refused_by_name() {
    for (name, body, refusal) in [
        ("CreateClass", json!({"ClassName": "News"}), "MissingParameter: ParentId"),
        ("SearchMedia", json!({"Name": ["a"]}), "UnknownParameter: Name"),
        ("SearchMedia", json!({"MediaTypes": ["mp4"]}), "UnsupportedOperation: MediaTypes"),
        ("SearchMedia", json!({"SourceTypes": ["Other"]}), "UnsupportedOperation: SourceTypes[0]"),
        ("SearchMedia", json!({"Filters": ["reviewInfo"]}), "UnsupportedOperation: Filters[0]"),
        ("SearchMedia", json!({"Limit": 201}), "InvalidParameterValue.Limit: Limit"),
        ("SearchMedia", json!({"Tags": vec!["a"; 21]}), "InvalidParameterValue: Tags"),
        (
            "DeleteMedia",
            json!({"FileId": "a", "DeleteParts": [{"Type": "OriginalFiles"}]}),
            "Unsup",
        ),
        ("DescribeTaskDetail", json!({"TaskId": "7"}), "InvalidParameterValue.TaskId: TaskId"),
        ("SearchMedia", json!({"Categories": ["Text"]}), "UnsupportedOperation: Categories[0]"),
        ("ProcessMedia", json!({"FileId": "a"}), "MissingParameter: MediaProcessTask"),
        (
            "ProcessMedia",
            transcoding(&json!([{"Definition": 1, "TraceWatermark": {"Switch": "ON"}}])),
            "UnsupportedOperation: MediaProcessTask.TranscodeTaskSet[0].TraceWatermark",
        ),
        ("ModifyMediaInfo", json!({"CoverData": "?"}), "InvalidParameterValue: CoverData"),
        ("ConfirmEvents", json!({"EventHandles": vec!["1"; 17]}), "InvalidParameterValue: Event"),
        ("ForbidMediaDistribution", json!({"FileIds": ["a"]}), "MissingParameter: Operation"),
        (
            "ModifyMediaInfo",
            json!({"AddKeyFrameDescs": [{"TimeOffset": 1}]}),
            "MissingParameter: AddKeyFrameDescs[0].Content",
        ),
        ("ApplyUpload", json!({}), "UnsupportedOperation: the action"),
    ] {
        let told = read(name, &body).err().unwrap_or_default();
        assert!(told.starts_with(refusal), "{name} {body}: {told}");
    }
}

#[test]
fn a_change_keeps_the_tags_that_it_does_not_name_and_can_end_an_expiry() {
    let body = json!({"FileId": "a", "AddTags": ["c"], "DeleteTags": ["A"], "ExpireTime": NEVER});
    let Ok(Action::Modify(_, change)) = read("ModifyMediaInfo", &body) else { panic!() };
    assert_eq!(change.tags(&["a".into(), "b".into()]), ["b", "c"]);
    assert_eq!((change.edit.expires_at.as_deref(), &change.edit.description), (Some(""), &None));
    let body = json!({"MediaUrl": "u", "ExpireTime": NEVER});
    let Ok(Action::Fetch(fetch)) = read("PullUpload", &body) else { panic!() };
    assert_eq!(fetch.asset.expires_at, None);
}

#[test]
fn every_category_has_a_number_of_its_own() {
    assert_eq!(number_of("42"), 42);
    let mut numbers = ["042", "0", "-1", "news", "CA_1"].map(number_of);
    numbers.sort_unstable();
    assert!(numbers.is_sorted_by(|one, next| one < next) && numbers[0] >= 1 << 48, "{numbers:?}");
}
