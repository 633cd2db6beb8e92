//! The built-in templates and orchestrations.

use std::sync::LazyLock;

use media_model::{
    step::StepKind,
    task::{NewStep, Orchestration, Template, TemplateKind},
};
use serde_json::json;

/// Own templates and orchestrations are numbered from here; presets are below.
pub(crate) const OWN_NUMBER_MIN: u32 = 1_000_001;

/// Transcoding templates of 720 lines.
const MP4_720: u32 = 100_030;
const HLS_720: u32 = 100_230;
/// The usual templates of renditions and of sprites.
const ADAPTIVE_HLS: u32 = 10;
const SPRITES: u32 = 10;

static TEMPLATES: LazyLock<Vec<Template>> = LazyLock::new(|| {
    let (steps, inspect) = (media_steps::presets(), media_steps::inspect::presets());
    let found =
        [media_speech::presets(), media_speech::scenes::presets(), media_steps::review::presets()]
            .concat();
    let mut all = [steps, inspect, found, media_model::live::presets()].concat();
    all.sort_by_key(|template| template.number);
    all
});

pub(crate) fn templates(kind: TemplateKind) -> impl Iterator<Item = &'static Template> {
    TEMPLATES.iter().filter(move |template| template.kind == kind)
}

pub(crate) fn template(kind: TemplateKind, number: u32) -> Option<&'static Template> {
    templates(kind).find(|template| template.number == number)
}

/// The presets as they run for an export, or for the library, which makes HLS from renditions.
pub(crate) fn orchestrations(is_export: bool) -> [Orchestration; 3] {
    let transcode = |template| NewStep::new(StepKind::Transcode, Some(template));
    let ladder = NewStep::new(StepKind::Adaptive, None);
    let mut rendition = ladder.clone();
    let hd = json!([{ "height": 720, "followOrientation": true, "bitrateKbps": 1_800 }]);
    rendition.parameters.insert("renditions".into(), hd);
    [
        (10_100, "HLS", if is_export { transcode(HLS_720) } else { rendition }),
        (10_101, "MP4", transcode(MP4_720)),
        (10_102, "Adaptive HLS", ladder),
    ]
    .map(|(number, name, step)| preset(number, name, vec![step]))
}

/// The procedures that Tencent's VOD has built in. They take no cover, since every asset has one.
pub(crate) fn procedures() -> [Orchestration; 2] {
    let clear = NewStep::new(StepKind::Adaptive, Some(ADAPTIVE_HLS));
    let mut encrypted = clear.clone();
    encrypted.parameters.insert("encryption".into(), json!({}));

    let sprites = NewStep::new(StepKind::Sprites, Some(SPRITES));
    [(10_103, "LongVideoPreset", clear), (10_104, "SimpleAesEncryptPreset", encrypted)]
        .map(|(number, name, step)| preset(number, name, vec![step, sprites.clone()]))
}

fn preset(number: u32, name: &str, steps: Vec<NewStep>) -> Orchestration {
    Orchestration { number, name: name.into(), preset: true, steps, ..Orchestration::default() }
}

pub(crate) fn orchestration(number: u32, is_export: bool) -> Option<Orchestration> {
    orchestrations(is_export).into_iter().chain(procedures()).find(|preset| preset.number == number)
}
