//! Tests of the signalling of data tracks, and of negotiated data channels.

use livekit_protocol as pb;
use pb::{
    request_response::Reason, signal_request::Message as Request,
    signal_response::Message as Response,
};
use proto::{
    error::ErrorCode,
    id::DataTrackId,
    room::{DataTrack, DataTrackSpec, data_track::DATA_TRACKS_MAX},
};

use super::Bench;
use crate::{
    fixtures,
    livekit::signal::{Profile, channels},
    node_api::{DataTrackMessage, Moved, SessionEvent, SessionMessage},
};

fn publish(pub_handle: u32, name: &str) -> Request {
    let request =
        pb::PublishDataTrackRequest { pub_handle, name: name.into(), ..Default::default() };
    Request::PublishDataTrackRequest(request)
}

fn unpublish(pub_handle: u32) -> Request {
    Request::UnpublishDataTrackRequest(pb::UnpublishDataTrackRequest { pub_handle })
}

/// An update in which the participant has the tracks with these handles.
fn update(handles: &[u16]) -> SessionEvent {
    let mut ada = fixtures::participant("ada", &[]);
    for handle in handles.iter().copied() {
        let sid = format!("DTR_{handle}").into();
        let spec = DataTrackSpec { handle, name: "pose".into(), ..DataTrackSpec::default() };
        let track = DataTrack { sid, id: DataTrackId(1), subscriber_handle: 9, spec };
        ada.data_tracks.insert(track.sid.clone(), track);
    }
    SessionEvent::OwnParticipant(ada)
}

/// What the client knows of its own tracks.
fn told(bench: &Bench) -> Vec<String> {
    let told = bench.sent.iter().filter_map(|response| match response {
        Response::PublishDataTrackResponse(it) => Some(format!("+{}", it.info.as_ref()?.sid)),
        Response::UnpublishDataTrackResponse(it) => Some(format!("-{}", it.info.as_ref()?.sid)),
        _ => None,
    });
    told.collect()
}

fn publishing() -> Bench {
    let mut bench = Bench::up(|_| ());
    assert!(bench.request(publish(1, "pose")).sent.is_empty());
    assert!(told(bench.event(update(&[]))).is_empty());
    assert_eq!(told(bench.event(update(&[1]))), ["+DTR_1"]);
    bench
}

#[test]
fn a_bad_request_is_refused_before_it_reaches_the_node() {
    let mut bench = publishing();
    let unknown = pb::PublishDataTrackRequest {
        pub_handle: 2,
        name: "x".into(),
        encryption: 9,
        ..Default::default()
    };
    for (request, reason) in [
        (publish(0, "x"), Reason::InvalidHandle),
        (publish(65_536, "x"), Reason::InvalidHandle),
        (publish(2, ""), Reason::InvalidName),
        (publish(2, &"x".repeat(257)), Reason::InvalidName),
        (Request::PublishDataTrackRequest(unknown), Reason::InvalidRequest),
        (publish(1, "x"), Reason::DuplicateHandle),
        (publish(2, "pose"), Reason::DuplicateName),
        (unpublish(2), Reason::NotFound),
    ] {
        assert_eq!(bench.request(request).reason(), reason);
        assert!(bench.reported.is_empty());
    }

    for handle in (2..).take(DATA_TRACKS_MAX - 1) {
        assert_eq!(bench.request(publish(handle, &handle.to_string())).reported.len(), 1);
    }
    assert_eq!(bench.request(publish(999, "x")).reason(), Reason::LimitExceeded);
}

#[test]
fn a_name_is_free_as_soon_as_the_client_has_unpublished_its_track() {
    let mut bench = publishing();
    bench.request(unpublish(1));
    assert_eq!(bench.request(publish(2, "pose")).reported.len(), 1);
    assert_eq!(told(bench.event(update(&[2]))), ["-DTR_1", "+DTR_2"]);
}

#[test]
fn a_track_that_appears_after_its_refusal_is_ended() {
    let mut bench = Bench::up(|_| ());
    bench.request(publish(1, "pose"));
    let refused = SessionEvent::DataTrackRefused { handle: 1, refusal: ErrorCode::Internal.into() };
    assert_eq!(bench.event(refused).reason(), Reason::UnclassifiedError);
    assert!(matches!(
        bench.event(update(&[1])).reported.as_slice(),
        [SessionMessage::DataTracks(DataTrackMessage::Unpublish { handle: 1 })]
    ));
}

#[test]
fn a_track_follows_its_publisher_into_another_room_unnoticed() {
    let mut bench = publishing();
    let participant = fixtures::participant("ada", &[]);
    let moved = Moved { room: fixtures::room("lab"), participant, others: Vec::new() };
    assert!(matches!(
        bench.event(SessionEvent::Moved(Box::new(moved))).reported.as_slice(),
        [SessionMessage::DataTracks(DataTrackMessage::Publish { sid: Some(sid), .. })] if sid.as_str() == "DTR_1"
    ));
    assert!(told(bench.event(update(&[]))).is_empty());
    assert!(told(bench.event(update(&[1]))).is_empty());
    assert_eq!(told(bench.event(update(&[]))), ["-DTR_1"]);
}

#[test]
fn channels_are_negotiated_from_protocol_18_on_and_with_one_connection() {
    for (protocol, single_pc, expected) in [(18, true, true), (17, true, false), (18, false, false)]
    {
        let bench =
            Bench::up(|profile| (profile.protocol, profile.single_pc) = (protocol, single_pc));
        assert_eq!(
            matches!(bench.reported.first(), Some(SessionMessage::NegotiateChannels(_))),
            expected
        );
    }
}

#[test]
fn the_unreported_channel_of_data_tracks_is_the_next_in_the_row() {
    for (lossy, reliable, expected) in [(1, 3, 5), (101, 100, 102)] {
        let reported = [("_lossy", lossy), ("_reliable", reliable)]
            .map(|(label, id)| pb::DataChannelInfo { label: label.into(), id, target: 0 });
        let state = pb::SyncState { data_channels: reported.into(), ..Default::default() };
        let restored = channels::restored(&Profile::default(), &state);
        assert_eq!(restored.last(), Some(&("_data_track".to_owned(), expected)));
    }
}
