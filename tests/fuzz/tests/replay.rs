//! Replay of the committed corpus, and of seeded mutations of it, through every target.

use std::{
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
};

use fuzz::{
    TARGETS, Target,
    mutate::{Rng, mutate},
};

/// Mutations of each file of the corpus. `FUZZ_MUTATIONS` sets another number, as the step
/// `thorough` of `cargo xtask test` does.
const MUTATIONS: u64 = 300;

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

/// The corpus of a target, in a fixed order.
fn corpus(target: &Target) -> Vec<(String, Vec<u8>)> {
    let folder = folder("corpus").join(target.name);
    let entries = fs::read_dir(&folder).unwrap_or_else(|e| panic!("{}: {e}", folder.display()));
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    let read = |path: &PathBuf| {
        let name = path.file_name().expect("a name").to_string_lossy().into_owned();
        (name, fs::read(path).expect("a readable file"))
    };
    paths.iter().map(read).collect()
}

/// Runs one input; keeps it when the target fails.
fn run(target: &Target, what: &str, data: &[u8]) {
    if catch_unwind(AssertUnwindSafe(|| (target.run)(data))).is_err() {
        let kept = folder("artifacts").join(target.name);
        fs::create_dir_all(&kept).expect("a folder for artifacts");
        let path = kept.join(what.replace('/', "-"));
        fs::write(&path, data).expect("a written artifact");
        panic!("{} fails on {what}, kept as {}", target.name, path.display());
    }
}

fn replay(name: &str) {
    let target = fuzz::target(name).expect("a known target");
    let corpus = corpus(target);
    assert!(!corpus.is_empty(), "{name} has no corpus");
    let mutations = std::env::var("FUZZ_MUTATIONS").ok().and_then(|text| text.parse().ok());
    run(target, "nothing", &[]);
    for (index, (file, data)) in corpus.iter().enumerate() {
        run(target, file, data);
        for seed in 0..mutations.unwrap_or(MUTATIONS) {
            let mut dice = Rng::new(seed);
            let other = &corpus[(index + dice.below(corpus.len())) % corpus.len()].1;
            run(target, &format!("{file}+{seed}"), &mutate(data, other, &mut dice));
        }
    }
}

macro_rules! replays {
    ($($test:ident $name:literal;)*) => {
        $(#[test] fn $test() { replay($name); })*

        #[test]
        fn every_target_is_replayed() {
            let names: Vec<&str> = TARGETS.iter().map(|target| target.name).collect();
            assert_eq!(names, [$($name),*]);
        }
    };
}

replays! {
    any_token_is_read_or_refused "token";
    any_id_token_is_verified_or_refused "id_token";
    any_join_request_is_read_or_refused "join_request";
    any_offer_is_read_or_refused "whip_offer";
    any_fragment_is_read_or_refused "whip_fragment";
    any_description_keeps_its_sections_when_rewritten "description";
    any_candidate_is_read_or_refused "candidate";
    any_frame_is_read_or_refused "signal_frame";
    any_session_survives_its_client "signal_session";
    any_data_message_keeps_its_content_and_names_its_sender "data_packet";
    any_frame_of_an_agent_worker_is_read_or_refused "worker_frame";
    any_chat_frame_is_read_or_refused "im_frame";
    any_server_frame_stays_itself_when_numbered_and_batched "im_completion";
    a_chat_client_comes_to_rest_after_any_frames "chat_client_frames";
    a_chat_client_reads_or_refuses_any_push "chat_client_push";
    any_history_of_commands_leaves_audio_and_equal_rows "chat_commands";
    any_segment_opens_or_is_refused "log_segment";
    any_backup_is_read_or_refused "backup";
    any_join_token_or_message_is_read_or_refused "cluster_join";
    any_datagram_may_claim_to_be_stun "stun";
    no_turn_client_reaches_another_peer "turn";
    any_stream_is_split_without_loss "framing";
    any_payload_is_described_and_rewritten_in_place "payload_descriptor";
    only_the_handle_of_a_data_track_packet_changes "data_track_packet";
    any_packet_trailer_is_cut_off_or_left "packet_trailer";
    no_message_breaks_an_edge_or_its_upstream "edge_messages";
    any_order_of_packets_keeps_the_forwarding_promises "rtp_rewriting";
    any_header_is_written_as_it_was_read "rtp_header";
    any_descriptor_names_a_layer_or_is_refused "dependency_descriptor";
    any_report_is_read_or_refused "rtcp";
    any_redundant_payload_is_taken_apart_and_put_together "rtp_redundancy";
    any_fec_brings_back_packets_or_nothing "rtp_parity";
    any_client_gets_each_packet_taken_once "rtp_inbound";
    any_change_of_keys_leaves_former_ones_without_power "srtp_keys";
    a_link_takes_only_sealed_datagrams_and_each_once "relay";
    no_query_writes_into_a_playlist "hls_query";
    no_signature_is_good_for_another_stream "signed_url";
    no_name_of_a_recording_leads_elsewhere "recording_name";
    any_file_is_mended_and_joined_or_refused "recording_file";
    any_codec_configuration_makes_a_head_or_is_refused "codec_configuration";
    any_payloads_become_audio_frames_or_none "rtp_payloads";
    any_order_of_packets_is_received_without_going_back "rtp_receiver";
    any_value_is_read_or_refused "amf0";
    any_file_gives_the_same_units_however_it_comes "flv";
    any_segment_gives_the_same_units_however_it_comes "transport_stream";
    any_playlist_is_read_or_refused "hls_playlist";
    any_camera_is_played_or_left "rtsp_camera";
    any_publisher_or_player_is_served_or_refused "rtmp_server";
    any_answer_to_a_push_is_read_or_refused "rtmp_client";
    any_srt_caller_is_served_or_rejected "srt_caller";
    a_telephone_call_survives_any_messages "sip_call";
    any_audio_of_a_telephone_is_read_or_dropped "sip_rtp";
    any_imported_hash_is_read_or_refused "password_hash";
    any_push_target_is_read_or_refused "push_registration";
    any_answer_of_a_back_end_is_read_or_refused "callback_answer";
    any_final_caption_can_be_corrected "captions";
    any_headers_of_uploads_and_downloads_are_read_or_refused "file_headers";
    any_link_to_a_file_is_read_or_refused "file_link";
    any_upload_is_cleaned_or_refused "upload";
    any_listing_of_a_bucket_is_read_or_refused "bucket_listing";
    any_number_and_template_is_read_or_refused "sms_texts";
    any_pdu_of_a_carrier_is_read_or_refused "sms_pdus";
    any_callback_of_a_carrier_is_read_or_refused "sms_callback";
    any_boxes_stay_within_their_container "mp4_boxes";
    any_mp4_is_packaged_or_refused "package_mp4";
    any_answer_of_a_key_server_is_read_or_refused "cpix";
    any_renditions_of_a_source_are_joined_or_refused "source_renditions";
    any_dash_source_is_read_or_refused "source_dash";
    no_name_of_an_export_leads_elsewhere "export_names";
    any_subtitles_become_webvtt_or_are_refused "subtitle_upload";
    any_log_of_an_inspection_gets_a_score "inspection_log";
    any_answer_of_a_classifier_is_read_or_refused "classifier_answer";
    any_text_in_the_picture_gives_cues_in_order "text_log";
    no_mirror_path_leaves_its_folder "mirror_path";
    any_mps_request_is_read_or_refused "mps_request";
    any_mps_signature_is_checked_or_refused "mps_signature";
    any_request_to_the_proxy_of_a_page_is_read_or_refused "page_proxy";
    any_message_of_a_browser_is_answered_or_ignored "page_devtools";
}

#[test]
fn a_target_that_fails_is_told_with_its_input() {
    let bad = Target { name: "self_test", run: |data| assert!(data.len() < 4, "too long") };
    run(&bad, "short", b"abc");
    let failed = catch_unwind(|| run(&bad, "long", b"abcd"));
    let kept = folder("artifacts").join("self_test");
    assert!(failed.is_err());
    assert_eq!(fs::read(kept.join("long")).expect("the kept input"), b"abcd");
    fs::remove_dir_all(kept).expect("cleaned up");
}
