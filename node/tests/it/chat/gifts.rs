//! Gifts and red envelopes in live chats.

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::support::{column, number, online, refusal, rows, table};
use crate::harness::{
    Answer, ChatSocket, MINUTE, SECOND, SignalSocket, StandIn, host_token, join_token, pass,
    simulate, until,
};

const GIFTS: &str = "/v1/rooms/show/live/gifts";
const ENVELOPES: &str = "/v1/rooms/show/live/envelopes";
const MUTES_AND_BANS: &str = "/v1/rooms/show/live/mutes-and-bans";

async fn join(members: &[&ChatSocket]) {
    for member in members {
        member.ok(json!({ "liveJoin": { "room": "show" } })).await;
    }
}

fn roses(id: &str, sender: &str, count: u32) -> Value {
    let text = format!("from {sender}");
    json!({ "id": id, "sender": sender, "kind": "rose", "price": 5, "count": count, "text": text })
}

fn claim(envelope: &str) -> Value {
    json!({ "liveEnvelopeClaim": { "room": "show", "envelope": envelope } })
}

async fn overview(member: &ChatSocket) -> Value {
    member.ok(json!({ "liveGiftsGet": { "room": "show" } })).await
}

/// The news of gifts in all batches that have arrived a second later.
async fn news(member: &ChatSocket) -> Vec<Value> {
    pass(SECOND).await;
    member.pushes("live").iter().filter_map(|batch| batch.get("gifts")).cloned().collect()
}

#[test]
fn a_flood_of_gifts_is_pushed_in_few_batches_and_its_ranking_outlasts_the_chats_node() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(json!({})).await;
        let [ada] = online(&first, ["ada"]).await;
        let [bob] = online(&third, ["bob"]).await;
        join(&[&ada, &bob]).await;

        let backend = second.backend();
        let taps = (1..=40).map(|count| json!({ "gifts": [roses("run", "ada", count)] }));
        join_all(taps.map(|gifts| backend.post(GIFTS, gifts).ok())).await;
        let pushed = news(&bob).await;
        assert!(pushed.len() < 10, "{}", pushed.len());
        let last = pushed.last().unwrap();
        assert_eq!(table(&last["gifts"], &["sender", "count"]), json!([["ada", 40]]));
        assert_eq!(last["ranking"]["value"], "200");

        first.stop().await;
        pass(10 * SECOND).await;
        let gifts = json!({ "gifts": [roses("run", "ada", 40), roses("one", "bob", 41)] });
        assert_eq!(backend.post(GIFTS, gifts).ok().await["value"], "405");
        let ranks = json!([["bob", "205"], ["ada", "200"]]);
        let pushed = news(&bob).await.pop().unwrap();
        assert_eq!(table(&pushed["ranking"]["ranks"], &["sender", "value"]), ranks);
        assert_eq!(overview(&bob).await["own"]["value"], "205");
        let of_ada = third.backend().get(&format!("{GIFTS}?sender=ada")).ok().await;
        assert_eq!(table(&of_ada["ranks"], &["sender", "count"]), json!([["ada", "40"]]));

        backend.delete(GIFTS).ok().await;
        assert_eq!(news(&bob).await.pop().unwrap(), json!({ "ranking": {} }));
    });
}

#[test]
fn only_back_ends_give_and_the_words_of_muted_and_banned_senders_reach_nobody() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, muted, banned] = online(&node, ["ada", "muted", "banned"]).await;
        join(&[&ada, &muted, &banned]).await;
        let backend = node.backend();
        let envelope =
            json!({ "id": "red", "sender": "muted", "text": "spam", "amount": 9, "shares": 3 });
        let gifts = ["ada", "muted", "banned"].map(|sender| roses(sender, sender, 1));
        let gifts = json!({ "gifts": gifts });

        let host = node.anonymous().with_token(&host_token("show", "host"));
        for caller in [node.user("ada"), host] {
            assert_eq!(refusal(caller.post(GIFTS, gifts.clone())).await, "GrantMissing");
            assert_eq!(refusal(caller.post(ENVELOPES, envelope.clone())).await, "GrantMissing");
        }

        backend.post(ENVELOPES, envelope).ok().await;
        assert_eq!(news(&ada).await[0]["envelopes"][0]["text"], "spam");
        backend.put(MUTES_AND_BANS, json!({ "who": "muted", "forMs": 60_000 })).ok().await;
        backend
            .put(MUTES_AND_BANS, json!({ "who": "banned", "out": true, "forMs": 60_000 }))
            .ok()
            .await;
        backend.post(GIFTS, gifts).ok().await;

        let pushed = news(&ada).await.pop().unwrap();
        let shown = table(&pushed["gifts"], &["sender", "text"]);
        assert_eq!(shown, json!([["ada", "from ada"], ["muted", null]]));
        assert_eq!(column(&pushed["ranking"]["ranks"], "sender"), json!(["ada", "muted"]));
        assert_eq!(pushed["ranking"]["value"], "15");
        let open = table(&overview(&ada).await["envelopes"], &["sender", "text"]);
        assert_eq!(open, json!([["muted", null]]));

        muted.ok(claim("red")).await;
        assert_eq!(banned.refused(claim("red")).await["name"], "LiveNotJoined");
        let for_banned =
            backend.post(&format!("{ENVELOPES}/red/claims"), json!({ "who": "banned" }));
        assert_eq!(refusal(for_banned).await, "Banned");
        let guest = node.anonymous().with_token(&join_token("show", "guest"));
        let guest = ChatSocket::connect(&guest, "phone").await;
        join(&[&guest]).await;
        assert_eq!(guest.refused(claim("red")).await["name"], "ChatNotPermitted");
    });
}

#[test]
fn claims_on_three_nodes_share_an_envelope_out_once_and_the_back_end_learns_shares_and_rest() {
    simulate(async |world| {
        let receiver = StandIn::start(|_| Answer::status(204)).await;
        let after =
            json!([{ "url": receiver.url(), "events": ["envelope_claimed", "envelope_ended"] }]);
        let [first, second, third] =
            world.cluster(json!({ "callbacks": { "after": after } })).await;
        let [a, b] = online(&first, ["a", "b"]).await;
        let [c, d] = online(&second, ["c", "d"]).await;
        let [e] = online(&third, ["e"]).await;
        let members = [&a, &b, &c, &d, &e];
        join(&members).await;
        let backend = third.backend();
        pass(5 * SECOND).await;

        backend.post(ENVELOPES, json!({ "id": "red", "amount": 888, "shares": 3 })).ok().await;
        let twice = members.iter().chain(&members).map(|member| member.ask(claim("red")));
        let answers = join_all(twice).await;
        assert_eq!(answers[..5], answers[5..]);
        let shares: Vec<&Value> = answers[..5].iter().flatten().collect();
        assert_eq!(shares.iter().map(|share| number(&share["amount"])).sum::<u64>(), 888);
        let refusals = answers[..5].iter().filter_map(|answer| answer.as_ref().err());
        assert_eq!(refusals.map(|error| &error["name"]).collect::<Vec<_>>(), ["EnvelopeEmpty"; 2]);

        let claims = format!("{ENVELOPES}/red/claims");
        for node in [&first, &second, &third] {
            let again = node.backend().post(&claims, json!({ "who": shares[0]["who"] }));
            assert_eq!(&again.ok().await, shares[0]);
        }
        let pushed = news(&e).await.pop().unwrap();
        assert_eq!(pushed["envelopes"][0]["state"], "RED_ENVELOPE_STATE_EMPTY");

        let slow =
            json!({ "id": "slow", "amount": 10, "shares": 2, "equal": true, "forMs": 30_000 });
        backend.post(ENVELOPES, slow).ok().await;
        a.ok(claim("slow")).await;
        pass(MINUTE).await;
        assert_eq!(b.refused(claim("slow")).await["name"], "EnvelopeExpired");

        let all_six = async || {
            let calls = receiver.calls();
            let events: Value =
                calls.iter().flat_map(|call| rows(&call.json["events"])).cloned().collect();
            (rows(&events).len() == 6).then_some(events)
        };
        let events = until("the events", all_six).await;
        let asked = backend.get(&format!("{ENVELOPES}/red")).ok().await;
        let fields = ["number", "who", "amount"];
        assert_eq!(rows(&table(&events, &fields))[..3], *rows(&table(&asked["shares"], &fields)));
        assert_eq!(column(&events, "rest"), json!([null, null, null, "0", null, "5"]));
    });
}

#[test]
fn a_calls_envelopes_and_ranking_do_not_pass_to_whoever_joins_the_chat_afterwards() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [_ada, stranger] = online(&node, ["ada", "stranger"]).await;
        let backend = node.backend();
        let _in_call = SignalSocket::join(&node, &join_token("show", "ada")).await;
        backend.post(ENVELOPES, json!({ "id": "red", "amount": 888, "shares": 3 })).ok().await;
        backend.post(GIFTS, json!({ "gifts": [roses("run", "ada", 1)] })).ok().await;

        let room = json!({ "room": "show" });
        node.room_admin("show").twirp("RoomService/DeleteRoom", room).ok().await;
        pass(SECOND).await;
        join(&[&stranger]).await;
        assert_eq!(stranger.refused(claim("red")).await["name"], "EnvelopeExpired");
        let envelope = backend.get(&format!("{ENVELOPES}/red")).ok().await["envelope"].take();
        assert_eq!([&envelope["state"], &envelope["rest"]], ["RED_ENVELOPE_STATE_EXPIRED", "888"]);

        backend.post(GIFTS, json!({ "gifts": [roses("run", "ada", 2)] })).ok().await;
        assert_eq!(json!(news(&stranger).await), json!([]));
        assert_eq!(overview(&stranger).await, json!({ "ranking": {} }));
        assert_eq!(backend.get(GIFTS).ok().await["value"], "10");

        backend.post(GIFTS, json!({ "gifts": [roses("next", "stranger", 1)] })).ok().await;
        let ranks = overview(&stranger).await["ranking"]["ranks"].take();
        assert_eq!(table(&ranks, &["sender", "value"]), json!([["stranger", "5"]]));
    });
}
