//! A browser with one page, on a desktop of its own.
//!
//! Codemap: `programs` what is installed; `desktop` display, audio server and process group;
//! `devtools` the protocol; `proxy` the page's way out; `capture` the encoder and pictures.

mod capture;
mod desktop;
mod devtools;
mod programs;
mod proxy;

use std::{
    convert::Infallible,
    ffi::OsString,
    io,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    sync::Arc,
};

use media_model::{Fault, FaultKind};
use platform_runtime::spawn;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpListener,
    process::{Child, ChildStdout},
    sync::{Notify, mpsc},
};
use tokio_util::task::AbortOnDropHandle;

use self::devtools::DevTools;
pub(crate) use self::{capture::Encoder, desktop::Desktop, devtools::Page, programs::Programs};
pub use self::{devtools::devtools_commands, proxy::socks_handshake};
use crate::pages::{guard::Guard, machine::Input, refusals::Limit};

/// Events that wait for the recording; beyond that the browser waits.
const EVENTS_MAX: usize = 64;
/// A longer message, such as a huge line of the console, is skipped.
const MESSAGE_BYTES_MAX: usize = 4 << 20;
/// Chromium speaks the protocol on the descriptors 3 and 4.
const WITH_PIPES: &str = r#"exec "$@" 3<&0 4>&1 </dev/null >&2"#;
const FLAGS: &str = "--remote-debugging-pipe --user-data-dir=profile --no-startup-window --kiosk \
    --window-position=0,0 --force-device-scale-factor=1 --force-color-profile=srgb \
    --hide-scrollbars --noerrdialogs --disable-infobars --disable-hang-monitor --no-first-run \
    --autoplay-policy=no-user-gesture-required --deny-permission-prompts --password-store=basic \
    --disable-gpu --disable-quic --disable-extensions --disable-sync --disable-default-apps \
    --disable-background-networking --disable-component-update --disable-crash-reporter --no-pings \
    --disable-background-timer-throttling --disable-backgrounding-occluded-windows \
    --disable-renderer-backgrounding --js-flags=--max-old-space-size=2048 \
    --disable-features=Translate,MediaRouter,OptimizationHints,HttpsUpgrades,\
    HttpsFirstModeIncognito,WebUIOmniboxPopup,WebUIOmniboxAimPopup";

/// What a browser reports.
#[derive(Debug)]
pub(crate) enum Event {
    /// The desktop is there.
    Desktop(Arc<Desktop>),
    /// A line of the page's console, or of the proxy.
    Console(String),
    Input(Input),
}

/// Dropping it ends the browser, once no [`Desktop`] of it is held.
pub(crate) struct Browser {
    pub(crate) events: mpsc::Receiver<Event>,
    reload: Arc<Notify>,
    _task: AbortOnDropHandle<()>,
}

impl Browser {
    pub(crate) fn start(programs: Programs, guard: Arc<Guard>, page: Page) -> Self {
        let ((sender, events), reload) = (mpsc::channel(EVENTS_MAX), Arc::new(Notify::new()));
        let reloads = Arc::clone(&reload);
        let task = spawn::task(async move {
            let Err(fault) = run(programs, guard, page, &reloads, &sender).await;
            let _has_ended = sender.send(Event::Input(Input::Crashed(fault))).await;
        });
        Self { events, reload, _task: AbortOnDropHandle::new(task) }
    }

    pub(crate) fn reload(&self) {
        self.reload.notify_one();
    }
}

async fn run(
    programs: Programs,
    guard: Arc<Guard>,
    page: Page,
    reloads: &Notify,
    events: &mpsc::Sender<Event>,
) -> Result<Infallible, Fault> {
    let desktop = Arc::new(Desktop::start(programs, page.format).await?);
    let _has_ended = events.send(Event::Desktop(Arc::clone(&desktop))).await;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = listener.local_addr()?;
    let _proxy = AbortOnDropHandle::new(spawn::task(proxy::serve(listener, guard, events.clone())));
    let mut browser = desktop.spawn(Path::new("/bin/sh"), arguments(&desktop, address))?;
    let _pipe_closed =
        drive(&mut browser.child, DevTools::new(page, address), reloads, events).await;
    let fault = browser.fault("the browser has exited").await;
    let signs = ["No usable sandbox", "Failed to move to new namespace", "SUID sandbox helper"];
    if fault.log.iter().any(|line| signs.iter().any(|sign| line.contains(sign))) {
        let cause = "the browser cannot set up its sandbox: the node needs user namespaces, or \
                     the package chromium-sandbox";
        return Err(Fault { log: fault.log, ..Fault::new(FaultKind::NotInstalled, cause) });
    }
    Err(fault)
}

fn arguments(desktop: &Desktop, proxy: SocketAddr) -> Vec<OsString> {
    // What Chromium sends of its own accord is offered to the proxy as HTTP, which it refuses.
    let proxy = format!("--proxy-server=http://{proxy}");
    let size = format!("--window-size={},{}", desktop.format.width + 1, desktop.format.height + 1);
    let mut arguments: Vec<OsString> = ["-c", WITH_PIPES, "sh"].map(OsString::from).into();
    arguments.push(desktop.programs.browser.clone().into());
    arguments.extend(FLAGS.split(' ').chain([&*proxy, &*size]).map(OsString::from));
    arguments
}

/// Exchanges messages until the browser closes its pipes.
async fn drive(
    browser: &mut Child,
    mut tools: DevTools,
    reloads: &Notify,
    events: &mpsc::Sender<Event>,
) -> io::Result<Infallible> {
    let pipes = browser.stdin.take().zip(browser.stdout.take().map(BufReader::new));
    let (mut input, mut output) = pipes.ok_or(io::ErrorKind::BrokenPipe)?;
    let mut message = Vec::new();
    loop {
        for command in std::mem::take(&mut tools.commands) {
            input.write_all(format!("{command}\0").as_bytes()).await?;
        }
        for event in std::mem::take(&mut tools.events) {
            events.send(event).await.map_err(|_| io::ErrorKind::BrokenPipe)?;
        }
        tokio::select! {
            () = reloads.notified() => tools.reload(),
            read = read_message(&mut output, &mut message) => {
                read?;
                match message.split_last() {
                    Some((0, whole)) => tools.handle_bytes(whole),
                    _ => Limit::Messages.count(),
                }
                message.clear();
            }
        }
    }
}

/// Appends to `message`, so that it can be cancelled.
async fn read_message(from: &mut BufReader<ChildStdout>, message: &mut Vec<u8>) -> io::Result<()> {
    let room = MESSAGE_BYTES_MAX.saturating_sub(message.len()).max(1);
    match from.take(room as u64).read_until(0, message).await? {
        0 => Err(io::ErrorKind::UnexpectedEof.into()),
        _ => Ok(()),
    }
}
