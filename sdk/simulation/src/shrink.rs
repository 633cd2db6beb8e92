//! Makes a failing script short enough to read.

use crate::{Rule, RunOptions, Step, run};

/// Leaves out steps for as long as the script still breaks `rule`.
#[must_use]
pub fn shrink(mut script: Vec<Step>, rule: Rule) -> Vec<Step> {
    let still_fails = |script: &[Step]| {
        run(script, RunOptions::default()).result.is_err_and(|violation| violation.rule == rule)
    };

    for width in [16, 8, 4, 2, 1, 1] {
        let mut start = 0;
        while start < script.len() {
            let mut shorter = script.clone();
            shorter.drain(start..script.len().min(start + width));
            if still_fails(&shorter) {
                script = shorter;
            } else {
                start += width;
            }
        }
    }

    script.dedup_by(|later, earlier| match (later, earlier) {
        (Step::Wait(more), Step::Wait(total)) => {
            *total += *more;
            true
        }
        _ => false,
    });
    script
}
