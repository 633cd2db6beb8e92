//! Races that a sweep meets too rarely. Ada's phone begins on node 0, and the others on node 1.

use sdk_simulation::{Action::*, Fault::*, RunOptions, Stage::*, Step, Step::*, run};

use crate::{ADA, ADA_LAPTOP, BOB, CY, OPEN, PRIVATE, TEAM, failure_of};

/// Runs the lines of a script, with two seconds after each.
#[track_caller]
pub(crate) fn assert_passes(lines: &[&[Step]]) {
    let script: Vec<Step> =
        lines.iter().flat_map(|line| [line, &[Wait(2_000)][..]].concat()).collect();
    if let Some(failure) = failure_of(&script, None) {
        panic!("{failure}");
    }
}

#[test]
fn a_scheduled_message_of_the_peer_is_no_read_receipt() {
    assert_passes(&[&[Act(ADA, Send(PRIVATE)), Act(BOB, Schedule(PRIVATE, 3_000))]]);
}

#[test]
fn an_open_thread_that_has_ended_is_not_asked_for_for_ever() {
    assert_passes(&[
        &[Act(ADA, Send(OPEN))],
        &[Act(ADA, Reply(OPEN, 0))],
        &[Trim(1_000), Act(ADA, OpenThread(OPEN, 0))],
    ]);
}

#[test]
fn a_thread_without_replies_is_not_listed() {
    assert_passes(&[
        &[Act(ADA, Send(OPEN))],
        &[Act(ADA, BeginThread(OPEN, 0)), Act(ADA, ListThreads(OPEN))],
    ]);
}

#[test]
fn a_late_page_does_not_bring_cleared_threads_back() {
    assert_passes(&[
        &[Act(ADA, Send(OPEN))],
        &[Act(ADA, Reply(OPEN, 0))],
        &[Lag(0, ReadHistory, 1_000), Act(ADA, ListThreads(OPEN)), Wait(50), Act(ADA, Clear(OPEN))],
    ]);
}

#[test]
fn a_page_from_before_a_reset_does_not_bring_a_hidden_message_back() {
    assert_passes(&[
        &[Act(ADA_LAPTOP, Send(OPEN))],
        &[Lag(0, ReadHistory, 3_000), Act(ADA, Open(OPEN))],
        &[Fail(ADA, Reset), Act(ADA_LAPTOP, Hide(OPEN, 0))],
    ]);
}

#[test]
fn a_late_push_does_not_bring_a_hidden_message_to_a_new_device() {
    assert_passes(&[
        &[Lag(0, Push, 4_500), Lag(0, ReadState, 400), Act(ADA_LAPTOP, Send(OPEN))],
        &[Act(ADA_LAPTOP, Hide(OPEN, 0))],
        &[Act(ADA, Open(OPEN))],
    ]);
}

#[test]
fn what_a_lagging_node_lacked_is_fetched_from_the_next() {
    assert_passes(&[
        &[Act(ADA, Open(OPEN))],
        &[Lag(1, Apply, 7_000), Burst(OPEN, 1)],
        &[Lag(1, Apply, 9_000), Burst(OPEN, 1), Wait(10), Burst(TEAM, 1), Fail(ADA, Cut(0))],
        &[Fail(ADA, Move), Wait(2_000)],
        &[Fail(ADA, Move)],
    ]);
}

#[test]
fn a_block_ends_a_mention_in_a_group_of_two() {
    assert_passes(&[
        &[Act(CY, Leave(TEAM)), Act(ADA, Close(TEAM))],
        &[Act(BOB, Mention(TEAM, "ada"))],
        &[Burst(OPEN, 1), Fail(ADA, Cut(0))],
        &[Act(ADA, Block("bob"))],
    ]);
}

#[test]
fn cleared_replies_return_with_a_new_membership() {
    assert_passes(&[
        &[Act(ADA_LAPTOP, Send(OPEN)), Act(BOB, Open(OPEN))],
        &[Act(BOB, Reply(OPEN, 0)), Act(ADA, Close(OPEN))],
        &[Act(ADA, OpenThread(OPEN, 0)), Burst(OPEN, 51)],
        &[Act(ADA, Clear(OPEN))],
        &[Fail(ADA, Cut(3_000)), Act(ADA_LAPTOP, Leave(OPEN))],
        &[Act(BOB, Invite(OPEN, "ada"))],
    ]);
}

#[test]
fn a_recall_during_the_first_pull_is_fetched() {
    assert_passes(&[
        &[Act(BOB, Send(OPEN))],
        &[Lag(0, ReadHistory, 3_000), Act(ADA, Open(OPEN))],
        &[Act(BOB, Recall(OPEN, 0))],
    ]);
}

#[test]
fn a_slow_reader_fetches_what_the_server_folded_into_hints() {
    assert_passes(&[
        &[Act(BOB, Send(OPEN)), Act(ADA, Open(OPEN))],
        &[Fail(ADA, Stall(3_000)), Burst(OPEN, 270), Act(BOB, Recall(OPEN, 0))],
    ]);
}

#[test]
fn a_last_word_goes_before_the_leaving() {
    let script = [Act(ADA, Send(TEAM)), Act(ADA, Leave(TEAM))];
    let report = run(&script, RunOptions { kill_at: None, trace: true });

    assert_eq!(report.result, Ok(()));
    assert!(report.trace.iter().any(|line| line.contains(r#""sent":"#)), "{:#?}", report.trace);
}

/// Bob replies to a message that Ada has hidden, so that she hears of no change of the root.
#[track_caller]
fn assert_reply_to_hidden_root_is_listed(before: &[Step], after: &[Step]) {
    assert_passes(&[
        &[Act(BOB, Send(OPEN)), Act(ADA, ListThreads(OPEN))],
        &[Act(ADA, Hide(OPEN, 0))],
        &[before, &[Act(BOB, Reply(OPEN, 0)), Wait(100)], after].concat(),
    ]);
}

#[test]
fn a_thread_that_began_between_two_sessions_is_listed() {
    assert_reply_to_hidden_root_is_listed(&[Fail(ADA, Move), Fail(ADA, Cut(1_000))], &[]);
}

#[test]
fn a_thread_whose_push_a_snapshot_overtook_is_listed() {
    assert_reply_to_hidden_root_is_listed(&[Lag(0, Push, 3_000)], &[Fail(ADA, Cut(0))]);
}

#[test]
fn a_thread_whose_push_became_a_hint_is_listed() {
    assert_reply_to_hidden_root_is_listed(&[Fail(ADA, Stall(1_000))], &[Burst(OPEN, 270)]);
}

#[test]
fn a_recall_that_a_lagging_node_lacked_is_fetched_from_the_next() {
    assert_passes(&[
        &[Fail(BOB, Move), Act(ADA, Open(OPEN))],
        &[Lag(0, ReadHistory, 9_000), Fail(ADA, Kill(500)), Act(BOB, Send(OPEN))],
        &[Lag(1, Apply, 20_000), Act(BOB, Recall(OPEN, 0))],
        &[Burst(TEAM, 1), Wait(100), Fail(ADA, Cut(0))],
        &[Fail(ADA, Move)],
        &[Fail(ADA, Move)],
    ]);
}

#[test]
fn a_lagging_node_does_not_take_a_read_receipt_back() {
    assert_passes(&[
        &[Act(ADA, Send(PRIVATE)), Fail(BOB, Move)],
        &[Lag(1, Apply, 5_000), Act(ADA, Send(PRIVATE))],
        &[
            Lag(1, Apply, 9_000),
            Act(BOB, Read(PRIVATE, 0)),
            Wait(500),
            Burst(TEAM, 1),
            Fail(ADA, Cut(0)),
        ],
        &[Fail(ADA, Move)],
        &[Fail(ADA, Move)],
    ]);
}

#[test]
fn changes_that_wait_outlast_a_kill_and_a_reset() {
    assert_passes(&[
        &[Act(ADA, Send(PRIVATE)), Act(ADA, Send(PRIVATE)), Act(ADA, Open(PRIVATE))],
        &[Act(BOB, Send(PRIVATE))],
        &[
            Fail(ADA, Cut(1_000)),
            Act(ADA, Recall(PRIVATE, 1)),
            Act(ADA, Edit(PRIVATE, 0)),
            Act(ADA, React(PRIVATE, 0)),
            Act(ADA, Pin(PRIVATE, 0)),
            Act(ADA, Read(PRIVATE, 0)),
            Act(ADA, Schedule(PRIVATE, 9_000)),
            Fail(ADA, Kill(10)),
            Fail(ADA, Reset),
        ],
    ]);
}

#[test]
fn an_edit_whose_response_was_lost_does_not_undo_a_later_one() {
    assert_passes(&[
        &[Act(ADA, Send(PRIVATE)), Act(ADA_LAPTOP, Open(PRIVATE))],
        &[Fail(ADA, LoseResponse), Act(ADA, Edit(PRIVATE, 0)), Wait(100), Fail(ADA, Cut(3_000))],
        &[Act(ADA_LAPTOP, Edit(PRIVATE, 0))],
    ]);
}

#[test]
fn a_draft_whose_response_was_lost_does_not_replace_a_later_one() {
    assert_passes(&[
        &[Act(ADA, Send(PRIVATE)), Act(ADA_LAPTOP, Open(PRIVATE))],
        &[Fail(ADA, LoseResponse), Act(ADA, WriteDraft(PRIVATE)), Wait(100), Fail(ADA, Cut(3_000))],
        &[Act(ADA_LAPTOP, WriteDraft(PRIVATE))],
    ]);
}

/// The frames of a script that passes.
#[track_caller]
fn frames_of(script: &[Step]) -> String {
    let report = run(script, RunOptions { kill_at: None, trace: true });
    assert_eq!(report.result, Ok(()));
    report.trace.join("\n")
}

#[test]
fn a_change_that_is_taken_back_and_a_schedule_that_is_cancelled_never_go_out() {
    let frames = frames_of(&[
        Act(ADA, Send(PRIVATE)),
        Wait(2_000),
        Fail(ADA, Cut(3_000)),
        Wait(1),
        Act(ADA, Recall(PRIVATE, 0)),
        Act(ADA, TakeBack),
        Act(ADA, Schedule(PRIVATE, 1_000)),
        Act(ADA, CancelScheduled),
    ]);

    assert!(frames.contains(r#""scheduledCancel":"#), "{frames}");
    assert!(!frames.contains(r#""withdraw":"#) && !frames.contains(r#""schedule":"#), "{frames}");
}

#[test]
fn a_message_that_was_written_offline_does_not_read_what_came_meanwhile() {
    let frames = frames_of(&[
        Act(ADA, Open(PRIVATE)),
        Act(BOB, Send(PRIVATE)),
        Wait(2_000),
        Fail(ADA, Cut(3_000)),
        Act(ADA, Send(PRIVATE)),
        Act(BOB, Send(PRIVATE)),
    ]);
    assert!(frames.contains(r#""senderRead":"1""#), "{frames}");
}

#[test]
fn a_history_that_is_opened_at_an_old_message_or_reply_grows_on_both_sides() {
    assert_passes(&[
        &[Burst(OPEN, 70), Act(BOB, Open(OPEN))],
        &[Act(BOB, Reply(OPEN, 0)), Act(BOB, Reply(OPEN, 0))],
        &[Burst(OPEN, 120)],
        &[Act(ADA, OpenAt(OPEN, 40)), Act(ADA, OpenAt(OPEN, 73))],
        &[Act(ADA, OpenAt(OPEN, 40)); 12],
    ]);
}

#[test]
fn the_peers_reading_of_a_thread_shows() {
    assert_passes(&[
        &[Act(ADA, Send(PRIVATE)), Act(ADA, Open(PRIVATE)), Act(BOB, Open(PRIVATE))],
        &[Act(ADA, Reply(PRIVATE, 0)), Act(ADA, ListThreads(PRIVATE))],
        &[Act(BOB, ReadThread(PRIVATE, 0))],
    ]);
}

#[test]
fn a_reply_stays_read_when_the_peer_clears_the_conversation() {
    assert_passes(&[
        &[Act(ADA, Send(PRIVATE)), Act(BOB, ListThreads(PRIVATE))],
        &[Act(ADA, Reply(PRIVATE, 0))],
        &[Act(ADA, Clear(PRIVATE))],
    ]);
}
