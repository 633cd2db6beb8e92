//! Uploaded files: their links, their lists, and what holds them.

mod copies;
mod downloads;
mod exports;
mod holders;
mod links;
mod lists;
mod readers;
mod reported;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use crate::harness::{Client, Node, Request, Response, World};

const LINK_SECRET: &str = "a secret for the links of these tests";

/// A node that takes uploads however little space its folder has.
async fn start(world: &World) -> Node {
    let files = json!({ "limits": { "reserve_bytes": 1_000_000 } });
    world.node(json!({ "chat": { "secret": LINK_SECRET }, "files": files })).await
}

/// A request of tus.
fn tus(owner: &Client, method: &str, path: &str) -> Request {
    owner.request(method, path, Value::Null).header("tus-resumable", "1.0.0")
}

/// Creates an upload, and returns its file's id.
pub(crate) async fn create(owner: &Client, name: &str, bytes: usize) -> String {
    let creation = tus(owner, "POST", "/v1/uploads")
        .header("upload-length", &bytes.to_string())
        .header("upload-metadata", &format!("filename {}", STANDARD.encode(name)));
    let created = creation.await;
    assert_eq!(created.status, 201, "{}", created.text());
    created.header("location").unwrap().rsplit('/').next().unwrap().to_owned()
}

async fn append(owner: &Client, id: &str, offset: usize, bytes: &[u8]) {
    let chunk = tus(owner, "PATCH", &format!("/v1/uploads/{id}"))
        .header("upload-offset", &offset.to_string())
        .body("application/offset+octet-stream", bytes.to_vec());
    chunk.ok().await;
}

/// A complete upload.
pub(crate) struct File {
    pub(crate) id: String,
    pub(crate) url: String,
}

pub(crate) async fn upload(owner: &Client, name: &str, bytes: &[u8]) -> File {
    let id = create(owner, name, bytes.len()).await;
    append(owner, &id, 0, bytes).await;
    let url = describe(owner, &id).await["url"].as_str().unwrap().to_owned();
    File { id, url }
}

async fn describe(caller: &Client, id: &str) -> Value {
    caller.get(&format!("/v1/files/{id}")).ok().await
}

/// Follows a link in a response, without a token.
async fn download(node: &Node, link: &Value) -> Response {
    node.anonymous().get(link.as_str().unwrap()).await
}
