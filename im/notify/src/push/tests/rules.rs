//! Who is told what: cursors, mute, mentions, groups, requests and withdrawals.

use std::time::Duration;

use im_server::ConnectedDevice;
use proto::{
    im::{ClientKey, Role, Sequence},
    time::LogTime,
};
use state_chat::{
    domain::Chat,
    model::{
        Actor, ChatAction, ChatCommand, Content, GroupKind, MessageOptions, command,
        command::{
            AccountAction, ConversationAction, GroupAction, MessageAction, ProfileChange,
            RelationAction,
        },
        message::{Mentions, Priority, RemovalReason},
    },
    push::{Kind, SettingsChange},
};

use super::world::{World, user};

pub(super) const PRIVATE: &str = "c:ada:bob";
pub(super) const TEAM: &str = "g:team";
pub(super) const NONE: [&str; 0] = [];

pub(super) fn mentioning(name: &str) -> MessageOptions {
    let mentions = Mentions { all: false, users: [user(name)].into() };
    MessageOptions { mentions, ..MessageOptions::default() }
}

pub(super) fn with_group(kind: GroupKind) -> World {
    let mut world = World::new();
    world.create_group(kind, &["bob".into()]);
    assert_eq!(world.pass(5), NONE);
    world
}

fn mute(world: &mut World, conversation: &str) {
    let change =
        command::SettingsChange { muted_until: Some(LogTime(u64::MAX)), ..Default::default() };
    world.change("bob", conversation, ConversationAction::Update(Box::new(change)));
}

pub(super) fn connect(world: &mut World, device: &str, idle_for: Duration) {
    let device = device.parse().unwrap();
    world.connected.push(ConnectedDevice { user: user("bob"), device, idle_for });
}

#[test]
fn messages_within_the_delay_are_one_push_and_every_later_one_sounds() {
    let mut world = World::new();
    world.send("ada", PRIVATE, "one");
    world.send("ada", PRIVATE, "two");
    assert_eq!(world.pass(5), ["alert Message two"]);
    let first = world.accepted[0].clone();
    assert_eq!((first.badge, first.action.alert().unwrap().count), (Some(2), 2));
    world.send("ada", PRIVATE, "three");
    assert_eq!(world.pass(5), ["alert Message three"]);
    assert_eq!(world.accepted[0].collapse, first.collapse);
}

#[test]
fn a_reply_is_pushed_to_followers_and_withdrawn_when_its_thread_is_read() {
    let mut world = with_group(GroupKind::Meeting);
    world.send("ada", TEAM, "root");
    world.read_all("bob", TEAM);
    let root = Sequence(1);
    let reply = MessageOptions { thread: Some(root), ..MessageOptions::default() };
    world.send_with("ada", TEAM, "unheard", reply.clone());
    assert_eq!(world.pass(5), NONE);

    world.change("bob", TEAM, ConversationAction::FollowThread { root, on: true });
    world.send_with("ada", TEAM, "heard", reply);
    assert_eq!(world.pass(5), ["alert Message heard"]);
    assert_eq!(world.accepted[0].action.alert().unwrap().thread, Some(root.0));

    world.change("bob", TEAM, ConversationAction::ReadThread { root, seq: Sequence(3) });
    assert_eq!(world.pass(5), ["withdraw"]);
}

#[test]
fn answering_a_reply_withdraws_its_notification() {
    let mut world = World::new();
    world.send("bob", PRIVATE, "root");
    let reply = MessageOptions { thread: Some(Sequence(1)), ..MessageOptions::default() };
    world.send_with("ada", PRIVATE, "question", reply.clone());
    assert_eq!(world.pass(5), ["alert Message question"]);

    world.send_with("bob", PRIVATE, "answer", reply);
    assert_eq!(world.pass(5), ["withdraw"]);
}

#[test]
fn reading_or_writing_outside_its_thread_neither_prevents_nor_withdraws_the_push_of_a_reply() {
    let mut world = World::new();
    world.send("bob", PRIVATE, "root");
    let root = Sequence(1);
    let reply = MessageOptions { thread: Some(root), ..MessageOptions::default() };
    world.send_with("ada", PRIVATE, "first", reply.clone());
    world.send("bob", PRIVATE, "within the delay");
    assert_eq!(world.pass(5), ["alert Message first"]);

    world.send_with("ada", PRIVATE, "second", reply);
    assert_eq!(world.pass(5), ["alert Message second"]);
    world.read_all("bob", PRIVATE);
    world.send("bob", PRIVATE, "afterwards");
    assert_eq!(world.pass(5), NONE);

    world.change("bob", PRIVATE, ConversationAction::ReadThread { root, seq: Sequence(4) });
    assert_eq!(world.pass(5), ["withdraw"]);
}

#[test]
fn a_reply_does_not_repeat_the_recall_of_its_root() {
    let mut world = World::new();
    let thread = Some(Sequence(1));
    let reply = MessageOptions { thread, no_push: true, ..MessageOptions::default() };
    world.send("ada", PRIVATE, "root");
    world.send_with("ada", PRIVATE, "first", reply.clone());
    assert_eq!(world.pass(5), ["alert Message root"]);
    let action = MessageAction::Withdraw { how: RemovalReason::Recalled };
    let conversation = PRIVATE.parse().unwrap();
    world.act("ada", ChatAction::Message { conversation, seq: Sequence(1), action });
    assert_ne!(world.pass(5), NONE);

    world.send_with("ada", PRIVATE, "second", reply);
    assert_eq!(world.pass(5), NONE);
}

#[test]
fn a_scheduled_message_does_not_hide_the_one_before_it_from_its_sender() {
    let mut world = World::new();
    world.send("ada", PRIVATE, "unread");
    let send = Box::new(command::Send {
        conversation: PRIVATE.parse().unwrap(),
        key: ClientKey([9; 16]),
        content: Content::Text { text: "scheduled".into() },
        options: MessageOptions::default(),
    });
    world.act("bob", ChatAction::Schedule { send, at: LogTime(1) });
    let actor = Actor::Backend { user: None };
    world.apply::<Chat>(&ChatCommand { actor, action: ChatAction::Expire { rows: 100 } });

    assert_eq!(world.pass(5), ["alert Message unread"]);
}

#[test]
fn who_has_read_or_is_connected_gets_no_push_and_costs_no_claim() {
    let mut world = World::new();
    world.pass(20);
    world.commands = 0;
    world.send("ada", PRIVATE, "read");
    world.read_all("bob", PRIVATE);
    connect(&mut world, "phone", Duration::MAX);
    world.send("ada", PRIVATE, "seen");
    assert_eq!(world.pass(60), NONE);
    assert!(world.commands <= 2, "only the settled time moves, and then the log rests");
}

#[test]
fn a_user_at_another_device_is_told_only_if_the_message_stays_unread() {
    let mut world = World::new();
    connect(&mut world, "laptop", Duration::from_secs(5));
    world.send("ada", PRIVATE, "read in time");
    assert_eq!(world.pass(25), NONE);
    world.read_all("bob", PRIVATE);
    assert_eq!(world.pass(10), NONE);
    world.send("ada", PRIVATE, "overlooked");
    assert_eq!(world.pass(25), NONE);
    assert_eq!(world.pass(10), ["alert Message overlooked"]);
}

#[test]
fn the_senders_options_suppress_silence_or_shorten_a_push() {
    let (mut world, usual) = (World::new(), MessageOptions::default);
    world.send_with("ada", PRIVATE, "a", MessageOptions { no_push: true, ..usual() });
    world.send_with("ada", PRIVATE, "b", MessageOptions { no_unread: true, ..usual() });
    assert_eq!(world.pass(5), NONE);
    let ttl = Some(Duration::from_mins(1));
    world.send_with(
        "ada",
        PRIVATE,
        "c",
        MessageOptions { priority: Priority::Low, ttl, ..usual() },
    );
    assert_eq!(world.pass(5), ["replace Message c"]);
    assert_eq!(world.accepted[0].ttl, Duration::from_secs(58));
}

#[test]
fn a_group_sounds_once_and_is_updated_silently_every_five_minutes_until_it_is_read() {
    let mut world = with_group(GroupKind::Private);
    world.send("ada", TEAM, "one");
    assert_eq!(world.pass(5), ["alert Message one"]);
    world.send("ada", TEAM, "two");
    assert_eq!(world.pass(280), NONE);
    assert_eq!(world.pass(600), ["replace Message two"]);
    world.read_all("bob", TEAM);
    assert_eq!(world.pass(5), ["withdraw"]);
    world.send("ada", TEAM, "three");
    assert_eq!(world.pass(5), ["alert Message three"]);
}

#[test]
fn only_mentions_by_name_and_replies_break_through_a_mute_unless_the_user_says_no() {
    let mut world = with_group(GroupKind::Private);
    world.send("bob", TEAM, "a question");
    let reply_to =
        state_chat::ChatRows(&world.rows).head(&TEAM.parse().unwrap()).map(|head| head.head);
    mute(&mut world, TEAM);
    let mentions = Mentions { all: true, ..Mentions::default() };
    world.send_with("ada", TEAM, "all", MessageOptions { mentions, ..MessageOptions::default() });
    assert_eq!(world.pass(5), NONE);
    world.send_with("ada", TEAM, "named", mentioning("bob"));
    world.send("ada", TEAM, "chatter");
    assert_eq!(world.pass(5), ["alert Mention named"]);
    assert_eq!(world.accepted[0].badge, Some(0));
    world.send_with(
        "ada",
        TEAM,
        "answer",
        MessageOptions { reply_to, ..MessageOptions::default() },
    );
    assert_eq!(world.pass(5), ["alert Mention answer"]);
    world.set("bob", SettingsChange { mentions_when_muted: Some(false), ..Default::default() });
    world.send_with("ada", TEAM, "named", mentioning("bob"));
    assert_eq!(world.pass(5), NONE);
}

#[test]
fn a_mention_shows_the_name_in_place_of_the_id() {
    let mut world = with_group(GroupKind::Private);
    let change = ProfileChange { name: Some("Bob B".into()), ..ProfileChange::default() };
    let action = AccountAction::UpdateProfile(change.into());
    world.act("bob", ChatAction::Account { user: user("bob"), action });

    world.send_with("ada", TEAM, "@bob, not @bobby or a@bob: _@bob_.", mentioning("bob"));
    assert_eq!(world.pass(5), ["alert Mention @Bob B, not @bobby or a@bob: _@Bob B_."]);
}

#[test]
fn the_channels_of_a_muted_community_push_only_mentions_and_leave_the_badge() {
    let mut world = with_group(GroupKind::Community);
    // With so many conversations, the user's counts are kept between pushes.
    for number in 0..16 {
        let channel = command::NewChannel {
            key: ClientKey::default(),
            community: "team".parse().unwrap(),
            info: state_chat::model::group::GroupInfo::default(),
            is_private: false,
            members: [].into(),
        };
        let action = GroupAction::CreateChannel(Box::new(channel));
        world
            .act("ada", ChatAction::Group { group: format!("c{number}").parse().unwrap(), action });
    }
    world.send("ada", "g:c0", "before");
    assert_eq!(world.pass(5), ["alert Message before"]);
    assert_eq!(world.accepted[0].action.alert().unwrap().community, "team");

    mute(&mut world, TEAM);
    world.pass(60);
    world.send("ada", "g:c1", "chatter");
    assert_eq!(world.pass(5), NONE);
    world.send_with("ada", "g:c1", "named", mentioning("bob"));
    assert_eq!(world.pass(5), ["alert Mention named"]);
    assert_eq!(world.accepted[0].badge, Some(0));
}

#[test]
fn a_muted_or_blocked_person_does_not_get_through_by_a_mention() {
    let mut world = with_group(GroupKind::Private);
    world.send("bob", PRIVATE, "hello");
    [TEAM, PRIVATE].iter().for_each(|conversation| mute(&mut world, conversation));
    world.send_with("ada", PRIVATE, "you", mentioning("bob"));
    world.act("bob", ChatAction::Relation { peer: user("ada"), action: RelationAction::Block });
    world.send_with("ada", TEAM, "you", mentioning("bob"));
    assert_eq!(world.pass(5), NONE);
}

#[test]
fn nothing_of_a_blocked_person_is_pushed_not_even_what_waited() {
    let mut world = with_group(GroupKind::Private);
    world.send("ada", PRIVATE, "before");
    world.act("bob", ChatAction::Relation { peer: user("ada"), action: RelationAction::Block });
    world.send("ada", TEAM, "chatter");
    world.send_with("ada", TEAM, "you", mentioning("bob"));
    assert_eq!(world.pass(5), NONE);
}

#[test]
fn messages_of_blocked_people_do_not_hide_the_one_before_them() {
    let mut world = World::new();
    world.enroll("friend");
    world.enroll("pest");
    world.create_group(GroupKind::Private, &["bob".into(), "friend".into(), "pest".into()]);
    assert_eq!(world.pass(5), NONE);

    world.send("friend", TEAM, "hello");
    for name in ["ada", "pest"] {
        world.act("bob", ChatAction::Relation { peer: user(name), action: RelationAction::Block });
        world.send(name, TEAM, "insult");
    }
    assert_eq!(world.pass(5), ["alert Message hello"]);
}

#[test]
fn replies_and_mentions_of_blocked_people_do_not_hide_the_one_before_them() {
    let thread = Some(Sequence(1));
    let mentions = Mentions { all: true, ..Mentions::default() };
    for (options, expected) in [
        (MessageOptions { thread, ..MessageOptions::default() }, "alert Message hello"),
        (MessageOptions { mentions, ..MessageOptions::default() }, "alert Message hello"),
        (MessageOptions { thread, ..mentioning("bob") }, "alert Mention hello"),
        (mentioning("bob"), "alert Mention hello"),
    ] {
        let mut world = World::new();
        world.enroll("pest");
        world.create_group(GroupKind::Meeting, &["bob".into(), "pest".into()]);
        let action = GroupAction::SetRole { user: user("pest"), role: Role::Admin };
        world.act("ada", ChatAction::Group { group: "team".parse().unwrap(), action });
        let action = RelationAction::Block;
        world.act("bob", ChatAction::Relation { peer: user("pest"), action });
        world.send("bob", TEAM, "root");
        assert_eq!(world.pass(5), NONE);

        world.send_with("ada", TEAM, "hello", options.clone());
        world.send_with("pest", TEAM, "insult", options);
        assert_eq!(world.pass(5), [expected]);
    }
}

#[test]
fn a_meeting_pushes_only_to_who_is_mentioned() {
    let mut world = with_group(GroupKind::Meeting);
    world.send("ada", TEAM, "chatter");
    assert_eq!(world.pass(5), NONE);
    world.send_with("ada", TEAM, "you", mentioning("bob"));
    assert_eq!(world.pass(5), ["alert Mention you"]);
}

#[test]
fn a_friend_request_is_pushed_and_withdrawn_and_an_invitation_is_pushed() {
    let mut world = World::new();
    let (message, source, remark) = ("it is me".into(), String::new(), String::new());
    let relation = |action| ChatAction::Relation { peer: user("bob"), action };
    world.act("ada", relation(RelationAction::Request { message, source, remark }));
    assert_eq!(world.pass(5), ["alert FriendRequest it is me"]);
    world.act("ada", relation(RelationAction::Cancel));
    assert_eq!(world.pass(5), ["withdraw"]);
    world.create_group(GroupKind::Private, &[]);
    let action = GroupAction::Invite { users: [user("bob")].into() };
    world.act("ada", ChatAction::Group { group: "team".parse().unwrap(), action });
    assert_eq!(world.pass(5), ["alert Invitation"]);
    world.send("ada", TEAM, "welcome");
    assert_eq!(world.pass(5), ["alert Message welcome"]);
}

#[test]
fn a_recall_replaces_the_notification_that_shows_the_message_and_a_deletion_removes_it() {
    let mut world = World::new();
    let withdraw = |world: &mut World, seq, how| {
        let (conversation, action) = (PRIVATE.parse().unwrap(), MessageAction::Withdraw { how });
        world.act("ada", ChatAction::Message { conversation, seq: Sequence(seq), action });
        world.pass(5)
    };
    world.send("ada", PRIVATE, "one");
    world.send("ada", PRIVATE, "two");
    world.pass(5);
    assert_eq!(withdraw(&mut world, 1, RemovalReason::Recalled), ["replace Message two"]);
    assert_eq!(withdraw(&mut world, 2, RemovalReason::Recalled), ["replace Recalled"]);
    world.send("ada", PRIVATE, "three");
    world.pass(5);
    assert_eq!(withdraw(&mut world, 3, RemovalReason::Deleted), ["withdraw"]);
    assert_eq!(world.accepted[0].badge, Some(0));
}

#[test]
fn a_recall_while_the_push_is_under_way_leaves_the_earlier_message_to_be_pushed() {
    let mut world = World::new();
    world.send("ada", PRIVATE, "one");
    world.send("ada", PRIVATE, "two");
    world.after_claim = Some(|world| {
        let action = MessageAction::Withdraw { how: RemovalReason::Recalled };
        let (conversation, seq) = (PRIVATE.parse().unwrap(), Sequence(2));
        world.act("ada", ChatAction::Message { conversation, seq, action });
    });
    assert_eq!(world.pass(5), ["alert Message one"]);
}

#[test]
fn an_iphone_is_woken_for_two_withdrawals_an_hour_and_a_browser_for_none() {
    for (kind, withdrawals) in
        [(Kind::Apns, &["withdraw", "withdraw", "badge"][..]), (Kind::WebPush, &[])]
    {
        let (mut world, mut told) = (with_group(GroupKind::Private), Vec::new());
        world.register("bob", "phone", kind);
        let mut collapse = String::new();
        for _ in 0..3 {
            world.send("ada", PRIVATE, "hello");
            world.pass(5);
            collapse.clone_from(&world.accepted[0].collapse);
            world.read_all("bob", PRIVATE);
            told.extend(world.pass(5));
        }
        assert_eq!(told, withdrawals);
        world.send("ada", TEAM, "elsewhere");
        world.pass(5);
        assert_eq!(world.accepted[0].closed, [collapse]);
    }
}

#[test]
fn a_busy_large_group_costs_one_push_a_device_and_few_commands_and_mentions_do_not_wait() {
    let mut world = World::new();
    let members: Vec<String> = (0..4_000).map(|number| format!("m{number}")).collect();
    members.iter().for_each(|name| world.enroll(name));
    world.create_group(GroupKind::Community, &members);
    members.iter().step_by(20).for_each(|name| world.register(name, "phone", Kind::Fcm));
    world.pass(5);
    world.commands = 0;
    let mut pushes = 0;
    for _ in 0..10 {
        (0..20).for_each(|_| world.send("ada", TEAM, "chatter"));
        pushes += world.pass(1).len();
    }
    assert_eq!(pushes, 200);
    assert!(world.commands <= 6, "{} commands", world.commands);
    world.pass(1);
    let groups = vec![(crate::push::model::PushWork::Round(TEAM.parse().unwrap()), 100_000)];
    world.holder.admit(crate::push::plan::Plan { groups, ..Default::default() }, world.now);
    world.send_with("ada", TEAM, "you", mentioning("m20"));
    assert_eq!(world.pass(3), ["alert Mention you"]);
}
