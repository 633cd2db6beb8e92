//! The push of last resort.

use proto::im::ConversationId;

use super::*;
use crate::{
    model::{Content, MessageOptions, command::Send},
    push::{self, Push, SettingsChange},
    sms::{
        last_resort::{self, Unread, Verdict},
        queue,
    },
};

/// Ada and Bob have numbers; only Bob wants the SMS.
fn world() -> World {
    let mut world = World::new();
    for (name, number) in [("ada", 1), ("bob", 2)] {
        world.create_account(name);
        world.bind(name, number, Authority::Backend).unwrap();
    }
    let change = SettingsChange { sms_last_resort: Some(true), ..SettingsChange::default() };
    world.replica.apply::<Push>(&push::PushCommand::ChangeSettings(user("bob"), change)).unwrap();
    world
}

impl World {
    fn write(&mut self, sender: &str, options: MessageOptions) {
        self.wait(SECOND);
        let send = Send {
            conversation: ConversationId::between(&user("ada"), &user("bob")).unwrap(),
            key: ClientKey(u128::from(self.replica.at.0).to_be_bytes()),
            content: Content::Text { text: "hello".into() },
            options,
        };
        let actor = Actor::Backend { user: Some(user(sender)) };
        self.replica
            .apply::<Chat>(&model::ChatCommand { actor, action: ChatAction::Send(send.into()) })
            .unwrap();
    }

    fn unread(&self) -> Vec<Unread> {
        last_resort::oldest(&self.replica.rows, 9)
    }

    /// Has the holder send for everything unread, twice; returns how many SMS that queued.
    fn remind(&mut self) -> u32 {
        let before = queue::length(&self.replica.rows);
        let verdict = |unread| (unread, Verdict::Send(Box::new(message(Kind::Notice, 2))));
        let command = SmsCommand::Remind(self.unread().into_iter().map(verdict).collect());
        (0..2).for_each(|_| _ = self.apply(&command).unwrap());
        assert_eq!(self.unread(), []);
        queue::length(&self.replica.rows) - before
    }
}

#[test]
fn the_last_resort_comes_once_a_day() {
    let mut world = world();
    for (wait, expected) in [(SECOND, 1), (DAY / 2, 0), (DAY / 2, 1)] {
        world.wait(wait);
        world.write("ada", MessageOptions::default());
        assert_eq!(world.remind(), expected);
    }
}

#[test]
fn the_last_resort_does_not_come_after_reading() {
    let mut world = world();
    world.write("ada", MessageOptions::default());
    world.write("bob", MessageOptions::default());
    assert_eq!((world.unread().len(), world.remind()), (1, 0));
}

#[test]
fn the_wait_runs_from_the_first_message_that_is_still_unread() {
    let mut world = world();
    world.write("ada", MessageOptions { no_push: true, ..MessageOptions::default() });
    assert_eq!(world.unread(), []);
    let start = world.replica.at;
    for (sender, waits_since) in [("ada", 1), ("ada", 1), ("bob", 1), ("ada", 4)] {
        world.write(sender, MessageOptions::default());
        let waits: Vec<_> = world.unread().iter().map(|it| it.waits_since).collect();
        assert_eq!(waits, [start + waits_since * SECOND]);
    }
}

#[test]
fn quiet_hours_put_it_off_for_at_most_a_day() {
    let mut world = world();
    world.write("ada", MessageOptions::default());
    world.wait(DAY / 2);
    world.apply(&SmsCommand::Remind(vec![(world.unread().remove(0), Verdict::Later)])).unwrap();
    assert_eq!(world.unread()[0].waits_since, world.replica.at);
    world.wait(DAY / 2);
    assert_eq!(world.unread(), []);
}
