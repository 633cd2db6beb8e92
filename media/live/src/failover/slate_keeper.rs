//! Keeps the slate of one stream ready, in the format that the stream has now.

use std::{sync::Arc, time::Duration};

use futures_util::FutureExt as _;
use live_core::failover::{Format, Slate, SlateSupply};
use media_model::{Fault, FaultKind};
use platform_runtime::spawn;
use proto::id::StreamName;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

use super::{
    job::Spec,
    model::SlateSource,
    slates::{ScopedSource, Slates},
};

/// WebRTC senders change their size often. The slate follows one that has lasted so long.
const SETTLES_WITHIN: Duration = Duration::from_secs(5);
/// A slate that could not be made is tried again after so long.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// Has a stream's slate encoded before it is needed.
pub(super) struct SlateKeeper {
    stream: StreamName,
    slates: Arc<Slates>,
    /// The format that the stream has, and since when.
    latest: Option<(Format, Instant)>,
    /// What the slate is, or will be, made of and for.
    source: Option<SlateSource>,
    format: Option<Format>,
    making: Option<AbortOnDropHandle<Result<Arc<Slate>, Fault>>>,
    /// The slate; while one of another size is made, the former.
    ready: Option<ReadySlate>,
    /// The source of the last slate that was ready, which may still be on air.
    supplied: Option<Arc<ScopedSource>>,
    fault: Option<Fault>,
}

struct ReadySlate {
    slate: Arc<Slate>,
    /// Ends when its source is banned, blocked, unpublished or deleted.
    withdrawal: AbortOnDropHandle<Fault>,
}

impl SlateKeeper {
    pub(super) const fn new(stream: StreamName, slates: Arc<Slates>) -> Self {
        Self {
            stream,
            slates,
            latest: None,
            source: None,
            format: None,
            making: None,
            ready: None,
            supplied: None,
            fault: None,
        }
    }

    /// The slate of a failover whose stream has this format. Call it regularly.
    pub(super) fn supply(&mut self, spec: Option<&Spec>, format: Option<Format>) -> SlateSupply {
        let source = spec.and_then(|spec| spec.settings.slate.as_ref());
        let format = self.settle(format);
        if source != self.source.as_ref() || format != self.format {
            if source != self.source.as_ref() || !is_resized(self.format, format) {
                self.ready = None;
            }
            self.source = source.cloned();
            self.format = format;
            self.fault = None;
            self.make(spec, Duration::ZERO);
        }

        if let Some(made) = self.making.as_mut().and_then(|making| making.now_or_never()) {
            self.making = None;
            match made.unwrap_or_else(|error| Err(Fault::new(FaultKind::WorkerDied, error))) {
                Ok(slate) => {
                    self.ready = self.watch(spec, slate);
                    self.fault = None;
                }
                Err(fault) => self.fail(spec, fault),
            }
        }

        if let Some(ended) = self.ready.as_mut().and_then(|it| (&mut it.withdrawal).now_or_never())
        {
            self.ready = None;
            self.fail(spec, ended.unwrap_or_else(|error| Fault::new(FaultKind::WorkerDied, error)));
        }

        match &self.ready {
            Some(ready) => SlateSupply::Ready(Arc::clone(&ready.slate)),
            None if self.making.is_some() && self.fault.is_none() => SlateSupply::Coming,
            None => SlateSupply::Missing,
        }
    }

    /// The format that a slate would have.
    pub(super) const fn settled_format(&self) -> Option<Format> {
        self.format
    }

    /// Why there is no slate.
    pub(super) fn fault(&self) -> Option<String> {
        self.fault.as_ref().map(|fault| format!("the slate cannot be made: {fault}"))
    }

    /// The format for a stream that has this one now.
    fn settle(&mut self, format: Option<Format>) -> Option<Format> {
        let now = Instant::now();
        let unchanged = self.latest.filter(|(latest, _)| Some(*latest) == format);
        self.latest = unchanged.or_else(|| format.map(|format| (format, now)));

        let is_fresh = self.latest.is_some_and(|(_, since)| now - since < SETTLES_WITHIN);
        if is_fresh && is_resized(self.format, format) { self.format } else { format }
    }

    /// Notes the source of a new slate, and begins to watch it.
    fn watch(&mut self, spec: Option<&Spec>, slate: Arc<Slate>) -> Option<ReadySlate> {
        let source = Arc::new((spec?.scope.clone(), self.source.clone()?));
        self.slates.note_supplied(&self.stream, &source);
        let (scope, source) = ScopedSource::clone(self.supplied.insert(source));

        let slates = Arc::clone(&self.slates);
        let withdrawal = spawn::task(async move { slates.withdrawal(&scope, &source).await });
        Some(ReadySlate { slate, withdrawal: AbortOnDropHandle::new(withdrawal) })
    }

    fn fail(&mut self, spec: Option<&Spec>, fault: Fault) {
        metrics::counter!("stoa_live_slate_failures_total").increment(1);
        self.fault = Some(fault);
        self.make(spec, RETRY_AFTER);
    }

    /// Begins to make the slate after a pause, if one is wanted.
    fn make(&mut self, spec: Option<&Spec>, pause: Duration) {
        self.making = None;
        let (Some(spec), Some(source), Some(format)) = (spec, self.source.clone(), self.format)
        else {
            return;
        };
        let slates = Arc::clone(&self.slates);
        let scope = spec.scope.clone();
        self.making = Some(AbortOnDropHandle::new(spawn::task(async move {
            sleep(pause).await;
            slates.get(&scope, &source, format).await
        })));
    }
}

/// Whether two formats differ in nothing but their size.
fn is_resized(before: Option<Format>, after: Option<Format>) -> bool {
    let without_size = |format: Format| (format.video.map(|video| video.codec), format.audio);
    before.zip(after).is_some_and(|(before, after)| without_size(before) == without_size(after))
}
