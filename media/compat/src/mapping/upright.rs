//! `AiAnalysisTask` 28: a transcoding that makes a wide video upright.

use media_model::json::is_same_name;
use serde_json::{Value, json};

use crate::{
    Failure,
    table::{
        Form::{Integer, Text},
        Reader, Table, at, field, fixed, get, group, ignored, request_only, set, value,
    },
};

/// The `AlgorithmType` that follows nothing, and the only one that has fallbacks.
const SCALED: u32 = 5;
const TWO_FACES: u32 = 3;

/// The effort and the least score are those of the vendor's detector.
const FACE_DETECTION: Table = &[
    ignored("FaceAccuracy FaceScoreThd"),
    group(
        "FallbackConfig",
        "",
        &[
            fixed("DoubleFace", "SplitScreenVertical Scale ScaleWithoutBlur"),
            fixed("NoFaceDetect", "Scale ScaleWithoutBlur"),
        ],
    ),
];

/// `ModelName` chooses among the vendor's models.
pub(super) const HTV: Table = &[
    request_only("AlgorithmType SmoothWeight FaceDetect", read_algorithm),
    ignored("ModelName"),
    value("Ratio", "upright.ratio", Text),
    value("BlurWeight", "upright.blur", Integer).or("0"),
    value("output_pattern output_patten", "pattern", Text),
    group("FaceDetectConfig", "", FACE_DETECTION),
];

/// The types that follow any subject follow the main face here.
fn read_algorithm(_: Reader<'_>, given: &Value, own: &mut Value) -> Result<(), Failure> {
    let follow = match field::<u32>(given, "AlgorithmType")? {
        None | Some(SCALED) => return Ok(()),
        Some(1 | 2) => "face",
        Some(TWO_FACES) => {
            check_fallbacks(get(get(given, "FaceDetectConfig"), "FallbackConfig"))
                .map_err(|failure| failure.within("FaceDetectConfig.FallbackConfig"))?;
            "twoFaces"
        }
        Some(_) => {
            return Err(
                Failure::unsupported("only 1, 2, 3 and 5 are supported").within("AlgorithmType")
            );
        }
    };
    if field::<bool>(given, "FaceDetect")? == Some(false) {
        return Err(Failure::unsupported("only faces are followed").within("FaceDetect"));
    }
    set(
        own,
        "upright",
        json!({"follow": follow, "smoothing": field::<f64>(given, "SmoothWeight")?}),
    );
    Ok(())
}

/// A crop that follows faces never changes to the whole, scaled picture.
fn check_fallbacks(given: &Value) -> Result<(), Failure> {
    if field::<String>(given, "NoFaceDetect")?.is_some() {
        let cause = "a scene without a face is cropped to its middle; leave the field out";
        return Err(Failure::unsupported(cause).within("NoFaceDetect"));
    }
    let double_face = field::<String>(given, "DoubleFace")?;
    if double_face.is_some_and(|name| !is_same_name(name.trim(), "SplitScreenVertical")) {
        let cause = "only SplitScreenVertical is supported";
        return Err(Failure::unsupported(cause).within("DoubleFace"));
    }
    Ok(())
}

/// The group `htv` of a step's `upright`.
pub(super) fn htv(upright: &Value, pattern: Option<&str>) -> Value {
    json!({
        "AlgorithmType": match at(upright, "follow").as_str() {
            None => SCALED,
            Some("twoFaces") => TWO_FACES,
            Some(_) => 1,
        },
        "SmoothWeight": at(upright, "smoothing"),
        "Ratio": at(upright, "ratio"),
        "BlurWeight": at(upright, "blur"),
        "OutputPattern": pattern,
    })
}
