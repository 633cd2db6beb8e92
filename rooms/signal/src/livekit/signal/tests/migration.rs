//! Tests of a session that comes from another node.

use super::*;

const OFFER: &str = "v=0\r\nm=video 9\r\na=mid:1\r\na=msid:- cam\r\na=simulcast:send q;h\r\n";
const ANSWER: &str = "v=0\r\nm=video 9\r\na=mid:2\r\na=sendonly\r\na=msid:PA_bob|camera TR_bob\r\n";

/// The token that the former host refreshed last.
fn token_with_ssrcs() -> Token {
    let mut former =
        Bench::up(|profile| (profile.failover, profile.single_pc) = (Failover::Possible, true));
    former.event(SessionEvent::SimulcastSsrcs("4m7".into())).fresh.remove(0)
}

fn migrating(token: Token) -> Bench {
    let mut bench = Bench::new(|_| {});
    let profile = Profile { failover: Failover::Migrated, token, ..bench.signal.profile.clone() };
    let participant = fixtures::participant("ada", &[("TR_cam", Source::Camera)]);
    let joined = JoinedSession { participant, room: fixtures::room("standup"), others: Vec::new() };
    bench.signal = Signal::new(bench.now, profile, joined, Vec::new());
    bench.connect();
    assert!(matches!(bench.said(), Response::Reconnect(_)));
    assert!(bench.fresh.is_empty(), "the token may be revoked");
    bench
}

fn description(sdp: &str) -> pb::SessionDescription {
    pb::SessionDescription { sdp: sdp.to_owned(), ..Default::default() }
}

fn sync_state(track: &str) -> Request {
    let track = Some(pb::TrackInfo { sid: track.to_owned(), ..Default::default() });
    Request::SyncState(pb::SyncState {
        answer: Some(description(ANSWER)),
        publish_tracks: vec![pb::TrackPublishedResponse { cid: "cam".into(), track }],
        data_channels: vec![pb::DataChannelInfo { label: "_lossy".into(), id: 2, target: 0 }],
        ..Default::default()
    })
}

fn assert_rejoins(bench: &Bench) {
    assert_eq!(bench.leave().1, pb::leave_request::Action::Reconnect);
    assert!(bench.reported.is_empty() && matches!(bench.rest.as_slice(), [SignalOutput::End]));
}

#[test]
fn a_session_migrates_with_its_offer_and_not_before() {
    let mut bench = migrating(token_with_ssrcs());
    let mute = Request::Mute(pb::MuteTrackRequest { sid: "TR_cam".into(), muted: true });
    for request in [sync_state("TR_cam"), mute] {
        bench.request(request);
        assert!(bench.reported.is_empty() && bench.rest.is_empty());
    }
    bench.request(Request::Offer(description(OFFER)));
    let [SignalOutput::Migrate(client)] = bench.rest.as_slice() else { panic!("{:?}", bench.rest) };
    let [.., SessionMessage::Offer { .. }, SessionMessage::Mute { .. }] = bench.reported.as_slice()
    else {
        panic!("{:?}", bench.reported)
    };
    let expected = ClientState {
        published: vec![(Mid::new("1").unwrap(), "cam".into(), "TR_cam".into())],
        received: vec![(Mid::new("2").unwrap(), "TR_bob".into())],
        channels: vec![("_lossy".into(), 2)],
        ssrcs: "4m7".into(),
    };
    assert_eq!(**client, expected);
}

#[test]
fn a_client_that_does_not_fit_rejoins_and_the_node_hears_nothing() {
    for (token, track, offer) in [
        (token_with_ssrcs(), "TR_bob", OFFER),
        (token_with_ssrcs(), "TR_cam", "v=0\r\n"),
        (Token::default(), "TR_cam", OFFER),
    ] {
        let offer = Request::Offer(description(offer));
        assert_rejoins(migrating(token).request(sync_state(track)).request(offer));
    }
    assert_rejoins(migrating(token_with_ssrcs()).request(Request::Offer(description(OFFER))));
    assert_rejoins(migrating(token_with_ssrcs()).pass(Duration::from_secs(5)));
}

#[test]
fn a_migration_that_the_node_refuses_gets_no_fresh_token() {
    let mut bench = migrating(token_with_ssrcs());
    bench.request(sync_state("TR_cam"));
    bench.signal.handle_request(bench.now, Request::Offer(description(OFFER)));
    assert!(matches!(bench.signal.poll_output(), Some(SignalOutput::Migrate(_))));
    bench.signal.fail_migration("refused");
    assert_rejoins(bench.drain());
    assert!(bench.fresh.is_empty());
}
