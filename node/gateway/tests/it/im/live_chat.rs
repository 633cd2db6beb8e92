//! Tests of live chat over real sockets.

use im_core::wire::pb::{self, client_frame, server_frame::Body};
use platform_auth::{Keys, Token};
use rooms_signal::node_api::RoomObserver as _;

use super::script::{Client, NOW_S, Script, World};

/// A token for a call, as a back end signs it.
fn call(room: &str, identity: &str, may_speak: bool) -> String {
    let mut token = Token::join(identity, room, NOW_S + 600);
    token.name = Some("A Name".to_owned());
    if let Some(video) = &mut token.video {
        video.can_publish_data = Some(may_speak);
    }
    let keys: Keys = [("devkey", "secret")].into_iter().collect();
    keys.sign(None, &token).unwrap()
}

async fn connect(client: &mut Client, token: String) {
    let connect = pb::Connect { token, ..pb::Connect::default() };
    client.say(1, client_frame::Body::Connect(connect)).await;
}

async fn guest(world: &World, room: &str, identity: &str, may_speak: bool) -> Client {
    let mut client = Client::open(world, "stoa.im.v1.pb").await;
    connect(&mut client, call(room, identity, may_speak)).await;
    let Body::Connected(connected) = client.answer(1).await else { panic!("not let in") };
    assert_eq!(connected.user, identity);
    client
}

fn join(room: &str) -> client_frame::Body {
    join_with(room, String::new())
}

fn join_with(room: &str, token: String) -> client_frame::Body {
    client_frame::Body::LiveJoin(pb::LiveJoin { room: room.to_owned(), token })
}

fn send(room: &str) -> client_frame::Body {
    let kind = pb::content::Kind::Text(pb::Text { text: "hi".to_owned(), attachments: Vec::new() });
    let content = Some(pb::Content { kind: Some(kind) });
    client_frame::Body::LiveSend(pb::LiveSend { room: room.to_owned(), content, priority: 0 })
}

fn refusal(body: &Body) -> &str {
    match body {
        Body::Error(error) => &error.name,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn the_token_of_a_call_opens_its_live_chat_and_nothing_else() {
    let world = World::start(Script::default()).await;
    let room = "Ünser Anruf #1";
    let mut ada = guest(&world, room, "Ada L.", true).await;
    let mut bob = guest(&world, room, "bob", false).await;
    for client in [&mut ada, &mut bob] {
        assert!(matches!(client.ask(2, join(room)).await, Body::LiveJoined(_)));
    }
    assert_eq!(refusal(&bob.ask(3, send(room)).await), "GrantMissing");
    assert!(matches!(ada.ask(3, send(room)).await, Body::LiveSent(_)));
    loop {
        if let Some(Body::Live(batch)) = bob.next().await.unwrap().body
            && let Some(message) = batch.messages.first()
        {
            let from = (message.sender.as_str(), message.name.as_str(), message.guest);
            assert_eq!(from, ("Ada L.", "A Name", true));
            break;
        }
    }
    assert_eq!(refusal(&ada.ask(4, join("another")).await), "WrongRoom");
    let ask = client_frame::Body::AccountGet(pb::AccountGet::default());
    assert_eq!(refusal(&ada.ask(5, ask).await), "GrantMissing");
    let renew = |token| client_frame::Body::Renew(pb::Renew { token });
    let same = call(room, "Ada L.", true);
    assert!(matches!(ada.ask(6, renew(same)).await, Body::Done(_)));
    let other = call(room, "bob", true);
    assert_eq!(refusal(&ada.ask(7, renew(other)).await), "MalformedRequest");
    assert!(
        world.changes().iter().all(|command| {
            matches!(command.action, state_chat::model::ChatAction::Live { .. })
        })
    );
}

#[tokio::test]
async fn calls_without_live_rooms_let_nobody_in() {
    let mut script = Script::default();
    script.config.live_in_calls = false;
    let world = World::start(script).await;
    let mut client = Client::open(&world, "stoa.im.v1.json").await;
    connect(&mut client, call("room", "ada", true)).await;
    assert_eq!(client.closed().await, 4403);
}

async fn is_sent_out(client: &mut Client, room: &str) {
    loop {
        if let Some(Body::LiveEnded(ended)) = client.next().await.unwrap().body {
            assert_eq!((ended.room.as_str(), ended.removed), (room, true));
            return;
        }
    }
}

#[tokio::test]
async fn who_has_an_account_needs_the_token_of_a_call_for_its_live_chat() {
    let script = Script::default();
    let calls = script.config.calls.clone();
    let world = World::start(script).await;
    let mut eve = world.enter("eve", "web").await;
    assert!(matches!(eve.ask(2, join("hall")).await, Body::LiveJoined(_)));
    calls.opened(&"hall".into());
    is_sent_out(&mut eve, "hall").await;
    assert_eq!(refusal(&eve.ask(3, join("hall")).await), "GrantMissing");
    assert_eq!(refusal(&eve.ask(4, send("hall")).await), "LiveNotJoined");
    let with = |room, speaks| join_with("hall", call(room, "Eve in the call", speaks));
    assert_eq!(refusal(&eve.ask(5, with("yard", true)).await), "WrongRoom");
    assert!(matches!(eve.ask(6, with("hall", false)).await, Body::LiveJoined(_)));
    assert_eq!(refusal(&eve.ask(7, send("hall")).await), "GrantMissing");
    assert!(matches!(eve.ask(8, with("hall", true)).await, Body::LiveJoined(_)));
    assert!(matches!(eve.ask(9, send("hall")).await, Body::LiveSent(_)));
    // A call that is over leaves its name to others.
    calls.closed(&"hall".into());
    let mut bob = world.enter("bob", "web").await;
    assert!(matches!(bob.ask(2, join("hall")).await, Body::LiveJoined(_)));
}

#[tokio::test]
async fn whom_a_moderator_removes_from_a_call_is_out_of_its_live_chat() {
    let script = Script::default();
    let calls = script.config.calls.clone();
    let world = World::start(script).await;
    calls.opened(&"hall".into());
    let mut ada = guest(&world, "hall", "ada", true).await;
    let mut bob = guest(&world, "hall", "bob", true).await;
    let mut eve = world.enter("eve", "web").await;
    for client in [&mut ada, &mut bob] {
        assert!(matches!(client.ask(2, join("hall")).await, Body::LiveJoined(_)));
    }
    let token = call("hall", "ada", true);
    assert!(matches!(eve.ask(2, join_with("hall", token)).await, Body::LiveJoined(_)));
    calls.removed(&"hall".into(), &"ada".into());
    is_sent_out(&mut ada, "hall").await;
    is_sent_out(&mut eve, "hall").await;
    assert_eq!(refusal(&ada.ask(3, send("hall")).await), "LiveNotJoined");
    assert!(matches!(bob.ask(3, send("hall")).await, Body::LiveSent(_)));
}

#[tokio::test]
async fn an_installation_may_open_the_live_rooms_of_calls_to_all_accounts() {
    let mut script = Script::default();
    script.config.live_in_calls_open = true;
    let calls = script.config.calls.clone();
    let world = World::start(script).await;
    calls.opened(&"hall".into());
    let mut eve = world.enter("eve", "web").await;
    assert!(matches!(eve.ask(2, join("hall")).await, Body::LiveJoined(_)));
}
