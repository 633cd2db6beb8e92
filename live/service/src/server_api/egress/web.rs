//! `StartWebEgress`: the request is checked here, and carried out by [`WebEgresses`].

use livekit_protocol as pb;

use super::{Outcome, Rpc, TwirpError, encoding::Encoding, file, request::rtmp_urls};
use crate::web_egress::{WebEgress, WebEgresses};

impl Rpc<'_> {
    pub(super) async fn start_web_egress(&self, request: pb::WebEgressRequest) -> Outcome {
        self.caller.require_record_all()?;
        let absent = || TwirpError::unimplemented("this node does not record web pages");
        let web = self.web.as_deref().ok_or_else(absent)?;
        self.form.write(&web.start(&self.caller, read(&request)?).await?)
    }

    /// The web egresses, if `id` is one of theirs and the token is good for them.
    pub(super) fn web_egresses_with(
        &self,
        id: &str,
    ) -> Result<Option<&dyn WebEgresses>, TwirpError> {
        let web = self.web.as_deref().filter(|web| web.is_own(id));
        if web.is_some() {
            self.caller.require_record_all()?;
        }
        Ok(web)
    }
}

#[expect(deprecated, reason = "older server SDKs still name one output")]
fn read(request: &pb::WebEgressRequest) -> Result<WebEgress, TwirpError> {
    use pb::web_egress_request::{Options, Output};

    let (stream, file, has_segments) = match &request.output {
        Some(Output::Stream(stream)) => (Some(stream), None, false),
        Some(Output::File(file)) => (None, Some(file), false),
        Some(Output::Segments(_)) => (None, None, true),
        None => (None, None, false),
    };
    let unsupported = [
        ("segment_outputs", has_segments || !request.segment_outputs.is_empty()),
        ("image_outputs", !request.image_outputs.is_empty()),
        ("audio_only", request.audio_only),
        ("video_only", request.video_only),
        ("webhooks", !request.webhooks.is_empty()),
    ];
    if let Some((field, _)) = unsupported.iter().find(|(_, is_given)| *is_given) {
        return Err(TwirpError::unimplemented(&format!("web egress does not support {field}")));
    }
    let files: Vec<_> = request.file_outputs.iter().chain(file).collect();
    let encoding = match &request.options {
        Some(Options::Advanced(options)) => Encoding::Advanced(options),
        Some(Options::Preset(preset)) => Encoding::Preset(*preset),
        None => Encoding::Usual,
    };
    let (video, audio_bitrate) = encoding.rates()?;
    Ok(WebEgress {
        url: request.url.clone(),
        awaits_start_signal: request.await_start_signal,
        video,
        audio_bitrate,
        filepath: file::path(&files)?.map(str::to_owned),
        stream_urls: rtmp_urls(request.stream_outputs.iter().chain(stream))?,
    })
}
