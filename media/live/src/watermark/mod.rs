//! Publishes a task's stream again under another name, encoded with watermarks or captions.
//!
//! Codemap: `images` fetches those that watermarks name, also for snapshots.

pub(crate) mod images;

use std::{convert::Infallible, io};

use live_core::flv::Demuxer;
use live_origin::registry::{Publisher, PublisherSource};
use media_model::{Fault, FaultKind, info::MediaInfo};
use media_sandbox::{Program, Workspace};
use media_steps::{Source, StepWork};
use tokio::{io::AsyncReadExt as _, process::ChildStdout};
use tokio_util::sync::CancellationToken;

use crate::{
    LiveWatermark,
    captions::CaptionScreen,
    input::{
        feed::{Feed, INPUT, Inputs},
        fragments::Head,
    },
    task::{job::Spec, node::Node},
    watermark::images::Images,
};

/// The fragments that wait for the encoder: 16 s, by which viewers may fall behind.
const WAITING_MAX: usize = 64;
/// The default cap on the bitrate: 2763 kbit/s at 720p.
const BITS_PER_PIXEL_S: u32 = 3;
const DEFAULT_KBPS_MIN: u32 = 300;
const READ_BYTES: usize = 64 << 10;

pub(crate) struct Watermarker<'a> {
    node: &'a Node,
    asked: &'a LiveWatermark,
    images: Images,
    /// The captions to burn in, and their language.
    captions: Option<(&'a CaptionScreen, &'static str)>,
    cancel: &'a CancellationToken,
}

impl<'a> Watermarker<'a> {
    /// `None`: the task has no watermark.
    pub(crate) async fn new(
        node: &'a Node,
        spec: &'a Spec,
        screen: Option<&'a CaptionScreen>,
        cancel: &'a CancellationToken,
    ) -> Result<Option<Self>, Fault> {
        let Some(asked) = &spec.task.watermark else { return Ok(None) };
        let images = Images::fetch(node, spec, &asked.watermarks).await?;
        let captions = screen.zip(spec.burnt_in_language());
        Ok(Some(Self { node, asked, images, captions, cancel }))
    }

    /// The feed of one connection, and the work that ends when all of it is published.
    pub(crate) fn start(&self) -> (Feed, impl Future<Output = Result<(), Fault>>) {
        let (feed, inputs) = Feed::new(WAITING_MAX);
        (feed, self.run_workers(inputs))
    }

    async fn run_workers(&self, mut inputs: Inputs) -> Result<(), Fault> {
        let mut last = None;
        while let Some(head) = inputs.next_head().await {
            let workspace = self.node.sandbox.workspace(self.cancel.clone())?;
            let mut worker = workspace.spawn(&self.program(&head, &workspace).await?)?;
            // To viewers the next worker is an encoder that has reconnected.
            drop(last.take());
            let publisher = last.insert(self.publish().await?.with_source(PublisherSource::TASK));
            let output = worker.take_stdout();
            let encoding = async {
                tokio::try_join!(inputs.run(worker, &head, |_| {}), pass_on(output, publisher))
            };
            tokio::select! {
                ended = encoding => ended.map(drop)?,
                Err(error) = self.show_captions(&workspace) => return Err(error.into()),
            }
        }
        // After a cancellation, viewers wait for the node that takes over.
        if let Some(publisher) = last.filter(|_| !self.cancel.is_cancelled()) {
            publisher.end();
        }
        Ok(())
    }

    /// Ends only with an error.
    async fn show_captions(&self, workspace: &Workspace) -> io::Result<Infallible> {
        match self.captions {
            Some((screen, _)) => screen.show(workspace).await,
            None => std::future::pending().await,
        }
    }

    async fn publish(&self) -> Result<Publisher, Fault> {
        let name = self.asked.stream.as_str();
        self.node.registry.acquire(&name.into()).await.map_err(|error| {
            Fault::new(
                FaultKind::OutputRefused,
                format_args!("{name} cannot be published: {error}"),
            )
        })
    }

    async fn program(
        &self,
        Head { tracks, .. }: &Head,
        workspace: &Workspace,
    ) -> Result<Program, Fault> {
        let pixels = tracks.video.as_ref().map_or(0, |it| it.width.saturating_mul(it.height));
        let usual = (pixels / 1_000 * BITS_PER_PIXEL_S).max(DEFAULT_KBPS_MIN);
        let kbps = self.asked.bitrate_kbps.unwrap_or(usual);
        let is_aac = tracks.audio.as_ref().is_some_and(|audio| audio.codec == "aac");
        let audio = if is_aac { "copy" } else { "aac -b:a 128k" };
        let output = format!(
            "-loglevel level+warning -fps_mode passthrough -enc_time_base:v 1/1000 -c:v libx264 \
             -preset veryfast -tune zerolatency -crf 21 -maxrate {kbps}k -bufsize {kbps}k \
             -force_key_frames source -forced-idr 1 \
             -x264-params keyint=infinite:scenecut=0:force-cfr=0 -map 0:a? -c:a {audio} \
             -max_interleave_delta 500000 -flush_packets 1 -flvflags no_duration_filesize \
             -f flv pipe:1"
        );
        let info =
            MediaInfo { video: tracks.video.iter().cloned().collect(), ..MediaInfo::default() };
        let (source, inputs) = (&Source::new(String::new(), info), &self.images.files);
        let work = StepWork { workspace, source, pieces: &[], inputs, export: None };
        let language = self.captions.map(|(_, language)| language);
        if language.is_some() {
            CaptionScreen::clear(workspace).await?;
        }
        media_steps::watermark_live(&self.asked.watermarks, language, INPUT, &output, &work).await
    }
}

async fn pass_on(output: Option<ChildStdout>, publisher: &Publisher) -> Result<(), Fault> {
    let Some(mut output) = output else { return Ok(()) };
    let (mut demuxer, mut buffer) = (Demuxer::default(), Vec::with_capacity(READ_BYTES));
    while output.read_buf(&mut buffer).await? > 0 {
        demuxer.handle_input(&buffer);
        buffer.clear();
        let damaged = |error| Fault::new(FaultKind::WorkerDied, error);
        while let Some(unit) = demuxer.poll_unit().map_err(damaged)? {
            publisher.push(unit);
        }
    }
    Ok(())
}
