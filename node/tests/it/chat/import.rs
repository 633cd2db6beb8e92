//! Imports of what another server has exported: unreadable rows, and keys of its own.

use serde_json::{Value, json};

use super::support::{assert_says, column, online, rows, string, table, texts};
use crate::harness::{Node, new_cmid, now_ms, simulate, text, until};

/// In milliseconds since the Unix epoch.
const LONG_AGO: u64 = 1_500_000_000_000;
const MESSAGES: &str = "/v1/conversations/c:ada:bob/messages";

async fn import(node: &Node, path: &str, body: Value) -> Value {
    node.backend().post(&format!("{path}/import"), body).ok().await
}

fn old_message(sender: &str, at: u64, words: &str) -> Value {
    json!({ "sender": sender, "cmid": new_cmid(), "at": at, "content": text(words) })
}

#[test]
fn an_account_that_cannot_be_read_is_refused_alone_with_its_field_and_the_cause() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let accounts = json!([
            { "user": "ada", "password": null },
            { "user": true },
            { "user": "bob", "pasword": "a long one" },
            { "user": "bob", "profile": { "birthday": 20_261_399 } },
            { "user": "bob" },
        ]);

        let told = import(&node, "/v1/accounts", json!({ "accounts": accounts })).await;
        let told = &told["accounts"];
        let outcomes = json!(["created", "refused", "refused", "refused", "created"]);
        assert_eq!(column(told, "outcome"), outcomes);
        assert_says(&told[1]["message"], "accounts[1].user: text is expected");
        assert_says(&told[2]["message"], "accounts[2].pasword: ");
        assert_says(&told[2]["message"], "did you mean password");
        assert_says(&told[3]["message"], "birthday");

        let misnamed = json!({ "users": [{ "user": "ada" }] });
        let response = node.backend().post("/v1/accounts/import", misnamed).await;
        assert_eq!(response.status, 400);
        assert_says(&response.json["detail"], "users: there is no such field; there are accounts");
    });
}

#[test]
fn a_message_whose_time_is_missing_or_in_seconds_is_refused_alone() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        node.enroll(["ada", "bob"]).await;
        let messages = json!([
            old_message("ada", LONG_AGO / 1_000, "in seconds"),
            old_message("ada", LONG_AGO + 1, "one"),
            old_message("ada", 0, "no time"),
            old_message("ada", LONG_AGO + 3, "two"),
            { "sender": "ada", "cmid": new_cmid(), "timestamp": LONG_AGO, "content": text("x") },
        ]);

        let told = import(&node, MESSAGES, json!({ "messages": messages })).await["rows"].take();
        assert_eq!(column(&told, "seq"), json!([null, "2", null, "4", null]));
        assert_eq!(column(&told, "keptSeq"), json!(["1", null, "3", null, null]));
        let outcomes = json!(["refused", "created", "refused", "created", "refused"]);
        assert_eq!(column(&told, "outcome"), outcomes);
        assert_says(&told[0]["message"], "at: 1500000000 seems to be in seconds");
        assert_says(&told[4]["message"], "timestamp");
    });
}

#[test]
fn a_reply_finds_its_message_by_cmid_and_a_number_that_may_have_moved_is_left_out() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let mut messages = [
            json!({ "sender": "ada", "at": LONG_AGO, "content": text("no cmid, so no place") }),
            old_message("ada", LONG_AGO + 1, "Lunch?"),
            old_message("ada", LONG_AGO + 2, "Did you quit?"),
            old_message("bob", LONG_AGO + 3, "Gladly"),
            old_message("bob", LONG_AGO + 4, "No"),
        ];
        messages[3]["replyToCmid"] = messages[1]["cmid"].clone();
        messages[4]["options"] = json!({ "replyTo": "3" });

        let told = import(&node, MESSAGES, json!({ "messages": messages })).await;
        assert_says(&told["rows"][4]["message"], "replyTo was left out");
        let page = ada.get(MESSAGES).ok().await;
        let expected =
            json!([["Lunch?", null], ["Did you quit?", null], ["Gladly", "1"], ["No", null]]);
        assert_eq!(table(&page["messages"], &["content/text/text", "options/replyTo"]), expected);
    });
}

#[test]
fn a_group_comes_with_its_age_and_names_the_members_that_are_missing() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        node.enroll(["ada", "bob"]).await;
        let members = ["bob", "late"];
        let club =
            json!({ "id": "club", "owner": "ada", "createdAt": LONG_AGO, "members": members });

        let told = import(&node, "/v1/groups", json!({ "groups": [club] })).await["rows"][0].take();
        assert_eq!(told["outcome"], "created");
        assert_eq!(table(&told["failed"], &["user", "name"]), json!([["late", "AccountNotFound"]]));
        let list = node.backend().get("/v1/groups/club/members").ok().await;
        let since = LONG_AGO.to_string();
        assert_eq!(column(&list["members"], "joinedAt"), json!([since, since]));
    });
}

#[test]
fn keys_and_parameters_of_a_programs_own_are_passed_over_and_imports_say_so() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let profile = json!({ "name": "Ada", "language": "de" });
        let accounts = json!([
            { "user": "ada", "email": "ada@example.org", "profile": profile },
            { "user": "bob", "_id": 7 },
        ]);

        let body = json!({ "accounts": accounts, "source": "crm" });
        let told = import(&node, "/v1/accounts", body).await["accounts"].take();
        assert_eq!(column(&told, "outcome"), json!(["created", "created"]));
        assert_says(&told[0]["message"], "no such fields: email, language");

        let group = json!({ "name": "n", "template": 3, "members": ["nobody"] });
        let group = node.backend().post("/v1/groups?as=ada", group).ok().await;
        assert_eq!(
            table(&group["failed"], &["user", "name"]),
            json!([["nobody", "AccountNotFound"]])
        );
        let ban = format!("/v1/groups/{}/bans/bob", string(&group["id"]));
        node.backend().put(&ban, json!({ "reason": "spam" })).ok().await;
    });
}

#[test]
fn what_one_server_tells_is_taken_by_the_next() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = online(&node, ["ada", "bob"]).await;
        let backend = node.backend();
        let club = json!({ "id": "club", "name": "n", "members": ["nobody"] });
        let mut club = backend.post("/v1/groups?as=ada", club).ok().await;
        ada.send("bob", "hello").await;

        let page = backend.get(&format!("{MESSAGES}?as=ada&t=17&offset=0&format=json")).ok().await;
        let mut message = rows(&page["messages"])[0].clone();
        message["cmid"] = new_cmid().into();
        let body = json!({ "messages": [message] });
        let told = import(&node, "/v1/conversations/g:club/messages", body).await;
        assert_eq!(told["rows"][0]["outcome"], "created");
        assert_says(&told["rows"][0]["message"], "seq");

        club["name"] = "m".into();
        backend.patch("/v1/groups/club", club).ok().await;

        let profile = async || backend.get("/v1/profiles?as=ada").ok().await["profiles"][0].take();
        let mut renamed = profile().await;
        renamed["name"] = "Ada B".into();
        backend.patch("/v1/profile?as=ada", renamed).ok().await;
        assert_eq!(profile().await["name"], "Ada B");
    });
}

#[test]
fn a_dry_run_says_what_the_import_then_does_and_changes_nothing() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let accounts = json!([{ "user": "ada" }, { "user": "bob" }, { "user": "no id" }]);
        let groups = json!([{ "id": "club", "owner": "ada" }]);
        let members = json!([{ "user": "bob" }, { "user": "bot" }]);
        let messages = json!([
            old_message("bob", LONG_AGO + 1, "one"),
            old_message("bot", LONG_AGO + 2, "two"),
            old_message("ada", LONG_AGO, "too early"),
            old_message("ada", now_ms() + 3_600_000, "in an hour"),
        ]);
        let all = json!({
            "accounts": accounts, "groups": groups, "group": "club", "members": members,
            "conversation": "g:club", "messages": messages,
        });

        let tried = node.backend().post("/v1/import/dry-run", all.clone()).ok().await;
        let names = json!([null, "AccountNotFound", "OutOfOrder", "MalformedRequest"]);
        assert_eq!(column(&tried["messages"], "name"), names);
        assert_says(&tried["messages"][3]["message"], "is in the future");
        let alone = json!({ "conversation": "g:club", "messages": [messages[0]] });
        let alone = node.backend().post("/v1/import/dry-run", alone).ok().await;
        assert_eq!(alone["messages"][0]["name"], "GroupNotFound");
        let flagged = node.backend().post("/v1/accounts/import?dryRun=true", all.clone()).await;
        assert_says(&flagged.json["detail"], "POST /v1/import/dry-run");

        let done = import(&node, "/v1/accounts", json!({ "accounts": accounts })).await;
        assert_eq!(done["accounts"], tried["accounts"]);
        for (path, list) in [
            ("/v1/groups", "groups"),
            ("/v1/groups/club/members", "members"),
            ("/v1/conversations/g:club/messages", "messages"),
        ] {
            let done = import(&node, path, json!({ list: all[list] })).await;
            let fields = ["outcome", "name", "seq", "keptSeq"];
            assert_eq!(table(&done["rows"], &fields), table(&tried[list], &fields));
        }
        assert_eq!(node.user("ada").post("/v1/import/dry-run", all).await.status, 403);
    });
}

#[test]
fn an_import_is_complete_when_it_is_repeated_with_its_rows_mended() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let mut mended = [0, 1, 2, 3, 4].map(|row| old_message("ada", LONG_AGO + row, "said"));
        mended[1]["reactedBy"] = json!([{ "reaction": "+1", "users": ["bob"] }]);
        mended[1]["pinned"] = true.into();
        mended[2]["editedAt"] = (LONG_AGO + 9).into();
        mended[3]["threadCmid"] = mended[1]["cmid"].clone();
        let mut faulty = mended.clone();
        faulty[1]["content"] = text(&"long ".repeat(4_000));
        faulty[2]["at"] = (now_ms() + 3_600_000).into();
        faulty[4]["content"] = "no object".into();

        let first = import(&node, MESSAGES, json!({ "messages": faulty })).await["rows"].take();
        assert_eq!(column(&first, "keptSeq"), json!([null, "2", "3", null, "5"]));
        let second = import(&node, MESSAGES, json!({ "messages": mended })).await["rows"].take();
        let outcomes = json!(["exists", "created", "created", "exists", "created"]);
        assert_eq!(column(&second, "outcome"), outcomes);

        let page = ada.get(MESSAGES).ok().await["messages"].take();
        assert_eq!(texts(&page), json!(["said", "said", "said", "said", "said"]));
        assert_eq!(column(&page, "options/thread"), json!([null, null, null, "2", null]));
        assert_eq!(column(&page, "edits"), json!([null, null, 1, null, null]));
        assert_eq!(
            table(&page, &["pinned", "thread/replies", "reactions/+1"])[1],
            json!([true, 1, 1])
        );
        let found = ada.get("/v1/search?words=said").ok().await;
        assert_eq!(rows(&found["messages"]).len(), 5);
    });
}

#[test]
fn an_import_does_not_bring_back_a_person_who_was_erased() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let messages =
            [old_message("bob", LONG_AGO, "one"), old_message("bob", LONG_AGO + 1, "two")];
        import(&node, MESSAGES, json!({ "messages": [messages[0]] })).await;
        node.backend().delete("/v1/accounts/bob?erase=true").ok().await;
        until("the erasure", async || {
            let erasure = node.backend().get("/v1/erasures/bob").ok().await;
            (erasure["state"] != "erasing").then_some(())
        })
        .await;

        let account =
            import(&node, "/v1/accounts", json!({ "accounts": [{ "user": "bob" }] })).await;
        assert_eq!(account["accounts"][0]["outcome"], "refused");
        let told = import(&node, MESSAGES, json!({ "messages": messages })).await;
        assert_eq!(column(&told["rows"], "outcome"), json!(["exists", "refused"]));
        let page = ada.get(MESSAGES).ok().await;
        assert_eq!(column(&page["messages"], "content"), json!([null, null]));
    });
}

#[test]
fn a_members_history_begins_at_joined_at_whether_members_or_messages_are_imported_first() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [_, founder, early, late, undated] =
            node.enroll(["ada", "founder", "early", "late", "undated"]).await;
        let team = json!({ "id": "team", "owner": "ada", "members": ["founder"] });
        import(&node, "/v1/groups", json!({ "groups": [team] })).await;
        let members = json!([{ "user": "early", "joinedAt": LONG_AGO + 2 }, { "user": "undated" }]);
        import(&node, "/v1/groups/team/members", json!({ "members": members })).await;

        let path = "/v1/conversations/g:team/messages";
        for batch in [&[0][..], &[1, 2], &[3]] {
            let old = |after: &u64| old_message("ada", LONG_AGO + after, &after.to_string());
            let messages: Vec<Value> = batch.iter().map(old).collect();
            import(&node, path, json!({ "messages": messages })).await;
        }
        let members = json!([{ "user": "late", "joinedAt": LONG_AGO + 3 }]);
        import(&node, "/v1/groups/team/members", json!({ "members": members })).await;

        let all = json!(["0", "1", "2", "3"]);
        for (member, seen) in
            [(founder, &all), (undated, &all), (early, &json!(["2", "3"])), (late, &json!(["3"]))]
        {
            assert_eq!(texts(&member.get(path).ok().await["messages"]), *seen);
        }
    });
}

#[test]
fn joined_at_holds_in_the_channels_of_a_community_unless_its_history_is_open() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [_, cleo] = node.enroll(["ada", "cleo"]).await;
        for (town, is_open, seen) in
            [("closed", false, json!(["after"])), ("open", true, json!(["before", "after"]))]
        {
            let community = json!({
                "id": town, "owner": "ada", "kind": "GROUP_KIND_COMMUNITY",
                "rules": { "openHistory": is_open },
            });
            import(&node, "/v1/groups", json!({ "groups": [community] })).await;
            let members = json!([{ "user": "cleo", "joinedAt": LONG_AGO + 1 }]);
            import(&node, &format!("/v1/groups/{town}/members"), json!({ "members": members }))
                .await;
            let channel = json!({ "id": format!("{town}-news"), "community": town });
            import(&node, "/v1/groups", json!({ "groups": [channel] })).await;

            let path = format!("/v1/conversations/g:{town}-news/messages");
            let messages =
                [old_message("ada", LONG_AGO, "before"), old_message("ada", LONG_AGO + 1, "after")];
            import(&node, &path, json!({ "messages": messages })).await;
            assert_eq!(texts(&cleo.get(&path).ok().await["messages"]), seen, "{town}");
        }
    });
}

#[test]
fn a_level_that_cannot_hide_earlier_messages_refuses_joined_at() {
    simulate(async |world| {
        let node = world.node(json!({ "level_max": 6 })).await;
        node.enroll(["ada", "bob", "cleo"]).await;
        import(&node, "/v1/groups", json!({ "groups": [{ "id": "team", "owner": "ada" }] })).await;

        let members = json!([{ "user": "bob" }, { "user": "cleo", "joinedAt": LONG_AGO }]);
        let told = import(&node, "/v1/groups/team/members", json!({ "members": members })).await;
        let expected = json!([["created", null], ["refused", "FeatureNotYet"]]);
        assert_eq!(table(&told["rows"], &["outcome", "name"]), expected);
    });
}
