//! One server that stands for all push services, and the devices behind it.
//!
//! It checks no credentials: the stand-ins in the repository's folder `tests` do that.

use std::{
    fs,
    path::PathBuf,
    sync::{Arc, LazyLock},
    time::Duration,
};

use aws_lc_rs::{
    aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey},
    agreement::{ECDH_P256, PrivateKey, UnparsedPublicKey, agree},
    encoding::AsDer as _,
    hmac, rsa,
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair},
};
use axum::http::HeaderMap;
use base64::{
    Engine as _,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::harness::{Answer, Call, StandIn, World, until};

const BUNDLE_ID: &str = "org.example.chat";
/// The fields of FCM's `data` that are not texts, and travel as JSON.
const JSON_FIELDS: [&str; 5] = ["badge", "closed", "sequence", "count", "call"];

/// The keys of all Web Push subscriptions (RFC 8291, 2).
static BROWSER_KEY: LazyLock<PrivateKey> =
    LazyLock::new(|| PrivateKey::generate(&ECDH_P256).unwrap());
const BROWSER_SECRET: [u8; 16] = *b"sixteen bytes ok";

/// The services accept every push, unless a test says otherwise.
#[derive(Clone)]
pub(super) struct PushServices {
    server: StandIn,
    script: Arc<Mutex<Script>>,
    folder: PathBuf,
}

#[derive(Default)]
struct Script {
    /// The next responses, each with the token of its device.
    answers: Vec<(String, Answer)>,
    is_apns_down: bool,
    delay: Duration,
}

/// A device's address at one service.
pub(super) struct Device {
    /// The body that registers it.
    pub(super) target: Value,
    pub(super) token: String,
    services: PushServices,
}

/// A push as its service got it.
#[derive(Debug)]
pub(super) struct Push {
    /// When it arrived, in milliseconds since the Unix epoch.
    pub(super) at_ms: u64,
    /// The first part of the path: `webhook`, `web`, `fcm`, `apns` or `apns-sandbox`.
    pub(super) service: String,
    pub(super) token: String,
    pub(super) headers: HeaderMap,
    /// All of it, in the service's format.
    pub(super) payload: Value,
    /// The fields that apps get from every service.
    pub(super) data: Value,
}

impl PushServices {
    pub(super) async fn start(world: &World) -> Self {
        let script = Arc::<Mutex<Script>>::default();
        let servers_script = Arc::clone(&script);
        let server = StandIn::start(move |call| servers_script.lock().answer(call)).await;
        Self { server, script, folder: world.folder().to_owned() }
    }

    /// A node's configuration for every service but FCM.
    pub(super) fn config(&self) -> Value {
        let url = self.server.url();
        let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
        let key_file = self.folder.join("AuthKey.p8");
        fs::write(&key_file, pem(key.to_pkcs8v1().unwrap().as_ref())).unwrap();

        json!({ "push": {
            "private_networks": true,
            "webhook": { "url": format!("{url}/webhook") },
            "apns": {
                "key_file": key_file,
                "key_id": "KEY1234567",
                "team_id": "TEAM123456",
                "bundle_ids": [BUNDLE_ID],
                "url": format!("{url}/apns"),
                "sandbox_url": format!("{url}/apns-sandbox"),
            },
        } })
    }

    pub(super) fn config_with_fcm(&self) -> Value {
        let url = self.server.url();
        let key = rsa::KeyPair::generate(rsa::KeySize::Rsa2048).unwrap();
        let account = json!({
            "project_id": "chat-test",
            "client_email": "push@chat-test.example.org",
            "private_key": pem(key.as_der().unwrap().as_ref()),
            "token_uri": format!("{url}/token"),
        });
        let file = self.folder.join("account.json");
        fs::write(&file, account.to_string()).unwrap();

        let mut config = self.config();
        config["push"]["fcm"] =
            json!({ "service_account_file": file, "url": format!("{url}/fcm") });
        config
    }

    pub(super) fn webhook_device(&self) -> Device {
        self.device(|token| json!({ "kind": "PUSH_KIND_WEBHOOK", "token": token }))
    }

    pub(super) fn fcm_device(&self) -> Device {
        self.device(|token| json!({ "kind": "PUSH_KIND_FCM", "token": token }))
    }

    pub(super) fn apns_device(&self) -> Device {
        self.device(|token| json!({ "kind": "PUSH_KIND_APNS", "token": token }))
    }

    /// An Apple device as PushKit reaches it.
    pub(super) fn voip_device(&self) -> Device {
        self.device(
            |token| json!({ "kind": "PUSH_KIND_APNS", "token": new_token(), "voipToken": token }),
        )
    }

    /// A subscription of the kind `PUSH_KIND_WEB_PUSH` or `PUSH_KIND_UNIFIED_PUSH`.
    pub(super) fn web_device(&self, kind: &str) -> Device {
        let keys = json!({
            "p256dh": URL_SAFE_NO_PAD.encode(BROWSER_KEY.compute_public_key().unwrap()),
            "auth": URL_SAFE_NO_PAD.encode(BROWSER_SECRET),
        });
        let url = self.server.url();
        self.device(
            |token| json!({ "kind": kind, "endpoint": format!("{url}/web/{token}"), "keys": keys }),
        )
    }

    /// While APNs is down, it responds with 503.
    pub(super) fn set_apns_down(&self, is_down: bool) {
        self.script.lock().is_apns_down = is_down;
    }

    /// Has the services take this long to accept a push.
    pub(super) fn set_delay(&self, delay: Duration) {
        self.script.lock().delay = delay;
    }

    /// All pushes so far, refused ones too, the first one first.
    pub(super) fn pushes(&self) -> Vec<Push> {
        self.server.calls().iter().flat_map(Push::all_in).collect()
    }

    fn device(&self, target: impl FnOnce(&str) -> Value) -> Device {
        let token = new_token();
        Device { target: target(&token), token, services: self.clone() }
    }
}

impl Script {
    fn answer(&mut self, call: &Call) -> Answer {
        let pushes = Push::all_in(call);
        let Some(push) = pushes.first() else {
            return Answer::json(json!({ "access_token": "an access token", "expires_in": 3599 }));
        };

        match self.answers.iter().position(|(token, _)| *token == push.token) {
            Some(index) => self.answers.remove(index).1,
            None if self.is_apns_down && push.service == "apns" => Answer::status(503),
            None => Answer::status(200).after(self.delay),
        }
    }
}

impl Device {
    /// Sets the service's response to the next push.
    pub(super) fn answer_next(&self, answer: Answer) {
        self.services.script.lock().answers.push((self.token.clone(), answer));
    }

    /// All its pushes so far, refused ones too, the first one first.
    pub(super) fn pushes(&self) -> Vec<Push> {
        let mut pushes = self.services.pushes();
        pushes.retain(|push| push.token == self.token);
        pushes.iter().for_each(Push::check_apples_rules);
        pushes
    }

    /// One field of each of its pushes.
    pub(super) fn all(&self, field: &str) -> Value {
        self.pushes().iter().map(|push| push.data[field].clone()).collect()
    }

    /// The first push with this value in a field, whether it has arrived or is still to come.
    pub(super) async fn push_with(&self, field: &str, value: impl Into<Value>) -> Push {
        let value = value.into();
        let find = async || self.pushes().into_iter().find(|push| push.data[field] == value);
        until(&format!("a push whose {field} is {value}"), find).await
    }
}

impl Push {
    /// Some fields of its data, as an array.
    pub(super) fn fields(&self, names: &[&str]) -> Value {
        names.iter().map(|name| self.data[name].clone()).collect()
    }

    /// The pushes in a request. One for an access token has none.
    fn all_in(call: &Call) -> Vec<Self> {
        // A request by HTTP/2 has the whole URL as its path.
        let uri: axum::http::Uri = call.path.parse().unwrap();
        let service = uri.path().split('/').nth(1).unwrap();
        let path_end = uri.path().rsplit('/').next().unwrap();
        let push = |token: &str, payload: &Value, data: &Value| Self {
            at_ms: call.at_ms,
            service: service.to_owned(),
            token: token.to_owned(),
            headers: call.headers.clone(),
            payload: payload.clone(),
            data: data.clone(),
        };

        match service {
            "webhook" => {
                let entries = call.json["pushes"].as_array().unwrap().iter();
                entries.map(|one| push(one["token"].as_str().unwrap(), one, &one["data"])).collect()
            }
            "fcm" => {
                let message = &call.json["message"];
                vec![push(message["token"].as_str().unwrap(), message, &fcm_data(message))]
            }
            "web" => {
                let message = decrypt(&call.body);
                let data = &message.get("notification").unwrap_or(&message)["data"];
                vec![push(path_end, &message, data)]
            }
            "apns" | "apns-sandbox" => vec![push(path_end, &call.json, &call.json["stoa"])],
            _ => Vec::new(),
        }
    }

    fn check_apples_rules(&self) {
        let Some(push_type) = self.headers.get("apns-push-type") else { return };
        let push_type = push_type.to_str().unwrap();
        let priority = self.headers["apns-priority"].to_str().unwrap();
        let allowed = [("alert", "5"), ("alert", "10"), ("voip", "10"), ("background", "5")];
        assert!(allowed.contains(&(push_type, priority)), "{self:?}");

        let suffix = if push_type == "voip" { ".voip" } else { "" };
        assert_eq!(self.headers["apns-topic"], format!("{BUNDLE_ID}{suffix}"));
        if push_type == "background" {
            assert_eq!(self.payload["aps"], json!({ "content-available": 1 }));
        }
    }
}

fn new_token() -> String {
    hex::encode(rand::random::<[u8; 32]>())
}

fn pem(pkcs8: &[u8]) -> String {
    let label = "PRIVATE KEY-----";
    format!("-----BEGIN {label}\n{}\n-----END {label}\n", STANDARD.encode(pkcs8))
}

fn fcm_data(message: &Value) -> Value {
    let mut data = message["data"].clone();
    for (name, value) in data.as_object_mut().unwrap() {
        let text = value.as_str().expect("FCM takes only strings as data");
        if JSON_FIELDS.contains(&name.as_str()) {
            *value = serde_json::from_str(text).unwrap();
        }
    }
    data
}

/// Reads a Web Push message as a browser does (RFC 8291, 3.4).
fn decrypt(body: &[u8]) -> Value {
    let (header, record) = body.split_at(86);
    let salt = &header[..16];
    let senders_key = &header[21..];
    let own_key = BROWSER_KEY.compute_public_key().unwrap();

    let info = [b"WebPush: info\0", own_key.as_ref(), senders_key].concat();
    let sender = UnparsedPublicKey::new(&ECDH_P256, senders_key);
    let material =
        agree(&BROWSER_KEY, sender, (), |shared| Ok(hkdf(&BROWSER_SECRET, shared, &info)));
    let material = material.unwrap();
    let key = hkdf(salt, &material, b"Content-Encoding: aes128gcm\0");
    let nonce = hkdf(salt, &material, b"Content-Encoding: nonce\0");

    let cipher = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key[..16]).unwrap());
    let nonce = Nonce::try_assume_unique_for_key(&nonce[..12]).unwrap();
    let mut record = record.to_vec();
    let padded = cipher.open_in_place(nonce, Aad::empty(), &mut record).unwrap();
    let delimiter = padded.iter().rposition(|byte| *byte != 0).unwrap();
    serde_json::from_slice(&padded[..delimiter]).unwrap()
}

/// The first block of HKDF with SHA-256 (RFC 5869).
fn hkdf(salt: &[u8], secret: &[u8], info: &[u8]) -> Vec<u8> {
    let mac = |key: &[u8], data: &[u8]| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), data);
    mac(mac(salt, secret).as_ref(), &[info, &[1]].concat()).as_ref().to_vec()
}
