//! Property tests on random histories: agreement with the reference model, agreement between
//! replicas, and invariants.

use alloc::{collections::BTreeMap, vec::Vec};

use proptest::prelude::*;
use proto::{
    im::Reject,
    level::Level,
    store::{Batch, Memory},
};

use super::{
    reference::{Reference, commands},
    strategy::{Step, config, history, history_of},
};
use crate::{
    apply, apply_at_level, check_invariants,
    model::{
        ChatAction, ChatCommand, ChatEvent, CommandOutput,
        command::{ConversationAction, GroupAction},
    },
};

fn run(rows: &mut Memory, step: &Step) -> Result<CommandOutput, Reject> {
    run_at_level(rows, Level::MAX, step)
}

fn run_at_level(
    rows: &mut Memory,
    level: Level,
    (at, command): &Step,
) -> Result<CommandOutput, Reject> {
    let mut batch = Batch::new();
    let result = apply_at_level(rows, *at, level, command, &mut batch);
    assert!(result.is_ok() || batch.is_empty(), "a refusal wrote rows");
    rows.write(batch);
    result
}

/// Whether a log of level 0 can hold this action of a random history.
fn exists_at_level_0(action: &ChatAction) -> bool {
    use ConversationAction::{FollowThread, ReadThread};

    match action {
        ChatAction::Send(send) => send.options.thread.is_none(),
        ChatAction::ImportMessages { messages, .. } => {
            messages.iter().all(|message| message.options.thread.is_none())
        }
        ChatAction::Group { action: GroupAction::ChangeExtraRules { .. }, .. }
        | ChatAction::Conversation { action: ReadThread { .. } | FollowThread { .. }, .. }
        | ChatAction::DeliveredMany(_)
        | ChatAction::Schedule { .. }
        | ChatAction::CancelScheduled(_) => false,
        _ => true,
    }
}

proptest! {
    #![proptest_config(config(192))]

    #[test]
    fn random_histories_keep_every_invariant(steps in history(250), raise in 0..100_usize) {
        let mut rows = Memory::default();
        for (index, step) in steps.iter().enumerate() {
            let level = if index < raise { Level::BASE } else { Level::MAX };
            if level == Level::BASE && !exists_at_level_0(&step.1.action) {
                continue;
            }
            let _outcome = run_at_level(&mut rows, level, step);
            prop_assert_eq!(check_invariants(&rows), Ok(()), "after {:?}", step);
        }
    }

    #[test]
    fn random_histories_end_where_the_reference_ends(
        steps in history_of(commands(), 200)
    ) {
        let mut rows = Memory::default();
        let mut reference = Reference::default();
        for step in &steps {
            let result = run(&mut rows, step);
            let expected = reference.apply(&step.1);
            prop_assert_eq!(result.is_ok(), expected, "{:?} was {:?}", step, result);
            reference.check(&rows, step.0);
        }
    }

    #[test]
    fn replicas_with_equal_histories_have_equal_rows(
        steps in history(100), batched in 1..7_usize
    ) {
        let (mut one, mut other) = (Memory::default(), Memory::default());
        // The other replica applies several commands on one batch, as a log does.
        for chunk in steps.chunks(batched) {
            let mut batch = Batch::new();
            for step in chunk {
                let outcome = apply(&other, step.0, &step.1, &mut batch);
                prop_assert_eq!(run(&mut one, step), outcome);
            }
            other.write(batch);
            prop_assert_eq!(&one, &other);
        }
    }

    #[test]
    fn a_repeated_command_does_nothing_twice(steps in history(100)) {
        let mut rows = Memory::default();
        for step in &steps {
            let first = run(&mut rows, step);
            let after = rows.clone();
            let second = run(&mut rows, step);
            if may_differ(&step.1) {
                continue;
            }
            prop_assert_eq!(&after, &rows, "{:?}: {:?} then {:?}", step, first, second);
        }
    }

    #[test]
    fn bytes_that_happen_to_be_commands_are_harmless(
        steps in history(60),
        noise in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..6),
        picked in any::<prop::sample::Index>(),
    ) {
        let mut rows = Memory::default();
        for step in &steps {
            let _outcome = run(&mut rows, step);
        }
        let step = picked.get(&steps);
        let mut bytes = postcard::to_vec(&step.1).unwrap();
        for (place, byte) in &noise {
            let place = place.index(bytes.len());
            bytes[place] = *byte;
        }
        if let Ok(command) = postcard::from_bytes::<ChatCommand>(&bytes) {
            // The log's time does not go back.
            let now = steps.last().map_or(step.0, |last| last.0);
            let _outcome = run(&mut rows, &(now, command));
            prop_assert_eq!(check_invariants(&rows), Ok(()));
        }
    }

    #[test]
    fn arbitrary_bytes_are_no_danger(bytes in prop::collection::vec(any::<u8>(), 0..80)) {
        let mut rows = Memory::default();
        if let Ok(command) = postcard::from_bytes::<ChatCommand>(&bytes) {
            let _outcome = run(&mut rows, &(super::make::START, command));
            prop_assert_eq!(check_invariants(&rows), Ok(()));
        }
    }
}

/// Commands that say "now", or go on with what is due: doing them again is not the same.
fn may_differ(command: &ChatCommand) -> bool {
    use crate::model::{
        ChatAction,
        command::{AccountAction, GroupAction, RelationAction},
    };
    match &command.action {
        // Housekeeping goes on; a second refresh finds another token; voiding tokens again voids
        // them again.
        ChatAction::Expire { .. } | ChatAction::Configure(_) => true,
        ChatAction::Account { action, .. } => matches!(
            action,
            AccountAction::Refresh { .. }
                | AccountAction::RevokeAll
                | AccountAction::SetCredential { .. }
        ),
        // Asking again renews the request; who left may come in again.
        ChatAction::Relation { action, .. } => matches!(action, RelationAction::Request { .. }),
        ChatAction::Group { action, .. } => {
            matches!(action, GroupAction::Join { .. } | GroupAction::SetAttribute { .. })
        }
        _ => false,
    }
}

#[test]
fn histories_reach_what_they_are_to_test() {
    use proptest::{strategy::ValueTree, test_runner::TestRunner};

    let mut runner = TestRunner::new(config(1));
    let mut seen: BTreeMap<&str, u32> = BTreeMap::new();
    for _ in 0..100 {
        let steps: Vec<Step> = history(250).new_tree(&mut runner).unwrap().current();
        let mut rows = Memory::default();
        for step in &steps {
            let result = run(&mut rows, step);
            let events = result.iter().flat_map(|outcome| &outcome.events);
            let whats = events.map(|event| match event {
                ChatEvent::Message { message, .. } if message.options.thread.is_some() => "reply",
                ChatEvent::Message { .. } => "message",
                ChatEvent::Unscheduled { .. } => "unscheduled",
                ChatEvent::MessageChanged { .. } => "message changed",
                ChatEvent::Receipt { .. } => "receipt",
                ChatEvent::SessionEnded { .. } => "session ended",
                ChatEvent::Joined { .. } => "joined",
                ChatEvent::Left { .. } => "left",
                ChatEvent::Dismissed { .. } => "dismissed",
                ChatEvent::Trimmed { .. } => "trimmed",
                ChatEvent::GroupChanged { .. } => "group changed",
                ChatEvent::Changed { entity: crate::model::Entity::Friend(_), .. } => "friend",
                _ => "other",
            });
            let whats: Vec<&str> = whats.collect();
            let whys = result.as_ref().err().map(|reject| match reject {
                Reject::Blocked => "blocked",
                Reject::Muted { .. } => "muted",
                Reject::Banned { .. } => "banned",
                Reject::NotMember { .. } => "not a member",
                Reject::NotPermitted => "not permitted",
                Reject::OwnerStays => "owner stays",
                Reject::SessionEnded => "token void",
                Reject::ContactRefused { .. } => "contact refused",
                reject => reject.code().name(),
            });
            for what in whats.into_iter().chain(whys) {
                *seen.entry(what).or_default() += 1;
            }
        }
    }
    for what in [
        "message",
        "reply",
        "unscheduled",
        "message changed",
        "receipt",
        "session ended",
        "joined",
        "left",
        "dismissed",
        "trimmed",
        "group changed",
        "friend",
        "blocked",
        "muted",
        "banned",
        "not a member",
        "not permitted",
        "owner stays",
        "token void",
        "contact refused",
    ] {
        assert!(seen.get(what).is_some_and(|count| *count >= 8), "{what} is rare: {seen:?}");
    }
}
