//! Tests of the moderators' queue.

use alloc::{boxed::Box, format, string::String, vec::Vec};

use proto::{error::ErrorCode, im, im::Sequence, level::Level};
use state_machine::testing::Replica;

use super::{
    Complaint, GroupVerdict, KEPT_FOR, REPORTS_PER_USER_MAX, Reason, ReportCommand, Reports, Scope,
    UserComplaint, earlier_forms, existing, group_queue_part, page, waiting,
};
use crate::{
    ChatRows,
    chat_invitations::tests::{CLASS, act, school, send, user},
    domain::Chat,
    model,
    model::{
        Actor, Body, Content,
        command::{GroupAction, MessageAction, NewChannel, NewGroup},
        limit::EDITS_MAX,
        message::RemovalReason,
    },
};

fn say(replica: &mut Replica) -> Sequence {
    send(replica, CLASS, Content::Text { text: "Buy now".into() })
}

/// Changes a message, as its sender or else as a back end.
fn change(replica: &mut Replica, by_sender: bool, seq: Sequence, action: MessageAction) {
    let actor = Actor::Backend { user: by_sender.then(|| user("teacher")) };
    let action = model::ChatAction::Message { conversation: CLASS.parse().unwrap(), seq, action };
    replica.apply::<Chat>(&model::ChatCommand { actor, action }).unwrap();
}

fn edit(replica: &mut Replica, seq: Sequence, text: &str) {
    let content = Box::new(Content::Text { text: text.into() });
    change(replica, true, seq, MessageAction::Edit { content });
}

/// The contents that a report shows, the oldest first.
fn forms(replica: &Replica, id: u64) -> Vec<Content> {
    let report = existing(&replica.rows, id).unwrap();
    let message = report.message().unwrap();
    let mut forms: Vec<Content> =
        earlier_forms(&replica.rows, message).into_iter().map(|edit| edit.content).collect();
    if let Body::Content(content) = &message.body {
        forms.push(content.clone());
    }
    forms
}

fn texts<const N: usize>(texts: [&str; N]) -> [Content; N] {
    texts.map(|text| Content::Text { text: text.into() })
}

fn report(replica: &mut Replica, reporter: &str, seq: Sequence) -> Result<(), ErrorCode> {
    report_at(replica, Level::MAX, reporter, seq)
}

fn report_at(
    replica: &mut Replica,
    level: Level,
    reporter: &str,
    seq: Sequence,
) -> Result<(), ErrorCode> {
    let complaint = Complaint {
        reporter: user(reporter),
        conversation: CLASS.parse().unwrap(),
        seq,
        reason: Reason::Spam,
        comment: String::new(),
    };
    replica
        .apply_at::<Reports>(level, &ReportCommand::Report(complaint))
        .map_err(|error| error.code)
}

#[test]
fn only_another_member_reports_a_message_and_only_once() {
    let mut replica = school();
    let seq = say(&mut replica);
    assert_eq!(report(&mut replica, "stranger", seq), Err(ErrorCode::ConversationNotFound));
    assert_eq!(report(&mut replica, "teacher", seq), Err(ErrorCode::ChatNotPermitted));

    report(&mut replica, "pupil", seq).unwrap();
    report(&mut replica, "pupil", seq).unwrap();
    assert_eq!(waiting(&replica.rows), 1);
}

#[test]
fn deleting_a_message_closes_all_of_its_reports() {
    let mut replica = school();
    let seq = say(&mut replica);
    report(&mut replica, "pupil", seq).unwrap();
    report(&mut replica, "parent", seq).unwrap();

    replica.apply::<Reports>(&ReportCommand::Review { id: 2, deletes_message: true }).unwrap();
    assert_eq!(waiting(&replica.rows), 0);
    let message = ChatRows(&replica.rows).message(&CLASS.parse().unwrap(), seq).unwrap();
    assert!(matches!(message.body, Body::Gone { .. }));
}

#[test]
fn one_user_cannot_fill_the_queue_and_old_reports_expire() {
    let mut replica = school();
    for _ in 0..REPORTS_PER_USER_MAX {
        let seq = say(&mut replica);
        report(&mut replica, "pupil", seq).unwrap();
    }
    let seq = say(&mut replica);
    assert_eq!(report(&mut replica, "pupil", seq), Err(ErrorCode::TooMany));
    report(&mut replica, "parent", seq).unwrap();

    replica.at = replica.at + KEPT_FOR;
    replica.tick(&[1]);
    assert_eq!(waiting(&replica.rows), 0);
    report(&mut replica, "pupil", seq).unwrap();
}

#[test]
fn each_report_shows_the_forms_up_to_its_own_whatever_the_sender_does_next() {
    let mut replica = school();
    let seq = say(&mut replica);
    edit(&mut replica, seq, "second");
    report(&mut replica, "pupil", seq).unwrap();
    edit(&mut replica, seq, "third");
    report(&mut replica, "parent", seq).unwrap();
    change(&mut replica, true, seq, MessageAction::Withdraw { how: RemovalReason::Recalled });
    report(&mut replica, "parent", seq).unwrap();
    assert_eq!(waiting(&replica.rows), 2, "a repetition after the recall adds nothing");
    assert_eq!(forms(&replica, 1), texts(["Buy now", "second"]));

    let last = existing(&replica.rows, 2).unwrap();
    replica.apply::<Reports>(&ReportCommand::Review { id: 1, deletes_message: false }).unwrap();
    assert_eq!(forms(&replica, 2), texts(["Buy now", "second", "third"]));
    replica.apply::<Reports>(&ReportCommand::Review { id: 2, deletes_message: false }).unwrap();
    assert_eq!(earlier_forms(&replica.rows, last.message().unwrap()), []);
}

#[test]
fn no_number_of_edits_buries_a_form() {
    let mut replica = school();
    let seq = say(&mut replica);
    for number in 0..EDITS_MAX {
        edit(&mut replica, seq, &format!("{number:>16000}"));
    }
    report(&mut replica, "pupil", seq).unwrap();
    assert_eq!(forms(&replica, 1).len(), usize::from(EDITS_MAX) + 1);
}

#[test]
fn a_message_that_its_sender_removed_can_be_reported_and_one_that_a_moderator_did_cannot() {
    let mut replica = school();
    for (by_sender, outcome) in [(true, Ok(())), (false, Err(ErrorCode::MessageNotFound))] {
        let seq = say(&mut replica);
        let withdraw = MessageAction::Withdraw { how: RemovalReason::Deleted };
        change(&mut replica, by_sender, seq, withdraw);
        assert_eq!(report(&mut replica, "pupil", seq), outcome);
    }
    assert_eq!(forms(&replica, 1), []);
}

#[test]
fn below_level_5_a_report_has_only_the_content_and_later_it_is_listed_and_closed_with_new_ones() {
    let mut replica = school();
    let seq = say(&mut replica);
    edit(&mut replica, seq, "second");
    report_at(&mut replica, Level::STORE, "pupil", seq).unwrap();
    report(&mut replica, "parent", seq).unwrap();
    assert_eq!(forms(&replica, 1), texts(["second"]));
    assert_eq!(page(&replica.rows, 0, 5).iter().map(|one| one.id).collect::<Vec<_>>(), [1, 2]);

    replica.apply::<Reports>(&ReportCommand::Review { id: 2, deletes_message: true }).unwrap();
    assert_eq!(page(&replica.rows, 0, 5), []);
}

#[test]
fn a_user_reports_another_existing_one_and_only_once() {
    let mut replica = school();
    for (accused, outcome) in [
        ("pupil", Err(ErrorCode::Oneself)),
        ("nobody", Err(ErrorCode::AccountNotFound)),
        ("stranger", Ok(())),
        ("stranger", Ok(())),
    ] {
        let command = ReportCommand::ReportUser(UserComplaint {
            reporter: user("pupil"),
            accused: user(accused),
            reason: Reason::Abuse,
            comment: String::new(),
        });
        assert_eq!(replica.apply::<Reports>(&command).map_err(|error| error.code), outcome);
    }
    assert_eq!(waiting(&replica.rows), 1);
}

#[test]
fn a_removal_in_a_community_closes_the_reports_in_its_channels_and_no_others() {
    let mut replica = school();
    let town = GroupAction::Create(Box::new(NewGroup {
        key: im::ClientKey([2; 16]),
        kind: model::GroupKind::Community,
        info: model::group::GroupInfo::default(),
        rules: None,
        members: [user("pupil")].into(),
    }));
    let news = GroupAction::CreateChannel(Box::new(NewChannel {
        key: im::ClientKey([3; 16]),
        community: "town".parse().unwrap(),
        info: model::group::GroupInfo::default(),
        is_private: false,
        members: [].into(),
    }));
    for (id, action) in [("town", town), ("news", news)] {
        act(
            &mut replica,
            "teacher",
            model::ChatAction::Group { group: id.parse().unwrap(), action },
        );
    }
    for conversation in ["g:town", "g:news", CLASS] {
        let complaint = Complaint {
            reporter: user("pupil"),
            conversation: conversation.parse().unwrap(),
            seq: send(&mut replica, conversation, Content::Text { text: "Buy now".into() }),
            reason: Reason::Spam,
            comment: String::new(),
        };
        replica.apply::<Reports>(&ReportCommand::Report(complaint)).unwrap();
    }

    replica
        .apply::<Reports>(&ReportCommand::RemoveMessages { id: 1, scope: Scope::Group })
        .unwrap();
    assert_eq!(page(&replica.rows, 0, 5).iter().map(|one| one.id).collect::<Vec<_>>(), [3]);
}

#[test]
fn a_recalled_message_of_an_erased_sender_is_not_reported() {
    let mut replica = school();
    let seq = say(&mut replica);
    change(&mut replica, true, seq, MessageAction::Withdraw { how: RemovalReason::Recalled });
    let mut batch = proto::store::Batch::new();
    crate::mark_erased(&user("teacher"), &mut batch);
    replica.rows.write(batch);

    assert_eq!(report(&mut replica, "pupil", seq), Err(ErrorCode::MessageNotFound));
}

/// The teacher's community `town`, with the public channel `news` and the private `staff`. The
/// parent administers it, and is not in `staff`. A third member has reported a message of each
/// `(sender, conversation)`, for the reason beside it.
fn town_with_reports(reports: &[(&str, &str, Reason)]) -> Replica {
    let mut replica = school();
    let members = ["pupil", "parent", "stranger"].map(user).into();
    let kind = model::GroupKind::Community;
    let town = NewGroup {
        key: im::ClientKey([2; 16]),
        kind,
        info: Default::default(),
        rules: None,
        members,
    };
    let channel = |members: &[&str]| {
        GroupAction::CreateChannel(Box::new(NewChannel {
            key: im::ClientKey([3; 16]),
            community: "town".parse().unwrap(),
            info: Default::default(),
            is_private: !members.is_empty(),
            members: members.iter().copied().map(user).collect(),
        }))
    };
    for (id, action) in [
        ("town", GroupAction::Create(Box::new(town))),
        ("town", GroupAction::SetRole { user: user("parent"), role: im::Role::Admin }),
        ("news", channel(&[])),
        ("staff", channel(&["pupil", "stranger"])),
    ] {
        act(
            &mut replica,
            "teacher",
            model::ChatAction::Group { group: id.parse().unwrap(), action },
        );
    }

    for (number, (sender, conversation, reason)) in (100..).zip(reports) {
        let conversation: im::ConversationId = conversation.parse().unwrap();
        let send = model::command::Send {
            conversation: conversation.clone(),
            key: im::ClientKey([number; 16]),
            content: Content::Text { text: "Buy now".into() },
            options: Default::default(),
        };
        let sent = act(&mut replica, sender, model::ChatAction::Send(Box::new(send)));
        let model::ChatReply::Sent { seq, .. } = sent else { panic!("{sent:?}") };

        let reporter = user("stranger");
        let complaint =
            Complaint { reporter, conversation, seq, reason: *reason, comment: String::new() };
        replica.apply::<Reports>(&ReportCommand::Report(complaint)).unwrap();
    }
    replica
}

fn by(name: &str) -> Actor {
    Actor::User { user: user(name), session: None, epoch: None }
}

fn queue_of(replica: &Replica, name: &str, group: &str) -> Result<Vec<u64>, im::Reject> {
    let group = group.parse().unwrap();
    let moderator =
        crate::GroupModerator::verify(&replica.rows, replica.at, Level::MAX, &by(name), &group)?;
    Ok(group_queue_part(&replica.rows, &moderator, 0, 100).ids)
}

fn review_in_town(
    replica: &mut Replica,
    name: &str,
    id: u64,
    verdict: GroupVerdict,
) -> Result<(), ErrorCode> {
    let group = "town".parse().unwrap();
    let command = ReportCommand::ReviewInGroup { actor: by(name), group, id, verdict };
    replica.apply::<Reports>(&command).map_err(|error| error.code)
}

fn operators_queue(replica: &Replica) -> Vec<u64> {
    page(&replica.rows, 0, 100).iter().map(|report| report.id).collect()
}

#[test]
fn administrators_review_only_what_they_can_see_of_people_below_them() {
    let mut replica = town_with_reports(&[
        ("pupil", "g:town", Reason::Spam),
        ("pupil", "g:news", Reason::Spam),
        ("pupil", "g:staff", Reason::Spam),
        ("parent", "g:news", Reason::Spam),
        ("teacher", "g:news", Reason::Spam),
        ("pupil", "c:pupil:stranger", Reason::Spam),
    ]);
    assert_eq!(queue_of(&replica, "teacher", "town").unwrap(), [1, 2, 3, 4]);
    assert_eq!(queue_of(&replica, "parent", "town").unwrap(), [1, 2]);
    assert_eq!(queue_of(&replica, "parent", "news").unwrap(), [2]);
    assert_eq!(queue_of(&replica, "teacher", "class").unwrap(), [0; 0]);
    assert_eq!(queue_of(&replica, "pupil", "town"), Err(im::Reject::NotPermitted));

    for id in 3..=6 {
        let review = review_in_town(&mut replica, "parent", id, GroupVerdict::DeleteMessage);
        assert_eq!(review, Err(ErrorCode::NotFound), "{id}");
    }
    let by_member = review_in_town(&mut replica, "pupil", 1, GroupVerdict::Dismiss);
    assert_eq!(by_member, Err(ErrorCode::ChatNotPermitted));
}

#[test]
fn the_operator_keeps_what_a_group_dismisses_and_what_is_illegal() {
    let mut replica = town_with_reports(&[
        ("pupil", "g:town", Reason::Spam),
        ("pupil", "g:town", Reason::Illegal),
        ("pupil", "g:town", Reason::Spam),
        ("pupil", "g:town", Reason::Spam),
    ]);
    review_in_town(&mut replica, "parent", 1, GroupVerdict::Dismiss).unwrap();
    for id in [2, 3] {
        review_in_town(&mut replica, "parent", id, GroupVerdict::DeleteMessage).unwrap();
    }
    assert_eq!(queue_of(&replica, "parent", "town").unwrap(), [4]);
    assert_eq!(operators_queue(&replica), [1, 2, 4]);

    let deleted = ChatRows(&replica.rows).message(&"g:town".parse().unwrap(), Sequence(2)).unwrap();
    assert!(matches!(deleted.body, Body::Gone { by: Some(by), .. } if by == user("parent")));

    replica.apply::<Reports>(&ReportCommand::Review { id: 4, deletes_message: false }).unwrap();
    assert_eq!(queue_of(&replica, "parent", "town").unwrap(), [0; 0]);
}

#[test]
fn a_removal_for_a_report_in_a_channel_covers_the_community_from_level_6_on() {
    let reports = [("pupil", "g:news", Reason::Spam), ("pupil", "g:town", Reason::Spam)];
    let removal = ReportCommand::RemoveMessages { id: 1, scope: Scope::Group };
    for (level, left) in [(Level::RELEASE_0_4, 1), (Level::MAX, 0)] {
        let mut replica = town_with_reports(&reports);
        replica.apply_at::<Reports>(level, &removal).unwrap();
        assert_eq!(operators_queue(&replica).len(), left);
    }

    let mut replica = town_with_reports(&reports);
    review_in_town(&mut replica, "parent", 1, GroupVerdict::RemoveMessages).unwrap();
    let town = "town".parse().unwrap();
    assert!(crate::erasures::Round::begin(&replica.rows, Some(&town)).is_some());
}
