//! Tests of live chat leases.

use alloc::{format, vec};

use proto::{
    id::NodeId,
    im::{LiveChatAction, LiveChatId, LiveChatLease, Reject, Restriction},
    level::Level,
    store::Batch,
    time::LogTime,
};

use super::make::{BACKEND, World, by};
use crate::{
    apply_at_level, key,
    live_chat_lease::LeaseCount,
    model::{
        ChatAction, ChatCommand, ChatEvent, ChatReply,
        limit::{LIVE_LEASE_KEPT, LIVE_LEASES_MAX, LIVE_RESTRICTIONS_MAX},
    },
    tx::encode,
};

const ONE: NodeId = NodeId(1);
const TWO: NodeId = NodeId(2);

fn room(name: &str) -> LiveChatId {
    LiveChatId::try_from(name).unwrap()
}

fn ask(world: &mut World, name: &str, action: LiveChatAction) -> Option<LiveChatLease> {
    match world.act(BACKEND, ChatAction::Live { room: room(name), action }) {
        Ok(ChatReply::Live(lease)) => lease,
        other => panic!("{other:?}"),
    }
}

fn take(world: &mut World, holder: NodeId, instead_of: Option<u64>) -> LiveChatLease {
    ask(world, "the show", LiveChatAction::Take { holder, instead_of }).unwrap()
}

fn kept_ms() -> u64 {
    u64::try_from(LIVE_LEASE_KEPT.as_millis()).unwrap()
}

#[test]
fn the_first_who_asks_has_it_and_the_others_are_told() {
    let mut world = World::of([]);
    let first = take(&mut world, ONE, None);
    assert_eq!(take(&mut world, TWO, None), first);
    assert_eq!(take(&mut world, TWO, Some(first.epoch - 1)), first);
    let held =
        |event: &&ChatEvent| matches!(event, ChatEvent::LiveHeld { lease, .. } if *lease == first);
    assert_eq!(world.events.iter().filter(held).count(), 1);
}

#[test]
fn it_is_taken_over_once_by_whoever_knows_the_epoch_that_ended() {
    let mut world = World::of([]);
    let first = take(&mut world, ONE, None);
    let second = take(&mut world, TWO, Some(first.epoch));
    assert!(second.holder == TWO && second.epoch > first.epoch);
    assert_eq!(take(&mut world, ONE, Some(first.epoch)), second);
    // The same node takes it again: its earlier state is lost.
    let third = take(&mut world, TWO, Some(second.epoch));
    assert!(third.epoch > second.epoch);
}

#[test]
fn it_ends_when_it_is_not_renewed_or_when_it_is_ended() {
    let mut world = World::of([]);
    let lease = take(&mut world, ONE, None);
    world.later(kept_ms() / 2);
    let renew = |holder, epoch| LiveChatAction::Renew { holder, epoch };
    let renewed = ask(&mut world, "the show", renew(ONE, lease.epoch)).unwrap();
    assert!(renewed.epoch == lease.epoch && renewed.until > lease.until);
    assert_eq!(ask(&mut world, "the show", renew(TWO, lease.epoch)), Some(renewed));
    world.later(kept_ms() / 2);
    world.keep_house();
    assert_eq!(
        ask(&mut world, "the show", renew(ONE, lease.epoch)).map(|l| l.epoch),
        Some(lease.epoch)
    );
    world.later(kept_ms());
    world.keep_house();
    let (room_name, epoch) = (room("the show"), lease.epoch);
    let ended = ChatEvent::LiveEnded { room: room_name, epoch, closed: false };
    assert!(world.events.contains(&ended));
    assert_eq!(ask(&mut world, "the show", renew(ONE, lease.epoch)), None);
    let next = take(&mut world, ONE, None);
    assert!(next.epoch > lease.epoch);
    let end = |epoch| LiveChatAction::End { epoch };
    assert_eq!(ask(&mut world, "the show", end(Some(lease.epoch))), Some(next.clone()));
    assert_eq!(ask(&mut world, "the show", end(Some(next.epoch))), None);
    assert!(take(&mut world, ONE, None).epoch > next.epoch);
    assert_eq!(ask(&mut world, "the show", end(None)), None);
    assert_eq!(ask(&mut world, "the show", end(None)), None);
}

#[test]
fn users_do_not_decide_who_orders() {
    let mut world = World::of(["ada"]);
    let action = LiveChatAction::Take { holder: ONE, instead_of: None };
    let refused = world.act(by("ada"), ChatAction::Live { room: room("the show"), action });
    assert_eq!(refused, Err(Reject::NotPermitted));
    assert!(LiveChatId::try_from("").is_err() && LiveChatId::try_from("a\0b").is_err());
    assert!(LiveChatId::try_from("x".repeat(257).as_str()).is_err());
}

#[test]
fn mutes_and_bans_are_kept_over_a_take_over_and_end_with_their_time() {
    let mut world = World::of([]);
    let restriction = |who: &str, millis: u64, at: LogTime| Restriction {
        who: who.into(),
        guest: false,
        out: false,
        until: LogTime(at.0 + millis),
    };
    let at = world.at;
    let eve = restriction("eve", 60_000, at);
    assert_eq!(ask(&mut world, "the show", LiveChatAction::Restrict(eve.clone())), None);
    let first = take(&mut world, ONE, None);
    let lease = ask(&mut world, "the show", LiveChatAction::Restrict(eve.clone())).unwrap();
    assert_eq!((lease.epoch, &lease.restrictions), (first.epoch, &vec![eve.clone()]));
    assert_eq!(take(&mut world, TWO, Some(first.epoch)).restrictions, [eve]);
    let bob = restriction("bob", 120_000, at);
    ask(&mut world, "the show", LiveChatAction::Restrict(bob.clone()));
    world.later(60_000);
    let lifted = restriction("nobody", 0, at);
    let lease = ask(&mut world, "the show", LiveChatAction::Restrict(lifted)).unwrap();
    assert_eq!(lease.restrictions, [bob]);
    for count in 0..LIVE_RESTRICTIONS_MAX {
        let who = format!("u{count}");
        let more = LiveChatAction::Restrict(restriction(&who, 600_000, at));
        let result = world.act(BACKEND, ChatAction::Live { room: room("the show"), action: more });
        assert_eq!(result.is_ok(), count + 1 < LIVE_RESTRICTIONS_MAX);
    }
}

#[test]
fn a_ban_keeps_the_lease_of_an_empty_chat_until_it_ends_from_level_5_on() {
    for (level, is_kept) in [(Level::STORE, false), (Level::RELEASE_0_4, true)] {
        let mut world = World::of([]);
        world.level = level;
        let epoch = take(&mut world, ONE, None).epoch;
        let until = LogTime(world.at.0 + 24 * kept_ms());
        let ban = Restriction { who: "eve".into(), guest: true, out: true, until };
        ask(&mut world, "the show", LiveChatAction::Restrict(ban));

        ask(&mut world, "the show", LiveChatAction::End { epoch: Some(epoch) });
        world.later(23 * kept_ms());
        world.keep_house();
        assert_eq!(
            state_machine::chat_table::has_live_chat(&world.rows, &room("the show")),
            is_kept
        );

        world.later(kept_ms());
        world.keep_house();
        assert!(!state_machine::chat_table::has_live_chat(&world.rows, &room("the show")));
    }
}

#[test]
fn bans_of_empty_chats_leave_half_of_all_leases_to_others() {
    for (leases, is_kept) in [(LIVE_LEASES_MAX / 2, true), (LIVE_LEASES_MAX / 2 + 1, false)] {
        let mut world = World::of([]);
        let epoch = take(&mut world, ONE, None).epoch;
        let until = LogTime(world.at.0 + 24 * kept_ms());
        let ban = Restriction { who: "eve".into(), guest: true, out: true, until };
        ask(&mut world, "the show", LiveChatAction::Restrict(ban));

        // Only the count is real, so the command runs without the check of invariants.
        let mut batch = Batch::new();
        batch.put(key::lease_count().into_bytes(), encode(&LeaseCount { leases, epoch }));
        world.rows.write(batch);

        let give_up = LiveChatAction::End { epoch: Some(epoch) };
        let action = ChatAction::Live { room: room("the show"), action: give_up };
        let command = ChatCommand { actor: BACKEND, action };
        let output =
            apply_at_level(&world.rows, world.at, world.level, &command, &mut Batch::new());
        assert_eq!(matches!(output.unwrap().reply, ChatReply::Live(Some(_))), is_kept);
    }
}
