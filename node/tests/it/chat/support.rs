//! Users with sockets, and ways to look at the lists in chat's JSON.

use std::{cell::Cell, time::Duration};

use futures_util::future::join_all;
use serde_json::{Value, json};

use crate::harness::{ChatSocket, Client, Node, Request, SECOND, World, pass, text, until};

/// The conversation of Ada and Bob.
pub(crate) const ADA_AND_BOB: &str = "c:ada:bob";
/// Longer than a few writes take, and shorter than any timeout.
pub(crate) const MOMENT: Duration = Duration::from_millis(100);

/// A configuration without rate limits. On the paused clock, a test's requests come all at once.
pub(crate) fn unlimited() -> Value {
    let plenty = 100_000;
    let limits = json!({
        "frames_burst": plenty,
        "sends_burst": plenty,
        "pulls_burst": plenty,
        "rest_per_second": plenty,
    });
    json!({ "chat": { "limits": limits } })
}

/// Creates accounts, and connects the device `phone` of each.
pub(crate) async fn online<const N: usize>(node: &Node, users: [&str; N]) -> [ChatSocket; N] {
    let users = node.enroll(users).await;
    let sockets = join_all(users.iter().map(|user| ChatSocket::connect(user, "phone"))).await;
    sockets.try_into().ok().unwrap()
}

/// Creates a teacher, a pupil, a parent and a outsider, and the public group `class` of the first
/// three. Returns the users in that order.
pub(crate) async fn school(node: &Node) -> [Client; 4] {
    let users = node.enroll(["teacher", "pupil", "parent", "outsider"]).await;
    let members = ["pupil", "parent"];
    let class =
        json!({ "id": "class", "kind": "GROUP_KIND_PUBLIC", "name": "Class", "members": members });
    users[0].post("/v1/groups", class).ok().await;
    users
}

/// The request with which the caller's device `phone` connects.
pub(crate) fn connect_request(user: &Client) -> Value {
    json!({ "connect": { "token": user.token(), "device": "phone" } })
}

/// Logs a device in as a back end does, without the cost of a password. Returns the tokens.
pub(crate) async fn log_in(node: &Node, user: &str, device: &str) -> Value {
    let login = json!({ "user": user, "device": device, "platform": "PLATFORM_WEB" });
    node.backend().post("/v1/sessions", login).ok().await
}

/// The caller who has the access token of a login.
pub(crate) fn holder(node: &Node, login: &Value) -> Client {
    node.anonymous().with_token(string(&login["accessToken"]))
}

/// The request that exchanges the refresh token of a login.
pub(crate) fn refresh(node: &Node, login: &Value) -> Request {
    node.anonymous().post("/v1/sessions/refresh", json!({ "refreshToken": login["refreshToken"] }))
}

/// The request that sends a text to a user or a conversation.
pub(crate) fn send(to: &str, words: &str) -> Value {
    ChatSocket::send_request(to, text(words))
}

/// As [`send`], with the message's options.
pub(crate) fn send_with(to: &str, words: &str, options: Value) -> Value {
    let mut request = send(to, words);
    request["send"]["options"] = options;
    request
}

/// The name of the error with which a REST request is refused.
pub(crate) async fn refusal(request: Request) -> String {
    let response = request.await;
    assert!(response.status >= 400, "not refused: {}", response.text());
    string(&response.json["name"]).to_owned()
}

/// The messages of a conversation that were pushed so far, in the order of their arrival.
pub(crate) fn pushed(socket: &ChatSocket, conversation: &str) -> Value {
    let pushes = socket.pushes("message").into_iter();
    let own = pushes.filter(|push| push["conversation"] == conversation);
    own.map(|mut push| push["message"].take()).collect()
}

/// As [`pushed`], as soon as there are at least `count`.
pub(crate) async fn received(socket: &ChatSocket, conversation: &str, count: usize) -> Value {
    let look = async || Some(pushed(socket, conversation)).filter(|all| rows(all).len() >= count);
    until(&format!("{count} messages of {conversation}"), look).await
}

/// Checks that a socket is open, missed no push, and got no response that it had not asked for.
#[track_caller]
pub(crate) fn assert_unharmed(socket: &ChatSocket) {
    assert_eq!(socket.close_code(), None);

    let frames = socket.unasked_frames();
    assert!(frames.iter().all(|frame| frame["rid"].is_null()), "{frames:?}");
    let numbers: Value = frames.iter().filter_map(|frame| frame.get("push")).cloned().collect();
    assert_eq!(numbers, counting_to(rows(&numbers).len()));
}

/// Does `disturbance` while Ada and Bob talk, and checks that they do not notice.
pub(crate) async fn beside_a_talk(world: &World, disturbance: impl AsyncFnOnce(&Node)) {
    let node = world.node(json!({})).await;
    let talkers = online(&node, ["ada", "bob"]).await;
    let is_over = Cell::new(false);
    let talk = async {
        let mut count = 0;
        loop {
            let is_last = is_over.get();
            talkers[count % 2].send(ADA_AND_BOB, "still here").await;
            count += 1;
            if is_last {
                return count;
            }
            pass(SECOND / 4).await;
        }
    };
    let disturb = async {
        received(&talkers[1], ADA_AND_BOB, 1).await;
        disturbance(&node).await;
        is_over.set(true);
    };

    let (count, ()) = tokio::join!(talk, disturb);
    for talker in &talkers {
        assert_eq!(column(&received(talker, ADA_AND_BOB, count).await, "seq"), counting_to(count));
        assert_unharmed(talker);
    }
}

/// The rows of a list. JSON leaves an empty list out.
#[track_caller]
pub(crate) fn rows(list: &Value) -> &[Value] {
    if list.is_null() { &[] } else { list.as_array().unwrap() }
}

/// One field of each row, by a path such as `options/replyTo`. An absent field is `null`.
pub(crate) fn column(list: &Value, path: &str) -> Value {
    rows(list).iter().map(|row| field(row, path)).collect()
}

/// Several fields of each row.
pub(crate) fn table(list: &Value, paths: &[&str]) -> Value {
    let fields = |row| paths.iter().map(|path| field(row, path)).collect::<Value>();
    rows(list).iter().map(fields).collect()
}

/// The texts of a list of messages.
pub(crate) fn texts(messages: &Value) -> Value {
    column(messages, "content/text/text")
}

/// The text of a message, or `null`.
pub(crate) fn text_of(message: &Value) -> &Value {
    &message["content"]["text"]["text"]
}

/// The 64-bit numbers from 1 to `last`, which JSON has as strings.
pub(crate) fn counting_to(last: usize) -> Value {
    (1..=last).map(|number| number.to_string()).collect()
}

/// A number of 32 or 64 bits. JSON leaves 0 out.
#[track_caller]
pub(crate) fn number(value: &Value) -> u64 {
    match value {
        Value::Null => 0,
        Value::String(digits) => digits.parse().unwrap(),
        other => other.as_u64().unwrap(),
    }
}

#[track_caller]
pub(crate) fn string(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no string"))
}

#[track_caller]
pub(crate) fn assert_says(sentence: &Value, part: &str) {
    assert!(string(sentence).contains(part), "{sentence} does not say {part:?}");
}

fn field(row: &Value, path: &str) -> Value {
    row.pointer(&format!("/{path}")).cloned().unwrap_or_default()
}
