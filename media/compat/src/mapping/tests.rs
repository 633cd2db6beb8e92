use media_model::{
    location::{MediaOutput, ObjectPath},
    step::Step,
    task::{NewStep, NewTask, Orchestration, Template},
    unit::Timestamp,
};
use serde_json::{Value, json};

use super::{
    analysis,
    id::TaskType,
    pages::{self, PageRequest},
    requests, schedules,
    templates::TemplateType,
};
use crate::{
    Buckets, check,
    table::{Provider, Reader, Writer, at, set},
};

/// The bucket `films-125` is the location `films`.
pub(super) struct OneBucket;

impl Buckets for OneBucket {
    fn location(&self, bucket: &str) -> Option<String> {
        (bucket == "films-125").then(|| "films".into())
    }

    fn bucket(&self, location: &str) -> (String, String) {
        (format!("{location}-125"), "eu".into())
    }
}

const READER: Reader<'static> = Reader::new(&OneBucket);

pub(super) fn request(more: Value) -> Value {
    let object = json!({"Bucket": "films-125", "Region": "eu", "Object": "/in/a.mp4"});
    let mut request = json!({"InputInfo": {"Type": "COS", "CosInputInfo": object}});
    set(&mut request, "", more);
    request
}

fn transcoding(task: Value) -> Value {
    request(json!({"MediaProcessTask": {"TranscodeTaskSet": [task]}}))
}

/// The task of a request, whose steps must have valid parameters.
pub(super) fn task(request: &Value) -> NewTask {
    let task = requests::process_media(READER, request).unwrap();
    for step in &task.steps {
        Step::read(step.kind, &step.parameters.clone().into()).unwrap();
    }
    task
}

pub(super) fn refusal(action: &str, body: &Value) -> String {
    let failure = check(&OneBucket, action, body.to_string().as_bytes()).unwrap_err();
    format!("{} {failure}", failure.code())
}

fn export(path: &str) -> Option<MediaOutput> {
    Some(MediaOutput::Export(ObjectPath { location: "films".into(), path: path.into() }))
}

/// Whether `whole` has all that `part` has.
fn includes(whole: &Value, part: &Value) -> bool {
    match (whole, part) {
        (_, Value::Object(fields)) => fields.iter().all(|(key, part)| includes(&whole[key], part)),
        (Value::Array(all), Value::Array(parts)) => {
            all.len() == parts.len() && all.iter().zip(parts).all(|(one, part)| includes(one, part))
        }
        _ => whole == part,
    }
}

#[test]
fn an_override_changes_only_what_it_names_and_zero_follows_the_input() {
    let change = json!({"VideoTemplate": {"Width": 0, "Height": "240", "Fps": 30, "Gop": 60}});
    let task = task(&transcoding(json!({"Definition": 100_010, "OverrideParameter": change})));
    let video = json!({"width": null, "height": 240, "frameRate": 30.0, "keyFrameInterval": 2.0});
    assert_eq!(json!(task.steps[0].parameters), json!({"video": video}));
    assert_eq!((task.steps[0].template, task.output), (Some(100_010), None));
}

#[test]
fn outputs_inherit_the_bucket_and_the_folder_of_the_input() {
    let storage = json!({"Type": "COS", "CosOutputStorage": {"Bucket": "films-125"}});
    let mut body = transcoding(json!({"Definition": 1, "OutputStorage": storage}));
    assert_eq!(task(&body).steps[0].output, export("/in/"));
    set(&mut body, "OutputDir", "/out/");
    assert_eq!(
        (task(&body).output, task(&body).steps.remove(0).output),
        (export("/out/"), export("/out/"))
    );
}

#[test]
fn keys_of_buckets_are_not_kept() {
    let object = json!({"S3Bucket": "films-125", "S3Object": "a.mp4", "S3SecretKey": "hunter2"});
    let input = json!({"Type": "AWS-S3", "S3InputInfo": object});
    let task = task(&json!({"InputInfo": input, "ScheduleId": 10_100}));
    assert!(!json!(task).to_string().contains("hunter2"));
    assert_eq!(task.labels["StorageType"], "AWS-S3");
}

#[test]
fn a_refusal_names_the_field_with_the_code_of_the_api() {
    let step = "MediaProcessTask.TranscodeTaskSet[0]";
    let raw = |video| json!({"RawParameter": {"Container": "mp4", "VideoTemplate": video}});
    for (given, code, field) in [
        (json!({"Definition": 0}), "InvalidParameterValue.Definition", "Definition"),
        (json!({"Definition": 1, "Defnition": 2}), "UnknownParameter", "Defnition"),
        (json!({"Definition": 1, "EndTimeOffset": -2}), "UnsupportedOperation", "EndTimeOffset"),
        (
            json!({"Definition": 1, "BlindWatermark": {"Definition": 3}}),
            "UnsupportedOperation",
            "BlindWatermark",
        ),
        (json!({"RawParameter": {"RemoveAudio": 1}}), "MissingParameter", "RawParameter.Container"),
        (
            raw(json!({"Codec": "h266"})),
            "InvalidParameterValue.Codec",
            "RawParameter.VideoTemplate.Codec",
        ),
        (raw(json!({"Mode": "CBR"})), "UnsupportedOperation", "RawParameter.VideoTemplate.Mode"),
    ] {
        let refusal = refusal("ProcessMedia", &transcoding(given));
        assert!(refusal.starts_with(&format!("{code} {step}.{field}: ")), "{refusal}");
    }
    assert!(refusal("CreateStreamLinkFlow", &json!({})).starts_with("UnsupportedOperation"));
    assert!(refusal("ProcessMedia", &json!([])).starts_with("InvalidParameter "));
}

#[test]
fn what_is_not_supported_may_be_given_empty_or_switched_off() {
    let enhance = json!({"VideoEnhance": {"Hdr": {"Switch": "OFF", "Type": "HLG"}}});
    let raw = json!({"Container": "MP4", "TEHDConfig": {"Type": ""}, "EnhanceConfig": enhance});
    assert_eq!(
        task(&transcoding(json!({"RawParameter": raw}))).steps[0].parameters["container"],
        "mp4"
    );
}

#[test]
fn given_boxes_and_faces_are_erased_and_faces_are_followed() {
    let analysis = |definition, extended: Value| {
        request(
            json!({"AiAnalysisTask": {"Definition": definition, "ExtendedParameter": extended.to_string()}}),
        )
    };
    let rect = json!({"lt_x": 10, "lt_y": 20, "rb_x": 50, "rb_y": 30});
    let boxes = json!({"time_objs": [{"begin_ms": 500, "objs": [{"type": 2, "rect": rect}]}]});
    let erasing = analysis(24, json!({"delogo": {"custom_objs": boxes, "output_patten": "clean"}}));
    let step = json!(task(&erasing).steps[0]);
    let erased =
        json!([{"x": 10, "y": 20, "width": 40, "height": 10, "method": "fill", "start": 0.5}]);
    assert!(includes(at(&step, "parameters.picture.erase"), &erased), "{step}");
    assert_eq!(step["names"]["main"], "clean.{format}");
    let picture = |request| at(&json!(task(&request).steps[0]), "parameters.picture").clone();
    let scene = |name| analysis(24, json!({"delogo": {"CustomerAppId": name}}));
    assert_eq!(
        picture(scene("facial_mosaic"))["erase"],
        json!([{"faces": true, "method": "mosaic"}])
    );
    let plates = scene("facial_and_numberplate_mosaic_v2");
    assert_eq!(
        picture(plates)["erase"],
        json!([{"faces": true, "method": "mosaic"}, {"plates": true, "method": "mosaic"}])
    );
    assert!(refusal("ProcessMedia", &scene("tattoo_blur")).contains("delogo.CustomerAppId"));
    let following = picture(analysis(28, json!({"htv": {"AlgorithmType": 3, "SmoothWeight": 0}})));
    assert!(includes(&following["upright"], &json!({"follow": "twoFaces", "smoothing": 0.0})));
    assert!(
        refusal("ProcessMedia", &analysis(28, json!({"htv": {"AlgorithmType": 6}})))
            .contains("htv.AlgorithmType")
    );
}

#[test]
fn english_alone_is_left_to_the_speech_engine_and_other_translations_are_not() {
    let raw = |raw: Value| request(json!({"SmartSubtitlesTask": {"RawParameter": raw}}));
    let on = |to, kind| json!({"TranslateSwitch": "ON", "TranslateDstLanguage": to, "SubtitleType": kind});
    for (given, expected) in [
        (on("en", 1), json!({"translate": true, "translateTo": null})),
        (on("en", 2), json!({"translate": false, "translateTo": ["en"], "bilingual": true})),
        (on("en/ja", 1), json!({"translateTo": ["en", "ja"], "bilingual": false})),
        (json!({"TranslateDstLanguage": "ja"}), json!({"translate": false, "translateTo": []})),
        (
            json!({"ProcessType": 1, "TranslateDstLanguage": "en"}),
            json!({"source": "subtitles", "translateTo": ["en"]}),
        ),
    ] {
        let parameters = json!(task(&raw(given)).steps[0].parameters);
        assert!(includes(&parameters, &expected), "{parameters}");
    }
    assert!(refusal("ProcessMedia", &raw(json!({"SubtitleType": 2}))).contains("SubtitleType"));
    assert!(refusal("ProcessMedia", &raw(json!({"ProcessType": 2}))).contains("ProcessType"));
}

#[test]
fn a_summary_takes_the_callers_wishes_and_may_read_slides() {
    let summary = |des: Value| {
        let extended = json!({"des": des}).to_string();
        request(json!({"AiAnalysisTask": {"Definition": 22, "ExtendedParameter": extended}}))
    };
    let split = json!({"method": "llm", "model": "any", "max_split_time_sec": 100, "extend_prompt": "By dish"});
    let step = json!(
        task(&summary(json!({"split": split, "text_requirement": "Brief", "dstlang": "zh"}))).steps
            [0]
    );
    let parameters = json!({
        "chapterDurationMax": 100, "chapterInstruction": "By dish", "instruction": "Brief", "targetLanguage": "zh",
    });
    assert!(
        includes(&step, &json!({"kind": "summary", "template": 22, "parameters": parameters})),
        "{step}"
    );
    assert_eq!(task(&summary(json!({"need_ocr": true}))).steps[0].parameters["slides"], true);
}

#[test]
fn every_kind_of_template_is_described_as_it_was_created() {
    let video = json!({"Codec": "h265", "Fps": 30_000, "FpsDenominator": 1_001, "Gop": 60, "Bitrate": 0, "Width": 640});
    let audio = json!({"Codec": "aac", "Bitrate": 64, "SampleRate": 44_100});
    let font = json!({"FontType": "arial.ttf", "FontSize": "16px", "FontColor": "0xFF8800", "FontAlpha": 0.5});
    let check = json!({"Type": "NoVoice", "Switch": "ON", "Duration": 1_500, "Threshold": "-50"});
    for (name, given) in [
        ("Transcode", json!({"Container": "hls", "RemoveAudio": 1, "VideoTemplate": video})),
        (
            "AdaptiveDynamicStreaming",
            json!({"Format": "MPEG-DASH", "StreamInfos": [{"Video": video, "Audio": audio}]}),
        ),
        (
            "SnapshotByTimeOffset",
            json!({"Format": "png", "ResolutionAdaptive": "close", "FillType": "gauss"}),
        ),
        ("SampleSnapshot", json!({"SampleType": "Percent", "SampleInterval": 25, "Height": 128})),
        (
            "ImageSprite",
            json!({"SampleType": "Time", "SampleInterval": 2, "RowCount": 3, "ColumnCount": 4}),
        ),
        ("AnimatedGraphics", json!({"Fps": 5, "Format": "webp", "Quality": 60})),
        (
            "Watermark",
            json!({"Type": "text", "CoordinateOrigin": "TopRight", "XPos": "5%", "TextTemplate": font}),
        ),
        ("Watermark", json!({"Type": "svg", "SvgTemplate": {"Width": "20%"}})),
        ("QualityControl", json!({"Name": "Quiet", "QualityControlItemSet": [check]})),
        (
            "SmartSubtitle",
            json!({"VideoSrcLanguage": "ja", "SubtitleType": 0, "TranslateSwitch": "OFF"}),
        ),
        (
            "SmartSubtitle",
            json!({"SubtitleType": 2, "TranslateSwitch": "ON", "TranslateDstLanguage": "en/zh-TW", "ProcessType": 1}),
        ),
        ("LiveRecord", json!({"MP4Configure": {"Interval": 600}, "RecordType": "audio"})),
    ] {
        let kind = TemplateType::named(name).unwrap();
        let new = kind.create(READER, &given).unwrap();
        let template = Template {
            kind: kind.kind,
            number: 7,
            name: new.name,
            description: new.description,
            preset: false,
            parameters: new.parameters,
            created_at: Timestamp(0),
            updated_at: Timestamp(0),
        };
        let described = kind.describe(&OneBucket, &template);
        assert!(kind.includes(&template) && includes(&described, &given), "{name}: {described}");
        let patch = kind.change(READER, &json!({"Definition": 7, "Comment": "x"})).unwrap();
        assert_eq!(patch, json!({"description": "x", "parameters": {}}), "{name}");
    }
}

fn schedule(activities: Value) -> Value {
    let files = json!({"Bucket": "films-125", "Dir": "/in/", "Formats": ["mp4"]});
    let trigger = json!({"Type": "CosFileUpload", "CosFileUploadTrigger": files});
    json!({"ScheduleName": "Web", "Trigger": trigger, "OutputDir": "/out/", "Activities": activities})
}

#[test]
fn a_schedule_is_a_graph_whose_later_subtasks_read_a_transcoding() {
    let (video, samples) = (
        json!({"TranscodeTask": {"Definition": 1}}),
        json!({"SampleSnapshotTask": {"Definition": 10}}),
    );
    let given = schedule(json!([
        {"ActivityType": "input", "ReardriveIndex": [1]},
        {"ActivityType": "action-trans", "ReardriveIndex": [2], "ActivityPara": video},
        {"ActivityType": "action-samplesnapshot", "ReardriveIndex": [3], "ActivityPara": samples},
        {"ActivityType": "output"},
    ]));
    let made: Orchestration = schedules::create(READER, &given).unwrap();
    assert_eq!(made.steps.iter().map(|step| step.input_step).collect::<Vec<_>>(), [None, Some(0)]);
    assert_eq!((made.disabled, &made.output), (true, &export("/out/")));
    assert!(includes(&schedules::describe(&OneBucket, &made), &given));
    let patch =
        schedules::change(READER, &json!({"ScheduleId": 1, "OutputDir": "/new/"}), &made).unwrap();
    assert_eq!(patch, json!({"output": export("/new/")}));
    for (next, cause) in [(json!([1]), "named twice"), (json!([9]), "names no node")] {
        let mut broken = given.clone();
        broken["Activities"][2]["ReardriveIndex"] = next;
        assert!(refusal("CreateSchedule", &broken).contains(cause));
    }
}

#[test]
fn a_schedule_leaves_its_default_folders_to_each_task() {
    let storage = json!({"Type": "COS", "CosOutputStorage": {"Bucket": "films-125"}});
    let video = json!({"TranscodeTask": {"Definition": 1, "OutputStorage": storage}});
    let mut given = schedule(json!([
        {"ActivityType": "input", "ReardriveIndex": [1]},
        {"ActivityType": "action-trans", "ReardriveIndex": [2], "ActivityPara": video},
        {"ActivityType": "output"},
    ]));
    given.as_object_mut().unwrap().remove("OutputDir");
    given["OutputStorage"] = storage;
    let made = schedules::create(READER, &given).unwrap();
    assert_eq!(made.output, export("{inputFolder}"));
    assert_eq!(made.steps[0].output, export("{outputFolder}"));
    assert_eq!(schedules::describe(&OneBucket, &made)["OutputDir"], "");
}

#[test]
fn a_folder_alone_is_in_the_bucket_of_the_input_even_with_a_schedule() {
    let other = MediaOutput::Export(ObjectPath { location: "other".into(), path: "/o/".into() });
    for of_schedule in [Some(other), None] {
        let mut task = task(&request(json!({"ScheduleId": 1, "OutputDir": "/u/"})));
        requests::inherit_storage(&mut task, of_schedule.as_ref()).unwrap();
        assert_eq!(task.output, export("/u/"));
    }
}

#[test]
fn task_ids_map_both_ways() {
    for (kind, own) in [(TaskType::Schedule, "TK_0a1b"), (TaskType::Live, "LT_0a1b")] {
        assert_eq!(TaskType::parse(&kind.external(own)), Ok((kind, own.into())));
    }
    assert_eq!(TaskType::Workflow.external("TK_0a1b"), "1-WorkflowTask-0a1b");
    assert_eq!(TaskType::parse("0a1b").unwrap_err().code(), "InvalidParameterValue.TaskId");
}

#[test]
fn a_page_is_recorded_into_a_bucket_and_the_library() {
    let output = json!({
        "Cos": {"Bucket": "films-125", "Region": "eu", "TargetDir": "class", "TargetName": "one"},
        "Vod": {
            "MediaInfo": {"MediaName": "One", "ClassId": 12, "ExpireTime": "2030-01-01T00:00:00Z"},
            "ProcedureInfo": {"Procedure": "Web", "SessionContext": "c"},
        },
        "Video": {"Muxer": "hls", "EncryptKey": "0123456789abcdef", "AuthUrl": "https://keys.example/1"},
    });
    let data =
        json!({"RecordURL": "https://class.example/", "MaxDurationLimit": 60, "Output": output});
    let read = pages::request(READER, &json!({"Action": "Start", "Data": data}), None);
    let Ok(PageRequest::Start(page, procedure)) = read else { panic!("it is refused") };
    let expected = json!({
        "maxDuration": 60.0,
        "asset": {"name": "One", "category": "12", "expiresAt": "2030-01-01T00:00:00Z", "taskContext": "c"},
        "export": {"to": {"location": "films", "path": "class"}, "format": "hls", "key": "30313233343536373839616263646566"},
    });
    assert!(includes(&json!(page), &expected), "{}", json!(page));
    assert_eq!(procedure.as_deref(), Some("Web"));
}

#[test]
fn a_pages_copy_goes_to_the_default_bucket_if_there_is_one() {
    let video = json!({"Muxer": "hls", "EncryptKey": "0123456789abcdef", "AuthUrl": "https://keys.example/1"});
    for output in [json!({"Cos": {"TargetDir": "class"}}), json!({"Video": video})] {
        let data = json!({"RecordURL": "https://class.example/", "Output": output});
        let body = json!({"Action": "Start", "Data": data});

        let read = pages::request(READER, &body, Some("films"));
        let Ok(PageRequest::Start(page, _)) = read else { panic!("{output} is refused") };
        assert_eq!(page.export.unwrap().to.location, "films");

        let failure = pages::request(READER, &body, None).err().unwrap();
        assert!(failure.to_string().contains("Data.Output.Cos.Bucket"), "{failure}");
    }
}

pub(super) fn analysis_request(definition: u32, extended: &Value) -> Value {
    let task = json!({"Definition": definition, "ExtendedParameter": extended.to_string()});
    request(json!({"AiAnalysisTask": task}))
}

#[test]
fn a_box_may_have_a_label_and_be_given_in_shares_of_the_frame() {
    let erasing = |scene: &str, rect: &Value| {
        let boxes = json!([{"objs": [{"type": 1, "value": "logo", "rect": rect}]}]);
        let delogo = json!({"CustomerAppId": scene, "custom_objs": {"time_objs": boxes}});
        analysis_request(25, &json!({"delogo": delogo}))
    };
    let rect = json!({"lt_x": 0.25, "lt_y": 0, "rb_x": 0.75, "rb_y": 40});

    let step = json!(task(&erasing("subtitle_erase_fast", &rect)).steps[0]);
    let erased = json!([{"x": "25%", "y": 0, "width": "50%", "height": 40}]);
    assert!(includes(at(&step, "parameters.picture.erase"), &erased), "{step}");
    let written = analysis::write(Writer::new(&OneBucket, Provider::Cos), &step);
    assert!(
        written["ExtendedParameter"].as_str().unwrap().contains(&rect.to_string()),
        "{written}"
    );

    let mixed = json!({"lt_x": 0.25, "lt_y": 0, "rb_x": 100, "rb_y": 40});
    assert!(refusal("ProcessMedia", &erasing("", &mixed)).contains("delogo.custom_objs"));
    let extracting = erasing("subtitle_extract", &rect);
    assert!(refusal("ProcessMedia", &extracting).contains("delogo.custom_objs"));
}

/// The step of an analysis, which must be the same after it was written and read again.
fn analysed(definition: u32, extended: &Value) -> Value {
    let step = task(&analysis_request(definition, extended)).steps.remove(0);
    let written = analysis::write(Writer::new(&OneBucket, Provider::Cos), &json!(step));
    let again = task(&request(json!({"AiAnalysisTask": written}))).steps.remove(0);

    let typed = |step: &NewStep| Step::read(step.kind, &step.parameters.clone().into()).unwrap();
    assert_eq!(json!(typed(&again)), json!(typed(&step)), "{written}");
    assert_eq!((again.template, &again.names), (step.template, &step.names));
    json!(step)
}

#[test]
fn logos_and_subtitles_are_searched_for_unless_their_boxes_are_given() {
    let erase = |delogo: Value| {
        at(&analysed(25, &json!({"delogo": delogo})), "parameters.picture.erase").clone()
    };
    let scene = |name: &str| erase(json!({"CustomerAppId": name}));
    let logos = json!({"logos": true, "method": "fill"});
    let subtitles = json!({"subtitles": true, "method": "fill"});

    assert_eq!(erase(json!({})), json!([{"logos": true, "method": "blur"}]));
    assert_eq!(scene("ai_delogo_v1"), json!([logos]));
    assert_eq!(scene("subtitle_erase"), json!([subtitles]));
    assert_eq!(scene("subtitle_logo_erase"), json!([logos, subtitles]));

    let area = json!({"type": 2, "lt_x": 0, "lt_y": 0.5, "rb_x": 0.5, "rb_y": 0.75});
    let filter = json!({"active_areas": [area]});
    let narrowed = erase(json!({"CustomerAppId": "subtitle_logo_erase", "als_filter": filter}));
    let within = json!({"subtitles": true, "x": "0%", "y": "50%", "width": "50%", "height": "25%"});
    assert!(includes(&narrowed, &json!([logos, within])), "{narrowed}");

    let rect = json!({"lt_x": 10, "lt_y": 20, "rb_x": 50, "rb_y": 30});
    let boxes = json!({"time_objs": [{"objs": [{"type": 1, "rect": rect}]}]});
    let mixed = erase(json!({"CustomerAppId": "subtitle_logo_erase", "custom_objs": boxes}));
    assert!(includes(&mixed, &json!([subtitles, {"x": 10, "logos": null}])), "{mixed}");

    let useless = json!({"delogo": {"CustomerAppId": "ai_delogo_v1", "als_filter": filter}});
    assert!(refusal("ProcessMedia", &analysis_request(25, &useless)).contains("als_filter"));
}

#[test]
fn an_area_that_ends_at_one_reaches_the_edge_of_the_frame() {
    let filter = json!({"active_areas": [{"lt_x": 0, "lt_y": 0.5, "rb_x": 1, "rb_y": 1}]});
    let delogo = json!({"CustomerAppId": "subtitle_erase_fast", "als_filter": filter});
    let step = json!(task(&analysis_request(24, &json!({"delogo": delogo}))).steps[0]);

    let erased = json!([{"x": "0%", "y": "50%", "width": "100%", "height": "50%"}]);
    assert!(includes(at(&step, "parameters.picture.erase"), &erased), "{step}");
}

#[test]
fn burnt_in_subtitles_are_read_and_translated() {
    let wishes = json!({"translate_dst_language": "en", "subtitle_fmt": "srt"});
    let filter = json!({"active_areas": [{"lt_x": 72, "lt_y": 703, "rb_x": 618, "rb_y": 787}]});
    let delogo = json!({"CustomerAppId": "subtitle_extract_v1", "subtitle_param": wishes, "als_filter": filter});
    let step = analysed(25, &json!({"delogo": delogo}));

    let area = json!({"x": 72, "y": 703, "width": 546, "height": 84});
    let parameters = json!({"translateTo": ["en"], "format": "srt", "area": area});
    let expected = json!({"kind": "subtitles", "template": 25, "parameters": parameters});
    assert!(includes(&step, &expected), "{step}");

    let erasing = json!({"delogo": {"CustomerAppId": "subtitle_erase", "subtitle_param": wishes}});
    assert!(refusal("ProcessMedia", &analysis_request(25, &erasing)).contains("subtitle_param"));
}

#[test]
fn highlights_are_one_reel_or_a_clip_each() {
    let parameters = |hht: Value| analysed(26, &json!({"hht": hht}))["parameters"].clone();
    let example = json!({
        "top_clip": 10, "force_cls": 5003, "need_vad": 1, "threshold": 0.9, "merge_time": 60,
        "merge_type": 0, "res_save_type": 1,
    });

    let clips =
        json!({"count": 10, "scoreMin": 0.9, "clips": true, "reel": false, "reelDuration": null});
    assert!(includes(&parameters(example), &clips));
    assert!(includes(&parameters(json!({"force_cls": 5003})), &json!({"count": 5, "clips": true})));
    let reel = parameters(json!({"top_clip": 10, "merge_time": 60}));
    assert!(includes(&reel, &json!({"count": null, "clips": null, "reelDuration": 60})), "{reel}");
    let list = parameters(json!({"res_save_type": 0, "merge_time": 60}));
    assert!(includes(&list, &json!({"listOnly": true, "reelDuration": null})), "{list}");
}

#[test]
fn a_video_is_split_by_shots_or_by_topics_but_not_by_objects() {
    let by =
        |kind: &str| analysed(27, &json!({"strip": {"type": kind}}))["parameters"]["by"].clone();
    assert_eq!(
        [by("screen_strip"), by("content"), by("news")],
        [json!("shots"), json!("topics"), Value::Null]
    );

    let des =
        json!({"split": {"max_split_time_sec": 100, "extend_prompt": "By dish."}, "dstlang": "zh"});
    let step = analysed(27, &json!({"des": des, "strip": {"type": "content"}}));
    let parameters =
        json!({"partDurationMax": 100, "instruction": "By dish.", "targetLanguage": "zh"});
    assert!(includes(&step["parameters"], &parameters), "{step}");
    assert_eq!(step["names"]["main"], "strip-{taskId}.{format}");

    let objects = |kind: &str| json!({"strip": {"type": "object", "objects": [kind]}});
    assert_eq!(analysed(27, &objects("person"))["parameters"]["by"], "people");
    let cars = analysis_request(27, &objects("car"));
    assert!(refusal("ProcessMedia", &cars).contains("strip.objects"));
    assert!(refusal("ProcessMedia", &analysis_request(27, &json!({"hht": {}}))).contains("hht"));
}

#[test]
fn recognition_takes_the_presets_for_speech_alone() {
    let recognition = |number: u32| request(json!({"AiRecognitionTask": {"Definition": number}}));

    let step = json!(task(&recognition(10_103)).steps[0]);
    assert!(includes(&step, &json!({"kind": "subtitles", "template": 10_103})), "{step}");
    assert!(refusal("ProcessMedia", &recognition(10)).contains("AiRecognitionTask.Definition"));
}

#[test]
fn the_options_of_an_enhancement_matter_only_while_it_is_on() {
    let request = |switch: &str| {
        let enhance = json!({
            "VideoEnhance": {"SuperResolution": {"Switch": switch, "Size": 0}},
            "AudioEnhance": {"Denoise": {"Switch": switch}, "VolumeBalance": {"Switch": switch, "Type": "gainControl"}},
        });
        transcoding(json!({"RawParameter": {"Container": "mp4", "EnhanceConfig": enhance}}))
    };

    let parameters = json!(task(&request("OFF")).steps[0].parameters);
    for path in ["picture.enhance.upscale", "audio.denoise", "audio.loudness"] {
        assert_eq!(at(&parameters, path), &Value::Null, "{path}");
    }
    assert!(refusal("ProcessMedia", &request("ON")).contains("SuperResolution.Size"));
}

#[test]
fn enhancement_joins_the_other_parameters_of_video_and_audio() {
    let video =
        json!({"Denoise": {"Type": "strong"}, "SuperResolution": {"Switch": "ON", "Size": 2}});
    let audio = json!({"Denoise": {"Switch": "ON"}, "VolumeBalance": {"Type": "loudNorm"}});
    let raw = json!({
        "Container": "mp4",
        "AudioTemplate": {"Codec": "aac"},
        "EnhanceConfig": {"VideoEnhance": video, "AudioEnhance": audio},
    });
    let parameters = json!(task(&transcoding(json!({"RawParameter": raw}))).steps[0].parameters);

    let expected = json!({
        "picture": {"enhance": {"denoise": true, "denoiseStrength": "strong", "upscale": {"factor": 2}}},
        "audio": {"codec": "aac", "denoise": true, "loudness": {"lufs": -16}},
    });
    assert!(includes(&parameters, &expected), "{parameters}");
}

#[test]
fn options_of_an_upright_video_are_refused_only_where_they_would_not_be_carried_out() {
    let upright = |algorithm: u32, mut htv: Value| {
        set(&mut htv, "AlgorithmType", algorithm);
        analysis_request(28, &json!({"htv": htv}))
    };
    let fallback = |field: &str| json!({"FaceDetectConfig": {"FallbackConfig": {field: "Scale"}}});

    task(&upright(2, json!({"FaceDetect": 1, "ModelName": "sport"})));
    assert!(refusal("ProcessMedia", &upright(2, json!({"FaceDetect": 0}))).contains("FaceDetect"));
    for field in ["NoFaceDetect", "DoubleFace"] {
        task(&upright(5, fallback(field)));
        assert!(refusal("ProcessMedia", &upright(3, fallback(field))).contains(field));
    }

    let mut named = task(&upright(5, json!({"OutputPattern": "{sessionId}-{timestamp}"})));
    requests::name_files(&mut named, "id", "2027-01-31T12:05:59.5Z".parse().unwrap());
    assert_eq!(named.steps[0].names.main.as_deref(), Some("id-202701311205.{format}"));
    assert_eq!(named.labels[media_tasks::TIMESTAMP_LABEL], "202701311205");
}
