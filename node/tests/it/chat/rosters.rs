//! The import of a school's list of people and groups.

use std::time::Duration;

use serde_json::{Value, json};

use super::support::{column, refusal, rows, string, table, unlimited};
use crate::harness::{Node, Request, simulate, skip};

const SEED: &str = "a seed of the first import";
const OTHER_SEED: &str = "a seed of a later import";

fn teacher(name: &str, groups: &[&str]) -> Value {
    json!({ "name": name, "groups": groups, "teacher": true })
}

fn pupil(name: &str, group: &str) -> Value {
    json!({ "name": name, "groups": [group] })
}

fn school() -> Vec<Value> {
    vec![
        teacher("Rita Roth", &["7a", "7b"]),
        teacher("Sam Stone", &["7B"]),
        pupil("Anna Müller", "7a"),
        pupil("Anna Müller", "7b"),
        json!({ "name": "Ben Berg", "user": "ben", "password": "own choice", "groups": ["7b"] }),
    ]
}

fn import(node: &Node, accounts: &[Value], seed: &str) -> Request {
    node.backend().post("/v1/rosters/import", json!({ "accounts": accounts, "passwordSeed": seed }))
}

async fn preview(node: &Node, accounts: &[Value]) -> Value {
    node.backend().post("/v1/rosters/preview", json!({ "accounts": accounts })).ok().await
}

fn causes(result: &Value) -> Value {
    rows(&result["accounts"]).iter().map(|account| column(&account["problems"], "cause")).collect()
}

async fn count(node: &Node, what: &str) -> usize {
    rows(&node.backend().get(&format!("/v1/{what}?limit=100")).ok().await[what]).len()
}

async fn group_named(node: &Node, name: &str) -> String {
    let groups = node.backend().get("/v1/groups").ok().await;
    let group = rows(&groups["groups"]).iter().find(|group| group["name"] == name).unwrap();
    format!("/v1/groups/{}", string(&group["id"]))
}

async fn can_log_in(node: &Node, account: &Value) -> bool {
    let login = json!({ "user": account["user"], "password": account["password"], "device": "pc" });
    node.anonymous().post("/v1/sessions", login).await.status == 200
}

#[test]
fn a_list_becomes_accounts_with_passwords_and_classes_that_their_teachers_own() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        let planned = preview(&node, &school()).await;
        let users = json!(["rita.roth", "sam.stone", "anna.muller", "anna.muller2", "ben"]);
        assert_eq!(column(&planned["accounts"], "user"), users);
        let groups = table(&planned["groups"], &["name", "ownerName", "joining"]);
        assert_eq!(groups, json!([["7a", "Rita Roth", 2], ["7b", "Rita Roth", 4]]));
        assert_eq!(count(&node, "accounts").await, 0, "a preview makes nothing");

        let done = import(&node, &school(), SEED).ok().await;
        assert_eq!(done["imported"], true);
        assert_eq!(done["accounts"][4]["password"], "own choice");
        for account in rows(&done["accounts"]) {
            assert!(can_log_in(&node, account).await, "{account}");
        }

        let class = group_named(&node, "7b").await;
        let members = node.backend().get(&format!("{class}/members")).ok().await;
        let roles = json!([
            ["anna.muller2", null],
            ["ben", null],
            ["rita.roth", "ROLE_OWNER"],
            ["sam.stone", "ROLE_ADMIN"]
        ]);
        assert_eq!(table(&members["members"], &["user", "role"]), roles);
        let ben = node.user("ben");
        assert_eq!(ben.patch(&class, json!({ "name": "No school" })).await.status, 403);
        assert_eq!(ben.post("/v1/owned-rooms", json!({})).await.status, 403);
        node.user("sam.stone").post("/v1/owned-rooms", json!({})).ok().await;
        assert_eq!(refusal(ben.post("/v1/rosters/preview", json!({}))).await, "GrantMissing");
    });
}

#[test]
fn a_repeated_import_makes_nothing_twice_and_returns_the_unchanged_passwords() {
    simulate(async |world| {
        let [node, other, _] = world.cluster(unlimited()).await;
        let first = import(&node, &school(), SEED).ok().await;
        let change = json!({ "newPassword": "a better one" });
        node.backend().put("/v1/accounts/ben/password", change).ok().await;

        let again = import(&other, &school(), SEED).ok().await;
        let mut passwords = column(&first["accounts"], "password");
        passwords[4] = Value::Null;
        assert_eq!(column(&again["accounts"], "password"), passwords);
        assert_eq!((count(&node, "accounts").await, count(&node, "groups").await), (5, 2));

        let none = json!([null, null, null, null, null]);
        let by_another = import(&node, &school(), OTHER_SEED).ok().await;
        assert_eq!(column(&by_another["accounts"], "password"), none);
    });
}

#[test]
fn next_weeks_list_adds_a_namesake_and_knows_those_who_were_renamed() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        let first = import(&node, &school(), SEED).ok().await;
        node.backend().patch("/v1/profile?as=anna.muller", json!({ "name": "Annie" })).ok().await;
        let class = group_named(&node, "7a").await;
        node.user("rita.roth").patch(&class, json!({ "name": "Owls" })).ok().await;
        skip(Duration::from_hours(24 * 7)).await;

        let mut list = school();
        list.reverse();
        list.insert(0, pupil("Anna Müller", "5c"));
        list.push(teacher("Rolf Ruh", &["5c"]));
        let done = import(&node, &list, SEED).ok().await;
        assert_eq!(done["accounts"][1]["password"], Value::Null, "it is returned for a day only");

        let users = json!([
            ["anna.muller3", false],
            ["ben", true],
            ["anna.muller2", true],
            ["anna.muller", true],
            ["sam.stone", true],
            ["rita.roth", true],
            ["rolf.ruh", false]
        ]);
        assert_eq!(table(&done["accounts"], &["user", "exists"]), users);
        assert_eq!(count(&node, "groups").await, 3);
        assert!(can_log_in(&node, &first["accounts"][2]).await, "no password is reset");
        let profiles = node.backend().get("/v1/profiles?users=anna.muller&as=ben").ok().await;
        assert_eq!(profiles["profiles"][0]["name"], "Annie");
    });
}

#[test]
fn only_a_back_end_renames_or_deletes_a_listed_account() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        import(&node, &school(), SEED).ok().await;
        let ben = node.user("ben");
        assert_eq!(ben.get("/v1/accounts/ben").ok().await["listed"], true);

        for request in [
            ben.patch("/v1/profile", json!({ "name": "Rita Roth" })),
            ben.delete("/v1/accounts/ben"),
            ben.delete("/v1/accounts/ben?erase=true"),
        ] {
            assert_eq!(refusal(request).await, "ChatNotPermitted");
        }
        ben.patch("/v1/profile", json!({ "name": "Ben Berg", "about": "Chess" })).ok().await;
        node.backend().patch("/v1/profile?as=ben", json!({ "name": "Ben Bach" })).ok().await;
        node.backend().delete("/v1/accounts/ben").ok().await;
    });
}

#[test]
fn an_account_that_may_be_another_persons_is_not_taken_unasked() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        import(&node, &school(), SEED).ok().await;
        let [impostor] = node.enroll(["impostor"]).await;
        impostor.patch("/v1/profile", json!({ "name": "Tom Tell" })).ok().await;

        let mut list = [
            teacher("Tom Tell", &["8b"]),
            pupil("Ben Berg", "8b"),
            json!({ "name": "Sam Steen", "user": "sam.stone" }),
        ];
        let asked = preview(&node, &list).await;
        assert_eq!(
            causes(&asked),
            json!([["maybeSamePerson"], ["maybeSamePerson"], ["userOfOther"]])
        );
        assert_eq!(asked["accounts"][1]["problems"][0]["holder"], json!(["Ben Berg", "7b"]));

        for (line, is_same) in list.iter_mut().zip([false, true, true]) {
            line["samePerson"] = is_same.into();
        }
        let done = import(&node, &list, SEED).ok().await;
        let expected = json!([["tom.tell", null], ["ben", null], ["sam.stone", "Sam Stone"]]);
        assert_eq!(table(&done["accounts"], &["user", "formerName"]), expected);
    });
}

#[test]
fn every_problem_is_named_and_keeps_the_whole_list_out() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        node.enroll(["gone", "off"]).await;
        node.backend().delete("/v1/accounts/gone").ok().await;
        node.backend().patch("/v1/accounts/off/state", json!({ "disabled": true })).ok().await;

        let (list, expected): (Vec<_>, Vec<_>) = [
            (teacher("Rita Roth", &["7a"]), json!([])),
            (json!({ "groups": ["7a"] }), json!(["nameMissing"])),
            (json!({ "name": "ä".repeat(65) }), json!(["nameTooLong"])),
            (json!({ "user": "two words" }), json!(["userInvalid"])),
            (json!({ "user": "ben", "password": "short" }), json!(["passwordLength"])),
            (json!({ "user": "Ben" }), json!(["userTwice"])),
            (json!({ "user": "gone" }), json!(["userDeleted"])),
            (json!({ "user": "off", "groups": ["7a"] }), json!(["accountDisabled"])),
            (pupil("Cleo", "9z"), json!(["groupWithoutTeacher"])),
        ]
        .into_iter()
        .unzip();
        assert_eq!(causes(&preview(&node, &list).await), json!(expected));

        let refused = import(&node, &list, SEED).await;
        assert!(refused.text().contains("accounts[1].name"), "{}", refused.text());
        assert_eq!((count(&node, "accounts").await, count(&node, "groups").await), (2, 0));
    });
}

#[test]
fn a_step_that_the_log_refuses_undoes_the_steps_before_it() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        import(&node, &school(), SEED).ok().await;
        let rules = format!("{}/rules", group_named(&node, "7b").await);
        node.user("rita.roth").put(&rules, json!({ "rules": { "membersMax": 4 } })).ok().await;

        let list = [pupil("Cleo Clark", "7a"), pupil("Dan Dunn", "7b")];
        assert_eq!(refusal(import(&node, &list, SEED)).await, "TooMany");
        assert_eq!(count(&node, "accounts").await, 5);
    });
}

#[test]
fn a_long_list_takes_several_requests_and_is_stored_by_the_last() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        let list: Vec<Value> = (0..101).map(|n| json!({ "user": format!("pupil{n}") })).collect();

        let begun = import(&node, &list, SEED).ok().await;
        assert_eq!((&begun["imported"], &begun["passwordsLeft"]), (&json!(false), &json!(1)));
        assert_eq!(count(&node, "accounts").await, 0);

        let done = import(&node, &list, SEED).ok().await;
        assert!(can_log_in(&node, &done["accounts"][100]).await);
    });
}
