//! Tests of calls and links, and the small chat that the tests of reports use too.

use alloc::{boxed::Box, string::String};

use proto::{
    error::{ErrorCode, NodeError},
    im,
    im::{ClientKey, ConversationId, Credential, Sequence, UserId},
};
use state_machine::testing::Replica;

use super::{
    ChatInvitationCommand, ChatInvitations,
    calls::{self, Call, ChatCallAction, Outcome, RINGS_FOR},
    links,
};
use crate::{
    ChatRows,
    domain::Chat,
    model,
    model::{
        Actor, Body, ChatReply, Content, GroupKind,
        command::{AccountAction, GroupAction, NewChannel, NewGroup, RelationAction, Send},
    },
    test_domains::DOMAINS,
};

pub(crate) const PRIVATE: &str = "c:pupil:teacher";
pub(crate) const CLASS: &str = "g:class";

pub(crate) fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

pub(crate) fn act(replica: &mut Replica, name: &str, action: model::ChatAction) -> ChatReply {
    let actor = Actor::User { user: user(name), session: None, epoch: None };
    replica.apply::<Chat>(&model::ChatCommand { actor, action }).unwrap()
}

fn in_class(replica: &mut Replica, action: GroupAction) {
    act(replica, "teacher", model::ChatAction::Group { group: "class".parse().unwrap(), action });
}

/// A teacher's group with a pupil and a parent, and a stranger.
pub(crate) fn school() -> Replica {
    let mut replica = Replica::new(DOMAINS);
    for name in ["teacher", "pupil", "parent", "stranger"] {
        let action = AccountAction::Create {
            key: ClientKey([0; 16]),
            credential: Credential::External,
            profile: Box::default(),
            rules: im::account::ContactRules::default(),
        };
        let action = model::ChatAction::Account { user: user(name), action };
        let command = model::ChatCommand { actor: Actor::Backend { user: None }, action };
        replica.apply::<Chat>(&command).unwrap();
    }
    let group = NewGroup {
        key: ClientKey([1; 16]),
        kind: GroupKind::Public,
        info: model::group::GroupInfo::default(),
        rules: None,
        members: [user("pupil"), user("parent")].into(),
    };
    in_class(&mut replica, GroupAction::Create(Box::new(group)));
    replica
}

/// Sends a message of the teacher.
pub(crate) fn send(replica: &mut Replica, conversation: &str, content: Content) -> Sequence {
    let conversation: ConversationId = conversation.parse().unwrap();
    let head = ChatRows(&replica.rows).head(&conversation).map_or(0, |head| head.head.0);
    let key = ClientKey((u128::from(head) + 2).to_be_bytes());
    let send = Send { conversation, key, content, options: model::MessageOptions::default() };
    match act(replica, "teacher", model::ChatAction::Send(Box::new(send))) {
        ChatReply::Sent { seq, .. } => seq,
        other => panic!("{other:?}"),
    }
}

fn call(
    replica: &mut Replica,
    conversation: &str,
    action: ChatCallAction,
) -> Result<Call, NodeError> {
    let command = calls::ChatCallCommand { conversation: conversation.parse().unwrap(), action };
    replica.apply::<ChatInvitations>(&ChatInvitationCommand::Call(command)).map(Option::unwrap)
}

fn start(replica: &mut Replica, conversation: &str) -> Call {
    let seq = send(replica, conversation, calls::message_content(false, None));
    let start = ChatCallAction::Start {
        user: user("teacher"),
        seq,
        room: "call-1".into(),
        is_video: false,
    };
    call(replica, conversation, start).unwrap()
}

fn summary(replica: &Replica, call: &Call) -> String {
    match ChatRows(&replica.rows).message(&call.conversation, call.seq).unwrap().body {
        Body::Content(Content::Custom { summary, .. }) => summary,
        other => panic!("{other:?}"),
    }
}

fn set_link(replica: &mut Replica, by: &str, code: &str) -> Result<(), ErrorCode> {
    let group = "class".parse().unwrap();
    let command = links::GroupLinkCommand { group, by: Some(user(by)), code: Some(code.into()) };
    replica
        .apply::<ChatInvitations>(&ChatInvitationCommand::Link(command))
        .map(drop)
        .map_err(|error| error.code)
}

fn admits(replica: &Replica, code: &str) -> bool {
    links::group_of(&replica.rows, code, replica.at).is_some()
}

#[test]
fn only_the_first_device_answers_and_may_repeat_its_answer() {
    let mut replica = school();
    start(&mut replica, PRIVATE);
    let answer = |device: &str| ChatCallAction::Answer {
        user: user("pupil"),
        device: device.parse().unwrap(),
    };

    assert!(call(&mut replica, PRIVATE, answer("phone")).is_ok());
    assert!(call(&mut replica, PRIVATE, answer("phone")).is_ok());
    let late = call(&mut replica, PRIVATE, answer("laptop"));
    assert_eq!(late.unwrap_err().code, ErrorCode::RequestNotFound);

    let declined = call(&mut replica, PRIVATE, ChatCallAction::Decline(user("pupil"))).unwrap();
    assert_eq!(declined.outcome, None);
}

#[test]
fn a_call_that_nobody_answers_is_missed_and_leaves_nothing_due() {
    let mut replica = school();
    let started = start(&mut replica, PRIVATE);
    assert_eq!(calls::ringing_for(&replica.rows, &user("pupil")).len(), 1);

    replica.at = replica.at + RINGS_FOR;
    replica.tick(&[1]);
    assert_eq!(summary(&replica, &started), "Missed call");
    assert_eq!(calls::ringing_for(&replica.rows, &user("pupil")), []);
    assert_eq!(replica.tick(&[1]), 0);
}

#[test]
fn declining_ends_a_private_call_but_not_that_of_a_group() {
    let mut replica = school();
    for (conversation, outcome) in [(PRIVATE, Some(Outcome::Declined)), (CLASS, None)] {
        start(&mut replica, conversation);
        let declined = call(&mut replica, conversation, ChatCallAction::Decline(user("pupil")));
        assert_eq!(declined.unwrap().outcome, outcome);
    }
}

#[test]
fn a_group_call_is_for_members_and_spares_who_has_blocked_the_caller() {
    let mut replica = school();
    let block =
        model::ChatAction::Relation { peer: user("teacher"), action: RelationAction::Block };
    act(&mut replica, "parent", block);

    assert_eq!(start(&mut replica, CLASS).ringing, [user("pupil")].into());
    let refused = call(&mut replica, CLASS, ChatCallAction::Join(user("stranger")));
    assert_eq!(refused.unwrap_err().code, ErrorCode::ConversationNotFound);
}

#[test]
fn two_starts_at_once_leave_one_call_and_one_message() {
    let mut replica = school();
    let first = start(&mut replica, PRIVATE);
    assert_eq!(start(&mut replica, PRIVATE), first);

    let second = ChatRows(&replica.rows).message(&first.conversation, first.seq.next()).unwrap();
    assert!(matches!(second.body, Body::Gone { .. }));
}

#[test]
fn a_call_ends_with_its_room() {
    let mut replica = school();
    let started = start(&mut replica, CLASS);
    replica.open("call-1");
    call(&mut replica, CLASS, ChatCallAction::Join(user("pupil"))).unwrap();

    replica.room("call-1", proto::room::command::RoomAction::Close).unwrap();
    assert_eq!(summary(&replica, &started), "Call ended");
    assert_eq!(calls::of_conversation(&replica.rows, &started.conversation), None);
}

#[test]
fn a_link_is_made_by_who_may_invite_and_ends_when_replaced_or_old() {
    let mut replica = school();
    assert_eq!(set_link(&mut replica, "pupil", "a"), Err(ErrorCode::ChatNotPermitted));
    assert_eq!(set_link(&mut replica, "stranger", "a"), Err(ErrorCode::GroupNotFound));

    set_link(&mut replica, "teacher", "a").unwrap();
    set_link(&mut replica, "teacher", "b").unwrap();
    assert!(!admits(&replica, "a") && admits(&replica, "b"));

    replica.at = replica.at + links::VALID_FOR;
    assert!(!admits(&replica, "b"));
}

#[test]
fn a_link_ends_when_a_member_is_removed() {
    let mut replica = school();
    set_link(&mut replica, "teacher", "a").unwrap();
    in_class(&mut replica, GroupAction::Remove { users: [user("pupil")].into(), ban_until: None });
    assert!(!admits(&replica, "a"));
}

#[test]
fn the_link_of_a_private_channel_ends_when_a_member_is_removed_from_its_community() {
    let mut replica = school();
    let in_group = |replica: &mut Replica, id: &str, action| {
        act(replica, "teacher", model::ChatAction::Group { group: id.parse().unwrap(), action });
    };
    let town = NewGroup {
        key: ClientKey([2; 16]),
        kind: GroupKind::Community,
        info: model::group::GroupInfo::default(),
        rules: None,
        members: [user("pupil"), user("parent"), user("stranger")].into(),
    };
    let staff = NewChannel {
        key: ClientKey([3; 16]),
        community: "town".parse().unwrap(),
        info: model::group::GroupInfo::default(),
        is_private: true,
        members: [user("parent"), user("stranger")].into(),
    };
    in_group(&mut replica, "town", GroupAction::Create(Box::new(town)));
    in_group(&mut replica, "staff", GroupAction::CreateChannel(Box::new(staff)));
    let link = links::GroupLinkCommand {
        group: "staff".parse().unwrap(),
        by: None,
        code: Some("a".into()),
    };
    let make_link = ChatInvitationCommand::Link(link);
    replica.apply::<ChatInvitations>(&make_link).unwrap();

    let remove = |name| GroupAction::Remove { users: [user(name)].into(), ban_until: None };
    in_group(&mut replica, "town", remove("pupil"));
    assert!(admits(&replica, "a"), "the pupil has never seen it");
    in_group(&mut replica, "town", remove("stranger"));
    assert!(!admits(&replica, "a"));

    replica.apply::<ChatInvitations>(&make_link).unwrap();
    let group = "staff".parse().unwrap();
    act(&mut replica, "parent", model::ChatAction::Group { group, action: GroupAction::Leave });
    assert!(admits(&replica, "a"), "leaving alone ends nothing");
    in_group(&mut replica, "town", remove("parent"));
    assert!(!admits(&replica, "a"));
}

#[test]
fn a_link_ends_when_a_former_member_is_banned_but_not_a_later_link() {
    let ban_until = Some(proto::time::LogTime(u64::MAX));
    for ban in [
        GroupAction::Ban { user: user("pupil"), until: None },
        GroupAction::Remove { users: [user("pupil")].into(), ban_until },
    ] {
        let mut replica = school();
        set_link(&mut replica, "teacher", "a").unwrap();
        let group = "class".parse().unwrap();
        act(&mut replica, "pupil", model::ChatAction::Group { group, action: GroupAction::Leave });
        in_class(&mut replica, ban.clone());
        assert!(!admits(&replica, "a"));

        set_link(&mut replica, "teacher", "b").unwrap();
        in_class(&mut replica, ban);
        assert!(admits(&replica, "b"));
    }
}

#[test]
fn a_repeated_demotion_spares_a_link_that_was_made_since() {
    let set_role = |role| GroupAction::SetRole { user: user("pupil"), role };
    let mut replica = school();
    in_class(&mut replica, set_role(im::Role::Admin));
    in_class(&mut replica, set_role(im::Role::Member));
    set_link(&mut replica, "teacher", "a").unwrap();

    in_class(&mut replica, set_role(im::Role::Member));
    assert!(admits(&replica, "a"));
}

#[test]
fn a_link_ends_for_good_however_its_maker_loses_the_right_to_invite() {
    let class = |action| model::ChatAction::Group { group: "class".parse().unwrap(), action };
    let account = |action| model::ChatAction::Account { user: user("pupil"), action };
    let disable = AccountAction::SetState { state: im::AccountState::Disabled };
    let demote = GroupAction::SetRole { user: user("pupil"), role: im::Role::Member };
    let pupil = Actor::User { user: user("pupil"), session: None, epoch: None };
    let backend = Actor::Backend { user: None };

    for (actor, action) in [
        (&pupil, class(GroupAction::Leave)),
        (&pupil, account(AccountAction::Delete)),
        (&backend, account(disable)),
        (&backend, class(demote)),
    ] {
        let mut replica = school();
        in_class(&mut replica, GroupAction::SetRole { user: user("pupil"), role: im::Role::Admin });
        set_link(&mut replica, "pupil", "a").unwrap();
        act(&mut replica, "parent", class(GroupAction::Leave));
        assert!(admits(&replica, "a"));

        let command = model::ChatCommand { actor: actor.clone(), action };
        replica.apply::<Chat>(&command).unwrap();
        assert!(!admits(&replica, "a"), "{command:?}");
    }
}

#[test]
fn deleting_an_account_does_not_save_the_link_from_its_ban() {
    let mut replica = school();
    set_link(&mut replica, "teacher", "a").unwrap();
    let delete = model::ChatAction::Account { user: user("pupil"), action: AccountAction::Delete };
    for action in [delete, model::ChatAction::Expire { rows: 1_000 }] {
        let command = model::ChatCommand { actor: Actor::Backend { user: None }, action };
        replica.apply::<Chat>(&command).unwrap();
    }
    assert!(admits(&replica, "a"));

    let ban_until = Some(proto::time::LogTime(u64::MAX));
    in_class(&mut replica, GroupAction::Remove { users: [user("pupil")].into(), ban_until });
    assert!(!admits(&replica, "a"));
}
