//! Tests of what goes with a spammer's messages, and of what stays. Zoe is the spammer.

use model::{
    command::{NewChannel, RelationAction},
    group::GroupInfo,
    limit::CHANNELS_MAX,
};
use proto::im::AccountState;

use super::*;

fn advertisement() -> GroupInfo {
    GroupInfo { name: MARK.into(), about: MARK.into(), ..GroupInfo::default() }
}

impl World {
    /// Zoe makes a group with Ada in it.
    fn advertise(&mut self, id: &str, kind: GroupKind) {
        let members = [user("ada")].into();
        let new = NewGroup {
            key: ClientKey::default(),
            kind,
            info: advertisement(),
            rules: None,
            members,
        };
        self.in_group("zoe", id, GroupAction::Create(Box::new(new)));
    }

    fn add_channel(&mut self, community: &str, id: &str) {
        let channel = NewChannel {
            key: ClientKey::default(),
            community: group(community),
            info: advertisement(),
            is_private: false,
            members: [].into(),
        };
        self.in_group("zoe", id, GroupAction::CreateChannel(Box::new(channel)));
    }

    fn remove_spammer(&mut self, state: AccountState) {
        let action = AccountAction::SetState { state };
        self.chat(BACKEND, ChatAction::Account { user: user("zoe"), action }).unwrap();
        self.remove(BACKEND, "zoe", None).unwrap();
        self.run_job(None);
    }

    /// `None`: it is dismissed.
    fn name_of(&self, id: &str) -> Option<String> {
        let group = ChatRows(&self.replica.rows).group(&group(id)).unwrap();
        group.dismissed_at.is_none().then_some(group.info.name)
    }
}

/// Zoe advertises in every way but by a message.
fn world_with_spam() -> World {
    let mut world = World::new();
    world.advertise("left", GroupKind::Private);
    world.in_group("zoe", "left", GroupAction::Leave);
    world.advertise("mall", GroupKind::Community);
    world.add_channel("mall", "aisle");

    let card = Some(MARK.into());
    let custom = [("site".into(), Some(MARK.into()))].into();
    world.in_group("zoe", "club", GroupAction::UpdateMember { user: user("zoe"), card, custom });
    world.in_group("ada", "club", GroupAction::SetRole { user: user("zoe"), role: Role::Admin });
    let renaming = GroupChange { name: Some(MARK.into()), ..GroupChange::default() };
    world.in_group("zoe", "club", GroupAction::Update(Box::new(renaming)));

    let request = RelationAction::Request {
        message: MARK.into(),
        source: String::new(),
        remark: String::new(),
    };
    world.chat(by("zoe"), ChatAction::Relation { peer: user("bob"), action: request }).unwrap();
    let follow = RelationAction::Follow;
    world.chat(by("zoe"), ChatAction::Relation { peer: user("bob"), action: follow }).unwrap();

    let send = Send {
        conversation: conversation("g:club"),
        key: ClientKey([9; 16]),
        content: text(MARK),
        options: MessageOptions::default(),
    };
    let at = world.replica.at + Duration::from_hours(1);
    world.chat(by("zoe"), ChatAction::Schedule { send: Box::new(send), at }).unwrap();
    world
}

/// Chat's tables that have the advertisement. Callbacks keep theirs until they are delivered.
fn chat_tables_with_spam(world: &World) -> String {
    let has_mark = |row: &[u8]| row.windows(MARK.len()).any(|part| part == MARK.as_bytes());
    let rows = world.replica.rows.iter();
    let rows = rows.filter(|(key, row)| key[0] == proto::store::space::IM && has_mark(row));
    rows.map(|(key, _)| char::from(key[1])).collect()
}

#[test]
fn nothing_of_a_disabled_spammer_stays_in_sight() {
    let mut world = world_with_spam();
    world.remove_spammer(AccountState::Disabled);

    assert_eq!(chat_tables_with_spam(&world), "");
    assert_eq!(["left", "mall", "aisle"].map(|id| world.name_of(id)), [None, None, None]);
    assert_eq!(world.name_of("club").as_deref(), Some(""));

    let kind = model::QueryKind::Relation { user: user("zoe"), peer: user("bob") };
    let relation =
        crate::query(&world.replica.rows, world.replica.at, &model::Query { viewer: None, kind });
    assert!(
        matches!(relation, Ok(model::Answer::Response(model::Response::Relation(relation))) if !relation.following)
    );
}

#[test]
fn a_group_in_which_others_wrote_or_that_they_joined_stays() {
    for (state, name_of_answered) in [(AccountState::Disabled, ""), (AccountState::Active, MARK)] {
        let mut world = World::new();
        world.advertise("answered", GroupKind::Private);
        let answer = world.say("ada", "g:answered", "who is this?");
        world.advertise("joined", GroupKind::Community);
        world.in_group("bob", "joined", GroupAction::Join { message: String::new() });
        world.remove_spammer(state);

        assert_eq!(world.name_of("answered").as_deref(), Some(name_of_answered));
        assert!(!world.is_gone("g:answered", answer));
        assert_eq!(world.name_of("joined").as_deref(), Some(MARK));
    }
}

#[test]
fn a_user_who_is_not_disabled_keeps_their_groups() {
    let mut world = world_with_spam();
    world.remove_spammer(AccountState::Active);

    for id in ["left", "mall", "aisle"] {
        assert_eq!(world.name_of(id).as_deref(), Some(MARK));
    }
}

#[test]
fn removals_of_two_users_run_at_once_in_a_community_with_the_most_channels() {
    let mut world = World::new();
    world.advertise("mall", GroupKind::Community);
    (0..CHANNELS_MAX).for_each(|number| world.add_channel("mall", &format!("aisle{number}")));

    for name in ["ada", "bob"] {
        assert_eq!(world.remove(by("zoe"), name, Some("mall")), Ok(()));
    }
}

#[test]
fn neither_an_erasure_nor_a_removal_within_a_group_ends_that_group() {
    let mut world = World::new();
    world.advertise("class", GroupKind::Private);
    world.remove(BACKEND, "zoe", Some("class")).unwrap();
    world.run_job(Some("class"));
    world.erase(BACKEND, "zoe").unwrap();
    world.run_job(None);

    assert_eq!(world.name_of("class").as_deref(), Some(MARK));
}
