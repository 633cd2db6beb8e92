use std::collections::BTreeSet;

use media_model::{json, task::FileNames};
use media_steps::ExportNames;
use serde_json::{Value, json};

use crate::scenes::{check_highlights, check_split, names::Names};

#[test]
fn no_pattern_gives_two_files_one_name() {
    for main in [None, Some("a"), Some("a.jpg"), Some("a_{number}"), Some("a-{taskId}.{format}")] {
        let patterns = FileNames { main: main.map(String::from), ..FileNames::default() };
        let export = ExportNames { patterns, input_name: "a.b".into(), ..ExportNames::default() };
        let names = Names { export: Some(&export), step_word: "steps", passage_word: "step" };

        let of_format = |it| [names.passage(0, it), names.passage(1, it), names.reel(it)];
        let all = ["mp4", "jpg"].into_iter().flat_map(of_format);
        let all = all.chain([names.document("json"), names.document("vtt")]);
        assert_eq!(all.map(Result::unwrap).collect::<BTreeSet<_>>().len(), 8, "{main:?}");
    }
}

#[test]
fn wrong_parameters_are_refused_by_their_field() {
    let split = |given: Value| check_split(&json::read(&given).unwrap()).map_err(|it| it.field);
    assert_eq!(split(json!({"partDurationMin": 10, "partDurationMax": 20})), Ok(()));
    let too_close = json!({"partDurationMin": 10, "partDurationMax": 15});
    assert_eq!(split(too_close), Err("partDurationMax".into()));

    for (given, field) in [
        (json!({"count": 0}), "count"),
        (json!({"scoreMin": 40}), "scoreMin"),
        (json!({"reel": false, "reelDuration": 30}), "reelDuration"),
        (json!({"listOnly": true, "clips": true}), "listOnly"),
        (json!({"keywords": ["goal", " "]}), "keywords[1]"),
    ] {
        assert_eq!(check_highlights(&json::read(&given).unwrap()).unwrap_err().field, field);
    }
}
