//! Tests of the endpoints of pinned notes.

use serde_json::{Value, json};

use crate::testing::{self, NOW_S};

#[tokio::test]
async fn an_administrator_pins_and_unpins_what_participants_read() {
    let url = testing::serve(testing::config()).await.url;
    let ask = async |method: &str, path: &str, token: &str, body: &'static str| {
        let request =
            reqwest::Client::new().request(method.parse().unwrap(), format!("{url}/v1/{path}"));
        let response = request.bearer_auth(token).body(body).send().await.unwrap();
        serde_json::from_slice::<Value>(&response.bytes().await.unwrap()).unwrap()
    };
    let (admin, ada) = (testing::administrator("hall"), testing::joiner("ada", "hall"));
    let (all, one) = ("rooms/hall/notes", "rooms/hall/notes/agenda");
    let note = json!({"id": "agenda", "text": "Tea", "updatedAt": (NOW_S * 1000).to_string()});
    assert_eq!(ask("PUT", one, &admin, r#"{"text":"Tea"}"#).await, note);
    assert_eq!(ask("GET", all, &ada, "").await, json!({"notes": [note]}));
    assert_eq!(ask("DELETE", one, &admin, "").await, note);
    for (method, path, token, body, refusal) in [
        ("GET", all, "", "", "TokenMissing"),
        ("GET", "rooms/yard/notes", &ada, "", "WrongRoom"),
        ("GET", "rooms/%FF/notes", &ada, "", "MalformedRequest"),
        ("PUT", one, &ada, "", "GrantMissing"),
        ("PUT", one, &admin, r#"{"text":[]}"#, "MalformedRequest"),
        ("PUT", one, &admin, "", "FieldLength"),
        ("POST", one, &admin, "", "MethodUnknown"),
        ("DELETE", one, &ada, "", "GrantMissing"),
        ("DELETE", one, &admin, "", "NotFound"),
    ] {
        assert_eq!(ask(method, path, token, body).await["name"], refusal, "{method} {path}");
    }
    assert!(
        ask("GET", "openapi.json", "", "").await["paths"]["/v1/rooms/{room}/notes/{id}"]["put"]
            .is_object()
    );
}
