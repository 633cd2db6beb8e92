//! Tests of imports.

use alloc::{boxed::Box, collections::BTreeSet, string::String, vec, vec::Vec};

use proto::{
    im::{
        ConversationId, Credential, NewMember, Reject, Role,
        account::{ContactRules, NewAccount, Profile},
        id::{ClientKey, Sequence},
    },
    time::LogTime,
};
use proto_chat as pb;

use super::make::{BACKEND, START, World, between, by, group, key, of_group, text, user, users};
use crate::{
    ChatRows,
    model::{
        ChatAction, ChatEvent, ChatReply, Content, GroupKind, MessageOptions, QueryKind, Response,
        command::{
            AccountAction, GroupAction, GroupChange, ImportedMessage, NewFriendship, NewGroup,
            OldGroup,
        },
        event::ImportResult::{self, Created, Exists, Refused},
        group::GroupInfo,
        limit::IMPORT_MAX,
        message::Mentions,
        query::{PageOf, Search, SearchCursor},
    },
};

/// A year before the world began.
const LONG_AGO: LogTime = LogTime(START.0 - 31_536_000_000);

fn bring(world: &mut World, action: ChatAction) -> Vec<ImportResult> {
    match world.act(BACKEND, action).unwrap() {
        ChatReply::Imported(outcomes) => outcomes,
        reply => panic!("{reply:?}"),
    }
}

/// A message that got, or had, this sequence number.
const fn placed(seq: u64, known: bool) -> ImportResult {
    ImportResult::Placed { seq: Sequence(seq), known }
}

fn friends(one: &str, other: &str) -> NewFriendship {
    NewFriendship {
        user: user(one),
        peer: user(other),
        remark: "the other".into(),
        peer_remark: "the one".into(),
        source: "old system".into(),
        since: LONG_AGO,
    }
}

fn old(sender: &str, number: u8, after_ms: u64, words: &str) -> ImportedMessage {
    ImportedMessage {
        sender: user(sender),
        key: key(number),
        at: LogTime(LONG_AGO.0 + after_ms),
        content: text(words),
        options: MessageOptions::default(),
    }
}

fn old_group(
    id: &str,
    owner: &str,
    kind: GroupKind,
    members: BTreeSet<proto::im::UserId>,
) -> OldGroup {
    let info = GroupInfo { name: "from elsewhere".into(), ..GroupInfo::default() };
    let new = NewGroup { key: key(0), kind, info, rules: None, members };
    OldGroup { group: group(id), owner: user(owner), new, created_at: LONG_AGO }
}

fn messages(conversation: &ConversationId, messages: Vec<ImportedMessage>) -> ChatAction {
    ChatAction::ImportMessages { conversation: conversation.clone(), messages }
}

fn member(id: &str, role: Role) -> NewMember {
    NewMember {
        user: user(id),
        role,
        card: String::new(),
        joined_at: LONG_AGO,
        muted_until: LogTime(0),
    }
}

#[test]
fn friends_come_with_their_remarks_and_since_when() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    let rows = vec![
        friends("ada", "bob"),
        friends("bob", "ada"),
        friends("ada", "ada"),
        friends("ada", "nobody"),
    ];
    let outcomes = bring(&mut world, ChatAction::ImportFriends { friends: rows });
    let unknown = Reject::AccountNotFound { user: user("nobody") };
    assert_eq!(outcomes, [Created, Exists, Refused(Reject::Oneself), Refused(unknown)]);
    for (one, other, remark) in [("ada", "bob", "the other"), ("bob", "ada", "the one")] {
        let ask = QueryKind::Relation { user: user(one), peer: user(other) };
        let Ok(Response::Relation(relation)) = world.respond(None, ask) else {
            panic!("no relation")
        };
        let friend = relation.friend.unwrap();
        assert_eq!((friend.since, friend.remark.as_str()), (LONG_AGO.0, remark));
    }
}

#[test]
fn only_back_ends_import() {
    let mut world = World::of(["ada", "bob"]);
    let friends = ChatAction::ImportFriends { friends: vec![friends("ada", "bob")] };
    let said = messages(&between("ada", "bob"), vec![old("bob", 1, 0, "I owe you")]);
    let groups = ChatAction::ImportGroups { groups: vec![] };
    for action in [friends, said, groups] {
        assert_eq!(world.act(by("ada"), action), Err(Reject::NotPermitted));
    }
    world
        .act(
            BACKEND,
            ChatAction::ImportGroups {
                groups: vec![old_group("club", "ada", GroupKind::Public, users([]))],
            },
        )
        .unwrap();
    let members = GroupAction::Import { members: vec![member("bob", Role::Admin)] };
    assert_eq!(world.on_group("ada", "club", members), Err(Reject::NotPermitted));
}

#[test]
fn messages_keep_their_time_and_sender_and_nobody_is_told() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    let rows = vec![old("ada", 1, 0, "once"), old("bob", 2, 5, "upon"), old("ada", 1, 9, "again")];
    let outcomes = bring(&mut world, messages(&talk, rows.clone()));
    assert_eq!(outcomes, [placed(1, false), placed(2, false), placed(1, true)]);
    assert!(!world.events.iter().any(|event| matches!(event, ChatEvent::Message { .. })));
    let history = world.history(Some("bob"), &talk);
    let reported: Vec<_> = history.iter().map(|m| (m.seq.0, m.at.0 - LONG_AGO.0)).collect();
    assert_eq!(reported, [(1, 0), (2, 5)]);
    assert_eq!(history[1].sender, Some(user("bob")));
    assert_eq!((world.unread("ada", &talk), world.unread("bob", &talk)), (0, 0));
    // Again is harmless, and what is said from then on counts as ever.
    let outcomes = bring(&mut world, messages(&talk, rows));
    assert_eq!(outcomes, [placed(1, true), placed(2, true), placed(1, true)]);
    assert_eq!(world.say("ada", &talk, "a time"), Ok(Sequence(3)));
    assert_eq!(world.unread("bob", &talk), 1);
}

#[test]
fn a_row_that_cannot_be_is_refused_and_the_others_are_not() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    let talk = between("ada", "bob");
    let empty =
        ImportedMessage { content: Content::Text { text: String::new() }, ..old("ada", 3, 6, "") };
    let rows = vec![
        old("ada", 1, 5, "late"),
        old("bob", 2, 4, "early"),
        empty,
        old("cyd", 4, 7, "not mine"),
        old("bob", 5, 8, "last"),
    ];
    let outcomes = bring(&mut world, messages(&talk, rows));
    assert_eq!(outcomes[1], Refused(Reject::OutOfOrder));
    assert!(matches!(outcomes[2], Refused(Reject::Length { .. })));
    assert_eq!(outcomes[3], Refused(Reject::NotMember { user: user("cyd") }));
    assert_eq!((&outcomes[0], &outcomes[4]), (&placed(1, false), &placed(2, false)));
    world.say("ada", &talk, "now").unwrap();
    assert_eq!(
        bring(&mut world, messages(&talk, vec![old("bob", 6, 9, "then")])),
        [Refused(Reject::OutOfOrder)]
    );
}

#[test]
fn what_is_imported_lies_behind_and_not_ahead() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    let ahead = ImportedMessage {
        at: LogTime(START.0 * 2),
        options: MessageOptions {
            ttl: Some(core::time::Duration::from_secs(1)),
            mentions: Mentions { all: true, users: users(["bob"]) },
            ..MessageOptions::default()
        },
        ..old("ada", 1, 0, "to come")
    };
    assert_eq!(bring(&mut world, messages(&talk, vec![ahead])), [placed(1, false)]);
    assert_eq!(world.message(&talk, 1).at, START);
    world.later(100_000);
    world.keep_house();
    assert_eq!(world.history(None, &talk).len(), 1);
    assert_eq!(
        world.respond(None, QueryKind::Mentions(user("bob"), talk)),
        Ok(Response::Sequences(pb::Sequences::default()))
    );
}

#[test]
fn imported_messages_that_are_too_old_are_trimmed_like_others() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    let settings = proto::im::Settings {
        retention: Some(core::time::Duration::from_hours(24)),
        ..proto::im::Settings::default()
    };
    world.act(BACKEND, ChatAction::Configure(settings)).unwrap();
    let talk = between("ada", "bob");
    world.say("ada", &talk, "new").unwrap();
    let old_talk = between("ada", "cyd");
    bring(&mut world, messages(&old_talk, vec![old("ada", 1, 0, "old")]));
    world.keep_house();
    assert_eq!(world.history(None, &old_talk).len(), 0);
    assert_eq!(world.history(None, &talk).len(), 1);
}

#[test]
fn groups_come_with_owner_members_roles_and_time_and_say_nothing() {
    for kind in [GroupKind::Private, GroupKind::Public, GroupKind::Meeting, GroupKind::Community] {
        let mut world = World::of(["ada", "bob", "cyd", "dan"]);
        let club = old_group("club", "ada", kind, users(["bob"]));
        let rows = vec![club.clone(), club, old_group("other", "nobody", kind, users([]))];
        let outcomes = bring(&mut world, ChatAction::ImportGroups { groups: rows });
        let unknown = Reject::AccountNotFound { user: user("nobody") };
        assert_eq!(outcomes, [Created, Exists, Refused(unknown)], "{kind:?}");
        let rows = vec![
            member("bob", Role::Member),
            member("cyd", Role::Admin),
            member("dan", Role::Owner),
        ];
        let action = ChatAction::Group {
            group: group("club"),
            action: GroupAction::Import { members: rows },
        };
        let outcomes = bring(&mut world, action);
        assert_eq!(outcomes, [Exists, Created, Refused(Reject::NotPermitted)], "{kind:?}");
        let talk = of_group("club");
        assert_eq!(world.history(None, &talk).len(), 0, "{kind:?}: something was said");
        assert_eq!(ChatRows(&world.rows).member(&talk, &user("bob")).unwrap().joined_at, LONG_AGO);
        let said = messages(&talk, vec![old("ada", 1, 0, "hello"), old("dan", 2, 1, "left since")]);
        assert_eq!(bring(&mut world, said), [placed(1, false), placed(2, false)]);
        assert_eq!(world.history(Some("bob"), &talk).len(), 2);
        assert_eq!(world.unread("bob", &talk), 0);
        let rename = GroupChange { name: Some("renamed".into()), ..GroupChange::default() };
        world.on_group("ada", "club", GroupAction::Update(Box::new(rename))).unwrap();
    }
}

#[test]
fn a_group_says_whom_it_was_made_without() {
    let mut world = World::of(["ada", "bob"]);
    let club = old_group("club", "ada", GroupKind::Public, users(["ada", "bob", "late"]));
    let outcomes = bring(&mut world, ChatAction::ImportGroups { groups: vec![club] });
    let unknown = Reject::AccountNotFound { user: user("late") };
    assert_eq!(outcomes, [ImportResult::Without { failed: vec![(user("late"), unknown)] }]);
    let owner = ChatRows(&world.rows).member(&of_group("club"), &user("ada")).unwrap();
    assert_eq!((owner.joined_at, owner.role), (LONG_AGO, Role::Owner));
}

#[test]
fn an_id_that_is_gone_is_refused_and_does_not_pass_for_what_was_there() {
    let mut world = World::of(["ada", "bob"]);
    let club = || old_group("club", "ada", GroupKind::Public, users([]));
    bring(&mut world, ChatAction::ImportGroups { groups: vec![club()] });
    world.on_group("ada", "club", GroupAction::Dismiss).unwrap();
    let outcomes = bring(&mut world, ChatAction::ImportGroups { groups: vec![club()] });
    assert_eq!(outcomes, [Refused(Reject::GroupExists { group: group("club") })]);
    world.account("bob", AccountAction::Delete).unwrap();
    let rows = ["ada", "bob"].map(|id| NewAccount {
        user: user(id),
        credential: Credential::External,
        profile: Profile::default(),
        rules: ContactRules::default(),
    });
    let outcomes = bring(&mut world, ChatAction::ImportAccounts { accounts: rows.into() });
    assert_eq!(outcomes, [Exists, Refused(Reject::AccountExists { user: user("bob") })]);
}

#[test]
fn conversations_stand_in_the_order_in_which_they_were_used() {
    let mut world = World::of(["ada", "bob", "cyd", "dan"]);
    let talks = [("bob", 9), ("dan", 30), ("cyd", 20)];
    for (number, (peer, after_ms)) in (1..).zip(talks) {
        let said = vec![old(peer, number, after_ms, "hello")];
        bring(&mut world, messages(&between("ada", peer), said));
    }
    bring(
        &mut world,
        ChatAction::ImportGroups {
            groups: vec![old_group("club", "ada", GroupKind::Public, users([]))],
        },
    );
    let page = PageOf { after: None, limit: 10 };
    let Ok(Response::Conversations(list)) =
        world.respond(Some("ada"), QueryKind::Conversations(user("ada"), page))
    else {
        panic!("no list");
    };
    let order: Vec<ConversationId> =
        list.conversations.iter().map(|one| one.id.parse().unwrap()).collect();
    let expected = ["dan", "cyd", "bob"].map(|peer| between("ada", peer));
    assert_eq!(order, [&expected[..], &[of_group("club")]].concat());
    // Both had read it where it was.
    let view = world.view("ada", &between("ada", "bob"));
    assert_eq!((view.peer_read, view.unread), (1, 0));
}

#[test]
fn a_conversation_does_not_open_by_what_was_refused() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    let outcomes = bring(&mut world, messages(&talk, vec![old("ada", 1, 0, "")]));
    assert!(matches!(outcomes[..], [Refused(Reject::Length { .. })]));
    let ask = QueryKind::Conversation(user("ada"), talk);
    assert_eq!(world.ask(Some("ada"), ask), Err(Reject::ConversationNotFound));
}

#[test]
fn one_command_brings_a_bounded_number() {
    let mut world = World::of(["ada"]);
    let many: Vec<_> = (0..=IMPORT_MAX).map(|n| old("ada", 1, n as u64, "x")).collect();
    let too_many = messages(&between("ada", "bob"), many);
    assert!(matches!(world.act(BACKEND, too_many), Err(Reject::Length { .. })));
    let crowd: BTreeSet<_> = (0..IMPORT_MAX).map(|n| user(&alloc::format!("u{n}"))).collect();
    let groups = vec![old_group("club", "ada", GroupKind::Community, crowd)];
    assert!(matches!(
        world.act(BACKEND, ChatAction::ImportGroups { groups }),
        Err(Reject::Length { .. })
    ));
}

fn search(
    world: &World,
    id: &str,
    words: &str,
    conversation: Option<&ConversationId>,
) -> Vec<(String, u64)> {
    let mut all = Vec::new();
    let mut after = None;
    loop {
        let ask = Search {
            user: user(id),
            words: words.into(),
            conversation: conversation.cloned(),
            community: None,
            sender: None,
            after,
            limit: 2,
        };
        let answer = world.respond(Some(id), QueryKind::Search(Box::new(ask)));
        let Ok(Response::Found(found)) = answer else { panic!("{answer:?}") };
        assert!(found.messages.len() <= 2);
        all.extend(
            found.messages.into_iter().map(|one| (one.conversation, one.message.unwrap().seq)),
        );
        after = found.next.parse().ok();
        if after.is_none() {
            return all;
        }
    }
}

#[test]
fn users_find_words_in_what_they_may_see_and_nothing_else() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    let (talk, other) = (between("ada", "bob"), between("bob", "cyd"));
    for words in ["The Red house", "a red car", "blue", "RED again", "tired readers"] {
        world.say("ada", &talk, words).unwrap();
    }
    world.say("cyd", &other, "red, but not for Ada").unwrap();
    let reported =
        |found: Vec<(String, u64)>| found.into_iter().map(|(_, seq)| seq).collect::<Vec<_>>();
    assert_eq!(reported(search(&world, "ada", "red", None)), [5, 4, 2, 1]);
    assert_eq!(reported(search(&world, "ada", " Red  HOUSE ", Some(&talk))), [1]);
    assert_eq!(search(&world, "bob", "red", None).len(), 5);
    assert_eq!(search(&world, "cyd", "red", None).len(), 1);
    let hide =
        crate::model::command::ConversationAction::HideMessages { seqs: [Sequence(4)].into() };
    world.on_conversation("ada", &talk, hide).unwrap();
    assert_eq!(reported(search(&world, "ada", "red", None)), [5, 2, 1]);
    assert_eq!(reported(search(&world, "bob", "red", Some(&talk))), [5, 4, 2, 1]);
    let ask = |user_id: &str, words: &str| Search {
        user: user(user_id),
        words: words.into(),
        conversation: Some(other.clone()),
        community: None,
        sender: None,
        after: None,
        limit: 10,
    };
    let foreign = world.ask(Some("ada"), QueryKind::Search(Box::new(ask("ada", "red"))));
    assert_eq!(foreign, Err(Reject::ConversationNotFound));
    let spied = world.ask(Some("ada"), QueryKind::Search(Box::new(ask("bob", "red"))));
    assert_eq!(spied, Err(Reject::NotPermitted));
    let nothing = world.ask(Some("bob"), QueryKind::Search(Box::new(ask("bob", "  "))));
    assert!(matches!(nothing, Err(Reject::Length { .. })));
}

#[test]
fn words_are_compared_as_users_see_them() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    let said = [
        "Jose\u{301} kommt",
        "Andr\u{e9} geht",
        "\u{1112}\u{1161}\u{11ab}\u{1100}\u{116e}\u{11a8}",
        "\u{130}stanbul",
        "\u{39f}\u{394}\u{3a5}\u{3a3}\u{3a3}\u{395}\u{3a5}\u{3a3}",
        "Stra\u{df}e",
        "\u{ff21}\u{ff22}",
        "Schiff\u{ad}fahrt",
    ];
    for words in said {
        world.say("ada", &talk, words).unwrap();
    }
    for (words, seq) in [
        ("JOS\u{c9}", 1),
        ("jose", 1),
        ("andre\u{301}", 2),
        ("\u{d55c}\u{ad6d}", 3),
        ("istanbul", 4),
        ("\u{130}STANBUL", 4),
        ("\u{39f}\u{394}\u{3a5}\u{3a3}", 5),
        ("STRASSE", 6),
        ("STRA\u{1e9e}E", 6),
        ("ab", 7),
        ("schifffahrt", 8),
    ] {
        let found = search(&world, "bob", words, Some(&talk));
        assert!(found.iter().any(|(_, found)| *found == seq), "{words}: {found:?}");
    }
    // An accent in the query must match.
    assert_eq!(search(&world, "bob", "stra\u{df}\u{e9}", Some(&talk)), []);
}

#[test]
fn a_search_looks_at_a_bounded_number_and_goes_on() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    let limit = crate::model::limit::SEARCH_ROWS_MAX;
    let mut number = 0_u64;
    while number <= limit as u64 {
        let rows = (0..IMPORT_MAX as u64).map(|n| ImportedMessage {
            key: ClientKey(u128::from(number + n + 1).to_be_bytes()),
            ..old("ada", 0, number + n, if number + n == 0 { "needle" } else { "hay" })
        });
        // Not by `run`, whose look at all rows after each command is not what this is about.
        let action = messages(&talk, rows.collect());
        let command = crate::model::ChatCommand { actor: BACKEND, action };
        let mut batch = proto::store::Batch::new();
        crate::apply(&world.rows, world.at, &command, &mut batch).unwrap();
        world.rows.write(batch);
        number += IMPORT_MAX as u64;
    }
    let ask = |after| Search {
        user: user("bob"),
        words: "needle".into(),
        conversation: None,
        community: None,
        sender: None,
        after,
        limit: 10,
    };
    let Ok(Response::Found(first)) =
        world.respond(Some("bob"), QueryKind::Search(Box::new(ask(None))))
    else {
        panic!("nothing");
    };
    assert!(first.messages.is_empty());
    let next: SearchCursor = first.next.parse().unwrap();
    assert!(next.before.0 > 1 && next.before.0 < number);
    let Ok(Response::Found(second)) =
        world.respond(Some("bob"), QueryKind::Search(Box::new(ask(Some(next)))))
    else {
        panic!("nothing");
    };
    assert_eq!(second.messages.len(), 1);
    assert_eq!(second.next, "");
}
