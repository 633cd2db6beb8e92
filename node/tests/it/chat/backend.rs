//! A back end drives accounts, groups and messages by REST.

use serde_json::{Value, json};

use super::support::{
    assert_unharmed, column, counting_to, number, refusal, rows, string, table, text_of, texts,
};
use crate::harness::{ChatSocket, Client, simulate, text};

/// The rows of all pages of `list`. `path` ends in the parameter that takes a page's `next`.
async fn all_pages(caller: &Client, path: &str, first: &str, list: &str, limit: usize) -> Value {
    let mut all = Vec::new();
    let mut next = Some(first.to_owned());
    while let Some(cursor) = next {
        let page = caller.get(&format!("{path}{cursor}&limit={limit}")).ok().await;
        assert!(rows(&page[list]).len() <= limit);
        all.extend_from_slice(rows(&page[list]));
        next = page["next"].as_str().map(str::to_owned);
    }
    all.into()
}

fn names(count: usize) -> Vec<String> {
    (0..count).map(|index| format!("u{index:03}")).collect()
}

#[test]
fn a_back_end_imports_500_accounts_at_once_and_lists_them_in_pages_which_users_may_not() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let backend = node.backend();
        let import =
            |accounts: Value| backend.post("/v1/accounts/import", json!({ "accounts": accounts }));
        let accounts = |count| -> Value {
            names(count)
                .iter()
                .map(|user| json!({ "user": user, "profile": { "name": user } }))
                .collect()
        };

        assert_eq!(import(accounts(501)).await.status, 413);
        let told = import(accounts(500)).ok().await;
        assert_eq!(column(&told["accounts"], "outcome"), json!(vec!["created"; 500]));
        let mixed = json!([
            { "user": "u000" },
            { "user": "weak", "password": "short" },
            { "user": "not a name" },
            { "user": "u500" },
        ]);
        let outcomes = column(&import(mixed).ok().await["accounts"], "outcome");
        assert_eq!(outcomes, json!(["exists", "refused", "refused", "created"]));

        let listed = all_pages(&backend, "/v1/accounts?after=", "", "accounts", 100).await;
        assert_eq!(column(&listed, "user"), json!(names(501)));

        let user = node.user("u000");
        for request in [
            user.get("/v1/accounts"),
            user.post("/v1/accounts/import", json!({ "accounts": [] })),
            user.patch("/v1/accounts/u001/state", json!({ "disabled": true })),
        ] {
            let response = request.await;
            let problem = &response.json;
            assert_eq!(response.status, 403, "{problem}");
            assert!(number(&problem["code"]) > 0 && problem["name"].is_string());
            assert!(problem["request_id"].is_string());
        }
    });
}

#[test]
fn a_back_end_makes_a_group_once_for_one_key_lists_and_invites_members_and_dismisses_it() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let backend = node.backend();
        let users = names(101);
        node.import_accounts(&users.iter().map(String::as_str).collect::<Vec<_>>()).await;
        let group =
            json!({ "kind": "GROUP_KIND_PUBLIC", "name": "All hands", "members": users[1..100] });
        let create =
            || backend.post("/v1/groups?as=u000", group.clone()).header("idempotency-key", "k");

        let id = create().ok().await["id"].take();
        assert_eq!(create().ok().await["id"], id);
        let path = format!("/v1/groups/{}", string(&id));
        let members = format!("{path}/members?as=u000");
        let listed = all_pages(&backend, &format!("{members}&after="), "", "members", 30).await;
        assert_eq!(column(&listed, "user"), json!(users[..100]));

        let invited =
            backend.post(&members, json!({ "users": ["u100", "u001", "nobody"] })).ok().await;
        assert_eq!(invited["done"], 1);
        let failed = json!([["nobody", "AccountNotFound"], ["u001", "AlreadyMember"]]);
        assert_eq!(table(&invited["failed"], &["user", "name"]), failed);

        backend.delete(&format!("{path}?as=u000")).ok().await;
        assert_eq!(backend.get(&format!("{path}?as=u000")).await.status, 404);
    });
}

#[test]
fn a_back_end_sends_a_message_once_for_one_key_and_reads_the_history_in_both_directions() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let backend = node.backend();
        let [ada, bob, outsider] = node.enroll(["ada", "bob", "outsider"]).await;
        let club = json!({ "id": "club", "kind": "GROUP_KIND_PUBLIC", "members": ["bob"] });
        ada.post("/v1/groups", club).ok().await;
        let listener = ChatSocket::connect(&bob, "phone").await;
        let path = "/v1/conversations/g:club/messages";
        let post = |words: &str, key: &str| {
            let message = json!({ "content": text(words) });
            backend.post(&format!("{path}?as=ada"), message).header("idempotency-key", key)
        };

        assert_eq!(post("once", "k").ok().await["seq"], post("once", "k").ok().await["seq"]);
        assert_eq!(post("other", "k").await.json["code"], 1015);
        listener.push("message", |push| text_of(&push["message"]) == "once").await;

        // The history begins with the group's two notices.
        let mut said = vec![Value::Null, Value::Null, "once".into()];
        for line in 1..=25 {
            post(&format!("line {line}"), &format!("k{line}")).ok().await;
            said.push(format!("line {line}").into());
        }
        let history = all_pages(&backend, &format!("{path}?from="), "1", "messages", 10).await;
        assert_eq!(column(&history, "seq"), counting_to(said.len()));
        assert_eq!(texts(&history), json!(said));
        let newest = backend.get(&format!("{path}?as=bob&down=true&limit=3")).ok().await;
        assert_eq!(texts(&newest["messages"]), json!(["line 25", "line 24", "line 23"]));

        assert_eq!(refusal(outsider.get(path)).await, "ConversationNotFound");
        assert_unharmed(&listener);
    });
}
