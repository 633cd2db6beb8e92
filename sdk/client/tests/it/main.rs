//! The client without a real server, and without a runtime of the caller's.
#![cfg(test)]

mod personal_data;
mod uploads;

use std::{
    fs,
    path::Path,
    pin::pin,
    sync::Arc,
    task::{Context, Poll, Wake, Waker},
    thread::{self, Thread},
};

use base64::{Engine as _, prelude::BASE64_URL_SAFE_NO_PAD};
use sdk_client::{
    BoxFuture, Client, Error, FileLoginStorage, Login, Options, TokenProvider,
    model::{Connection, Content, EndReason, SendOptions, Timeline},
};
use tempfile::TempDir;

const CHAT: &str = "c:ada:bob";
/// No test that uses it gets a token, so nothing connects to it.
const URL: &str = "http://127.0.0.1:7880";

/// A back end that always answers the same.
struct Backend(Result<Option<String>, String>);

impl TokenProvider for Backend {
    fn token(&self) -> BoxFuture<'_, Result<Option<String>, String>> {
        Box::pin(async { self.0.clone() })
    }
}

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

/// Polls as another language's executor does: on a thread that knows nothing of Tokio.
fn wait<T>(future: impl Future<Output = T> + Send) -> T {
    let waker = Waker::from(Arc::new(Unpark(thread::current())));
    let mut future = pin!(future);
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(value) => return value,
            Poll::Pending => thread::park(),
        }
    }
}

fn offline() -> Login {
    Login::Backend(Arc::new(Backend(Err("offline".to_owned()))))
}

fn open(folder: &TempDir) -> Result<Client, Error> {
    wait(Client::open(Options::new(folder.path(), URL, "ada"), offline()))
}

fn texts(timeline: &Timeline) -> Vec<String> {
    timeline.messages.iter().map(|message| message.content.plain_text()).collect()
}

fn invalid_field<T: std::fmt::Debug>(result: Result<T, Error>) -> String {
    match result {
        Err(Error::Invalid { field, .. }) => field,
        other => panic!("{other:?} is not invalid"),
    }
}

#[test]
fn sends_and_the_device_id_outlast_the_client() {
    let folder = TempDir::new().unwrap();
    let first = open(&folder).unwrap();
    let timeline = wait(first.timeline(CHAT, None, 10)).unwrap();
    assert!(wait(timeline.next()).unwrap().messages.is_empty());

    wait(first.send_text(CHAT, "hello")).unwrap();
    assert_eq!(texts(&wait(timeline.next()).unwrap()), ["hello"]);

    wait(first.close());
    assert_eq!(wait(timeline.next()), None);
    assert_eq!(wait(first.send_text(CHAT, "late")), Err(Error::Closed));

    let second = open(&folder).unwrap();
    assert_eq!(texts(&wait(second.timeline(CHAT, None, 10)).unwrap().current()), ["hello"]);
    assert_eq!(second.device(), first.device());
}

#[test]
fn changes_show_offline_outlast_the_client_and_can_be_taken_back() {
    let folder = TempDir::new().unwrap();
    let first = open(&folder).unwrap();
    let content = Content::Text { text: "later".to_owned() };
    let id = wait(first.schedule(CHAT, content, SendOptions::default(), 1)).unwrap();
    wait(first.recall(CHAT, 1)).unwrap();
    wait(first.close());

    let second = open(&folder).unwrap();
    let scheduled = wait(second.scheduled()).unwrap();
    let changes = wait(second.waiting_changes()).unwrap();
    assert_eq!(scheduled.current()[0].id, id);

    wait(second.discard(&changes.current()[0].id)).unwrap();
    assert!(scheduled.current().is_empty());
    assert_eq!(changes.current()[0].change.seq(), Some(1));
}

#[test]
fn the_token_of_another_user_is_used_for_nothing() {
    for claims in [r#"{"sub":"bob"}"#, r#"{"sub":42}"#, r#"{"sub":"","jti":"bob"}"#] {
        assert_token_is_unused(claims);
    }
}

fn assert_token_is_unused(claims: &str) {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let token = format!("e30.{}.x", BASE64_URL_SAFE_NO_PAD.encode(claims));
    let login = Login::Backend(Arc::new(Backend(Ok(Some(token)))));

    let folder = TempDir::new().unwrap();
    let client = wait(Client::open(Options::new(folder.path(), &url, "ada"), login)).unwrap();
    let wrong_user = Err(Error::Ended { reason: EndReason::WrongUser });
    assert_eq!(wait(client.remove_push_target()), wrong_user);
    assert_eq!(wait(client.recall(CHAT, 1)), wrong_user);
    assert_eq!(wait(client.log_out()), wrong_user);
    assert!(listener.accept().is_err());
}

#[test]
fn a_suspended_client_leaves_the_store_to_another_and_then_shows_its_changes() {
    let folder = TempDir::new().unwrap();
    let app = open(&folder).unwrap();
    let timeline = wait(app.timeline(CHAT, None, 10)).unwrap();
    assert_eq!(open(&folder).unwrap_err(), Error::Locked);

    wait(app.suspend()).unwrap();
    assert_eq!(wait(app.status()).unwrap().current().connection, Connection::Suspended);
    assert_eq!(wait(app.send_text(CHAT, "no")), Err(Error::Suspended));

    let extension = open(&folder).unwrap();
    wait(extension.send_text(CHAT, "shared")).unwrap();
    assert_eq!(wait(app.resume()), Err(Error::Locked));

    wait(extension.close());
    wait(app.resume()).unwrap();
    assert_eq!(texts(&timeline.current()), ["shared"]);
}

#[test]
fn a_file_is_copied_until_it_is_discarded() {
    let folder = TempDir::new().unwrap();
    let client = open(&folder).unwrap();
    let source = folder.path().join("note.txt");
    fs::write(&source, "hello").unwrap();

    let id = wait(client.send_file(CHAT, &source, "note.txt", SendOptions::default())).unwrap();
    let copy = folder.path().join("account-616461/outbox").join(&id);
    assert_eq!(fs::read(&copy).unwrap(), b"hello");

    wait(client.discard(&id)).unwrap();
    assert!(!copy.exists());
}

#[test]
fn a_back_end_that_says_logged_out_ends_the_connection() {
    let folder = TempDir::new().unwrap();
    let login = Login::Backend(Arc::new(Backend(Ok(None))));
    let client = wait(Client::open(Options::new(folder.path(), URL, "ada"), login)).unwrap();

    assert_eq!(wait(client.recall(CHAT, 1)), Err(Error::Ended { reason: EndReason::LoggedOut }));
    assert_eq!(client.last_failure(), Some(Error::Ended { reason: EndReason::LoggedOut }));

    let id = wait(client.send_text(CHAT, "stays")).unwrap();
    let sent = wait(client.wait_until_sent(&id));
    assert_eq!(sent, Err(Error::Ended { reason: EndReason::LoggedOut }));

    // Without a token, the push target cannot be removed.
    assert_eq!(wait(client.log_out()), Err(Error::Ended { reason: EndReason::LoggedOut }));
    assert!(!folder.path().join("account-616461").exists());
}

#[test]
fn logging_out_goes_on_when_its_caller_gives_up() {
    let folder = TempDir::new().unwrap();
    let client = open(&folder).unwrap();
    let status = wait(client.status()).unwrap();

    let _ = pin!(client.log_out()).poll(&mut Context::from_waker(Waker::noop()));
    while wait(status.next()).is_some() {}
    assert!(!folder.path().join("account-616461").exists());
}

#[test]
fn downloads_go_with_a_cache_that_is_rebuilt() {
    let folder = TempDir::new().unwrap();
    wait(open(&folder).unwrap().close());
    let account = folder.path().join("account-616461");
    let download = account.join("downloads/0123.original");
    fs::write(&download, "a photo").unwrap();
    fs::write(account.join("chat.db"), [7; 8_192]).unwrap();

    open(&folder).unwrap();
    assert!(!download.exists());
}

#[test]
fn without_a_stored_login_no_account_is_left_behind() {
    let folder = TempDir::new().unwrap();
    let login = Login::Stored(Arc::new(FileLoginStorage::new(folder.path())));
    let opened = wait(Client::open(Options::new(folder.path(), URL, "ada"), login));

    assert_eq!(opened.unwrap_err(), Error::Ended { reason: EndReason::LoggedOut });
    assert!(!folder.path().join("account-616461").exists());
}

#[test]
fn a_view_that_is_closed_ends_and_makes_room() {
    let folder = TempDir::new().unwrap();
    let client = open(&folder).unwrap();
    let users = |name: &str| (0..500).map(|number| format!("{name}{number}")).collect();

    let view = wait(client.presence(users("a"))).unwrap();
    assert!(matches!(wait(client.presence(users("b"))), Err(Error::Full { limit: 500, .. })));

    wait(view.next()).unwrap();
    view.close();
    assert_eq!(wait(view.next()), None);
    wait(client.presence(users("b"))).unwrap();
}

#[test]
fn bad_arguments_are_named() {
    let folder = TempDir::new().unwrap();
    let opening = |url, user| wait(Client::open(Options::new(folder.path(), url, user), offline()));
    assert_eq!(invalid_field(opening("ws://127.0.0.1", "ada")), "url");
    assert_eq!(invalid_field(opening(URL, "../ada")), "user");

    let client = open(&folder).unwrap();
    let sending = |path: &Path| wait(client.send_file(CHAT, path, "name", SendOptions::default()));
    assert_eq!(invalid_field(sending(&folder.path().join("missing"))), "path");
    assert_eq!(invalid_field(sending(folder.path())), "path");
    assert_eq!(invalid_field(wait(client.send_text("c:bob:cleo", "hi"))), "conversation");
    assert_eq!(invalid_field(wait(client.conversations(0))), "count");
    assert_eq!(invalid_field(wait(client.resend("1"))), "cmid");
    assert_eq!(invalid_field(wait(client.request_encoded(b""))), "frame");
    assert_eq!(invalid_field(wait(client.download("/v1/files/../accounts"))), "link");
    assert_eq!(invalid_field(wait(wait(client.unread()).unwrap().load_more(1))), "view");
}
