//! Finding people by their names.

use serde_json::{Value, json};

use super::support::{column, refusal, school, string};
use crate::harness::{Client, simulate, text};

async fn find(user: &Client, words: &str) -> Value {
    column(&user.get(&format!("/v1/people?words={words}")).ok().await["people"], "user")
}

#[test]
fn contacts_are_found_by_name_and_outsiders_only_if_they_have_chosen_so() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [teacher, pupil, parent, outsider] = school(&node).await;
        let choice =
            json!({ "stoa.findable": { "value": "yes", "visibility": "VISIBILITY_PRIVATE" } });
        pupil.patch("/v1/profile", json!({ "name": "Élève Zéro" })).ok().await;
        parent
            .patch("/v1/profile", json!({ "name": "Parent of Zero", "custom": choice }))
            .ok()
            .await;
        outsider.patch("/v1/profile", json!({ "name": "Zero Stranger" })).ok().await;

        assert_eq!(find(&teacher, "zer").await, json!(["parent"]));
        assert_eq!(find(&teacher, "ero").await, json!([]), "a word is found by its beginning");
        assert_eq!(find(&teacher, "outsider").await, json!(["outsider"]));
        assert_eq!(find(&teacher, "%40outsider").await, json!(["outsider"]));

        teacher
            .post("/v1/messages", json!({ "user": "pupil", "content": text("hello") }))
            .ok()
            .await;
        assert_eq!(find(&teacher, "zer").await, json!(["pupil", "parent"]));
        assert_eq!(find(&teacher, "ZERO+eleve").await, json!(["pupil"]));

        parent.put("/v1/blocks/teacher", json!({})).ok().await;
        node.backend().patch("/v1/accounts/pupil/state", json!({ "disabled": true })).ok().await;
        assert_eq!(find(&teacher, "zer").await, json!([]));
        assert_eq!(find(&teacher, "parent").await, json!([]));
        assert_eq!(refusal(teacher.get("/v1/people?words=%20")).await, "MalformedRequest");

        assert_eq!(find(&teacher, &"z".repeat(256)).await, json!([]));
        let too_long = format!("/v1/people?words={}", "z".repeat(257));
        assert_eq!(refusal(teacher.get(&too_long)).await, "MalformedRequest");
    });
}

#[test]
fn a_search_goes_on_at_any_node_by_a_cursor_that_names_nobody() {
    simulate(async |world| {
        let [first, second, _] = world.cluster(json!({})).await;
        let [teacher] = first.enroll(["teacher"]).await;
        let profile =
            json!({ "name": "Chorister", "custom": { "stoa.findable": { "value": "yes" } } });
        let choir: Vec<String> = (0..25).map(|index| format!("choir-{index:02}")).collect();
        let accounts: Value =
            choir.iter().map(|user| json!({ "user": user, "profile": profile })).collect();
        second.backend().post("/v1/accounts/import", json!({ "accounts": accounts })).ok().await;

        let page = teacher.get("/v1/people?words=chorister").ok().await;
        let cursor = string(&page["next"]);
        let rest = find(&teacher.at(&second), &format!("chorister&after={cursor}")).await;
        assert_eq!(column(&page["people"], "user"), json!(choir[..20]));
        assert_eq!(rest, json!(choir[20..]));

        assert!(!String::from_utf8_lossy(&hex::decode(cursor).unwrap()).contains("choir"));
        let by_name = teacher.get("/v1/people?words=chorister&after=choir-01");
        assert_eq!(refusal(by_name).await, "MalformedRequest");
    });
}

#[test]
fn an_operator_lets_outsiders_be_found_unless_they_object() {
    simulate(async |world| {
        let node = world.node(json!({ "chat": { "findable_by_default": true } })).await;
        let [teacher, pupil] = node.enroll(["teacher", "pupil"]).await;
        pupil.patch("/v1/profile", json!({ "name": "First Row" })).ok().await;

        let found = teacher.get("/v1/people?words=row").ok().await;
        assert_eq!(found, json!({ "people": [{ "user": "pupil", "name": "First Row" }] }));

        let objection = json!({ "custom": { "stoa.findable": { "value": "no" } } });
        pupil.patch("/v1/profile", objection).ok().await;
        assert_eq!(teacher.get("/v1/people?words=row").ok().await, json!({}));
    });
}

#[test]
fn only_the_accounts_of_rosters_find_each_other_unless_the_operator_objects() {
    for (chat, expected) in [
        (json!({}), json!(["pupil"])),
        (json!({ "sign_up": true }), json!(["pupil"])),
        (json!({ "findable_by_default": false }), json!([])),
    ] {
        simulate(async move |world| {
            let node = world.node(json!({ "chat": chat })).await;
            let listed = ["teacher", "pupil", "shy"].map(|user| {
                json!({ "user": user, "name": if user == "teacher" { "Rita" } else { "Zoë Müller" } })
            });
            let roster = json!({ "accounts": listed, "passwordSeed": "a seed of the import" });
            let imported = node.backend().post("/v1/rosters/import", roster).ok().await;
            assert_eq!(imported["imported"], true, "{imported}");
            let objection = json!({ "custom": { "stoa.findable": { "value": "no" } } });
            node.user("shy").patch("/v1/profile", objection).ok().await;
            let customers = ["customer", "patient"].map(|user| {
                json!({ "user": user, "password": "correct horse", "profile": { "name": "Zoë Müller" } })
            });
            node.backend().post("/v1/accounts/import", json!({ "accounts": customers })).ok().await;

            assert_eq!(find(&node.user("teacher"), "mueller+ZOE").await, expected);
            assert_eq!(find(&node.user("customer"), "z").await, json!([]));
        });
    }
}
