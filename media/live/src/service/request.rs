//! Checks a request for a task, and resolves its templates.

use cluster_http::Reach;
use live_core::url_signing::is_name;
use live_service::pull::PullUrl;
use media_library::api::{Error, Scope, invalid};
use media_model::{
    FieldError,
    inspection::Inspect,
    json,
    live::{Record, WAIT_S_MAX, check_seconds},
    location::{MediaInput, MediaOutput},
    step::{Review, Snapshots, Step, Transcribe, Watermark},
    task::{FileNames, TemplateKind},
    unit::{Position, Seconds},
};
use proto::error::{ErrorCode, NodeError};
use serde_json::{Map, Value};

use crate::{
    LiveCaptions, LiveInspect, LiveRecord, LiveReview, LiveSnapshots, LiveStep, LiveTask,
    NewLiveTask,
    recording::passages::PIECE_USUAL,
    task::{
        job::{Secrets, Spec},
        node::Node,
    },
};

/// How long a task waits for one of the cluster's streams to begin.
const START_WITHIN: Seconds = Seconds(60.0);
const SNAPSHOTS_EVERY: Position = Position::At(Seconds(10.0));
const REVIEW_EVERY: Seconds = Seconds(10.0);
const WATERMARKS_MAX: usize = 10;
const NAME_RULE: &str = "a name has letters, digits, _, - and .";
const CONTEXT_CHARACTERS_MAX: usize = 1_000;
const LABELS_MAX: usize = 8;
const LABEL_BYTES_MAX: usize = 512;
/// The longest name that [`name_of`] gives.
const NAME_BYTES_MAX: usize = 64;

/// A stream name for a URL: the last part of its path, without its extension.
#[must_use]
pub fn name_of(url: &str) -> String {
    let source = proto::egress::Target { url: url.into() };
    if url.starts_with("rtsp") && source.may_have_unescaped_password() {
        return "stream".into();
    }

    let path = url.split(['?', '#']).next().unwrap_or_default();
    let path =
        path.split_once("://").and_then(|(_, rest)| rest.split_once('/')).unwrap_or_default().1;
    let last = path.rsplit('/').find(|part| !part.is_empty()).unwrap_or_default();
    let stem = [".flv", ".m3u8"].iter().find_map(|end| last.strip_suffix(end)).unwrap_or(last);
    let plain = |it: char| if it.is_ascii_alphanumeric() || "-.".contains(it) { it } else { '_' };
    let name: String = stem.chars().map(plain).take(NAME_BYTES_MAX).collect();
    if is_name(&name) { name } else { "stream".into() }
}

/// The spec of a valid request.
pub(crate) async fn resolve(
    node: &Node,
    scope: &Scope,
    id: &str,
    stream: &str,
    mut new: NewLiveTask,
) -> Result<Spec, Error> {
    check(stream, &new).map_err(invalid)?;
    resolve_steps(node, scope, &mut new).await?;
    let review_every = resolve_review(node, scope, new.review.as_mut()).await?;
    let inspect = resolve_inspect(node, scope, new.inspect.as_mut()).await?;
    let record = resolve_record(node, scope, new.record.as_mut()).await?;
    let snapshots = match &mut new.snapshots {
        Some(asked) => Some(resolve_snapshots(node, scope, asked).await?),
        None => None,
    };
    resolve_watermark(node, scope, stream, &mut new).await?;
    let captions = match &mut new.captions {
        Some(asked) => Some(resolve_captions(node, scope, asked).await?),
        None => None,
    };
    let url = match &new.url {
        Some(url) => Some(check_url(node, url.trim()).await?),
        None => None,
    };
    if let Some(callback) = &new.callback {
        node.tasks.check_callback(callback).await?;
    }
    let NewLiveTask { callback, context, labels, start_within, resume_within, .. } = new;
    let start_within = start_within.or_else(|| url.is_none().then_some(START_WITHIN));
    let resume_within = resume_within.or_else(|| record.as_ref()?.resume_within);
    let secrets = Secrets { url: new.url.map(|url| url.trim().into()), callback };
    let task = LiveTask {
        id: id.into(),
        stream: stream.into(),
        url,
        inspect: new.inspect,
        record: new.record,
        snapshots: new.snapshots,
        watermark: new.watermark,
        captions: new.captions,
        split: new.split,
        highlights: new.highlights,
        piece_duration: new.piece_duration,
        review: new.review,
        context,
        labels,
        created_at: node.context.now(),
        ..LiveTask::default()
    };
    let spec = Spec {
        scope: scope.clone(),
        task,
        inspect,
        record,
        snapshots,
        captions,
        review_every,
        is_configured: false,
        start_within: start_within.unwrap_or_default(),
        resume_within: resume_within.unwrap_or_default(),
        sealed: secrets.seal(&node.context).ok_or(Error::Internal)?,
    };
    if node.context.log.reachable().len() <= 1 {
        node.require_tools(&spec).map_err(NodeError::from)?;
    }
    Ok(spec)
}

async fn resolve_inspect(
    node: &Node,
    scope: &Scope,
    asked: Option<&mut LiveInspect>,
) -> Result<Option<Inspect>, Error> {
    let Some(asked) = asked else { return Ok(None) };
    let all = merge(node, scope, TemplateKind::Inspect, asked.template, &mut asked.parameters);
    let read = json::read(&all.await?).and_then(|it| media_steps::inspect::check(&it).map(|()| it));
    read.map(Some).map_err(|error| invalid(error.within("inspect.parameters")))
}

async fn resolve_record(
    node: &Node,
    scope: &Scope,
    asked: Option<&mut LiveRecord>,
) -> Result<Option<Record>, Error> {
    let Some(asked) = asked else { return Ok(None) };
    let all = merge(node, scope, TemplateKind::Record, asked.template, &mut asked.parameters);
    let read = json::read(&all.await?).and_then(|it: Record| it.check().map(|()| it));
    let record = read.map_err(|error| invalid(error.within("record.parameters")))?;
    check_output(node, scope, "record", asked.output.as_ref(), &asked.names).await?;
    Ok(Some(record))
}

/// Checks `split` and `highlights` now, although their first piece comes minutes later.
async fn resolve_steps(node: &Node, scope: &Scope, new: &mut NewLiveTask) -> Result<(), Error> {
    if let Some(asked) = &mut new.split {
        let all = merge(node, scope, TemplateKind::Split, asked.template, &mut asked.parameters);
        let checked = json::read(&all.await?).and_then(|it| media_speech::scenes::check_split(&it));
        checked.map_err(|error| invalid(error.within("split.parameters")))?;
        check_step_output(node, scope, "split", asked).await?;
    }
    if let Some(asked) = &mut new.highlights {
        let kind = TemplateKind::Highlights;
        let all = merge(node, scope, kind, asked.template, &mut asked.parameters);
        let checked =
            json::read(&all.await?).and_then(|it| media_speech::scenes::check_highlights(&it));
        checked.map_err(|error| invalid(error.within("highlights.parameters")))?;
        check_step_output(node, scope, "highlights", asked).await?;
    }

    if new.split.is_some() || new.highlights.is_some() {
        new.piece_duration.get_or_insert(PIECE_USUAL);
    } else if new.piece_duration.is_some() {
        return Err(Error::field("pieceDuration", "only split and highlights have pieces"));
    }
    Ok(())
}

async fn check_step_output(
    node: &Node,
    scope: &Scope,
    field: &str,
    asked: &LiveStep,
) -> Result<(), Error> {
    let tells_pieces_apart = |pattern: &String| {
        let pattern = pattern.to_lowercase();
        ["{inputname}", "{taskid}", "{rand}"].iter().any(|variable| pattern.contains(variable))
    };
    if !asked.names.main.iter().chain(&asked.names.secondary).all(tells_pieces_apart) {
        let cause = "without {inputName}, {taskId} or {rand}, each piece would replace the last";
        return Err(invalid(FieldError::new("names", cause).within(field)));
    }
    check_output(node, scope, field, asked.output.as_ref(), &asked.names).await
}

/// Returns the interval.
async fn resolve_review(
    node: &Node,
    scope: &Scope,
    asked: Option<&mut LiveReview>,
) -> Result<Option<Seconds>, Error> {
    let Some(asked) = asked else { return Ok(None) };
    let wrong = |error: FieldError| invalid(error.within("review.parameters"));
    let all = merge(node, scope, TemplateKind::Review, asked.template, &mut asked.parameters);
    let review: Review = json::read(&all.await?).map_err(wrong)?;
    check_seconds("interval", review.interval, 1.0, 3_600.0).map_err(wrong)?;
    Ok(Some(review.interval.unwrap_or(REVIEW_EVERY)))
}

async fn resolve_captions(
    node: &Node,
    scope: &Scope,
    asked: &mut LiveCaptions,
) -> Result<Transcribe, Error> {
    let all = merge(node, scope, TemplateKind::Subtitles, asked.template, &mut asked.parameters);
    let read = json::read(&all.await?).and_then(|it| media_speech::check_live(&it).map(|()| it));
    let transcribe = read.map_err(|error| invalid(error.within("captions.parameters")))?;
    if asked.burn_in && media_speech::written_language(&transcribe).is_none() {
        let cause = "captions that are burnt in need it, because it chooses their font";
        return Err(Error::field("captions.parameters.language", cause));
    }
    Ok(transcribe)
}

async fn resolve_snapshots(
    node: &Node,
    scope: &Scope,
    asked: &mut LiveSnapshots,
) -> Result<Snapshots, Error> {
    const FIELD: &str = "snapshots.parameters";
    let wrong = |error: FieldError| invalid(error.within(FIELD));
    let all = merge(node, scope, TemplateKind::Snapshots, asked.template, &mut asked.parameters);
    let mut snapshots: Snapshots = json::read(&all.await?).map_err(wrong)?;
    if !snapshots.at.is_empty() {
        return Err(wrong(FieldError::new("at", "a live stream takes an interval")));
    }
    let Position::At(interval) = *snapshots.interval.get_or_insert(SNAPSHOTS_EVERY) else {
        return Err(wrong(FieldError::new("interval", "a live stream has no shares; give a time")));
    };
    check_seconds("interval", Some(interval), 1.0, 3_600.0).map_err(wrong)?;
    resolve_marks(node, scope, FIELD, &mut snapshots.watermarks).await?;
    media_steps::check(&Step::Snapshots(snapshots.clone()), None).map_err(wrong)?;
    check_output(node, scope, "snapshots", asked.output.as_ref(), &asked.names).await?;
    Ok(snapshots)
}

/// Describes the copy that has the watermarks, and the captions that are burnt in.
async fn resolve_watermark(
    node: &Node,
    scope: &Scope,
    stream: &str,
    new: &mut NewLiveTask,
) -> Result<(), Error> {
    let is_own = new.url.is_none();
    let has_captions = new.captions.as_ref().is_some_and(|captions| captions.burn_in);
    if has_captions {
        new.watermark.get_or_insert_default();
    }
    let Some(asked) = &mut new.watermark else { return Ok(()) };

    if asked.stream.is_empty() {
        let suffix = if asked.watermarks.is_empty() { "captioned" } else { "watermarked" };
        asked.stream = format!("{stream}-{suffix}");
    }
    if !is_name(&asked.stream) {
        return Err(Error::field("watermark.stream", NAME_RULE));
    }
    Reach::of_key(scope.application()).require(&asked.stream)?;
    if is_own && asked.stream == stream {
        return Err(Error::field("watermark.stream", "the copy needs a name of its own"));
    }
    if asked.bitrate_kbps.is_some_and(|kbps| !(20..=50_000).contains(&kbps)) {
        return Err(Error::field("watermark.bitrateKbps", "it must be from 20 to 50000"));
    }
    if asked.watermarks.is_empty() && !has_captions {
        return Err(Error::field("watermark.watermarks", "at least one is needed"));
    }
    resolve_marks(node, scope, "watermark", &mut asked.watermarks).await
}

/// Puts each watermark's template under it, and refuses what a live stream cannot have.
async fn resolve_marks(
    node: &Node,
    scope: &Scope,
    field: &str,
    marks: &mut [Watermark],
) -> Result<(), Error> {
    if marks.len() > WATERMARKS_MAX {
        let cause = format!("there may be {WATERMARKS_MAX}");
        return Err(invalid(FieldError::new("watermarks", cause).within(field)));
    }
    for (index, mark) in marks.iter_mut().enumerate() {
        let wrong =
            |error: FieldError| invalid(error.within(&format!("{field}.watermarks[{index}]")));
        let template = mark.template.take();
        let mut own = serde_json::json!(mark).as_object().cloned().unwrap_or_default();
        let all = merge(node, scope, TemplateKind::Watermark, template, &mut own).await?;
        *mark = json::read(&all).map_err(wrong)?;
        media_steps::check_watermark(mark).map_err(wrong)?;
        if mark.start.is_some_and(|start| start.0 > 0.0) || mark.end.is_some() {
            let name = if mark.end.is_some() { "end" } else { "start" };
            return Err(wrong(FieldError::new(name, "a live stream's watermark is always shown")));
        }
        match &mark.image {
            Some(MediaInput::Url(_)) => {
                return Err(wrong(FieldError::new("image", "a live task takes no URL here")));
            }
            Some(MediaInput::Object(object)) => {
                node.sources.check_object(scope, object).map_err(|it| wrong(it.within("image")))?;
            }
            Some(MediaInput::Asset(id)) => drop(node.library.find(scope, id).await?),
            Some(MediaInput::File(id)) => drop(node.library.find_file(scope, id).await?),
            None => {}
        }
    }
    Ok(())
}

fn check(stream: &str, new: &NewLiveTask) -> Result<(), FieldError> {
    if !is_name(stream) {
        return Err(FieldError::new("stream", NAME_RULE));
    }
    if let NewLiveTask {
        inspect: None,
        record: None,
        snapshots: None,
        watermark: None,
        captions: None,
        split: None,
        highlights: None,
        review: None,
        ..
    } = new
    {
        let cause = "captions, highlights, inspect, record, review, snapshots, split or watermark is needed";
        return Err(FieldError::new("inspect", cause));
    }
    if new.context.chars().count() > CONTEXT_CHARACTERS_MAX {
        let cause = format!("it has more than {CONTEXT_CHARACTERS_MAX} characters");
        return Err(FieldError::new("context", cause));
    }
    let is_long = |(name, text): (&String, &String)| name.len() + text.len() > LABEL_BYTES_MAX;
    if new.labels.len() > LABELS_MAX || new.labels.iter().any(is_long) {
        let cause = format!("there may be {LABELS_MAX}, each of up to {LABEL_BYTES_MAX} bytes");
        return Err(FieldError::new("labels", cause));
    }
    check_seconds("pieceDuration", new.piece_duration, 10.0, 3_600.0)?;
    check_seconds("startWithin", new.start_within, 0.0, WAIT_S_MAX)?;
    check_seconds("resumeWithin", new.resume_within, 0.0, WAIT_S_MAX)
}

/// Puts a template's parameters under the request's, and returns them all.
async fn merge(
    node: &Node,
    scope: &Scope,
    kind: TemplateKind,
    template: Option<u32>,
    parameters: &mut Map<String, Value>,
) -> Result<Value, Error> {
    let mut all = match template {
        Some(number) => Value::Object(node.tasks.template(scope, kind, number).await?.parameters),
        None => Value::Null,
    };
    json::merge(&mut all, &Value::Object(std::mem::take(parameters)));
    *parameters = all.as_object().cloned().unwrap_or_default();
    Ok(all)
}

async fn check_output(
    node: &Node,
    scope: &Scope,
    field: &str,
    output: Option<&MediaOutput>,
    names: &FileNames,
) -> Result<(), Error> {
    let wrong = |error: FieldError| invalid(error.within(field));
    let Some(MediaOutput::Export(folder)) = output else {
        return match *names == FileNames::default() {
            true => Ok(()),
            false => Err(wrong(FieldError::new("names", "only exports have names"))),
        };
    };
    media_steps::check(&Step::Probe, Some(names)).map_err(wrong)?;
    node.sources.check_object(scope, folder).map_err(|it| wrong(it.within("output.export")))?;
    Ok(node.sources.check_writable(folder).await.map_err(NodeError::from)?)
}

/// Returns the URL without its secrets.
async fn check_url(node: &Node, url: &str) -> Result<String, Error> {
    let url: PullUrl = url.parse().map_err(|cause| Error::field("url", cause))?;
    if !node.context.access.get().private_networks && url.resolves_to_private().await {
        let cause = "url: it leads to this machine or a private network; \
                     library.private_networks allows it";
        return Err(NodeError::new(ErrorCode::SourceRefused, cause).into());
    }
    Ok(url.to_string())
}

#[cfg(test)]
mod tests {
    use super::name_of;

    #[test]
    fn a_url_gives_the_name_at_the_end_of_its_path() {
        for (url, name) in [
            ("rtmp://a.example/live/show?sign=a/b", "show"),
            ("https://a.example/live/late%20show.flv", "late_20show"),
            ("https://a.example/show.m3u8#t", "show"),
            ("rtsp://ada:secret@a.example", "stream"),
            ("rtsp://ada:12/secret@a.example", "stream"),
            ("rtsp://a.example/..", "stream"),
        ] {
            assert_eq!(name_of(url), name);
        }
    }
}
