//! Two users: their friendship, messages, receipts and presence, and sockets that come back.

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::support::{
    ADA_AND_BOB, assert_unharmed, column, connect_request, counting_to, number, online, pushed,
    received, rows, send, table, text_of, texts, unlimited,
};
use crate::harness::{ChatSocket, Client, SECOND, pass, simulate};

/// A device that keeps its session from one socket to the next.
struct Device {
    user: Client,
    session: Value,
    /// The number of the last push that it has handled.
    last_push: Value,
}

impl Device {
    fn new(user: Client) -> Self {
        Self { user, session: Value::Null, last_push: Value::Null }
    }

    /// Opens a socket, and says whether it has resumed the last one's session.
    async fn connect(&mut self) -> (ChatSocket, bool) {
        let mut request = connect_request(&self.user);
        if !self.session.is_null() {
            request["connect"]["resume"] =
                json!({ "session": self.session, "push": self.last_push });
        }

        let socket = ChatSocket::open(&self.user).await;
        let mut connected = socket.ok(request).await;
        self.session = connected["session"].take();
        (socket, connected["resumed"] == true)
    }

    /// Breaks the connection, and returns the frames that it has brought.
    fn cut(&mut self, socket: ChatSocket) -> Vec<Value> {
        let frames = socket.unasked_frames();
        if let Some(number) = frames.iter().rev().find_map(|frame| frame.get("push")) {
            self.last_push = number.clone();
        }
        frames
    }
}

/// Syncs from the position of an earlier response, and pulls the conversation from `from` to the
/// head that the sync has told. Returns the new response and the messages.
async fn catch_up(socket: &ChatSocket, synced: &Value, from: u64) -> (Value, Value) {
    let position = json!({ "userSeq": synced["userSeq"], "heads": synced["heads"] });
    let synced = socket.ok(json!({ "sync": position })).await;
    assert_eq!(column(&synced["conversations"], "id"), json!([ADA_AND_BOB]));

    let mut messages = Vec::new();
    let mut next = json!(from);
    while !next.is_null() {
        let pull = json!({ "conversation": ADA_AND_BOB, "from": next, "limit": 100 });
        let mut page = socket.ok(json!({ "pull": pull })).await;
        messages.extend_from_slice(rows(&page["messages"]));
        next = page["next"].take();
    }
    assert_eq!(messages.last().unwrap()["seq"], synced["conversations"][0]["head"]);
    (synced, messages.into())
}

async fn unread(socket: &ChatSocket) -> u64 {
    number(&socket.ok(json!({ "unreadGet": {} })).await["messages"])
}

#[test]
fn a_friend_request_is_pushed_listed_and_accepted() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;

        let request = json!({ "friendRequest": { "user": "bob", "message": "hi, Bob" } });
        assert_eq!(ada.ok(request).await["accepted"], Value::Null);
        let change = bob.push("changed", |change| change["entity"] == "ENTITY_REQUEST_IN").await;
        assert_eq!(change["id"], "ada");
        let waiting = bob.ok(json!({ "friendRequestList": {} })).await;
        assert_eq!(table(&waiting["requests"], &["user", "message"]), json!([["ada", "hi, Bob"]]));

        bob.ok(json!({ "friendAnswer": { "user": "ada", "accept": true } })).await;
        assert_eq!(
            ada.push("changed", |change| change["entity"] == "ENTITY_FRIEND").await["id"],
            "bob"
        );
        for (socket, friend) in [(&ada, "bob"), (&bob, "ada")] {
            let list = socket.ok(json!({ "friendList": {} })).await;
            assert_eq!(column(&list["friends"], "user"), json!([friend]));
            assert_unharmed(socket);
        }
    });
}

#[test]
fn messages_are_unread_until_they_are_read_and_their_sender_gets_a_receipt() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;
        let sent = Value::from(join_all((0..5).map(|_| ada.send("bob", "hello"))).await);
        assert_eq!(column(&sent, "conversation"), json!(vec![ADA_AND_BOB; 5]));
        assert_eq!(column(&sent, "seq"), counting_to(5));
        assert_eq!([unread(&ada).await, unread(&bob).await], [0, 5]);

        bob.ok(json!({ "read": { "conversation": ADA_AND_BOB, "seq": "3" } })).await;
        assert_eq!(unread(&bob).await, 2);
        let receipt = ada.push("receipt", |receipt| receipt["user"] == "bob").await;
        assert_eq!(json!([receipt["conversation"], receipt["read"]]), json!([ADA_AND_BOB, "3"]));

        let last = json!({ "conversation": ADA_AND_BOB, "seq": "5" });
        bob.ok(json!({ "read": last })).await;
        assert_eq!(unread(&bob).await, 0);
        assert_eq!(ada.ok(json!({ "receiptsGet": last })).await["read"], json!(["bob"]));
    });
}

#[test]
fn two_who_write_at_once_get_each_message_once_and_in_one_order() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;
        let write = |socket, to| {
            join_all((1..=10).map(move |line| ChatSocket::ok(socket, send(to, &line.to_string()))))
        };
        tokio::join!(write(&ada, ADA_AND_BOB), write(&bob, "ada"));

        pass(SECOND).await;
        let messages = pushed(&bob, ADA_AND_BOB);
        assert_eq!(column(&messages, "seq"), counting_to(20));
        assert_eq!(pushed(&ada, ADA_AND_BOB), messages);
        for sender in ["ada", "bob"] {
            let own = rows(&messages).iter().filter(|message| message["sender"] == sender);
            assert_eq!(own.map(text_of).cloned().collect::<Value>(), counting_to(10));
        }
        [ada, bob].iter().for_each(assert_unharmed);
    });
}

#[test]
fn typing_and_presence_are_pushed_and_who_is_invisible_seems_offline_but_gets_messages() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;
        ada.send("bob", "hello").await;

        let typing = json!({ "conversation": ADA_AND_BOB, "user": "ada", "typing": true });
        ada.tell(json!({ "typing": { "conversation": ADA_AND_BOB, "typing": true } })).await;
        assert_eq!(bob.push("typing", |_| true).await, typing);

        pass(2 * SECOND).await;
        let present = bob.ok(json!({ "presenceSubscribe": { "users": ["ada"] } })).await;
        assert_eq!(present["presences"][0]["status"], "STATUS_ONLINE");
        // JSON leaves the default out, which is `STATUS_OFFLINE`.
        for (status, seen) in [
            ("STATUS_BUSY", Some("STATUS_BUSY")),
            ("STATUS_INVISIBLE", None),
            ("STATUS_AWAY", Some("STATUS_AWAY")),
            ("STATUS_INVISIBLE", None),
        ] {
            ada.ok(json!({ "presenceSet": { "status": status, "text": "at work" } })).await;
            pass(2 * SECOND).await;
            let latest = bob.pushes("presence").pop().unwrap();
            assert_eq!(table(&latest["presences"], &["user", "status"]), json!([["ada", seen]]));
        }

        bob.send("ada", "where are you?").await;
        received(&ada, ADA_AND_BOB, 2).await;
        [ada, bob].iter().for_each(assert_unharmed);
    });
}

#[test]
fn a_client_whose_socket_is_cut_resumes_without_loss_and_without_duplicates() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        let [ada] = online(&node, ["ada"]).await;
        let [bob] = node.enroll(["bob"]).await;
        let mut bob = Device::new(bob);
        let send_ten = async |after: u32| {
            for line in after + 1..=after + 10 {
                ada.send("bob", &line.to_string()).await;
            }
        };

        let mut frames = Vec::new();
        for round in 0..3 {
            let (socket, is_resumed) = bob.connect().await;
            assert_eq!(is_resumed, round > 0);
            send_ten(20 * round).await;
            frames.extend(bob.cut(socket));
            send_ten(20 * round + 10).await;
            pass(SECOND).await;
        }
        let (socket, _) = bob.connect().await;
        pass(SECOND).await;
        frames.extend(bob.cut(socket));

        let numbers: Value = frames.iter().filter_map(|frame| frame.get("push")).cloned().collect();
        assert_eq!(numbers, counting_to(rows(&numbers).len()));
        let messages: Value =
            frames.iter().filter_map(|frame| frame.pointer("/message/message")).cloned().collect();
        assert_eq!(texts(&messages), counting_to(60));
        assert_eq!(messages, pushed(&ada, ADA_AND_BOB));
        assert_unharmed(&ada);
    });
}

#[test]
fn a_client_that_has_missed_more_pushes_than_are_kept_syncs_and_pulls() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        let [ada] = online(&node, ["ada"]).await;
        let [user] = node.enroll(["bob"]).await;
        let mut bob = Device::new(user.clone());
        let (socket, _) = bob.connect().await;
        ada.send("bob", "1").await;
        let (synced, _) = catch_up(&socket, &Value::Null, 1).await;
        bob.cut(socket);

        // 512 pushes are kept.
        let lines: Vec<String> = (2..=601).map(|line| line.to_string()).collect();
        for some in lines.chunks(25) {
            join_all(some.iter().map(|line| ada.send("bob", line))).await;
        }
        let (socket, _) = bob.connect().await;
        let (synced, missed) = catch_up(&socket, &synced, 2).await;
        assert_eq!(texts(&missed), json!(lines));
        assert_eq!(unread(&socket).await, 601);
        assert!(bob.cut(socket).len() < lines.len(), "what was missed is not all pushed");

        pass(SECOND).await;
        ada.send("bob", "602").await;
        ada.ok(json!({ "profileSet": { "name": "Ada" } })).await;
        let (socket, is_resumed) = Device::new(user.clone()).connect().await;
        assert!(!is_resumed);
        assert_eq!(texts(&catch_up(&socket, &synced, 602).await.1), json!(["602"]));

        let tablet = ChatSocket::connect(&user, "tablet").await;
        let (_, all) = catch_up(&tablet, &Value::Null, 1).await;
        assert_eq!(column(&all, "seq"), counting_to(602));
        assert_eq!(texts(&all), counting_to(602));
        [ada, socket, tablet].iter().for_each(assert_unharmed);
    });
}

#[test]
fn a_message_that_is_sent_again_with_its_cmid_is_one_message() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;
        let once = send("bob", "once");

        let replies = join_all((0..4).map(|_| ada.ok(once.clone()))).await;
        let expected = json!([["1", null], ["1", true], ["1", true], ["1", true]]);
        assert_eq!(table(&replies.into(), &["seq", "duplicate"]), expected);

        drop(ada);
        let ada = ChatSocket::connect(&node.user("ada"), "phone").await;
        let mut again = send(ADA_AND_BOB, "once");
        again["send"]["cmid"] = once["send"]["cmid"].clone();
        assert_eq!(ada.ok(again).await["duplicate"], true);
        ada.send("bob", "twice").await;

        pass(SECOND).await;
        assert_eq!(texts(&pushed(&bob, ADA_AND_BOB)), json!(["once", "twice"]));
        [ada, bob].iter().for_each(assert_unharmed);
    });
}

#[test]
fn the_first_friend_group_can_be_renamed() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada] = online(&node, ["ada"]).await;
        let number = ada.ok(json!({ "friendGroupSet": { "name": "Work" } })).await["number"].take();
        ada.ok(json!({ "friendGroupSet": { "number": number, "name": "Office" } })).await;

        let listed = ada.ok(json!({ "friendGroupList": {} })).await;
        assert_eq!(listed["groups"], json!([{ "number": 1, "name": "Office" }]));
    });
}

#[test]
fn binary_data_comes_back_unchanged_unless_it_imitates_a_stored_text_and_is_refused() {
    use base64::{Engine as _, engine::general_purpose::STANDARD};

    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let path = "/v1/conversations/c:ada:bob/messages";
        let custom =
            |data: &[u8]| json!({ "custom": { "kind": "k", "data": STANDARD.encode(data) } });

        let refusal = ada.post(path, json!({ "content": custom(b"\xfftext\xffhello") })).await;
        assert_eq!(refusal.status, 400);
        assert!(refusal.text().contains("custom.data"), "{}", refusal.text());

        let similar = custom(b"\xfftext\xff\xfe");
        ada.post(path, json!({ "content": similar })).ok().await;
        assert_eq!(ada.get(path).ok().await["messages"][0]["content"], similar);
    });
}
