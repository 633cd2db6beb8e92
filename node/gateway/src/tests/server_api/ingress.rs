//! Tests of the Twirp `Ingress` service.

use platform_auth::VideoGrant;
use serde_json::{Value, json};

use crate::testing;

struct Api {
    url: String,
    client: reqwest::Client,
    token: String,
}

impl Api {
    async fn new(token: String) -> Self {
        let served = testing::serve(testing::config()).await;
        Self { url: served.url, client: reqwest::Client::new(), token }
    }

    async fn call(&self, method: &str, body: Value) -> (u16, Value) {
        let request = self.client.post(format!("{}/twirp/livekit.Ingress/{method}", self.url));
        let request = request.header("content-type", "application/json").bearer_auth(&self.token);
        let response = request.body(body.to_string()).send().await.unwrap();
        let status = response.status().as_u16();
        (status, serde_json::from_slice(&response.bytes().await.unwrap()).unwrap())
    }

    async fn done(&self, method: &str, body: Value) -> Value {
        let (status, answer) = self.call(method, body).await;
        assert_eq!(status, 200, "{method}: {answer}");
        answer
    }
}

fn administrator() -> String {
    let other = [("ingressAdmin".to_owned(), json!(true))].into();
    testing::token("", VideoGrant { other, ..VideoGrant::default() })
}

#[tokio::test]
async fn an_ingress_is_made_changed_listed_and_deleted() {
    let api = Api::new(administrator()).await;
    let create = json!({
        "inputType": "RTMP_INPUT", "name": "stage camera", "roomName": "hall",
        "participantIdentity": "stage", "participantName": "Stage",
    });
    let made = api.done("CreateIngress", create).await;
    assert_eq!(made["url"], "rtmp://127.0.0.1:1935/live");
    assert!(made["streamKey"].as_str().unwrap().len() >= 22, "{made}");
    let id = &made["ingressId"];
    let whip = json!({"inputType": "WHIP_INPUT", "roomName": "a room", "participantIdentity": "o"});
    let whip = api.done("CreateIngress", whip).await;
    assert_eq!(whip["url"], format!("{}/whip/a%20room", api.url));
    let update = json!({"ingressId": id, "participantName": "Main stage"});
    let changed = api.done("UpdateIngress", update).await;
    assert_eq!(
        (&changed["participantName"], &changed["participantIdentity"]),
        (&json!("Main stage"), &json!("stage"))
    );
    let all = api.done("ListIngress", json!({"roomName": "hall"})).await;
    assert_eq!(all["items"], json!([changed]));
    api.done("DeleteIngress", json!({"ingressId": id})).await;
    let (status, again) = api.call("DeleteIngress", json!({"ingressId": id})).await;
    assert_eq!((status, &again["meta"]["name"]), (404, &json!("IngressNotFound")));
}

#[tokio::test]
async fn who_may_manage_one_room_does_not_see_the_others() {
    let api = Api::new(testing::administrator("hall")).await;
    let create = |room| json!({"roomName": room, "participantIdentity": "stage"});
    api.done("CreateIngress", create("hall")).await;
    assert_eq!(api.call("CreateIngress", create("yard")).await.0, 401);
    let joiner = Api { token: testing::joiner("ada", "hall"), ..api };
    assert_eq!(joiner.call("ListIngress", json!({})).await.0, 401);
    let url = json!({"inputType": "URL_INPUT", "roomName": "hall", "participantIdentity": "x"});
    let of_host = Api { token: testing::administrator("hall"), ..joiner };
    assert_eq!(of_host.call("CreateIngress", url).await.0, 401);
}
