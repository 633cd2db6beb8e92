//! Finding the members of large communities, and what their size costs.

use alloc::{boxed::Box, format, string::String, vec::Vec};
use core::cell::Cell;

use proto::{
    im::{
        Credential, Profile, Reject,
        account::{ContactRules, NewAccount},
    },
    level::Level,
    store::{Batch, Direction, Memory, ScanControl, View},
};

use super::{
    channels::{by_backend, new_channel, old_member, run},
    make::{BACKEND, World, by, group, new_group, of_group, user, users},
};
use crate::{
    check_invariants,
    member_index::UNINDEXED_MAX,
    model::{
        Answer, ChatAction, ChatCommand, ChatReply, GroupKind, Query, QueryKind, Response,
        command::{AccountAction, GroupAction, ProfileChange, RelationAction},
        limit::{COMMUNITY_MEMBERS_MAX, IMPORT_MAX},
        query::PageOf,
    },
};

/// Enough members for an index.
const LARGE: usize = UNINDEXED_MAX as usize + 50;

/// Counts the rows that are read.
struct CountedRows<'a> {
    rows: &'a Memory,
    reads: Cell<usize>,
}

impl View for CountedRows<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.reads.update(|reads| reads + 1);
        self.rows.get(key)
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        self.rows.scan(from, to, direction, &mut |key, row| {
            self.reads.update(|reads| reads + 1);
            visit(key, row)
        });
    }
}

/// Ada's `town`, with `count` members: she, Zed, whose id is the last, and `u2`, `u3` and so on,
/// who are called `Member 2`, `Member 3` and so on.
fn town(count: usize, level: Level) -> World {
    let mut world = World::of(["ada", "eve", "zed"]);
    world.level = level;
    rename(&mut world, "zed", "Zelda Mem Member");
    world.on_group("ada", "town", new_group(GroupKind::Community, users(["zed"]))).unwrap();

    let account = |number: &usize| NewAccount {
        user: user(&format!("u{number}")),
        credential: Credential::External,
        profile: Profile { name: format!("Member {number}"), ..Profile::default() },
        rules: ContactRules::default(),
    };
    for numbers in (2..count).collect::<Vec<_>>().chunks(IMPORT_MAX) {
        let accounts: Vec<NewAccount> = numbers.iter().map(account).collect();
        let members = accounts.iter().map(|new| old_member(new.user.as_str())).collect();
        let action = ChatAction::ImportAccounts { accounts };
        run(&mut world, &ChatCommand { actor: BACKEND, action });
        run(&mut world, &by_backend("town", GroupAction::Import { members }));
    }
    keep_house(&mut world);
    world
}

fn keep_house(world: &mut World) {
    let expire = ChatCommand { actor: BACKEND, action: ChatAction::Expire { rows: 1_000 } };
    while run(world, &expire) != (ChatReply::Expired { rows: 0 }) {}
}

fn rename(world: &mut World, id: &str, name: &str) {
    let change = ProfileChange { name: Some(name.into()), ..ProfileChange::default() };
    world.account(id, AccountAction::UpdateProfile(Box::new(change))).unwrap();
}

/// The members that Ada finds on all pages, and how many rows that reads.
fn find(world: &World, id: &str, words: &str) -> (Vec<String>, usize) {
    let rows = CountedRows { rows: &world.rows, reads: Cell::new(0) };
    let mut page = PageOf { after: None, limit: 20 };
    let mut found = Vec::new();
    loop {
        let kind = QueryKind::FindMembers { group: group(id), words: words.into(), page };
        let answer = crate::query(&rows, world.at, &Query { viewer: Some(user("ada")), kind });
        let Ok(Answer::Response(Response::Members(matches))) = answer else { panic!("{answer:?}") };
        found.extend(matches.members.into_iter().map(|member| member.user));
        if matches.next.is_empty() {
            return (found, rows.reads.get());
        }
        page = PageOf { after: Some(matches.next.parse().unwrap()), limit: 20 };
    }
}

#[test]
fn members_are_found_once_each_by_name_card_and_id_with_and_without_an_index() {
    for count in [60, LARGE] {
        let mut world = town(count, Level::MAX);
        for (id, members) in [("news", None), ("back", Some(users(["zed"])))] {
            run(&mut world, &by_backend(id, new_channel("town", members)));
        }
        keep_house(&mut world);

        for id in ["town", "news"] {
            let (mut found, _) = find(&world, id, "mem");
            assert_eq!(found.len(), count - 1);
            found.sort();
            found.dedup();
            assert_eq!(found.len(), count - 1);
            assert_eq!(find(&world, id, "member ZEL").0, ["zed"]);
            assert_eq!(find(&world, id, "u59").0, ["u59"]);
        }
        assert_eq!(find(&world, "back", "mem").0, ["zed"]);

        rename(&mut world, "zed", "Yvonne");
        let card = Some("Chair".into());
        let named = GroupAction::UpdateMember { user: user("u7"), card, custom: [].into() };
        world.on_group("u7", "town", named).unwrap();
        let found = ["zel", "yv", "chair"].map(|words| find(&world, "news", words).0.join(" "));
        assert_eq!(found, ["", "zed", "u7"]);

        world.on_group("zed", "town", GroupAction::Leave).unwrap();
        assert!(find(&world, "town", "yv").0.is_empty());
        let page = PageOf { after: None, limit: 1 };
        let kind = QueryKind::FindMembers { group: group("town"), words: "u".into(), page };
        assert_eq!(world.ask(Some("zed"), kind), Err(Reject::NotMember { user: user("zed") }));

        world.on_group("ada", "town", GroupAction::Dismiss).unwrap();
        keep_house(&mut world);
        assert_eq!(check_invariants(&world.rows), Ok(()));
    }
}

#[test]
fn members_of_an_earlier_level_are_found_at_once_and_indexed_after_the_next_message() {
    let mut world = town(LARGE, Level::RELEASE_0_4);
    run(&mut world, &by_backend("news", new_channel("town", None)));
    keep_house(&mut world);

    world.level = Level::MAX;
    let (found, reads) = find(&world, "town", "zelda");
    assert!(found == ["zed"] && reads > LARGE, "{found:?} {reads}");

    world.say("ada", &of_group("news"), "hello").unwrap();
    assert_eq!(find(&world, "town", "zelda").0, ["zed"]);
    keep_house(&mut world);
    let (found, reads) = find(&world, "town", "zelda");
    assert!(found == ["zed"] && reads < 10, "{found:?} {reads}");
    assert_eq!(check_invariants(&world.rows), Ok(()));
}

#[test]
fn a_new_name_reaches_more_indexes_than_one_command_updates() {
    let mut world = town(LARGE, Level::MAX);
    let ids: Vec<String> = (0..21).map(|number| format!("g{number}")).collect();
    for id in &ids {
        let action = new_group(GroupKind::Meeting, users(["zed"]));
        let action = ChatAction::Group { group: group(id), action };
        run(&mut world, &ChatCommand { actor: by("ada"), action });
        let members = (2..LARGE).map(|number| old_member(&format!("u{number}"))).collect();
        run(&mut world, &by_backend(id, GroupAction::Import { members }));
    }
    keep_house(&mut world);

    rename(&mut world, "zed", "Yvonne");
    keep_house(&mut world);
    for id in ids.iter().map(String::as_str).chain(["town"]) {
        assert_eq!(find(&world, id, "yv").0, ["zed"], "{id}");
    }
}

#[test]
fn an_unread_count_does_not_read_the_blocks_of_those_who_wrote_nothing() {
    let mut world = town(LARGE, Level::MAX);
    for name in ["u2", "u20", "u21", "u3", "zed"] {
        world.say(name, &of_group("town"), "hello").unwrap();
    }
    for number in (2..LARGE).filter(|number| *number != 21) {
        world.relate("ada", &format!("u{number}"), RelationAction::Block).unwrap();
    }
    assert_eq!(world.unread("ada", &of_group("town")), 2);

    let rows = CountedRows { rows: &world.rows, reads: Cell::new(0) };
    let query = Query { viewer: Some(user("ada")), kind: QueryKind::Unread(user("ada")) };
    crate::query(&rows, world.at, &query).unwrap();
    assert!(rows.reads.get() < 50, "{}", rows.reads.get());
}

/// The rows that opening a community, finding a member and banning one read and write.
///
/// Only two channels have all members: 200 of them with 100,000 would not fit a test's memory. The
/// others have the two users whose requests are counted.
fn costs(members: usize, channels: usize) -> [usize; 3] {
    let mut world = town(members, Level::MAX);
    for number in 0..channels {
        let invited = (number >= 2).then(|| users(["zed"]));
        run(&mut world, &by_backend(&format!("c{number}"), new_channel("town", invited)));
    }
    keep_house(&mut world);

    let rows = CountedRows { rows: &world.rows, reads: Cell::new(0) };
    let conversation = of_group("c0");
    let direction = Direction::Down;
    for kind in [
        QueryKind::Group(group("town")),
        QueryKind::Channels(group("town")),
        QueryKind::Conversations(user("zed"), PageOf { after: None, limit: 100 }),
        QueryKind::Unread(user("zed")),
        QueryKind::Members(group("town"), PageOf { after: None, limit: 100 }),
        QueryKind::History { conversation, from: Default::default(), direction, limit: 50 },
    ] {
        crate::query(&rows, world.at, &Query { viewer: Some(user("zed")), kind }).unwrap();
    }
    let opening = rows.reads.take();

    let (found, finding) = find(&world, "c0", "Member Zelda");
    assert_eq!(found, ["zed"]);

    let action = GroupAction::Ban { user: user("zed"), until: None };
    let action = ChatAction::Group { group: group("town"), action };
    let mut batch = Batch::new();
    crate::apply(&rows, world.at, &ChatCommand { actor: by("ada"), action }, &mut batch).unwrap();
    [opening, finding, rows.reads.get() + batch.len()]
}

/// `EXTENDED=1` compares 1,000 members with the most there may be, in 200 channels.
#[test]
fn opening_finding_and_banning_cost_as_many_rows_whatever_the_number_of_members() {
    let (few, many, channels) = match std::env::var_os("EXTENDED") {
        Some(_) => (1_000, COMMUNITY_MEMBERS_MAX as usize, 200),
        None => (LARGE, 4 * LARGE, 10),
    };
    let of_few = costs(few, channels);
    assert_eq!(costs(many, channels), of_few);
    std::println!("rows of opening, finding and banning: {of_few:?}");
}
