//! Who lists and deletes which files.

use serde_json::{Value, json};

use super::{describe, download, start, tus, upload};
use crate::harness::{SECOND, pass, simulate};

fn ids_in(page: &Value) -> Vec<&str> {
    page["files"].as_array().unwrap().iter().map(|file| file["id"].as_str().unwrap()).collect()
}

#[test]
fn users_list_and_delete_their_own_files_only_and_back_ends_everybodys() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let mut newest_first = Vec::new();
        for words in ["a", "bb", "ccc"] {
            newest_first.insert(0, upload(&ada, "file.bin", words.as_bytes()).await.id);
            pass(SECOND).await;
        }

        let first = ada.get("/v1/files?limit=2").ok().await;
        let rest = format!("/v1/files?user=ada&after={}", first["next"].as_str().unwrap());
        let second = node.backend().get(&rest).ok().await;
        assert_eq!([ids_in(&first), ids_in(&second)].concat(), newest_first);
        assert_eq!(second.get("next"), None);
        let refusal = ada.get("/v1/files?after=7").await;
        assert!(refusal.json["detail"].as_str().unwrap().contains("after"), "{refusal:?}");

        let newest = format!("/v1/files/{}", newest_first[0]);
        let seen = describe(&bob, &newest_first[0]).await;
        assert_eq!(seen.get("owner"), None);
        assert_eq!(download(&node, &seen["url"]).await.status, 200);
        assert_eq!(bob.get("/v1/files").ok().await, json!({}));
        for path in ["/v1/files?user=ada", "/v1/files/usage?user=ada", "/v1/files/status"] {
            assert_eq!(bob.get(path).await.status, 403, "{path}");
        }
        assert_eq!(bob.delete(&newest).await.status, 403);

        node.backend().delete(&newest).ok().await;
        assert_eq!(download(&node, &seen["url"]).await.status, 404);
        let usage = ada.get("/v1/files/usage").ok().await;
        assert_eq!(["bytes", "files", "quotaBytes"].map(|it| &usage[it]), ["3", "2", "5368709120"]);

        let document = node.anonymous().get("/v1/openapi.json").ok().await;
        assert!(document["paths"]["/v1/uploads/{file}"]["patch"]["responses"]["2XX"].is_object());
    });
}

#[test]
fn a_back_end_adds_no_file_to_a_deleted_or_erased_account() {
    simulate(async |world| {
        let node = start(world).await;
        node.enroll(["active", "disabled", "deleted", "erased"]).await;
        let backend = node.backend();
        backend.patch("/v1/accounts/disabled/state", json!({ "disabled": true })).ok().await;
        backend.delete("/v1/accounts/deleted").ok().await;
        backend.delete("/v1/accounts/erased?erase=true").ok().await;

        for (user, status) in [
            ("active", 201),
            ("disabled", 201),
            ("unknown", 201),
            ("deleted", 404),
            ("erased", 404),
        ] {
            let creation = tus(&backend, "POST", &format!("/v1/uploads?as={user}"));
            assert_eq!(creation.header("upload-length", "2").await.status, status, "{user}");
        }
    });
}
