//! Assets and categories as a back end edits them, and separate libraries.

use serde_json::{Value, json};

use crate::harness::{API_SECRET, Client, Node, Request, simulate};

/// A back end with the right `read`, `write` or `admin`.
fn librarian(node: &Node, right: &str) -> Client {
    node.anonymous().with_claims(json!({ "library": right }))
}

/// Creates an asset or a category, and returns its id.
async fn create(library: &Client, kind: &str, fields: Value) -> String {
    library.post(&format!("/v1/{kind}"), fields).ok().await["id"].as_str().unwrap().to_owned()
}

async fn assert_refusal_names(request: Request, cause: &str) {
    let refusal = request.await;
    assert!((400..500).contains(&refusal.status), "{refusal:?}");
    assert!(refusal.json["detail"].as_str().unwrap().contains(cause), "{refusal:?}");
}

#[test]
fn an_asset_is_edited_under_if_match() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let library = librarian(&node, "admin");
        let category = create(&library, "categories", json!({ "name": "Talks" })).await;
        let draft = json!({ "name": "draft", "category": category, "expiresAt": "2999-01-01" });
        let path = format!("/v1/assets/{}", create(&library, "assets", draft).await);
        let read = library.get(&path).await;
        let etag = read.header("etag").unwrap();

        let edit =
            json!({ "Name": " final ", "tags": ["Doe, Jane", "B", "b"], "expires_at": null });
        let edited = library.patch(&path, edit).header("if-match", etag).ok().await;
        let fields = ["name", "tags", "category"].map(|name| &edited[name]);
        assert_eq!(json!(fields), json!(["final", ["Doe, Jane", "B"], category]));
        assert_eq!(edited.get("expiresAt"), None);
        for (tag, count) in [("doe,%20jane", 1), ("doe", 0), ("b,doe", 0)] {
            let found = library.get(&format!("/v1/assets?tag={tag}")).ok().await;
            assert_eq!(found["assets"].as_array().unwrap().len(), count, "{tag}");
        }

        for method in ["PATCH", "DELETE"] {
            let stale = library.request(method, &path, json!({})).header("if-match", etag);
            assert_eq!(stale.refused().await, (412, 8003));
        }
    });
}

#[test]
fn wrong_input_and_a_missing_right_are_refused_by_name() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let library = librarian(&node, "admin");
        let id = create(&library, "assets", json!({ "name": "final" })).await;
        let path = format!("/v1/assets/{id}");

        for (edit, cause) in [
            (json!({ "nmae": "x" }), "nmae"),
            (json!({ "expiresAt": 3600 }), "expiresAt"),
            (json!({ "name": "x".repeat(256) }), "name"),
            (json!({ "category": "CA_none" }), "CA_none"),
        ] {
            assert_refusal_names(library.patch(&path, edit), cause).await;
        }
        assert_refusal_names(library.get("/v1/assets?minDuration=long"), "minDuration").await;

        let rename = librarian(&node, "read").patch(&path, json!({ "name": "x" }));
        assert_refusal_names(rename, "library: write").await;
        let category = librarian(&node, "write").post("/v1/categories", json!({ "name": "x" }));
        assert_refusal_names(category, "library: admin").await;
        assert_eq!(library.get(&path).ok().await["name"], "final");
    });
}

#[test]
fn categories_form_a_tree_and_only_an_empty_one_is_deleted() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let library = librarian(&node, "admin");
        let talks = create(&library, "categories", json!({ "name": "Talks" })).await;
        let talks_path = format!("/v1/categories/{talks}");
        let asset = create(&library, "assets", json!({ "name": "draft", "category": talks })).await;
        assert_eq!(library.delete(&talks_path).await.json["code"], 8006);

        let child = json!({ "name": "2027", "parent": talks });
        let child = library.post("/v1/categories", child).ok().await;
        assert_eq!(child["path"], json!(["Talks", "2027"]));
        assert_eq!(library.patch(&talks_path, json!({ "parent": child["id"] })).await.status, 400);
        let child_path = format!("/v1/categories/{}", child["id"].as_str().unwrap());
        let moved = library.patch(&child_path, json!({ "parent": null })).ok().await;
        assert_eq!(moved["path"], json!(["2027"]));

        library.delete(&format!("/v1/assets/{asset}")).ok().await;
        library.delete(&talks_path).ok().await;
    });
}

#[test]
fn an_api_key_with_a_library_of_its_own_shares_no_asset_category_event_or_usage() {
    simulate(async |world| {
        let config = json!({
            "keys": { "customer": API_SECRET },
            "library": { "separate_keys": ["customer"] },
        });
        let node = world.node(config).await;
        let common = librarian(&node, "admin");
        let own = common.with_claims(json!({ "iss": "customer", "library": "admin" }));
        create(&common, "categories", json!({ "id": "news", "name": "News" })).await;
        let theirs = create(&common, "assets", json!({ "name": "theirs" })).await;
        let mine = create(&own, "assets", json!({ "name": "mine" })).await;

        for (library, foreign) in [(&own, &theirs), (&common, &mine)] {
            for method in ["GET", "PATCH", "DELETE"] {
                let request =
                    library.request(method, &format!("/v1/assets/{foreign}"), Value::Null);
                assert_eq!(request.refused().await, (404, 8001));
            }
        }
        let filing = own.patch(&format!("/v1/assets/{mine}"), json!({ "category": "news" }));
        assert_eq!(filing.await.json["code"], 8004);

        let listed = async |list: &str, pointer: &str| {
            let page = own.get(&format!("/v1/{list}")).ok().await;
            let items = page[list].as_array().unwrap().iter();
            items.map(|item| item.pointer(pointer).unwrap().clone()).collect::<Value>()
        };
        assert_eq!(listed("assets", "/name").await, json!(["mine"]));
        assert_eq!(listed("events", "/asset/id").await, json!([mine]));
        let usage = json!({ "key": "customer", "assets": 1, "bytes": 0, "duration": 0.0 });
        assert_eq!(own.get("/v1/library/usage").ok().await["keys"], json!([usage]));
    });
}
