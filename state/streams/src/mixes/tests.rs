//! Tests of mixes of live streams.

use alloc::{boxed::Box, format, string::String, vec::Vec};

use proto::{
    egress::{self, EgressSpec, command::Quota},
    error::{ErrorCode, NodeError},
};
use state_machine::{egress::Egresses, testing::Replica};
use state_registry::DOMAINS;

use super::{IDLE_MAX, Mix, MixAction, MixCommand, MixInput, Mixes, of_stream};

fn inputs(streams: &[&str]) -> Vec<MixInput> {
    streams.iter().map(|&stream| MixInput { stream: stream.into(), name: String::new() }).collect()
}

fn change(
    replica: &mut Replica,
    stream: &str,
    id: &str,
    action: MixAction,
) -> Result<Mix, NodeError> {
    replica.apply::<Mixes>(&MixCommand { stream: stream.into(), egress: id.into(), action })
}

fn start(replica: &mut Replica, stream: &str, id: &str, from: &[&str]) -> Result<Mix, NodeError> {
    let action = MixAction::Start {
        inputs: inputs(from),
        spec: Box::new(EgressSpec { joins_show: from.contains(&stream), ..EgressSpec::default() }),
        account: "shop".into(),
        quota: Quota { egresses: 2, minutes: 0 },
        room_sid: format!("RM_{id}").into(),
    };
    change(replica, stream, id, action)
}

/// The numbers of open rooms, running egresses and ingresses.
fn parts(replica: &Replica) -> (usize, usize, usize) {
    let state = replica.machine.state();
    let running = state.egresses.egresses().filter(|egress| egress.runs()).count();
    (state.rooms.count(), running, state.ingresses.ingresses().count())
}

#[test]
fn a_mix_makes_its_parts_and_removes_them() {
    let mut replica = Replica::new(DOMAINS);
    let mix = start(&mut replica, "duel", "1", &["red", "blue"]).unwrap();
    assert_eq!(start(&mut replica, "duel", "1", &["red", "blue"]).unwrap(), mix);
    assert_eq!(parts(&replica), (1, 1, 2));

    change(&mut replica, "duel", "1", MixAction::End).unwrap();
    assert_eq!(parts(&replica), (0, 0, 0));
    assert_eq!(of_stream(&replica.rows, &"duel".into()), None);
    assert_eq!(replica.tick(&[1]), 0);
}

#[test]
fn an_update_touches_only_the_inputs_that_change() {
    let mut replica = Replica::new(DOMAINS);
    start(&mut replica, "duel", "1", &["red", "blue"]).unwrap();
    let began = replica.at;
    replica.at = began + IDLE_MAX / 2;

    let update = MixAction::Update { inputs: inputs(&["red", "green"]), spec: Box::default() };
    change(&mut replica, "duel", "1", update).unwrap();
    let ingresses = replica.machine.state().ingresses.ingresses();
    let made: Vec<_> = ingresses.map(|one| (one.guest.identity.as_str(), one.created_at)).collect();
    assert_eq!(made, [("green", replica.at), ("red", began)]);
}

#[test]
fn a_refused_mix_leaves_no_part() {
    let mut replica = Replica::new(DOMAINS);
    start(&mut replica, "duel", "1", &["red"]).unwrap();
    start(&mut replica, "show", "2", &["duel"]).unwrap();
    for (stream, from, code) in [
        ("other", &["red"][..], ErrorCode::TooManyMixes),
        ("duel", &["blue"], ErrorCode::AlreadyLive),
        ("other", &[], ErrorCode::MixSpecInvalid),
        ("other", &["red", "red"], ErrorCode::MixSpecInvalid),
        ("other", &["a/b"], ErrorCode::MixSpecInvalid),
        ("red", &["show"], ErrorCode::MixSpecInvalid),
    ] {
        assert_eq!(start(&mut replica, stream, "3", from).unwrap_err().code, code, "{from:?}");
        assert_eq!(parts(&replica), (2, 2, 2));
    }
}

#[test]
fn two_shows_may_mix_each_others_encoders_but_none_a_mix_of_itself() {
    let mut replica = Replica::new(DOMAINS);
    start(&mut replica, "duel", "1", &["red", "blue"]).unwrap();
    let refusal = start(&mut replica, "red", "2", &["red", "duel"]).unwrap_err();
    assert_eq!(refusal.code, ErrorCode::MixSpecInvalid);

    let mut replica = Replica::new(DOMAINS);
    start(&mut replica, "red", "1", &["red", "blue"]).unwrap();
    start(&mut replica, "blue", "2", &["blue", "red"]).unwrap();
}

#[test]
fn a_mix_ends_with_its_egress() {
    let mut replica = Replica::new(DOMAINS);
    start(&mut replica, "duel", "1", &["red", "blue"]).unwrap();
    let stop =
        egress::EgressCommand { egress: "1".into(), action: egress::command::EgressAction::Stop };
    replica.apply::<Egresses>(&stop).unwrap();

    assert_eq!((replica.tick(&[1]), replica.tick(&[1])), (1, 0));
    assert_eq!(parts(&replica), (0, 0, 0));
}

#[test]
fn a_mix_without_any_published_input_ends() {
    let mut replica = Replica::new(DOMAINS);
    start(&mut replica, "duel", "1", &["red", "blue"]).unwrap();
    replica.at = replica.at + IDLE_MAX;

    while replica.tick(&[1]) > 0 {}
    assert_eq!(parts(&replica), (0, 0, 0));
}

#[test]
fn the_name_of_an_ended_mix_can_be_mixed_again_at_once() {
    let mut replica = Replica::new(DOMAINS);
    start(&mut replica, "duel", "1", &["red", "blue"]).unwrap();
    let stop =
        egress::EgressCommand { egress: "1".into(), action: egress::command::EgressAction::Stop };
    replica.apply::<Egresses>(&stop).unwrap();

    start(&mut replica, "duel", "2", &["red"]).unwrap();
    let late = change(&mut replica, "duel", "1", MixAction::End);
    assert_eq!(late.unwrap_err().code, ErrorCode::NotFound);
    replica.tick(&[1]);
    assert_eq!(parts(&replica), (1, 1, 1));
}
