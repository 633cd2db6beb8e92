//! The checks can fail: each script passes, and breaks its rule once Ada's phone has a defect.

use sdk_simulation::{Action::*, Defect, Fault::*, Rule, RunOptions, Step, Step::*, run};

use crate::{ADA, BOB, PRIVATE};

#[track_caller]
fn assert_found(defect: Defect, rule: Rule, steps: &[Step]) {
    let broken_rule = |first: Step| {
        let script = [&[first, Wait(1_000)], steps].concat();
        run(&script, RunOptions::default()).result.map_err(|violation| violation.rule)
    };

    assert_eq!(broken_rule(Act(ADA, Close(PRIVATE))), Ok(()));
    assert_eq!(broken_rule(Break(ADA, defect)), Err(rule));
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
