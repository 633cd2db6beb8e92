//! Fuzz targets: plain functions of bytes, one for each place that reads untrusted input.
//!
//! Each target calls the real code and checks what must hold of its result; a violation is a panic.
//! `cargo test -p fuzz` replays the committed corpus and seeded mutations of it; `cargo xtask fuzz
//! TARGET` searches with libFuzzer.
//!
//! Codemap: [`http`] tokens, join requests, WHIP bodies, descriptions; [`signalling`] frames and
//! whole sessions; [`agents`] frames of workers; [`im`] chat frames; [`passwords`] imported hashes;
//! [`packets`] STUN, framing, payload descriptors; [`forwarding`] the forwarding core; [`rtp`] RTP,
//! RTCP and repairs, [`srtp`] changes of keys; [`live`] RTMP and FLV; [`edges`] edges; [`rtsp`]
//! cameras; [`srt`] SRT; [`live_rtp`] packets into frames; [`media`] HLS requests, signed URLs,
//! codec configurations, recordings; [`state`] commands, log segments, backups; [`turn`] TURN;
//! [`relay`] links between nodes; [`join`] joining a cluster; [`push_targets`] their registration;
//! [`callbacks`] back ends' answers, captions; [`files`] tus and links; [`uploads`] their content;
//! [`sms`] numbers and templates; [`carriers`] SMPP, CMPP and receipts; [`mp4`] boxes;
//! [`packaging`] MP4 files and CPIX; [`sources`] fetched HLS; [`export_names`] patterns of file
//! names; [`subtitle_upload`] subtitles; [`inspection`] what ffmpeg reports; [`dash`] fetched DASH;
//! [`mps`] the compatibility endpoint; [`pages`] recorded pages; [`mirror`] paths at an old server;
//! [`review`] a classifier's answers; [`vision`] text found in the picture;
//! [`oidc`] ID tokens; [`chat_client`] what a chat client reads; [`sip`] telephones;
//! [`mutate`] seeded mutations.

pub mod agents;
pub mod callbacks;
pub mod carriers;
pub mod chat_client;
pub mod dash;
pub mod edges;
pub mod export_names;
pub mod files;
pub mod forwarding;
pub mod http;
pub mod im;
pub mod inspection;
pub mod join;
pub mod live;
pub mod live_rtp;
pub mod media;
pub mod mirror;
pub mod mp4;
pub mod mps;
pub mod mutate;
pub mod oidc;
pub mod packaging;
pub mod packets;
pub mod pages;
pub mod passwords;
pub mod push_targets;
pub mod relay;
pub mod review;
pub mod rtp;
pub mod rtsp;
pub mod signalling;
pub mod sip;
pub mod sms;
pub mod sources;
pub mod srt;
pub mod srtp;
pub mod state;
pub mod subtitle_upload;
pub mod turn;
pub mod uploads;
pub mod vision;

/// A fuzz target: its name, which is also the folder of its corpus, and what it does with bytes.
pub struct Target {
    pub name: &'static str,
    /// Must return for any input.
    pub run: fn(&[u8]),
}

/// Every target.
pub const TARGETS: &[Target] = &[
    Target { name: "token", run: http::token },
    Target { name: "id_token", run: oidc::id_token },
    Target { name: "join_request", run: http::join_request },
    Target { name: "whip_offer", run: http::whip_offer },
    Target { name: "whip_fragment", run: http::whip_fragment },
    Target { name: "description", run: http::description },
    Target { name: "candidate", run: http::candidate },
    Target { name: "signal_frame", run: signalling::frame },
    Target { name: "signal_session", run: signalling::session },
    Target { name: "data_packet", run: signalling::data_packet },
    Target { name: "worker_frame", run: agents::frame },
    Target { name: "im_frame", run: im::frame },
    Target { name: "im_completion", run: im::completion },
    Target { name: "chat_client_frames", run: chat_client::frames },
    Target { name: "chat_client_push", run: chat_client::push },
    Target { name: "chat_commands", run: state::chat_commands },
    Target { name: "log_segment", run: state::log_segment },
    Target { name: "backup", run: state::backup },
    Target { name: "cluster_join", run: join::readers },
    Target { name: "stun", run: packets::stun },
    Target { name: "turn", run: turn::session },
    Target { name: "framing", run: packets::framing },
    Target { name: "payload_descriptor", run: packets::payload_descriptor },
    Target { name: "data_track_packet", run: packets::data_track_packet },
    Target { name: "packet_trailer", run: packets::packet_trailer },
    Target { name: "edge_messages", run: edges::messages },
    Target { name: "rtp_rewriting", run: forwarding::rewriting },
    Target { name: "rtp_header", run: rtp::header },
    Target { name: "dependency_descriptor", run: rtp::dependency_descriptor },
    Target { name: "rtcp", run: rtp::compound },
    Target { name: "rtp_redundancy", run: rtp::redundancy },
    Target { name: "rtp_parity", run: rtp::fec_packets },
    Target { name: "rtp_inbound", run: rtp::receiver },
    Target { name: "srtp_keys", run: srtp::changes },
    Target { name: "relay", run: relay::link },
    Target { name: "hls_query", run: media::hls_query },
    Target { name: "signed_url", run: media::signed_url },
    Target { name: "recording_name", run: media::recording_name },
    Target { name: "recording_file", run: media::recording_file },
    Target { name: "codec_configuration", run: media::codec_configuration },
    Target { name: "rtp_payloads", run: live_rtp::payloads },
    Target { name: "rtp_receiver", run: live_rtp::receiver },
    Target { name: "amf0", run: live::amf0 },
    Target { name: "flv", run: live::flv },
    Target { name: "transport_stream", run: live::transport_stream },
    Target { name: "hls_playlist", run: live::hls_playlist },
    Target { name: "rtsp_camera", run: rtsp::camera },
    Target { name: "rtmp_server", run: live::rtmp_server },
    Target { name: "rtmp_client", run: live::rtmp_client },
    Target { name: "srt_caller", run: srt::caller },
    Target { name: "sip_call", run: sip::call },
    Target { name: "sip_rtp", run: sip::rtp },
    Target { name: "password_hash", run: passwords::hash },
    Target { name: "push_registration", run: push_targets::registration },
    Target { name: "callback_answer", run: callbacks::answer },
    Target { name: "captions", run: callbacks::captions },
    Target { name: "file_headers", run: files::headers },
    Target { name: "file_link", run: files::link },
    Target { name: "upload", run: uploads::upload },
    Target { name: "bucket_listing", run: files::bucket_listing },
    Target { name: "sms_texts", run: sms::texts },
    Target { name: "sms_pdus", run: carriers::pdus },
    Target { name: "sms_callback", run: carriers::callback },
    Target { name: "mp4_boxes", run: mp4::boxes },
    Target { name: "package_mp4", run: packaging::mp4 },
    Target { name: "cpix", run: packaging::cpix },
    Target { name: "source_renditions", run: sources::renditions },
    Target { name: "source_dash", run: dash::source },
    Target { name: "export_names", run: export_names::pattern },
    Target { name: "subtitle_upload", run: subtitle_upload::subtitle_upload },
    Target { name: "inspection_log", run: inspection::inspection_log },
    Target { name: "classifier_answer", run: review::answer },
    Target { name: "text_log", run: vision::text_log },
    Target { name: "mirror_path", run: mirror::path },
    Target { name: "mps_request", run: mps::request },
    Target { name: "mps_signature", run: mps::signature },
    Target { name: "page_proxy", run: pages::proxy_request },
    Target { name: "page_devtools", run: pages::devtools },
];

/// Finds a target by name.
#[must_use]
pub fn target(name: &str) -> Option<&'static Target> {
    TARGETS.iter().find(|target| target.name == name)
}
