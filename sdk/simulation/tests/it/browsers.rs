//! What the sweep has found in the TypeScript client, and the faults that it must always meet.

use sdk_simulation::{Action::*, Fault::*, Stage::*, Step::*};

use crate::{BOB, OPEN, PRIVATE, TEAM, regressions::assert_passes};

/// It is on node 1, as Bob's phone is.
const ADA: &str = "ada/browser";
const MEETING: &str = "g:meeting";
const CHANNEL: &str = "g:channel";
const ADA_PHONE: &str = "ada/phone";
const HOUR_MS: u64 = 3_600_000;

#[test]
fn both_clients_keep_the_threads_of_a_blocked_or_erased_author_and_nothing_else() {
    for loss in [Act(ADA, Block("bob")), Erase("bob")] {
        assert_passes(&[
            &[Create(CHANNEL), Act(ADA, Open(CHANNEL)), Act(ADA_PHONE, Open(CHANNEL))],
            &[Act(BOB, Send(CHANNEL))],
            &[Act(ADA, Reply(CHANNEL, 0)), Act(ADA, ListThreads(CHANNEL))],
            &[Burst(CHANNEL, 1), Act(BOB, SendFiles(CHANNEL))],
            &[loss],
            &[Act(BOB, Mention(CHANNEL, "ada")), Act(BOB, Send(CHANNEL))],
        ]);
    }
}

#[test]
fn both_clients_follow_a_block_and_its_end_in_reactions_and_thread_counts() {
    let before: [&[_]; 5] = [
        &[Act(ADA, Open(TEAM)), Act(ADA_PHONE, Open(TEAM))],
        &[Act(ADA, Send(TEAM)), Act(ADA, ListThreads(TEAM)), Act(ADA_PHONE, ListThreads(TEAM))],
        &[Act(BOB, Open(TEAM))],
        &[Act(BOB, React(TEAM, 0))],
        &[Act(BOB, Reply(TEAM, 0))],
    ];
    let after: [&[_]; 3] =
        [&[Act(ADA, Block("bob"))], &[Act(BOB, Reply(TEAM, 0))], &[Act(ADA, Block("bob"))]];
    for rounds in 1..=after.len() {
        assert_passes(&[&before[..], &after[..rounds]].concat());
    }
}

#[test]
fn a_new_device_follows_the_mute_and_the_title_of_a_community_that_is_off_the_list() {
    for device in [ADA, ADA_PHONE] {
        assert_passes(&[
            &[Create(CHANNEL), Retitle(OPEN), Act("ada/laptop", Open(OPEN))],
            &[Act("ada/laptop", Mute(OPEN, HOUR_MS)), Burst(CHANNEL, 2)],
            &[Act("ada/laptop", Unlist(OPEN))],
            &[Act(device, Open(CHANNEL))],
        ]);
    }
}

#[test]
fn a_waiting_message_is_not_sent_with_another_users_token() {
    // Some of these tokens say whose they are, and some do not.
    let round = [Fail(ADA, ForeignToken), Act(ADA, Send(PRIVATE))];
    assert_passes(&[&round[..]; 6]);
}

#[test]
fn short_and_long_tokens_are_renewed_in_time_whatever_the_clock_says() {
    for (life_ms, ahead_ms) in [(12_000, -7_200_000), (12_000, 7_200_000), (720 * HOUR_MS, 0)] {
        let faults = [SkewClock(ahead_ms), TokenLife(life_ms)];
        assert_passes(&[&faults.map(|own| Fail(ADA, own)), &faults.map(|own| Fail(BOB, own))]);
    }
}

#[test]
fn a_member_who_cannot_see_a_message_has_not_read_it() {
    assert_passes(&[
        &[Remove(TEAM, "bob"), Act(ADA, Open(TEAM))],
        &[Act(ADA, Send(TEAM))],
        &[Admit(TEAM, "bob")],
        &[Act(BOB, Send(TEAM))],
    ]);
}

#[test]
fn the_cursors_of_a_new_member_are_fetched() {
    assert_passes(&[
        &[Remove(OPEN, "bob"), Act(ADA, Open(OPEN))],
        &[Act(ADA, Send(OPEN))],
        &[Admit(OPEN, "bob")],
    ]);
}

#[test]
fn the_cursors_of_an_open_group_return_with_the_membership() {
    assert_passes(&[
        &[Act(ADA, Open(OPEN)), Act(BOB, Send(OPEN)), Burst(OPEN, 1)],
        &[Remove(OPEN, "ada")],
        &[Fail(ADA, Cut(1_000)), Admit(OPEN, "ada")],
    ]);
}

#[test]
fn slow_cursors_do_not_bring_a_member_back() {
    assert_passes(&[
        &[Act(ADA, Send(OPEN)), Act(BOB, Open(OPEN))],
        &[Act(BOB, Read(OPEN, 0)), Lag(1, ReadState, 3_000)],
        &[Act(ADA, Open(OPEN)), Wait(500), Remove(OPEN, "bob")],
    ]);
}

#[test]
fn members_who_left_while_a_group_was_closed_are_not_counted() {
    assert_passes(&[&[Act(ADA, Close(OPEN))], &[Remove(OPEN, "bob")]]);
}

#[test]
fn a_reply_reaches_the_list_after_retention_has_removed_its_root() {
    let reply = Act(BOB, Reply(TEAM, 0));
    assert_passes(&[
        &[Act(ADA, ListThreads(TEAM)), reply, Wait(129)],
        &[reply, Wait(141), Fail(BOB, Cut(5_000)), reply, Trim(2_008)],
    ]);
}

#[test]
fn a_thread_leaves_the_list_with_retention() {
    assert_passes(&[
        &[Act(BOB, Send(OPEN)), Act(ADA, ListThreads(OPEN))],
        &[Act(BOB, Reply(OPEN, 0))],
        &[Trim(1_000)],
    ]);
}

#[test]
fn a_thread_whose_revision_overtook_the_description_is_listed() {
    assert_passes(&[
        &[Create(MEETING), Act(ADA, ListThreads(MEETING)), Act(BOB, Open(MEETING))],
        &[Act(BOB, Send(MEETING)), Act(ADA, Open(MEETING))],
        &[Lag(1, ReadState, 1_000), Act(BOB, Reply(MEETING, 0))],
    ]);
}

#[test]
fn a_slow_list_of_threads_does_not_replace_a_later_one() {
    assert_passes(&[
        &[Act(BOB, Send(OPEN)), Act(ADA, Close(OPEN))],
        &[Act(BOB, Reply(OPEN, 0))],
        &[Lag(1, ReadHistory, 5_000), Act(ADA, ListThreads(OPEN)), Wait(100)],
        &[Lag(1, ReadHistory, 0), Act(BOB, Reply(OPEN, 0))],
    ]);
}

#[test]
fn a_late_push_does_not_bring_a_cleared_message_back() {
    assert_passes(&[
        &[Act(BOB, Send(OPEN)), Act(ADA, Open(OPEN))],
        &[Lag(1, Push, 3_000), Lag(1, ReadHistory, 9_000), Burst(OPEN, 1), Fail(ADA, Kill(500))],
        &[Act("ada/phone", Clear(OPEN)), Wait(100), Fail(ADA, Kill(0))],
    ]);
}

#[test]
fn a_late_push_does_not_bring_recalled_text_back() {
    assert_passes(&[
        &[Fail(BOB, Move), Act(BOB, Send(OPEN)), Act(BOB, Open(OPEN)), Act(ADA, Open(OPEN))],
        &[Lag(1, Push, 3_000), Lag(1, ReadState, 9_000), Act(BOB, React(OPEN, 0))],
        &[Act(BOB, Send(OPEN)), Wait(300), Act(BOB, Recall(OPEN, 0))],
    ]);
}

#[test]
fn a_slow_page_does_not_bring_a_hidden_message_back() {
    assert_passes(&[
        &[Act("ada/phone", Send(OPEN))],
        &[Act(ADA, Close(OPEN))],
        &[Lag(1, ReadHistory, 3_000), Act(ADA, Open(OPEN)), Wait(100)],
        &[Act("ada/phone", Hide(OPEN, 0))],
    ]);
}

#[test]
fn a_reply_that_was_read_between_two_sessions_shows_as_read() {
    assert_passes(&[
        &[Act(ADA, Send(PRIVATE)), Act(BOB, Open(PRIVATE))],
        &[Act(ADA, Reply(PRIVATE, 0)), Act(ADA, Open(PRIVATE))],
        &[Act(ADA, OpenThread(PRIVATE, 0))],
        &[Fail(ADA, Move), Fail(ADA, Cut(1_000)), Act(BOB, ReadThread(PRIVATE, 0))],
    ]);
}
