//! From a request to a task: templates are copied, and everything that needs no I/O is checked.

use std::collections::BTreeMap;

use media_library::playback::Playback;
use media_model::{
    FieldError,
    encryption::Encryption,
    json::{self, is_same_name},
    live::Record,
    location::{MediaInput, MediaOutput},
    step::{
        Adaptive, Container, Glossary, Step, StepKind, StreamingFormat, TranscriptSource, Watermark,
    },
    task::{FileNames, NewStep, NewTask, Orchestration, TemplateKind},
    unit::Position,
};
use proto::error::ErrorCode;
use serde::Serialize;
use serde_json::{Map, Value};

use super::{
    glossaries, names, presets,
    spec::{PRIORITY_MAX, StepSpec, TaskSpec, for_packager},
    view,
};

pub(super) const STEPS_MAX: usize = 32;
/// A task shows the text of each.
const SUMMARIES_MAX: usize = 4;
const CONTEXT_CHARS_MAX: usize = 1_000;
const LABELS_MAX: usize = 8;
const LABEL_CHARS_MAX: usize = 256;

/// A library's own templates and orchestrations, with their secrets.
pub(crate) trait Catalog {
    /// The parameters of a template.
    fn template(&self, kind: TemplateKind, number: u32) -> Option<Map<String, Value>>;
    /// An orchestration.
    fn orchestration(&self, number: u32) -> Option<Orchestration>;
}

/// Why a request is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    /// `None`: it is malformed.
    pub(crate) code: Option<ErrorCode>,
    pub(crate) error: FieldError,
}

impl Refusal {
    pub(crate) fn within(self, key: &str) -> Self {
        Self { error: self.error.within(key), ..self }
    }
}

impl From<FieldError> for Refusal {
    fn from(error: FieldError) -> Self {
        Self { code: None, error }
    }
}

/// The task that a request asks for.
pub(crate) fn task(catalog: &dyn Catalog, request: NewTask) -> Result<TaskSpec, Refusal> {
    let mut request = with_orchestration(catalog, request)?;
    check_request(&request)?;
    let input_folder = match &request.input {
        MediaInput::Object(object) => names::folder_of(object).path,
        _ => String::new(),
    };
    names::resolve_folders(request.output.as_mut(), &mut request.steps, &input_folder);
    let (output, off_peak) = (output(&request), request.off_peak);
    let NewTask {
        input, steps: requested, orchestration, priority, callback, context, labels, ..
    } = request;
    let mut steps = Vec::with_capacity(requested.len());
    for (index, requested) in requested.into_iter().enumerate() {
        let planned = step(catalog, requested, &output, &steps);
        steps.push(planned.map_err(|refusal| refusal.within(&format!("steps[{index}]")))?);
    }
    Ok(TaskSpec { input, orchestration, priority, off_peak, context, labels, callback, steps })
}

/// The checked parameters of a template, with the API's spelling of their names.
pub(crate) fn template(
    catalog: &dyn Catalog,
    kind: TemplateKind,
    given: Map<String, Value>,
) -> Result<Map<String, Value>, Refusal> {
    let given = Value::Object(given);
    let Some(step_kind) = STEP_TEMPLATES.iter().find(|(_, it)| *it == kind).map(|(it, _)| *it)
    else {
        if kind == TemplateKind::Record {
            json::read::<Record>(&given)?.check()?;
            return Ok(fields(&given));
        }
        if kind == TemplateKind::Glossary {
            let glossary: Glossary = json::read(&given)?;
            glossaries::check(&glossary)?;
            return Ok(fields(&glossary));
        }
        return Ok(watermark_template(json::read(&given)?)?);
    };
    let spelt = view::parameters(&Step::read(step_kind, &given)?);
    let mut step = read_step(catalog, step_kind, given)?;
    // The times of snapshots may be left to each task.
    if let Step::Snapshots(snapshots) = &mut step
        && snapshots.at.is_empty()
        && snapshots.interval.is_none()
    {
        snapshots.at.push(Position::Percent(0.0));
    }
    let for_export = check_step(&step, Some(&FileNames::default()));
    for_export.or_else(|error| check_step(&step, None).map_err(|_| error))?;
    Ok(spelt)
}

/// Refuses a text of more than `max` characters.
pub(crate) fn check_length(field: &str, text: &str, max: usize) -> Result<(), FieldError> {
    if text.chars().count() > max {
        return Err(FieldError::new(field, format_args!("it has more than {max} characters")));
    }
    Ok(())
}

/// The steps that have templates.
const STEP_TEMPLATES: [(StepKind, TemplateKind); 11] = [
    (StepKind::Transcode, TemplateKind::Transcode),
    (StepKind::Adaptive, TemplateKind::Adaptive),
    (StepKind::Snapshots, TemplateKind::Snapshots),
    (StepKind::Sprites, TemplateKind::Sprites),
    (StepKind::Preview, TemplateKind::Preview),
    (StepKind::Subtitles, TemplateKind::Subtitles),
    (StepKind::Inspect, TemplateKind::Inspect),
    (StepKind::Summary, TemplateKind::Summary),
    (StepKind::Split, TemplateKind::Split),
    (StepKind::Highlights, TemplateKind::Highlights),
    (StepKind::Review, TemplateKind::Review),
];

fn fields(value: &impl Serialize) -> Map<String, Value> {
    match serde_json::to_value(value) {
        Ok(Value::Object(fields)) => fields,
        _ => Map::new(),
    }
}

fn watermark_template(mut watermark: Watermark) -> Result<Map<String, Value>, FieldError> {
    if watermark.template.is_some() {
        return Err(FieldError::new("template", "a watermark template cannot name one"));
    }
    let spelt = fields(&watermark);
    // What is drawn may be left to each task.
    let inline = [&watermark.image_base64, &watermark.text, &watermark.svg];
    if watermark.image.is_none() && inline.iter().all(|it| it.is_none()) {
        watermark.svg = Some("<svg/>".into());
    }
    media_steps::check_watermark(&watermark).map(|()| spelt)
}

fn output(request: &NewTask) -> MediaOutput {
    match (&request.output, &request.input) {
        (Some(output), _) => output.clone(),
        (None, MediaInput::Object(object)) => MediaOutput::Export(names::folder_of(object)),
        (None, _) => MediaOutput::Library,
    }
}

/// The request, with its orchestration's values where it has none.
fn with_orchestration(catalog: &dyn Catalog, request: NewTask) -> Result<NewTask, Refusal> {
    let Some(number) = request.orchestration else { return Ok(request) };
    if !request.steps.is_empty() {
        return Err(FieldError::new("steps", "give either steps or an orchestration").into());
    }
    let preset = presets::orchestration(number, output(&request) != MediaOutput::Library);
    let Some(found) = preset.or_else(|| catalog.orchestration(number)) else {
        let error = FieldError::new("orchestration", format_args!("there is no number {number}"));
        return Err(Refusal { code: Some(ErrorCode::OrchestrationNotFound), error });
    };
    Ok(NewTask {
        steps: found.steps,
        output: request.output.or(found.output),
        priority: if request.priority == 0 { found.priority } else { request.priority },
        callback: request.callback.or(found.callback),
        labels: found.labels.into_iter().chain(request.labels).collect(),
        ..request
    })
}

fn check_request(request: &NewTask) -> Result<(), FieldError> {
    if !(1..=STEPS_MAX).contains(&request.steps.len()) {
        let cause = format!("give 1 to {STEPS_MAX} steps, or an orchestration");
        return Err(FieldError::new("steps", cause));
    }
    if request.steps.iter().filter(|step| step.kind == StepKind::Summary).count() > SUMMARIES_MAX {
        return Err(FieldError::new(
            "steps",
            format_args!("at most {SUMMARIES_MAX} are summaries"),
        ));
    }
    if !(-PRIORITY_MAX..=PRIORITY_MAX).contains(&request.priority) {
        let cause = format!("it is from -{PRIORITY_MAX} to {PRIORITY_MAX}");
        return Err(FieldError::new("priority", cause));
    }
    check_length("context", &request.context, CONTEXT_CHARS_MAX)?;
    check_labels(&request.labels)
}

fn check_labels(labels: &BTreeMap<String, String>) -> Result<(), FieldError> {
    if labels.len() > LABELS_MAX {
        return Err(FieldError::new("labels", format_args!("there are more than {LABELS_MAX}")));
    }
    let mut texts = labels.iter().flat_map(<[&String; 2]>::from);
    texts.try_for_each(|text| check_length("labels", text, LABEL_CHARS_MAX))
}

fn step(
    catalog: &dyn Catalog,
    requested: NewStep,
    output: &MediaOutput,
    earlier: &[StepSpec],
) -> Result<StepSpec, Refusal> {
    let NewStep { kind, template, parameters: overrides, input_step, output: own, names } =
        requested;
    if kind == StepKind::Prepare {
        return Err(FieldError::new("kind", "every new asset is prepared by itself").into());
    }
    let mut parameters = match (template, STEP_TEMPLATES.iter().find(|(it, _)| *it == kind)) {
        (None, _) => Value::Object(Map::new()),
        (Some(number), Some((_, kind))) => find_template(catalog, *kind, number)?,
        (Some(_), None) => {
            return Err(FieldError::new("template", "this kind of step has no templates").into());
        }
    };
    json::merge(&mut parameters, &Value::Object(overrides));
    let step = read_step(catalog, kind, parameters).map_err(|it| it.within("parameters"))?;
    let output = own.unwrap_or_else(|| output.clone());
    let spec = StepSpec { step, template, input_step, output, names };
    if kind == StepKind::Review && spec.export().is_some() {
        let cause = "a review marks or blocks an asset, so its output must be \"library\"";
        return Err(FieldError::new("output", cause).into());
    }
    check_step(&spec.step, spec.export().map(|_| &spec.names)).map_err(|error| {
        if error.field.starts_with("names") { error } else { error.within("parameters") }
    })?;
    check_among(&spec, earlier)?;
    Ok(spec)
}

pub(super) fn find_template(
    catalog: &dyn Catalog,
    kind: TemplateKind,
    number: u32,
) -> Result<Value, Refusal> {
    let preset = presets::template(kind, number).map(|preset| preset.parameters.clone());
    preset.or_else(|| catalog.template(kind, number)).map(Value::Object).ok_or_else(|| {
        let error = FieldError::new("template", format_args!("this kind has no number {number}"));
        Refusal { code: Some(ErrorCode::TemplateNotFound), error }
    })
}

fn read_step(
    catalog: &dyn Catalog,
    kind: StepKind,
    mut parameters: Value,
) -> Result<Step, Refusal> {
    copy_watermarks(catalog, &mut parameters)?;
    glossaries::copy(catalog, &mut parameters)?;
    Ok(Step::read(kind, &parameters)?)
}

/// Replaces each watermark that names a template by the template with the watermark's overrides.
fn copy_watermarks(catalog: &dyn Catalog, parameters: &mut Value) -> Result<(), Refusal> {
    for (name, value) in parameters.as_object_mut().into_iter().flatten() {
        let Some(watermarks) = value.as_array_mut().filter(|_| is_same_name(name, "watermarks"))
        else {
            copy_watermarks(catalog, value).map_err(|refusal| refusal.within(name))?;
            continue;
        };
        for (index, watermark) in watermarks.iter_mut().enumerate() {
            let copied = copy_watermark(catalog, watermark);
            copied.map_err(|refusal| refusal.within(&format!("{name}[{index}]")))?;
        }
    }
    Ok(())
}

fn copy_watermark(catalog: &dyn Catalog, watermark: &mut Value) -> Result<(), Refusal> {
    let Some(number) = json::read::<Watermark>(watermark)?.template else { return Ok(()) };
    let mut copy = find_template(catalog, TemplateKind::Watermark, number)?;
    json::merge(&mut copy, watermark);
    json::merge(&mut copy, &serde_json::json!({ "template": null }));
    *watermark = copy;
    Ok(())
}

/// Checks the parameters of a step. `export` has its names, unless it writes into the library.
pub(crate) fn check_step(step: &Step, export: Option<&FileNames>) -> Result<(), FieldError> {
    let check_encryption = |encryption: Option<&Encryption>, format| {
        let checked = match (encryption, export) {
            (None, _) => Ok(()),
            (Some(encryption), None) => Playback::check_encryption(encryption),
            (Some(encryption), Some(_)) => Playback::check_export_encryption(encryption, format),
        };
        checked.map_err(|error| error.within("encryption"))
    };
    match step {
        Step::Transcode(it) => check_encryption(it.encryption.as_ref(), StreamingFormat::Hls)?,
        Step::Adaptive(it) => check_encryption(it.encryption.as_ref(), it.format)?,
        Step::Subtitles(transcribe) => media_speech::check(transcribe)?,
        Step::Translate(translate) => media_speech::check_translation(translate)?,
        Step::Summary(summarize) => media_speech::check_summary(summarize)?,
        Step::Dub(dub) => media_speech::dubbing::check(dub)?,
        Step::Inspect(inspect) => media_steps::inspect::check(inspect)?,
        Step::Split(split) => media_speech::scenes::check_split(split)?,
        Step::Highlights(highlights) => media_speech::scenes::check_highlights(highlights)?,
        Step::Review(review) => media_steps::review::check(review)?,
        _ => {}
    }
    let Some((adaptive, _)) = for_packager(step) else { return media_steps::check(step, export) };
    // The worker never sees the keys of the packager.
    let keyless = Adaptive { encryption: Some(Encryption::default()), ..adaptive.clone() };
    media_steps::check(&Step::Adaptive(Box::new(keyless)), export)
}

/// Checks a step against those before it.
fn check_among(spec: &StepSpec, earlier: &[StepSpec]) -> Result<(), FieldError> {
    let names_track = matches!(&spec.step, Step::Transcode(it) if it.names_track());
    let reads_subtitles = match &spec.step {
        Step::Translate(_) | Step::Dub(_) => true,
        Step::Subtitles(transcribe) => transcribe.source == Some(TranscriptSource::Subtitles),
        Step::Summary(summarize) => {
            summarize.source.is_none_or(|source| source == TranscriptSource::Subtitles)
        }
        _ => false,
    };
    let is_readable = |other: &StepSpec| match &other.step {
        _ if names_track && other.makes_tracks() => true,
        Step::Transcode(transcode) => transcode.container != Container::Hls,
        Step::Edit(edit) => edit.container != Container::Hls,
        Step::Subtitles(_) | Step::Translate(_) => reads_subtitles,
        _ => false,
    };
    if spec.predecessor().is_some_and(|index| !earlier.get(index).is_some_and(is_readable)) {
        let cause = "it must be an earlier transcode or edit step that makes one file, or for a step that \
                     reads subtitles an earlier subtitles or translate step; a transcode that names \
                     a track may also follow those, or a dub";
        return Err(FieldError::new("inputStep", cause));
    }
    let is_overwritten = |other: &StepSpec| {
        let has_same_format = match (&spec.step, &other.step) {
            (Step::Transcode(one), Step::Transcode(other)) => one.container == other.container,
            (Step::Adaptive(one), Step::Adaptive(other)) => one.format == other.format,
            (Step::Edit(one), Step::Edit(other)) => one.container == other.container,
            (Step::Summary(_), Step::Summary(_))
            | (Step::Split(_), Step::Split(_))
            | (Step::Dub(_), Step::Dub(_))
            | (Step::Highlights(_), Step::Highlights(_)) => true,
            _ => false,
        };
        let naming = |it: &StepSpec| (it.template, it.input_step, it.names.main.clone());
        has_same_format && spec.export() == other.export() && naming(spec) == naming(other)
    };
    match earlier.iter().position(is_overwritten).filter(|_| spec.export().is_some()) {
        Some(index) => {
            let cause = format!("its files would replace those of step {index}; name them apart");
            Err(FieldError::new("names.main", cause))
        }
        None => Ok(()),
    }
}
