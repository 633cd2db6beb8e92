//! What users have stored in a cluster, and whether a node answers with exactly that.

use anyhow::{Context, Result, ensure};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::{
    media::store_video,
    process::{Process, patiently},
};

const HISTORY: &str = "/v1/conversations/c:ada:bob/messages";
/// Of each batch of writes.
const MESSAGES: usize = 12;
const ACCOUNTS: usize = 60;
/// A file of this size has a second one with the sums of its blocks.
const LARGE_FILE_BYTES: usize = 300_000;

/// All that a cluster has acknowledged.
#[derive(Clone, Default)]
pub(super) struct Content {
    messages: Vec<String>,
    /// The id and the bytes of each.
    files: Vec<(String, Vec<u8>)>,
    /// The path and the bytes of each file of an asset or a recording.
    videos: Vec<(String, Vec<u8>)>,
    /// The paths of some accounts, also deleted ones, and what they answer.
    accounts: Vec<(String, (u16, Value))>,
}

impl Content {
    /// Stores accounts, messages and files, marked with a word.
    pub(super) async fn add(&mut self, node: &Process, word: &str) -> Result<()> {
        let users: Vec<_> = (0..ACCOUNTS).map(|number| format!("{word}{number}")).collect();
        let first =
            ["ada", "bob"].map(String::from).into_iter().filter(|_| self.accounts.is_empty());
        let rows: Vec<_> = first.chain(users.clone()).map(|user| json!({ "user": user })).collect();
        let (status, answer) = node
            .ask(Method::POST, "/v1/accounts/import", Some(json!({ "accounts": rows })))
            .await?;
        ensure!(status < 300, "accounts are refused: {answer}");

        for number in 0..MESSAGES {
            self.send(node, format!("note {word} {number}")).await?;
        }
        self.upload(node, word.repeat(2_000).into_bytes()).await?;
        self.upload(node, word.bytes().cycle().take(LARGE_FILE_BYTES).collect()).await?;

        let deleted = format!("/v1/accounts/{word}0");
        let before = node.ask(Method::GET, &deleted, None).await?;
        node.ask(Method::DELETE, &deleted, None).await?;
        ensure!(
            node.ask(Method::GET, &deleted, None).await? != before,
            "an account is not deleted"
        );

        for user in users.iter().step_by(ACCOUNTS / 3) {
            let path = format!("/v1/accounts/{user}");
            self.accounts.push((path.clone(), node.ask(Method::GET, &path, None).await?));
        }
        Ok(())
    }

    /// Stores an asset and a recording.
    pub(super) async fn add_video(&mut self, node: &Process, word: &str) -> Result<()> {
        for path in store_video(node, word).await? {
            let answer = patiently(&path, || node.request(Method::GET, &path, None)).await?;
            self.videos.push((path, answer.error_for_status()?.bytes().await?.to_vec()));
        }
        Ok(())
    }

    pub(super) async fn send(&mut self, node: &Process, text: String) -> Result<()> {
        // The key makes it safe to repeat.
        let path = "/v1/messages?as=ada";
        let body = json!({ "user": "bob", "content": { "text": { "text": text } } }).to_string();
        let request = || {
            let request = node.request(Method::POST, path, None).body(body.clone());
            request
                .header("content-type", "application/json")
                .header("idempotency-key", text.replace(' ', "-"))
        };
        let answer = patiently(path, request).await?;
        ensure!(answer.status().is_success(), "a message is refused: {}", answer.text().await?);
        self.messages.push(text);
        Ok(())
    }

    async fn upload(&mut self, node: &Process, bytes: Vec<u8>) -> Result<()> {
        let request = || {
            node.request(Method::POST, "/v1/uploads", Some("ada"))
                .header("tus-resumable", "1.0.0")
                .header("upload-length", bytes.len())
                .header("content-type", "application/offset+octet-stream")
                .body(bytes.clone())
        };
        let answer = patiently("an upload", request).await?;
        let location = answer.headers().get("location").and_then(|value| value.to_str().ok());
        let id = location
            .and_then(|location| location.rsplit('/').next())
            .context("an upload is refused")?;
        self.files.push((id.to_owned(), bytes));
        Ok(())
    }

    /// Checks the node's answers about accounts and messages.
    pub(super) async fn check_rows(&self, node: &Process) -> Result<()> {
        let (_, page) = node.ask(Method::GET, &format!("{HISTORY}?from=1&limit=100"), None).await?;
        let found = texts(page.get("messages"));
        ensure!(found == self.messages, "wrong answer: the history has {found:?}");

        for (path, expected) in &self.accounts {
            let found = node.ask(Method::GET, path, None).await?;
            ensure!(found == *expected, "wrong answer: {found:?} for {path}");
        }

        // A search may take several pages while its index is rebuilt, but this history fits one.
        let (_, hits) =
            node.ask(Method::GET, "/v1/search?as=ada&words=note&limit=100", None).await?;
        let hits = hits.to_string();
        let missing = self.messages.iter().find(|text| !hits.contains(&format!("\"{text}\"")));
        ensure!(missing.is_none(), "wrong answer: a search does not find {missing:?}");
        Ok(())
    }

    /// Checks the bytes of the files, and returns how many the node has refused to give.
    pub(super) async fn check_files(&self, node: &Process) -> Result<usize> {
        let mut refused = 0;
        for (id, bytes) in &self.files {
            let path = format!("/v1/files/{id}");
            let described =
                patiently(&path, || node.request(Method::GET, &path, Some("ada"))).await?;
            let described = described.text().await?;
            let link =
                described.split('"').find(|part| part.starts_with(&path) && part.contains('?'));
            let link =
                link.with_context(|| format!("wrong answer: a file is described as {described}"))?;

            let download = node.request(Method::GET, link, Some("ada"));
            refused += usize::from(is_refused(download, bytes).await?);
        }
        for (path, bytes) in &self.videos {
            let download = node.request(Method::GET, path, None);
            refused += usize::from(is_refused(download, bytes).await.context(path.clone())?);
        }
        Ok(refused)
    }

    pub(super) async fn check(&self, node: &Process) -> Result<()> {
        self.check_rows(node).await?;
        ensure!(
            self.check_files(node).await? == 0,
            "a file is refused although it has a sound copy"
        );
        Ok(())
    }
}

/// Fails if a download has other bytes than expected.
async fn is_refused(download: RequestBuilder, expected: &[u8]) -> Result<bool> {
    let answer = download.send().await?;
    let is_success = answer.status().is_success();
    // A response that breaks off is a refusal too.
    let Some(body) = answer.bytes().await.ok().filter(|_| is_success) else { return Ok(true) };
    ensure!(body == expected, "wrong answer: other bytes of a file");
    Ok(false)
}

fn texts(messages: Option<&Value>) -> Vec<String> {
    let messages = messages.and_then(Value::as_array).into_iter().flatten();
    let text = |message: &Value| Some(message.pointer("/content/text/text")?.as_str()?.to_owned());
    messages.map(|message| text(message).unwrap_or_default()).collect()
}
