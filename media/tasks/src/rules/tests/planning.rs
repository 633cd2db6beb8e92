//! Tests of planning, of names, and of secrets.

use media_model::{
    location::{MediaOutput, ObjectPath},
    step::Step,
    task::TemplateKind,
};
use serde_json::json;

use super::{OneWatermark, planned, spec};
use crate::rules::{
    names::InputName,
    plan, presets, secrets,
    spec::{Need, for_packager},
    view,
};

#[test]
fn overrides_and_watermark_templates_are_merged_into_the_tasks_copy() {
    let overrides = json!({
        "Video": { "bitrate_kbps": 123, "frameRate": null },
        "picture": { "watermarks": [{ "Template": 7, "text": "bob" }] },
    });
    let spec =
        spec(&json!([{ "kind": "transcode", "template": 100_010, "parameters": overrides }]));
    let Step::Transcode(transcode) = &spec.steps[0].step else { panic!("{spec:?}") };
    let video = &transcode.video;
    assert_eq!((video.height, video.bitrate_kbps, video.frame_rate), (Some(360), Some(123), None));
    assert_eq!(
        view::parameters(&spec.steps[0].step)["picture"]["watermarks"],
        json!([{ "text": "bob", "corner": "topRight", "font": {} }])
    );
}

#[test]
fn the_folder_of_the_input_keeps_files_of_one_name_apart() {
    let export = |path: &str| json!({ "export": { "location": "films", "path": path } });
    let steps = json!([
        { "kind": "transcode", "template": 100_010 },
        { "kind": "transcode", "template": 875, "output": export("{outputFolder}") },
    ]);
    for (path, output, wanted) in [
        ("in/ann/v.mp4", "{inputFolder}", "in/ann/"),
        ("/in/bob/v.mp4", "/out/{inputFolder}", "out/in/bob/"),
        ("in/bob/v.mp4", "/in/", "/in/"),
    ] {
        let input = json!({ "object": { "location": "drop", "path": path } });
        let request = json!({ "input": input, "output": export(output), "steps": steps });
        for step in planned(&request).unwrap().steps {
            assert_eq!(step.export().unwrap().path, wanted);
        }
    }
}

#[test]
fn a_refusal_names_the_field() {
    let unknown = json!({ "picture": { "watermarks": [{ "template": 8 }] } });
    for (request, field) in [
        (json!({ "steps": [{ "kind": "prepare" }] }), "steps[0].kind"),
        (json!({ "steps": [{ "kind": "probe", "template": 1 }] }), "steps[0].template"),
        (json!({ "steps": [{ "kind": "probe" }], "orchestration": 10_100 }), "steps"),
        (
            json!({ "steps": [{ "kind": "probe" }, { "kind": "probe", "inputStep": 0 }] }),
            "steps[1].inputStep",
        ),
        (
            json!({ "steps": [{ "kind": "transcode", "parameters": unknown }] }),
            "steps[0].parameters.picture.watermarks[0].template",
        ),
    ] {
        assert_eq!(planned(&request).unwrap_err().error.field, field);
    }
}

#[test]
fn every_preset_orchestration_runs_for_the_library_and_beside_an_object() {
    let object = json!({ "object": { "location": "drop", "path": "in/a.mp4" } });
    for preset in presets::orchestrations(true) {
        let kept = planned(&json!({ "orchestration": preset.number })).unwrap();
        assert_eq!(kept.steps[0].output, MediaOutput::Library);
        let exported =
            planned(&json!({ "orchestration": preset.number, "input": object })).unwrap();
        let beside = ObjectPath { location: "drop".into(), path: "in/".into() };
        assert_eq!(exported.steps[0].export(), Some(&beside));
        assert!(exported.needs(&exported.steps[0]).contains(&Need::Location("drop".into())));
    }
}

#[test]
fn of_the_procedures_only_the_one_that_encrypts_withholds_its_asset() {
    let protections = presets::procedures().map(|preset| {
        let task = planned(&json!({ "orchestration": preset.number })).unwrap();
        task.protections(None).count()
    });
    assert_eq!(protections, [0, 1]);
}

#[test]
fn every_preset_would_be_accepted_as_a_template_and_has_a_number_below_the_own_ones() {
    use TemplateKind::{
        Adaptive, Inspect, Preview, Record, Snapshots, Sprites, Subtitles, Summary, Transcode,
    };
    for kind in
        [Transcode, Adaptive, Snapshots, Sprites, Preview, Subtitles, Summary, Inspect, Record]
    {
        for preset in presets::templates(kind) {
            let checked = plan::template(&OneWatermark, kind, preset.parameters.clone());
            assert!(checked.is_ok() && preset.number < presets::OWN_NUMBER_MIN, "{preset:?}");
        }
    }
}

#[test]
fn a_step_needs_only_the_engines_that_it_uses() {
    let engines = |input, steps| {
        let spec = planned(&json!({ "input": input, "steps": steps })).unwrap();
        let needs = spec.needs(spec.steps.last().unwrap());
        let writes = needs.contains(&Need::Language) || needs.contains(&Need::Translation);
        [needs.contains(&Need::Speech), writes]
    };
    let (asset, url) = (json!({ "asset": "AS_1" }), json!({ "url": "https://a.example/a" }));
    let written = json!({ "source": "subtitles", "translateTo": ["de"] });
    let german = json!({ "kind": "translate", "parameters": { "targetLanguage": "de" } });
    for (input, steps, expected) in [
        (&asset, json!([{ "kind": "subtitles" }]), [true, false]),
        (&asset, json!([{ "kind": "subtitles", "template": 212 }]), [true, true]),
        (&asset, json!([{ "kind": "subtitles", "parameters": written }]), [false, true]),
        (&asset, json!([{ "kind": "summary" }]), [false, true]),
        (&url, json!([{ "kind": "summary" }]), [true, true]),
        (&url, json!([german]), [false, true]),
        (&url, json!([german, { "kind": "summary", "inputStep": 0 }]), [false, true]),
        (
            &url,
            json!([{ "kind": "subtitles" }, { "kind": "summary", "inputStep": 0 }]),
            [false, true],
        ),
    ] {
        assert_eq!(engines(input, steps.clone()), expected, "{steps}");
    }
    let steps = json!([{ "kind": "subtitles" }, { "kind": "sprites", "inputStep": 0 }]);
    assert_eq!(planned(&json!({ "steps": steps })).unwrap_err().error.field, "steps[1].inputStep");
}

#[test]
fn only_aes128_with_the_callers_key_is_left_to_the_worker() {
    let is_for_packager = |encryption| {
        let steps = json!([{ "kind": "adaptive", "parameters": { "encryption": encryption } }]);
        let request = json!({ "steps": steps, "output": { "export": { "location": "drop" } } });
        planned(&request).map(|spec| for_packager(&spec.steps[0].step).is_some())
    };
    let own = json!({ "key": "0".repeat(32), "keyUrl": "https://keys.example/1" });
    assert_eq!(is_for_packager(own.clone()), Ok(false));
    let cenc = json!({ "scheme": "cenc", "key": own["key"], "keyUrl": own["keyUrl"] });
    assert_eq!(is_for_packager(cenc), Ok(true));
    let server = json!({ "url": "https://keys.example/speke", "resourceId": "a" });
    assert_eq!(is_for_packager(json!({ "systems": ["widevine"], "keyServer": server })), Ok(true));
    assert!(is_for_packager(json!({ "scheme": "cenc" })).is_err());
}

#[test]
fn inputs_are_named_without_their_folders_and_extensions() {
    for (name, stem, extension) in [
        (InputName::of_url("https://a.example/x/My%20a+b.MP4?t=1.2"), "My a+b", "MP4"),
        (InputName::of_url("https://a.example/..%2F..%2Fb"), ".._.._b", ""),
        (InputName::of_url("https://a.example/"), "input", ""),
        (InputName::of_path("in/talk.v2.mov"), "talk.v2", "mov"),
        (InputName::of_name("Release 1.5"), "Release 1.5", ""),
    ] {
        assert_eq!((name.stem.as_str(), name.extension.as_str()), (stem, extension));
    }
}

#[test]
fn secrets_are_taken_out_and_survive_a_patch_that_repeats_what_was_shown() {
    let server = json!({ "URL": "https://keys.example/hunter2" });
    let whole = json!({
        "name": "a",
        "labels": { "key": "mine" },
        "callback": { "url": "https://ada:hunter2@a.example/hook?t=hunter2", "key": "hunter2" },
        "steps": [{ "parameters": { "Encryption": { "Key": "hunter2", "key_server": server } } }],
    });
    let mut shown = whole.clone();
    let taken = secrets::take(&mut shown);
    assert!(!shown.to_string().contains("hunter2"), "{shown}");
    assert_eq!(shown["callback"], json!({ "url": "https://a.example/hook" }));
    assert_eq!(shown["labels"], whole["labels"]);
    let mut patched = whole.clone();
    secrets::patch(&mut patched, &shown);
    secrets::restore(&mut shown, taken);
    assert_eq!([&shown, &patched], [&whole; 2]);
    secrets::patch(&mut patched, &json!({ "callback": { "url": "https://b.example/" } }));
    assert_eq!(patched["callback"], json!({ "url": "https://b.example/", "key": "hunter2" }));
}

#[test]
fn an_input_from_outside_is_stored_unless_it_is_only_probed() {
    let stores = |kind: &str| {
        let input = json!({ "url": "https://example.org/a.mp4" });
        planned(&json!({ "input": input, "steps": [{ "kind": kind }] })).unwrap().stores_media()
    };
    assert!(stores("sprites"));
    assert!(!stores("probe"));
    assert!(!spec(&json!([{ "kind": "sprites" }])).stores_media());
}

#[test]
fn edits_parts_and_reels_are_metered_if_they_are_encoded() {
    for (kind, parameters, is_metered) in [
        ("edit", json!({ "clips": [{ "start": 1 }] }), true),
        ("edit", json!({ "clips": [{ "start": 1 }], "atKeyFrames": true }), false),
        ("split", json!({}), true),
        ("split", json!({ "listOnly": true }), false),
        ("highlights", json!({}), true),
        ("highlights", json!({ "listOnly": true }), false),
    ] {
        let task = spec(&json!([{ "kind": kind, "parameters": parameters }]));
        assert_eq!(task.steps[0].is_metered(), is_metered, "{kind} {parameters}");
    }
}
