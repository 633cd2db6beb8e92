//! Tests of owned rooms.

use alloc::{
    boxed::Box,
    format,
    string::{String, ToString as _},
    vec,
};

use proptest::prelude::*;
use proto::{
    egress::{
        EgressCommand, EgressSpec, Recording,
        command::{EgressAction, Quota, Start, StreamNaming},
    },
    id::NodeId,
    im::{AccountState, Credential, account::ContactRules, id::ClientKey},
    level::Level,
    room::command::RoomAction,
    store::space,
};
use state_chat::{
    domain::Chat,
    model,
    model::{
        Actor, ChatAction,
        command::{AccountAction, RelationAction},
    },
};
use state_machine::{
    State, blobs,
    blobs::{BlobCommand, Blobs, Place},
    egress::Egresses,
    makers::User,
    table::VISITED_ROWS_MAX,
    testing::Replica,
};
use state_registry::DOMAINS;

use super::*;
use crate::{
    admissions::{Hosting, HostingAction, HostingCommand, RulesChange},
    board::{
        ACCOUNT_ELEMENT_BYTES_MAX, ACCOUNT_SLIDE_BYTES_MAX, BoardAction, BoardCommand, Boards,
        Kind, Page, Shape, Update,
    },
    shares::{ByUser, ParticipantEgresses},
};

const DAY: Duration = Duration::from_hours(24);

fn user(name: &str) -> UserId {
    name.try_into().unwrap()
}

fn change_account(replica: &mut Replica, name: &str, action: AccountAction) {
    let action = ChatAction::Account { user: user(name), action };
    replica
        .apply::<Chat>(&model::ChatCommand { actor: Actor::Backend { user: None }, action })
        .unwrap();
}

fn enroll(replica: &mut Replica, name: &str) {
    let create = AccountAction::Create {
        key: ClientKey::default(),
        credential: Credential::External,
        profile: Box::default(),
        rules: ContactRules::default(),
    };
    change_account(replica, name, create);
}

fn apply(replica: &mut Replica, command: &OwnedRoomCommand) -> Result<Option<RoomName>, ErrorCode> {
    replica.apply::<OwnedRooms>(command).map(|output| output.room).map_err(|error| error.code)
}

/// Ada has an account, and all accounts may own rooms.
fn school() -> Replica {
    let mut replica = Replica::new(DOMAINS);
    enroll(&mut replica, "ada");
    apply(&mut replica, &OwnedRoomCommand::SetPolicy(OwnerPolicy::All)).unwrap();
    replica
}

fn new_room(replica: &mut Replica, owner: &str, number: usize) -> Result<RoomName, ErrorCode> {
    let name_bits = number as u128;
    let code = LinkCode::from_random(name_bits);
    let new = NewRoom { owner: user(owner), name_bits, code, title: "Maths".into(), request: None };
    apply(replica, &OwnedRoomCommand::Create(new)).map(Option::unwrap)
}

fn act(replica: &mut Replica, room: &RoomName, action: OwnedRoomAction) -> Result<(), ErrorCode> {
    apply(replica, &OwnedRoomCommand::Change { room: room.clone(), user: None, action }).map(drop)
}

fn on_board(replica: &mut Replica, room: &RoomName, action: BoardAction) -> Result<(), ErrorCode> {
    let actor = board::Actor { identity: "ada".into(), is_host: true };
    let command = BoardCommand { room: room.clone(), actor, action };
    replica.apply::<Boards>(&command).map(drop).map_err(|error| error.code)
}

fn text(id: usize) -> BoardAction {
    let text = "x".repeat(board::TEXT_BYTES_MAX);
    let shape =
        Shape { kind: Kind::Text, color: "#102030".into(), size: 4, points: vec![1, 1], text };
    BoardAction::Draw { page: "1".into(), id: id.to_string(), shape }
}

fn slide(replica: &mut Replica, id: &str, bytes: u64) -> BoardAction {
    let create = BlobCommand::Create {
        id: id.into(),
        bytes,
        sha256: [0; 32],
        place: Place::Bucket,
        unused_for: DAY,
    };
    replica.apply::<Blobs>(&create).unwrap();
    replica.apply::<Blobs>(&BlobCommand::Store { id: id.into(), nodes: Vec::new() }).unwrap();
    BoardAction::SetPageWithinShare(Page { id: id.into(), slide: id.into() })
}

/// Starts a recording as a host, or else as a back end.
fn record(replica: &mut Replica, room: &RoomName, id: &str, is_host: bool) {
    let action = EgressAction::Start(Box::new(Start {
        room: room.clone(),
        stream: StreamNaming::Exactly(id.into()),
        account: "school".into(),
        spec: EgressSpec { recording: Some(Recording::default()), ..EgressSpec::default() },
        quota: Quota { egresses: 10, minutes: 0 },
    }));
    let command = EgressCommand { egress: id.into(), action };
    if is_host {
        let user = User { api_key: "school".into(), identity: "ada".into() };
        replica.apply::<ParticipantEgresses>(&ByUser { user, lineage: None, command }).unwrap();
    } else {
        replica.apply::<Egresses>(&command).unwrap();
    }
    let claim = EgressAction::Claim { node: NodeId(1), instead_of: None };
    replica.apply::<Egresses>(&EgressCommand { egress: id.into(), action: claim }).unwrap();
}

fn recorded(replica: &Replica, room: &RoomName) -> Vec<String> {
    recordings(&replica.rows, room).iter().map(|one| one.egress.to_string()).collect()
}

fn pass(replica: &mut Replica, time: Duration) {
    replica.at = replica.at + time;
    while replica.tick(&[1]) > 0 {}
}

fn rows_of<D: Domain>(replica: &Replica) -> usize {
    replica.rows.iter().filter(|(key, _)| key.starts_with(&[space::DOMAINS, D::TAG])).count()
}

#[test]
fn a_code_is_read_as_people_type_it() {
    let code = LinkCode::parse("abc-defg-hjk").unwrap();
    assert_eq!(code.to_string(), "abc-defg-hjk");
    for typed in ["ABCDEFGHJK", " abc defg hjk\n", "Abc\u{2013}defg\u{2011}hjk.", "a b c.defg_hjk"]
    {
        assert_eq!(LinkCode::parse(typed), Some(code), "{typed}");
    }
    for wrong in
        ["", "abc-defg-hj", "abc-defg-hjkm", "abc-defg-hj1", "abc-defg-hjo", "äbc-defg-hjk"]
    {
        assert_eq!(LinkCode::parse(wrong), None, "{wrong}");
    }
    for drawn in [0, 1, u128::MAX].map(LinkCode::from_random) {
        assert_eq!(LinkCode::parse(&drawn.to_string()), Some(drawn));
    }
    assert_eq!(format!("{code:?}"), "LinkCode(..)");
}

proptest! {
    #[test]
    fn marks_between_the_letters_of_a_code_do_not_count(random: u128, marks in "[ ._/\u{2013}-]{0,3}") {
        let code = LinkCode::from_random(random);
        let typed = code.to_string().to_uppercase().replace('-', &marks);
        prop_assert_eq!(LinkCode::parse(&typed), Some(code));
    }

    #[test]
    fn a_text_is_no_code_or_the_code_of_its_letters(text in "[a-hA-H]{8,10}(?s:.){0,3}|(?s:.){0,20}") {
        if let Some(code) = LinkCode::parse(&text) {
            let letters: String = text.chars().filter(|typed| typed.is_alphanumeric()).collect();
            prop_assert_eq!(code.to_string().replace('-', ""), letters.to_ascii_lowercase());
        }
    }
}

#[test]
fn the_rules_last_without_a_waiting_room_and_end_with_the_room() {
    let mut replica = school();
    let room = new_room(&mut replica, "ada", 1).unwrap();
    let host = |replica: &mut Replica, action| {
        replica.apply::<Hosting>(&HostingCommand { room: room.clone(), action }).unwrap();
    };
    replica.open(room.as_str());
    let action = AdmissionAction::Set { locked: None, waiting_room: Some(false) };
    replica.apply::<Admissions>(&AdmissionCommand { room: room.clone(), action }).unwrap();
    let rules = RulesChange { only_hosts_share: Some(true), ..RulesChange::default() };
    host(&mut replica, HostingAction::SetRules(rules));

    host(&mut replica, HostingAction::EndForAll);
    (0..3).for_each(|_| pass(&mut replica, 31 * DAY));
    assert!(replica.machine.state().meeting(&room).rules().only_hosts_share);
    assert!(!replica.machine.state().admissions.of(&room).unwrap().waiting_room);

    host(&mut replica, HostingAction::EndForAll);
    act(&mut replica, &room, OwnedRoomAction::Delete).unwrap();
    assert_eq!(replica.machine.state().admissions.of(&room), None);
    assert_eq!(rows_of::<Hosting>(&replica), 0);
}

#[test]
fn an_account_owns_only_so_many_rooms_and_a_repeated_command_makes_none() {
    let mut replica = school();
    for number in 0..ROOMS_OF_ACCOUNT_MAX {
        new_room(&mut replica, "ada", number).unwrap();
    }
    let first = new_room(&mut replica, "ada", 0).unwrap();
    assert_eq!(new_room(&mut replica, "ada", 99), Err(ErrorCode::TooMany));

    act(&mut replica, &first, OwnedRoomAction::Delete).unwrap();
    new_room(&mut replica, "ada", 99).unwrap();
    assert_eq!(
        State::read(&replica.rows).unwrap().owned_rooms,
        replica.machine.state().owned_rooms
    );
}

#[test]
fn a_room_keeps_its_waiting_room_and_its_board_until_it_is_deleted() {
    let mut replica = school();
    let room = new_room(&mut replica, "ada", 1).unwrap();
    replica.open(room.as_str());
    let drawers = Some(vec!["pupil".into()]);
    let open = Update { open: Some(true), restricted: Some(true), drawers, page: None };
    for action in [BoardAction::Update(open), text(1), slide(&mut replica, "sheet", 7)] {
        on_board(&mut replica, &room, action).unwrap();
    }

    replica.room(room.as_str(), RoomAction::Close).unwrap();
    (0..3).for_each(|_| pass(&mut replica, 31 * DAY));
    assert!(replica.machine.state().admissions.of(&room).unwrap().waiting_room);
    let kept = board::of_room(&replica.rows, &room);
    assert!(kept.restricted && !kept.open && kept.drawers.is_empty());
    assert_eq!(board::elements(&replica.rows, &room).len(), 1);
    assert_eq!(blobs::get(&replica.rows, "sheet").unwrap().references, 1);

    change_account(&mut replica, "ada", AccountAction::Delete);
    assert_eq!(blobs::get(&replica.rows, "sheet").map_or(0, |blob| blob.references), 0);
    assert_eq!(replica.machine.state().admissions.of(&room), None);
    assert_eq!(rows_of::<Boards>(&replica), 0);
    assert_eq!(rows_of::<OwnedRooms>(&replica), 1, "only the policy is left");
}

#[test]
fn the_boards_of_one_account_have_a_limit_together() {
    let mut replica = school();
    enroll(&mut replica, "bob");
    let mut drawn_bytes = 0;
    for number in 0..5 {
        let room = new_room(&mut replica, "ada", number).unwrap();
        replica.open(room.as_str());
        let count = (0..).take_while(|id| on_board(&mut replica, &room, text(*id)).is_ok()).count();
        drawn_bytes += (count * board::TEXT_BYTES_MAX) as u64;

        let third = slide(&mut replica, &format!("slide-{number}"), ACCOUNT_SLIDE_BYTES_MAX / 3);
        assert_eq!(on_board(&mut replica, &room, third).is_ok(), number < 3);
        replica.room(room.as_str(), RoomAction::Close).unwrap();
    }
    let nearly_all = ACCOUNT_ELEMENT_BYTES_MAX / 8 * 7..ACCOUNT_ELEMENT_BYTES_MAX;
    assert!(nearly_all.contains(&drawn_bytes), "{drawn_bytes}");

    let other = new_room(&mut replica, "bob", 9).unwrap();
    replica.open(other.as_str());
    assert_eq!(on_board(&mut replica, &other, text(0)), Ok(()));
    let third = slide(&mut replica, "slide-9", ACCOUNT_SLIDE_BYTES_MAX / 3);
    on_board(&mut replica, &other, third).unwrap();
    let transfer = OwnedRoomAction::Transfer(user("ada"));
    assert_eq!(act(&mut replica, &other, transfer), Err(ErrorCode::TooMany));
}

#[test]
fn a_room_goes_only_to_an_account_that_may_have_it_and_outlasts_its_former_owner() {
    let mut replica = school();
    for name in ["bob", "full", "ill"] {
        enroll(&mut replica, name);
    }
    for number in 0..ROOMS_OF_ACCOUNT_MAX {
        new_room(&mut replica, "full", 100 + number).unwrap();
    }
    let disable = || AccountAction::SetState { state: AccountState::Disabled };
    change_account(&mut replica, "ill", disable());
    let room = new_room(&mut replica, "ada", 1).unwrap();
    replica.open(room.as_str());
    on_board(&mut replica, &room, text(1)).unwrap();
    record(&mut replica, &room, "lesson", true);

    let transfer = |replica: &mut Replica, by: Option<&str>, to: &str| {
        let action = OwnedRoomAction::Transfer(user(to));
        let command = OwnedRoomCommand::Change { room: room.clone(), user: by.map(user), action };
        apply(replica, &command).map(drop)
    };
    for (by, to, refusal) in [
        (Some("bob"), "bob", ErrorCode::RoomNotFound),
        (None, "nobody", ErrorCode::AccountNotFound),
        (None, "ill", ErrorCode::ChatNotPermitted),
        (None, "full", ErrorCode::TooMany),
    ] {
        assert_eq!(transfer(&mut replica, by, to), Err(refusal), "{to}");
    }
    transfer(&mut replica, Some("ada"), "ada").unwrap();
    assert!(replica.machine.state().rooms.room(&room).is_some(), "nothing has ended the meeting");

    let action = ChatAction::Relation { peer: user("ada"), action: RelationAction::Block };
    let actor = Actor::Backend { user: Some(user("bob")) };
    replica.apply::<Chat>(&model::ChatCommand { actor, action }).unwrap();
    assert_eq!(transfer(&mut replica, Some("ada"), "bob"), Err(ErrorCode::Blocked));
    change_account(&mut replica, "ada", disable());
    assert_eq!(transfer(&mut replica, Some("ada"), "bob"), Err(ErrorCode::ChatNotPermitted));

    transfer(&mut replica, None, "bob").unwrap();
    change_account(&mut replica, "ada", AccountAction::Delete);
    assert!(!replica.machine.state().owned_rooms.get(room.as_str()).unwrap().is_suspended);
    assert_eq!(recorded(&replica, &room), ["lesson"]);
    assert_eq!(board::elements(&replica.rows, &room).len(), 1);

    change_account(&mut replica, "bob", AccountAction::Delete);
    assert_eq!(get(&replica.rows, &room), None);
}

#[test]
fn a_new_policy_reaches_every_room() {
    let mut replica = school();
    let mut rooms = Vec::new();
    for number in 0..=VISITED_ROWS_MAX {
        let owner = format!("teacher-{number}");
        enroll(&mut replica, &owner);
        rooms.push(new_room(&mut replica, &owner, number).unwrap());
    }
    apply(&mut replica, &OwnedRoomCommand::Mark { user: user("teacher-0"), is_marked: true })
        .unwrap();
    let last = rooms.last().unwrap();
    replica.open(last.as_str());

    apply(&mut replica, &OwnedRoomCommand::SetPolicy(OwnerPolicy::Marked)).unwrap();
    pass(&mut replica, Duration::ZERO);
    let state = replica.machine.state();
    let is_usable = |room: &&RoomName| !state.owned_rooms.get(room.as_str()).unwrap().is_suspended;
    assert_eq!(rooms.iter().filter(is_usable).collect::<Vec<_>>(), [&rooms[0]]);
    assert!(state.rooms.room(last).is_none());
}

#[test]
fn only_what_hosts_record_is_listed_and_only_an_owned_room_keeps_its_list() {
    let mut replica = school();
    let owned = new_room(&mut replica, "ada", 1).unwrap();
    for (room, is_kept) in [(owned, true), ("hall".into(), false)] {
        replica.open(room.as_str());
        record(&mut replica, &room, &format!("host-{is_kept}"), true);
        record(&mut replica, &room, &format!("backend-{is_kept}"), false);
        assert_eq!(recorded(&replica, &room), [format!("host-{is_kept}")]);

        replica.room(room.as_str(), RoomAction::Close).unwrap();
        assert_eq!(recorded(&replica, &room).len(), usize::from(is_kept));
    }
    assert_eq!(discarded_recordings(&replica.rows, 9), []);
}

#[test]
fn a_disabled_owner_stops_a_recording_which_is_deleted_until_no_more_of_it_can_arrive() {
    let mut replica = school();
    let room = new_room(&mut replica, "ada", 1).unwrap();
    replica.open(room.as_str());
    record(&mut replica, &room, "lesson", true);
    let discard = || OwnedRoomAction::DiscardRecording("lesson".into());
    assert_eq!(act(&mut replica, &room, discard()), Err(ErrorCode::NotPermitted));

    change_account(&mut replica, "ada", AccountAction::SetState { state: AccountState::Disabled });
    act(&mut replica, &room, discard()).unwrap();
    assert_eq!(recorded(&replica, &room), [""; 0]);

    for (wait, left) in [(Duration::ZERO, 1), (RECORDING_ARRIVES_WITHIN, 0)] {
        replica.at = replica.at + wait;
        let due_at = discarded_recordings(&replica.rows, 9)[0].due_at;
        let deleted = OwnedRoomCommand::RecordingDeleted { due_at, egress: "lesson".into() };
        apply(&mut replica, &deleted).unwrap();
        assert_eq!(discarded_recordings(&replica.rows, 9).len(), left);
    }
}

#[test]
fn the_restore_of_an_older_backup_keeps_the_later_short_link() {
    let mut replica = school();
    let room = new_room(&mut replica, "ada", 1).unwrap();
    let mut rows = replica.rows.clone();
    let codes = [1, 2].map(LinkCode::from_random);
    act(&mut replica, &room, OwnedRoomAction::ReplaceLink(codes[1])).unwrap();

    let mut batch = proto::store::Batch::new();
    let at = replica.at + DAY;
    state_machine::restore::repeat(DOMAINS, &rows, &replica.rows, at, Level::MAX, 7, &mut batch)
        .unwrap();
    rows.write(batch);
    assert_eq!(codes.map(|code| of_code(&rows, code)), [None, Some(room)]);
}
