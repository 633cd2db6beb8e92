//! The checks can fail: each script passes, and breaks its rule once a device has a defect.

use sdk_simulation::{Action::*, Defect, Fault::*, Rule, RunOptions, Step, Step::*, run};

use crate::{ADA, BOB, OPEN, PRIVATE};

const BROWSER: &str = "ada/browser";

fn broken_rule(script: &[Step]) -> Result<(), Rule> {
    run(script, RunOptions::default()).result.map_err(|violation| violation.rule)
}

#[track_caller]
fn assert_found_in(device: &'static str, defect: Defect, rule: Rule, steps: &[Step]) {
    let after = |first: Step| broken_rule(&[&[first, Wait(1_000)], steps].concat());

    assert_eq!(after(Act(device, Close(PRIVATE))), Ok(()));
    assert_eq!(after(Break(device, defect)), Err(rule));
}

#[track_caller]
fn assert_found(defect: Defect, rule: Rule, steps: &[Step]) {
    assert_found_in(ADA, defect, rule, steps);
}

#[test]
fn a_lost_message_is_found() {
    let steps = [Fail(ADA, Cut(1_000)), Act(ADA, Send(PRIVATE)), Fail(ADA, Kill(10))];
    assert_found(Defect::ForgetsOutbox, Rule::NothingLost, &steps);
}

#[test]
fn a_lost_change_is_found() {
    let steps = [
        Act(ADA, Send(PRIVATE)),
        Wait(2_000),
        Fail(ADA, Cut(1_000)),
        Act(ADA, Edit(PRIVATE, 0)),
        Fail(ADA, Kill(10)),
    ];
    assert_found(Defect::ForgetsChanges, Rule::NothingLost, &steps);
}

#[test]
fn a_doubled_message_is_found() {
    let steps = [Fail(ADA, Doubt), Act(ADA, Send(PRIVATE)), Wait(100)];
    assert_found(Defect::ChangesCmid, Rule::NothingDoubled, &steps);
}

#[test]
fn reordered_messages_are_found() {
    let steps = [
        Fail(ADA, Cut(1_000)),
        Act(ADA, Send(PRIVATE)),
        Act(ADA, Send(PRIVATE)),
        Fail(ADA, Kill(10)),
    ];
    assert_found(Defect::ReversesOutbox, Rule::InOrder, &steps);
}

#[test]
fn recalled_text_that_stays_is_found() {
    let steps = [Act(BOB, Send(PRIVATE)), Wait(2_000), Act(BOB, Recall(PRIVATE, 0))];
    assert_found(Defect::IgnoresRevisions, Rule::TextErased, &steps);
}

#[test]
fn a_wrong_list_is_found() {
    assert_found(Defect::ForgetsUnread, Rule::ViewsEqual, &[Act(BOB, Send(PRIVATE))]);
}

#[test]
fn a_group_that_is_not_created_is_found() {
    let groups = ["g:public", "g:meeting", "g:channel", "g:private-channel"];
    assert_eq!(broken_rule(&groups.map(Create)), Ok(()));
    assert_eq!(broken_rule(&[Dismiss(OPEN), Create("g:channel")]), Err(Rule::NoError));
}

#[test]
fn a_message_that_a_browser_loses_is_found() {
    let steps = [Fail(BROWSER, Cut(1_000)), Act(BROWSER, Send(OPEN)), Fail(BROWSER, Kill(10))];
    assert_found_in(BROWSER, Defect::ForgetsOutbox, Rule::NothingLost, &steps);
}

#[test]
fn a_wrong_view_of_a_browser_is_found() {
    assert_found_in(BROWSER, Defect::GarblesText, Rule::ViewsEqual, &[Act(BOB, Send(OPEN))]);
}

#[test]
fn text_that_only_a_browser_has_is_found() {
    // No view shows the text in the end: the timeline is closed, and the last message is recalled.
    let steps = [
        Act(BROWSER, Open(OPEN)),
        Act(BOB, Send(OPEN)),
        Act(BOB, Send(OPEN)),
        Wait(2_000),
        Act(BOB, Recall(OPEN, 0)),
        Wait(2_000),
        Act(BROWSER, Close(OPEN)),
    ];
    assert_found_in(BROWSER, Defect::GarblesText, Rule::TextErased, &steps);
}
