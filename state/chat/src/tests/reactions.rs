//! Spellings of reactions.

use alloc::{string::String, vec::Vec};

use proto::{im::ConversationId, level::Level};

use super::make::{World, between};
use crate::model::command::MessageAction;

const HEART: &str = "\u{2764}";
const EMOJI_HEART: &str = "\u{2764}\u{fe0f}";

fn chat() -> ConversationId {
    between("ada", "bob")
}

fn with_message() -> World {
    let mut world = World::of(["ada", "bob"]);
    world.say("ada", &chat(), "news").unwrap();
    world
}

/// Returns the message's reactions afterwards.
fn react(world: &mut World, user: &str, reaction: &str, on: bool) -> Vec<(String, u32)> {
    let action = MessageAction::React { reaction: reaction.into(), on };
    world.on_message(user, &chat(), 1, action).unwrap();
    world.message(&chat(), 1).reactions.into_iter().collect()
}

#[test]
fn spellings_that_look_the_same_are_one_reaction_under_the_first() {
    for (first, second) in [
        (HEART, EMOJI_HEART),
        (EMOJI_HEART, "\u{2764}\u{fe0e}"),
        ("1\u{fe0f}\u{20e3}", "1\u{20e3}"),
        ("\u{1f3f3}\u{fe0f}\u{200d}\u{1f308}", "\u{1f3f3}\u{200d}\u{1f308}"),
        ("ol\u{e9}", "ole\u{301}"),
        ("\u{1ec7}", "\u{ea}\u{323}"),
        ("\u{d55c}", "\u{1112}\u{1161}\u{11ab}"),
        ("+1", "+1\u{200b} "),
    ] {
        let mut world = with_message();
        react(&mut world, "ada", first, true);
        assert_eq!(react(&mut world, "ada", second, true), [(first.into(), 1)]);
        assert_eq!(react(&mut world, "bob", second, true), [(first.into(), 2)]);
        assert_eq!(react(&mut world, "ada", second, false), [(first.into(), 1)]);
        assert_eq!(react(&mut world, "bob", second, false), []);
    }
}

#[test]
fn skin_tones_joined_emoji_accents_and_case_make_other_reactions() {
    for (first, second) in [
        ("\u{1f44d}", "\u{1f44d}\u{1f3fd}"),
        ("\u{2764}\u{200d}\u{1f525}", "\u{2764}\u{1f525}"),
        ("ole", "ol\u{e9}"),
        ("ok", "OK"),
    ] {
        let mut world = with_message();
        react(&mut world, "ada", first, true);
        assert_eq!(react(&mut world, "bob", second, true).len(), 2, "{first} {second}");
    }
}

#[test]
fn spellings_that_were_stored_apart_before_the_raise_can_be_removed_after_it() {
    let mut world = with_message();
    world.level = Level::LIBRARY;
    react(&mut world, "ada", HEART, true);
    react(&mut world, "ada", EMOJI_HEART, true);
    let apart = react(&mut world, "bob", EMOJI_HEART, true);
    assert_eq!(apart, [(HEART.into(), 1), (EMOJI_HEART.into(), 2)]);

    world.level = Level::STORE;
    assert_eq!(react(&mut world, "bob", HEART, true), apart);
    assert_eq!(react(&mut world, "ada", HEART, false), [(EMOJI_HEART.into(), 1)]);
    assert_eq!(react(&mut world, "bob", HEART, false), []);
}
