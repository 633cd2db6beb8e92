//! From a URL to a file. Its first bytes decide how it is read.

use std::path::Path;

use media_model::{Fault, FaultKind};
use reqwest::Url;
use tokio::{sync::watch, time::timeout};

use crate::sources::{
    dash, hls,
    http::{
        Client,
        download::{Download, Piece},
    },
    segments::Manifest,
    target::{Limits, Outline, Target, report},
};

/// Bytes that tell a manifest from a file.
const HEAD_BYTES: usize = 512;

pub(crate) async fn fetch(
    client: &Client,
    url: Url,
    to: &Path,
    limits: Limits,
    progress: &watch::Sender<f64>,
) -> Result<Outline, Fault> {
    let mut target = Target::create(to, limits).await?;
    let fetched = timeout(limits.time_max, fetch_into(client, url, &mut target, progress)).await;
    fetched.map_err(|_| {
        let message = format!("the source has not ended after {} s", limits.time_max.as_secs());
        Fault::new(FaultKind::Endless, message)
    })??;
    progress.send_replace(1.0);
    target.finish().await
}

async fn fetch_into(
    client: &Client,
    url: Url,
    target: &mut Target,
    progress: &watch::Sender<f64>,
) -> Result<(), Fault> {
    let mut download = Download::open(client, url, None).await?;
    target.admit(download.length().unwrap_or(0)).await?;
    let mut head = Vec::new();
    download.read_into(&mut head, HEAD_BYTES).await?;
    if hls::is_playlist(&head) {
        return hls::fetch(client, Manifest::read(download, head).await?, target, progress).await;
    }
    if dash::is_manifest(&head) {
        return dash::fetch(client, Manifest::read(download, head).await?, target, progress).await;
    }
    target.write(&head).await?;
    loop {
        if let Some(length) = download.length() {
            report(progress, target.written(), length);
        }
        match download.next().await? {
            Some(Piece::Bytes(bytes)) => target.write(&bytes).await?,
            Some(Piece::Restart) => target.restart().await?,
            None => return Ok(()),
        }
    }
}
