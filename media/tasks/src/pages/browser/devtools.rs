//! Drives the page by the Chrome DevTools Protocol. Pure: messages in, messages and events out.

use std::{collections::BTreeMap, mem, net::SocketAddr};

use media_model::{Fault, FaultKind};
use serde_json::{Value, json};

use super::Event;
use crate::pages::{
    NewPageRecording,
    machine::Input,
    request::{Format, Plan},
};

const LINE_CHARS_MAX: usize = 300;
/// Runs before the page's own scripts. A binding takes exactly one string, which callers omit.
const SIGNALS: &str = "{ const signal = stoaSignal; delete window.stoaSignal; \
    window.startRecord = () => signal('start'); window.stopRecord = () => signal('stop'); }";

/// What to load.
pub(crate) struct Page {
    pub(crate) url: String,
    pub(crate) cookies: BTreeMap<String, String>,
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) format: Format,
}

/// The command whose answer opening a window waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    CreateContext,
    SetCookies,
    CreateTarget,
    Attach,
    FindWindow,
    Prepare,
    Navigate,
}

pub(super) struct DevTools {
    page: Page,
    last_id: u64,
    awaited: Option<(u64, Step)>,
    context: Value,
    target: Value,
    /// Null while no window is attached.
    session: Value,
    is_first_request: bool,
    /// Whether the window shows the page, and not its blank predecessor or an error.
    is_committed: bool,
    /// To be sent.
    pub(super) commands: Vec<Value>,
    pub(super) events: Vec<Event>,
}

impl DevTools {
    /// Opens the page in a browser context of its own, which alone knows the proxy.
    pub(super) fn new(page: Page, proxy: SocketAddr) -> Self {
        let mut tools = Self {
            page,
            last_id: 0,
            awaited: None,
            context: Value::Null,
            target: Value::Null,
            session: Value::Null,
            is_first_request: false,
            is_committed: false,
            commands: Vec::new(),
            events: Vec::new(),
        };
        let proxy = format!("socks5://{proxy}");
        let options = json!({"proxyServer": proxy, "proxyBypassList": "<-loopback>"});
        tools.send("Target.createBrowserContext", &options);
        tools.wait(Step::CreateContext);
        tools
    }

    /// Loads the page in a new window, which also ends a script that hangs. Cookies and local
    /// storage stay.
    pub(super) fn reload(&mut self) {
        if !mem::take(&mut self.session).is_null() {
            self.send("Target.closeTarget", &json!({"targetId": self.target}));
            self.open_window();
        }
    }

    /// Takes a message without its terminator. The pieces of one that was too long are no JSON.
    pub(super) fn handle_bytes(&mut self, message: &[u8]) {
        if let Ok(message) = serde_json::from_slice(message) {
            self.handle(&message);
        }
    }

    fn handle(&mut self, message: &Value) {
        if let Some(method) = at(message, "/method").as_str() {
            if *at(message, "/sessionId") == self.session {
                self.on_event(method, at(message, "/params"));
            }
        } else if let Some((_, step)) = self.awaited.take_if(|(id, _)| at(message, "/id") == *id) {
            match at(message, "/error/message").as_str() {
                Some(error) => self.emit(Input::LoadFailed(format!("{step:?}: {error}"))),
                None => self.on_answer(step, at(message, "/result")),
            }
        }
    }

    fn on_answer(&mut self, step: Step, result: &Value) {
        match step {
            Step::CreateContext => {
                self.context = at(result, "/browserContextId").clone();
                self.prepare_context();
            }
            Step::SetCookies => self.open_window(),
            Step::CreateTarget => {
                self.target = at(result, "/targetId").clone();
                let options = json!({"targetId": self.target, "flatten": true});
                self.send("Target.attachToTarget", &options);
                self.wait(Step::Attach);
            }
            Step::Attach => {
                self.session = at(result, "/sessionId").clone();
                self.send("Browser.getWindowForTarget", &json!({}));
                self.wait(Step::FindWindow);
            }
            Step::FindWindow => self.prepare_window(at(result, "/windowId")),
            Step::Prepare => {
                self.send("Page.navigate", &json!({"url": self.page.url}));
                self.wait(Step::Navigate);
                self.emit(Input::Navigating);
            }
            Step::Navigate => {
                if let Some(error) = at(result, "/errorText").as_str() {
                    self.emit(Input::LoadFailed(error.to_owned()));
                }
            }
        }
    }

    fn prepare_context(&mut self) {
        let options = json!({"behavior": "deny", "browserContextId": self.context});
        self.send("Browser.setDownloadBehavior", &options);
        let cookie = |(name, value)| json!({"name": name, "value": value, "url": self.page.url, "path": "/"});
        let cookies: Vec<Value> = self.page.cookies.iter().map(cookie).collect();
        let options = json!({"cookies": cookies, "browserContextId": self.context});
        self.send("Storage.setCookies", &options);
        self.wait(Step::SetCookies);
    }

    fn open_window(&mut self) {
        (self.is_first_request, self.is_committed) = (true, false);
        let options =
            json!({"url": "about:blank", "browserContextId": self.context, "newWindow": true});
        self.send("Target.createTarget", &options);
        self.wait(Step::CreateTarget);
    }

    fn prepare_window(&mut self, window: &Value) {
        let Format { width, height, .. } = self.page.format;
        let bounds = json!({"windowId": window, "bounds": {"windowState": "fullscreen"}});
        // Windows have a least width, and no window manager fits them to the display.
        let size =
            json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        let documents = ["Request", "Response"]
            .map(|stage| json!({"resourceType": "Document", "requestStage": stage}));
        for (method, parameters) in [
            ("Browser.setWindowBounds", bounds),
            ("Emulation.setDeviceMetricsOverride", size),
            ("Fetch.enable", json!({"patterns": documents})),
            ("Inspector.enable", json!({})),
            ("Page.enable", json!({})),
            ("Runtime.enable", json!({})),
            ("Runtime.addBinding", json!({"name": "stoaSignal"})),
            ("Page.addScriptToEvaluateOnNewDocument", json!({"source": SIGNALS})),
        ] {
            self.send(method, &parameters);
        }
        self.wait(Step::Prepare);
    }

    fn on_event(&mut self, method: &str, event: &Value) {
        match method {
            "Fetch.requestPaused" => self.on_document(event),
            "Page.frameNavigated" if *at(event, "/frame/id") == self.target => {
                self.is_committed =
                    at(event, "/frame/url").as_str().is_some_and(|url| url.starts_with("http"));
            }
            "Page.loadEventFired" if self.is_committed => self.emit(Input::Loaded),
            "Page.javascriptDialogOpening" => {
                self.send("Page.handleJavaScriptDialog", &json!({"accept": true}));
            }
            "Runtime.bindingCalled" if at(event, "/payload") == "start" => {
                self.emit(Input::StartSignal);
            }
            "Runtime.bindingCalled" => self.emit(Input::EndSignal),
            "Runtime.consoleAPICalled" => self.on_console(event),
            "Runtime.exceptionThrown" => {
                let thrown = describe(at(event, "/exceptionDetails/exception"));
                self.log(&format!("uncaught: {thrown}"));
            }
            "Inspector.targetCrashed" | "Inspector.detached" => {
                let fault = Fault::new(FaultKind::WorkerDied, "the page has crashed or closed");
                self.emit(Input::Crashed(fault));
            }
            _ => {}
        }
    }

    /// The request for a document, or its response.
    fn on_document(&mut self, event: &Value) {
        let is_main = *at(event, "/frameId") == self.target;
        let status = at(event, "/responseStatusCode").as_u64();
        // The browser answers a challenge with the credentials of the URL.
        let has_failed = |status: &u64| *status >= 400 && !(*status == 401 && self.has_password());
        if let Some(status) = status.filter(has_failed).filter(|_| is_main) {
            self.emit(Input::LoadFailed(format!("its server answered {status}")));
        }
        let request = at(event, "/requestId");
        let options = if is_main && mem::take(&mut self.is_first_request) {
            json!({"requestId": request, "headers": self.headers(at(event, "/request/headers"))})
        } else {
            json!({"requestId": request})
        };
        self.send("Fetch.continueRequest", &options);
    }

    fn has_password(&self) -> bool {
        url::Url::parse(&self.page.url).is_ok_and(|url| url.password().is_some())
    }

    /// The caller's headers, and those of the browser that they do not replace.
    fn headers(&self, usual: &Value) -> Vec<Value> {
        let given = &self.page.headers;
        let usual = usual.as_object().into_iter().flatten();
        let kept = usual.filter(|(name, _)| !given.keys().any(|it| it.eq_ignore_ascii_case(name)));
        let kept = kept.map(|(name, value)| json!({"name": name, "value": value}));
        kept.chain(given.iter().map(|(name, value)| json!({"name": name, "value": value})))
            .collect()
    }

    fn on_console(&mut self, event: &Value) {
        let arguments = at(event, "/args").as_array().into_iter().flatten();
        let text = arguments.map(describe).collect::<Vec<_>>().join(" ");
        self.log(&format!("{}: {text}", at(event, "/type").as_str().unwrap_or("log")));
        // The signals of pages that were made for LiveKit.
        match text.as_str() {
            "START_RECORDING" => self.emit(Input::StartSignal),
            "END_RECORDING" => self.emit(Input::EndSignal),
            _ => {}
        }
    }

    fn log(&mut self, line: &str) {
        self.events.push(Event::Console(line.chars().take(LINE_CHARS_MAX).collect()));
    }

    fn emit(&mut self, input: Input) {
        self.events.push(Event::Input(input));
    }

    /// To the window, or to the browser while there is none.
    fn send(&mut self, method: &str, parameters: &Value) {
        self.last_id += 1;
        let mut command = json!({"id": self.last_id, "method": method, "params": parameters});
        if let Some(fields) = command.as_object_mut().filter(|_| !self.session.is_null()) {
            fields.insert("sessionId".into(), self.session.clone());
        }
        self.commands.push(command);
    }

    /// Goes on when the latest command is answered.
    const fn wait(&mut self, step: Step) {
        self.awaited = Some((self.last_id, step));
    }
}

/// The commands with which a recording answers these messages of its browser. For fuzzing: a page
/// controls much of them.
#[must_use]
pub fn devtools_commands<'a>(messages: impl Iterator<Item = &'a [u8]>) -> Vec<Value> {
    let request = NewPageRecording { url: "https://example.org".into(), ..Default::default() };
    let Ok(Plan { format, .. }) = Plan::of(&request) else { return Vec::new() };
    let NewPageRecording { url, cookies, headers, .. } = request;
    let mut tools = DevTools::new(Page { url, cookies, headers, format }, ([0; 4], 1).into());
    messages.for_each(|message| tools.handle_bytes(message));
    tools.commands
}

fn at<'a>(value: &'a Value, pointer: &str) -> &'a Value {
    value.pointer(pointer).unwrap_or(&Value::Null)
}

/// A value of JavaScript as a console shows it.
fn describe(object: &Value) -> String {
    match (at(object, "/value"), at(object, "/description")) {
        (Value::String(text), _) | (_, Value::String(text)) => text.clone(),
        (value, _) => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{DevTools, Event, Input, Page};
    use crate::pages::{NewPageRecording, request::Plan};

    /// The inputs that a window's events cause once it has begun to navigate.
    fn inputs(events: &[(&str, Value)]) -> Vec<Input> {
        let request = NewPageRecording { url: "https://example.org".into(), ..Default::default() };
        let format = Plan::of(&request).unwrap().format;
        let NewPageRecording { url, cookies, headers, .. } = request;
        let mut tools = DevTools::new(Page { url, cookies, headers, format }, ([0; 4], 1).into());
        while let Some((id, _)) = tools.awaited {
            tools.handle(&json!({"id": id, "result": {"targetId": "main", "sessionId": "s"}}));
        }
        tools.events.clear();
        for (method, parameters) in events {
            tools.handle(&json!({"method": method, "params": parameters, "sessionId": "s"}));
        }
        let input = |event| if let Event::Input(input) = event { Some(input) } else { None };
        tools.events.into_iter().filter_map(input).collect()
    }

    #[test]
    fn the_load_of_the_blank_window_is_not_that_of_the_page() {
        let load = ("Page.loadEventFired", json!({}));
        let frame = json!({"frame": {"id": "main", "url": "https://example.org/"}});
        assert_eq!(inputs(&[load.clone(), ("Page.frameNavigated", frame), load]), [Input::Loaded]);
    }

    #[test]
    fn an_http_error_fails_the_page_but_not_that_of_a_frame_in_it() {
        let missing =
            |id| ("Fetch.requestPaused", json!({"frameId": id, "responseStatusCode": 404}));
        let failed = Input::LoadFailed("its server answered 404".into());
        assert_eq!(inputs(&[missing("inner"), missing("main")]), [failed]);
    }

    #[test]
    fn only_the_exact_lines_of_livekit_are_signals() {
        let lines = ["START_RECORDING", "before END_RECORDING", "END_RECORDING"];
        let events = lines.map(|it| ("Runtime.consoleAPICalled", json!({"args": [{"value": it}]})));
        assert_eq!(inputs(&events), [Input::StartSignal, Input::EndSignal]);
    }
}
