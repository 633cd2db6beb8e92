//! What a community means for lists, mutes, searches and bans; its discovery and its import.

use alloc::{boxed::Box, string::String, vec, vec::Vec};

use proto::{
    im::{ConversationId, GroupId, Reject, UserSeq},
    time::LogTime,
};
use proto_chat as pb;

use super::{
    channels::{members, town},
    make::{BACKEND, START, World, group, key, new_group, of_group, user, users},
};
use crate::model::{
    ChatAction, ChatReply, GroupKind, QueryKind, Response,
    command::{
        ConversationAction, ExtraRules, GroupAction, GroupChange, NewChannel, OldChannel,
        SettingsChange,
    },
    event::ImportResult,
    group::GroupInfo,
    query::{CommunitySearch, HeadCursor, PageOf, Search, SyncFrom},
};

fn rename(name: &str) -> GroupAction {
    GroupAction::Update(Box::new(GroupChange { name: Some(name.into()), ..GroupChange::default() }))
}

fn list(is_discoverable: bool) -> GroupAction {
    let extra = ExtraRules { discoverable: Some(is_discoverable), ..ExtraRules::default() };
    GroupAction::ChangeExtraRules { change: Box::default(), extra }
}

/// The ids that a user discovers, page by page.
fn discover(world: &World, viewer: &str, words: &str) -> Vec<String> {
    let application = viewer.split_once("--").map(|(name, _)| name.into());
    let mut search = CommunitySearch {
        application,
        words: words.into(),
        page: PageOf { after: None, limit: 2 },
    };
    let mut pages = Vec::new();
    loop {
        let answer = world.respond(Some(viewer), QueryKind::Communities(Box::new(search.clone())));
        let Ok(Response::Groups(found)) = answer else { panic!("{answer:?}") };
        let ids: Vec<&str> = found.groups.iter().map(|view| view.id.as_str()).collect();
        pages.push(ids.join(" "));
        if found.next.is_empty() {
            return pages;
        }
        search.page.after = Some(group(&found.next));
    }
}

#[test]
fn a_channel_names_its_community_and_a_rename_reaches_devices_by_their_sync() {
    let mut world = town();
    let from_start = SyncFrom {
        user: user("dan"),
        after: UserSeq(0),
        heads: HeadCursor::default(),
        limit: 100,
        from_now: false,
        peers: false,
    };
    world.later(1);
    world.say("ada", &of_group("town"), "moves the cursor past the channel").unwrap();
    let known = world.sync(from_start.clone());

    world.later(1);
    world.on_group("ada", "town", rename("Town")).unwrap();
    let news = world.sync(SyncFrom {
        after: UserSeq(known.user_seq),
        heads: known.heads.parse().unwrap(),
        ..from_start
    });
    let named: Vec<_> =
        news.conversations.iter().map(|view| (&*view.community, &*view.community_title)).collect();
    assert_eq!(named, [("town", "Town"), ("", "")]);
}

#[test]
fn a_channel_is_left_out_of_the_badge_while_it_or_its_community_is_muted() {
    let mut world = town();
    world.say("ada", &of_group("news"), "hello").unwrap();
    let badge = |world: &World| match world.respond(None, QueryKind::Unread(user("dan"))) {
        Ok(Response::Unread(total)) => (total.messages, total.badge),
        other => panic!("{other:?}"),
    };

    for (short, long) in [("town", "news"), ("news", "town")] {
        for (id, millis) in [(short, 10), (long, 20)] {
            let muted_until = Some(LogTime(world.at.0 + millis));
            let change = Box::new(SettingsChange { muted_until, ..SettingsChange::default() });
            world
                .on_conversation("dan", &of_group(id), ConversationAction::Update(change))
                .unwrap();
        }
        world.later(19);
        assert_eq!(badge(&world), (1, 0));
        world.later(1);
        assert_eq!(badge(&world), (1, 1));
    }
}

#[test]
fn a_search_of_a_community_covers_the_channels_that_the_user_is_in() {
    let mut world = town();
    world.on_group("ada", "other", new_group(GroupKind::Meeting, users(["cyd", "dan"]))).unwrap();
    for id in ["town", "news", "back", "other"] {
        world.later(1);
        world.say("ada", &of_group(id), "needle").unwrap();
    }

    let find = |id: &str| {
        let search = Search {
            user: user(id),
            words: "needle".into(),
            conversation: None,
            community: Some(group("town")),
            sender: None,
            after: None,
            limit: 10,
        };
        let Response::Found(found) =
            world.respond(Some(id), QueryKind::Search(Box::new(search)))?
        else {
            panic!("no results");
        };
        Ok(found
            .messages
            .iter()
            .map(|one| one.conversation.parse().unwrap())
            .collect::<Vec<ConversationId>>())
    };
    assert_eq!(find("cyd"), Ok(["back", "news", "town"].map(of_group).to_vec()));
    assert_eq!(find("dan"), Ok(["news", "town"].map(of_group).to_vec()));
    assert_eq!(find("eve"), Err(Reject::ConversationNotFound));
}

#[test]
fn a_ban_removes_a_lower_member_from_all_channels() {
    let mut world = town();
    let ban = |id: &str| GroupAction::Ban { user: user(id), until: None };
    assert_eq!(world.on_group("dan", "town", ban("cyd")), Err(Reject::NotPermitted));
    assert_eq!(world.on_group("bob", "town", ban("ada")), Err(Reject::NotPermitted));
    assert_eq!(world.on_group("bob", "town", ban("bob")), Err(Reject::NotPermitted));
    let of_owner = ChatAction::Group { group: group("town"), action: ban("ada") };
    assert_eq!(world.act(BACKEND, of_owner), Err(Reject::OwnerStays));

    assert_eq!(world.on_group("bob", "town", ban("cyd")), Ok(ChatReply::Done));
    let left = ["town", "news", "back"].map(|id| members(&world, id));
    assert_eq!(left, ["ada* bob+ dan", "ada* bob+ dan", "ada* bob+"]);
    let again = world.on_group("cyd", "town", GroupAction::Join { message: String::new() });
    assert_eq!(again, Err(Reject::Banned { user: user("cyd"), until: None }));
}

#[test]
fn only_its_owner_makes_a_community_discoverable_and_only_until_it_ends() {
    let mut world = town();
    world.on_group("ada", "club", new_group(GroupKind::Public, users([]))).unwrap();
    assert_eq!(world.on_group("bob", "town", list(true)), Err(Reject::NotPermitted));
    assert_eq!(world.on_group("ada", "club", list(true)), Err(Reject::KindForbids));
    let follows = Err(Reject::FollowsCommunity { community: group("town") });
    assert_eq!(world.on_group("ada", "news", list(true)), follows);
    assert_eq!(discover(&world, "eve", ""), [""]);

    for end in [list(false), GroupAction::Dismiss] {
        world.on_group("ada", "town", list(true)).unwrap();
        assert_eq!(discover(&world, "eve", ""), ["town"]);
        world.on_group("ada", "town", end).unwrap();
        assert_eq!(discover(&world, "eve", ""), [""]);
    }
}

#[test]
fn communities_are_discovered_by_name_in_pages_within_an_application() {
    let mut world = World::of(["ada", "shop--eve"]);
    for id in ["a", "b", "shop--a", "shop--b", "t", "u", "zoo--a"] {
        world.on_group("ada", id, new_group(GroupKind::Community, users([]))).unwrap();
        world.on_group("ada", id, list(true)).unwrap();
    }
    for id in ["t", "shop--b"] {
        world.on_group("ada", id, rename("Zürich Climbers")).unwrap();
    }

    assert_eq!(discover(&world, "ada", ""), ["a b", "t u"]);
    assert_eq!(discover(&world, "ada", "climb zur"), ["t"]);
    assert_eq!(discover(&world, "shop--eve", ""), ["shop--a shop--b"]);
    assert_eq!(discover(&world, "shop--eve", "climb"), ["shop--b"]);
}

#[test]
fn imported_channels_have_their_dates_and_the_roles_of_their_community() {
    let mut world = town();
    let created_at = LogTime(START.0 - 1_000);
    let old = |id: &str, community: &str, is_private| OldChannel {
        channel: group(id),
        new: NewChannel {
            key: key(0),
            community: group(community),
            info: GroupInfo::default(),
            is_private,
            members: if is_private { users(["bob", "eve"]) } else { users([]) },
        },
        created_at,
    };
    let channels = vec![
        old("open", "town", false),
        old("closed", "town", true),
        old("lost", "nowhere", false),
        old("town", "town", false),
        old("open", "town", true),
    ];
    let import = ChatAction::ImportChannels { channels };
    let failed = || vec![(user("eve"), Reject::NotMember { user: user("eve") })];
    let refused = |reject: fn(GroupId) -> Reject, id| ImportResult::Refused(reject(group(id)));
    let lost = refused(|group| Reject::GroupNotFound { group }, "nowhere");
    let taken = |id| refused(|group| Reject::GroupExists { group }, id);

    for (open, closed) in [
        (ImportResult::Created, ImportResult::Without { failed: failed() }),
        (ImportResult::Exists, ImportResult::ExistsWithout { failed: failed() }),
    ] {
        let expected = vec![open, closed, lost.clone(), taken("town"), taken("open")];
        assert_eq!(world.act(BACKEND, import.clone()), Ok(ChatReply::Imported(expected)));
    }
    assert_eq!(
        ["open", "closed"].map(|id| members(&world, id)),
        ["ada* bob+ cyd dan", "ada* bob+"]
    );

    let view = world.view("bob", &of_group("closed"));
    assert_eq!((view.active_at, view.role()), (created_at.0, pb::Role::Admin));
}
