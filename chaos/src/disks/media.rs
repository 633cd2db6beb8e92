//! An asset and a recording, so that a node's folder has their kinds of files.

use std::{fs, path::Path};

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::process::Command;

use super::process::{Process, until};

/// Stores a short video in both ways, and returns the paths at which their files are downloaded.
pub(super) async fn store_video(node: &Process, name: &str) -> Result<Vec<String>> {
    let video = node.data.with_extension(format!("{name}.mp4"));
    // The random pixels make each video differ from the others.
    let source = "life=size=96x64:rate=10";
    let encode = ["-f", "lavfi", "-i", source, "-t", "2", "-pix_fmt", "yuv420p", "-g", "10"];
    ffmpeg(&encode, &video.to_string_lossy()).await?;

    let mut downloads = add_asset(node, &video).await?;
    downloads.push(record(node, &video, name).await?);
    Ok(downloads)
}

async fn add_asset(node: &Process, video: &Path) -> Result<Vec<String>> {
    let (_, asset) = node.ask(Method::POST, "/v1/assets", Some(json!({}))).await?;
    let path = format!("/v1/assets/{}", text_at(&asset, "/id")?);
    let upload = node.request(Method::PUT, &format!("{path}/original"), None);
    upload.body(fs::read(video)?).send().await?.error_for_status()?;
    until("an asset is ready", async || {
        Ok(text_at(&node.ask(Method::GET, &path, None).await?.1, "/state")? == "ready")
    })
    .await?;

    let (_, listed) = node.ask(Method::GET, &format!("{path}/files"), None).await?;
    let files = listed.get("files").and_then(Value::as_array).context("an asset has no files")?;
    files.iter().map(|file| Ok(format!("{path}/files/{}/content", text_at(file, "/id")?))).collect()
}

async fn record(node: &Process, video: &Path, stream: &str) -> Result<String> {
    let recording = format!("/v1/streams/{stream}/recording");
    let (status, answer) = node.ask(Method::PUT, &recording, Some(json!({}))).await?;
    ensure!(status < 300, "a recording is refused: {answer}");
    let publish = ["-re", "-i", &video.to_string_lossy(), "-c", "copy", "-f", "flv"];
    ffmpeg(&publish, &node.rtmp_url(stream)).await?;
    node.ask(Method::DELETE, &recording, None).await?;

    let list = format!("/v1/recordings?prefix={stream}_");
    let name = async || text_at(&node.ask(Method::GET, &list, None).await?.1, "/recordings/0/name");
    until("a recording is listed", async || Ok(name().await.is_ok())).await?;
    Ok(format!("/v1/recordings/{}", name().await?))
}

async fn ffmpeg(arguments: &[&str], output: &str) -> Result<()> {
    let mut command = Command::new("ffmpeg");
    command.args(["-nostdin", "-v", "error"]).args(arguments).arg(output).kill_on_drop(true);
    let ended = command.output().await.context("ffmpeg does not start")?;
    ensure!(ended.status.success(), "ffmpeg failed: {}", String::from_utf8_lossy(&ended.stderr));
    Ok(())
}

fn text_at(answer: &Value, pointer: &str) -> Result<String> {
    let text = answer.pointer(pointer).and_then(Value::as_str);
    Ok(text.with_context(|| format!("no {pointer} in {answer}"))?.to_owned())
}
