//! A recording while its page is open: carries out what its [`Machine`] decides.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use live_core::media::Unit;
use media_model::{Fault, FaultKind, unit::Seconds};
use platform_runtime::spawn;
use proto::media::MediaKind;
use tokio::{
    sync::{Semaphore, mpsc, oneshot},
    time::{Instant, MissedTickBehavior, interval, timeout_at},
};
use tokio_util::sync::CancellationToken;

use super::{output::Output, report::Report};
use crate::pages::{
    NewPageRecording, PageState,
    browser::{Browser, Desktop, Encoder, Event, Page, Programs},
    host::{Call, Host, Reply},
    job::Row,
    machine::{Effect, Input, Limits, Machine},
    refusals::Limit,
    request::{Plan, check_pushes},
};

const CONSOLE_LINES_MAX: usize = 50;
const TICK: Duration = Duration::from_millis(250);
/// The time that an encoder gets to deliver its last frames.
const DRAIN_WITHIN: Duration = Duration::from_secs(1);
/// Pictures that are taken at once.
const PICTURES_MAX: usize = 2;

pub(super) struct Session<'a> {
    host: &'a Host,
    programs: Programs,
    request: NewPageRecording,
    plan: Plan,
    row: Row,
    machine: Machine,
    began: Instant,
    browser: Browser,
    desktop: Option<Arc<Desktop>>,
    encoder: Option<Encoder>,
    output: Output,
    console: VecDeque<String>,
    pictures: Arc<Semaphore>,
    reports: mpsc::Sender<Report>,
}

impl<'a> Session<'a> {
    pub(super) fn start(
        host: &'a Host,
        programs: Programs,
        row: Row,
        epoch: u64,
        reports: mpsc::Sender<Report>,
    ) -> Result<Self, Fault> {
        let request = row.request(&host.context.access.get().secrets)?;
        let plan = Plan::of(&request).map_err(|it| Fault::new(FaultKind::InvalidParameter, it))?;
        let mut output = Output::start(host, &row, &plan, epoch)?;
        output.set_pushes(&request.push)?;
        let limits = Limits {
            load: host.config.load_timeout(),
            pause: Duration::from_secs(host.config.pause_max_s),
            recorded: plan.max_duration,
        };
        Ok(Self {
            machine: Machine::new(limits, row.wish),
            began: Instant::now(),
            browser: browser(host, &programs, &request, &plan),
            desktop: None,
            encoder: None,
            console: VecDeque::new(),
            pictures: Arc::new(Semaphore::new(PICTURES_MAX)),
            host,
            programs,
            request,
            plan,
            row,
            output,
            reports,
        })
    }

    /// Runs until the recording ends or the attempt is cancelled, and returns its row.
    pub(super) async fn run(
        mut self,
        mut calls: mpsc::Receiver<(Call, oneshot::Sender<Reply>)>,
        cancel: &CancellationToken,
    ) -> Row {
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        self.report(None);
        while !self.machine.state().has_ended() {
            tokio::select! {
                () = cancel.cancelled() => break,
                Some(event) = self.browser.events.recv() => self.on_event(event).await,
                unit = next_unit(self.encoder.as_mut()) => self.on_unit(unit).await,
                Some((call, caller)) = calls.recv() => self.on_call(call, caller).await,
                _ = ticks.tick() => self.on_tick().await,
            }
        }
        drop(calls);
        self.stop_encoder().await;
        self.output.finish(self.machine.state().has_ended(), self.host.context.now().0).await;
        if self.machine.state().has_ended() && self.row.page.fault.is_none() {
            self.row.page.fault.clone_from(&self.output.stored.borrow().fault);
        }
        self.report(None);
        self.row
    }

    async fn on_event(&mut self, event: Event) {
        match event {
            Event::Desktop(desktop) => self.desktop = Some(desktop),
            Event::Console(line) => {
                if self.console.len() == CONSOLE_LINES_MAX {
                    self.console.pop_front();
                }
                self.console.push_back(line);
            }
            Event::Input(input) => self.handle(input, None).await,
        }
    }

    async fn on_unit(&mut self, unit: Option<Unit>) {
        let input = match unit {
            Some(unit) => {
                let is_video = matches!(&unit, Unit::Frame(it) if it.kind == MediaKind::Video);
                self.output.push(unit, self.host.context.now().0).await;
                if !is_video {
                    return;
                }
                self.row.page.started_at.get_or_insert_with(|| self.host.context.now());
                Input::Recorded(self.output.duration())
            }
            None => {
                let Some(encoder) = self.encoder.take() else { return };
                Input::Crashed(encoder.fault().await)
            }
        };
        self.handle(input, None).await;
    }

    async fn on_tick(&mut self) {
        let stored = self.output.stored.borrow().clone();
        if stored.bytes != self.row.page.bytes {
            self.report(None);
        }
        self.handle(stored.fault.map_or(Input::Tick, Input::Failed), None).await;
    }

    async fn on_call(&mut self, call: Call, caller: oneshot::Sender<Reply>) {
        match call {
            Call::Status => {
                self.refresh_row();
                let _has_left = caller.send(Reply::Row(self.row.encode()));
            }
            Call::Picture => self.take_picture(caller),
            Call::Act(action) => self.handle(Input::Action(action), Some(caller)).await,
            Call::UpdatePushes { add, remove } => match self.update_pushes(add, &remove) {
                Ok(()) => self.report(Some(caller)),
                Err(cause) => _ = caller.send(Reply::Invalid(cause)),
            },
        }
    }

    fn take_picture(&self, caller: oneshot::Sender<Reply>) {
        let place = Arc::clone(&self.pictures).try_acquire_owned();
        let place = place.inspect_err(|_| Limit::Requests.count());
        let (Some(desktop), Ok(place)) = (self.desktop.clone(), place) else { return };
        spawn::task(async move {
            let _has_left =
                caller.send(desktop.picture().await.map_or(Reply::Absent, Reply::Picture));
            drop(place);
        });
    }

    fn update_pushes(&mut self, add: Vec<String>, remove: &[String]) -> Result<(), String> {
        if !remove.iter().all(|url| self.request.push.contains(url)) {
            return Err("a URL to remove is not among the outputs".into());
        }
        let mut request = self.request.clone();
        request.push.retain(|url| !remove.contains(url) && !add.contains(url));
        request.push.extend(add);
        check_pushes(&request.push).map_err(|error| error.cause)?;
        let secrets = &self.host.context.access.get().secrets;
        self.output.set_pushes(&request.push).map_err(|fault| fault.message)?;
        self.row.set_request(secrets, &request).map_err(|fault| fault.message)?;
        self.request = request;
        Ok(())
    }

    async fn handle(&mut self, input: Input, caller: Option<oneshot::Sender<Reply>>) {
        let before = (self.machine.state(), self.machine.wish());
        self.apply(input);
        if !self.machine.is_capturing() {
            self.stop_encoder().await;
        } else if let (None, Some(desktop)) = (&self.encoder, &self.desktop) {
            self.output.cut();
            match desktop.encoder(self.host.context.now()) {
                Ok(encoder) => self.encoder = Some(encoder),
                Err(fault) => self.apply(Input::Crashed(fault)),
            }
        }
        if caller.is_some() || before != (self.machine.state(), self.machine.wish()) {
            self.report(caller);
        }
    }

    fn apply(&mut self, input: Input) {
        if let Input::Crashed(fault) = &input {
            metrics::counter!("stoa_pages_browser_exits_total").increment(1);
            let (page, log) = (&self.row.page.id, fault.log.last());
            tracing::warn!(page, %fault, log, "a program of a page recording has failed");
        }
        match self.machine.handle(self.began.elapsed(), input) {
            Some(Effect::Reload) => self.browser.reload(),
            Some(Effect::RestartBrowser) => {
                self.desktop = None;
                self.browser = browser(self.host, &self.programs, &self.request, &self.plan);
            }
            Some(Effect::End(fault)) => {
                let with_console = |fault: Fault| match fault.kind {
                    FaultKind::PageFailed => Fault { log: self.console.clone().into(), ..fault },
                    _ => fault,
                };
                self.row.page.fault = fault.map(with_console);
                self.row.page.ended_at = Some(self.host.context.now());
            }
            None => {}
        }
    }

    async fn stop_encoder(&mut self) {
        let Some(mut encoder) = self.encoder.take() else { return };
        encoder.quit().await;
        let until = Instant::now() + DRAIN_WITHIN;
        while self.output.duration() < self.plan.max_duration
            && let Ok(Some(unit)) = timeout_at(until, encoder.next()).await
        {
            self.output.push(unit, self.host.context.now().0).await;
        }
    }

    fn refresh_row(&mut self) {
        self.row.wish = self.machine.wish();
        let page = &mut self.row.page;
        (page.state, page.bytes) = (self.machine.state(), self.output.stored.borrow().bytes);
        page.duration = Seconds((self.output.duration().as_secs_f64() * 1e3).round() / 1e3);
        page.asset = self.row.asset.clone().filter(|_| page.bytes > 0);
        for (push, url) in page.push.iter_mut().zip(&self.request.push) {
            push.error = self.output.push_error(url).filter(|_| page.state == PageState::Recording);
        }
    }

    /// While the log is away the queue may be full. A later report then holds this one's news.
    fn report(&mut self, caller: Option<oneshot::Sender<Reply>>) {
        self.refresh_row();
        if self.reports.try_send((self.row.clone(), caller)).is_err() {
            Limit::Requests.count();
        }
    }
}

fn browser(host: &Host, programs: &Programs, request: &NewPageRecording, plan: &Plan) -> Browser {
    let (cookies, headers) = (request.cookies.clone(), request.headers.clone());
    let page = Page { url: plan.url.to_string(), cookies, headers, format: plan.format };
    Browser::start(programs.clone(), Arc::clone(&host.guard), page)
}

async fn next_unit(encoder: Option<&mut Encoder>) -> Option<Unit> {
    match encoder {
        Some(encoder) => encoder.next().await,
        None => std::future::pending().await,
    }
}
