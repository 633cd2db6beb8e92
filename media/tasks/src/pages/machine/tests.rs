use std::time::Duration;

use media_model::{Fault, FaultKind};

use super::{Effect, Input, Limits, Machine, Wish};
use crate::pages::{PageAction, PageState};

const fn s(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn after(wish: Wish, inputs: &[Input]) -> Machine {
    let mut machine = Machine::new(Limits { load: s(60), pause: s(600), recorded: s(100) }, wish);
    for input in inputs {
        machine.handle(s(0), input.clone());
    }
    machine
}

fn recording() -> Machine {
    after(Wish::Record, &[Input::Navigating, Input::Loaded, Input::Recorded(s(1))])
}

fn crash() -> Input {
    Input::Crashed(Fault::new(FaultKind::WorkerDied, "exited"))
}

fn fault_of(effect: Option<Effect>) -> Fault {
    let Some(Effect::End(Some(fault))) = effect else { panic!("{effect:?}") };
    fault
}

#[test]
fn a_manual_start_waits_for_the_signal_which_may_come_before_the_load_ends() {
    let mut machine = after(Wish::AwaitSignal, &[Input::Navigating, Input::Loaded]);
    assert_eq!((machine.state(), machine.is_capturing()), (PageState::Ready, false));
    machine.handle(s(1), Input::StartSignal);
    assert!(machine.is_capturing());
    assert!(after(Wish::AwaitSignal, &[Input::Navigating, Input::StartSignal]).is_capturing());
}

#[test]
fn a_page_that_does_not_load_or_signal_in_time_fails() {
    let mut loading = after(Wish::Record, &[Input::Navigating]);
    assert_eq!(loading.handle(s(59), Input::Tick), None);
    assert_eq!(fault_of(loading.handle(s(60), Input::Tick)).kind, FaultKind::PageFailed);
    let mut silent = after(Wish::AwaitSignal, &[Input::Navigating, Input::Loaded]);
    assert!(fault_of(silent.handle(s(60), Input::Tick)).message.contains("startRecord"));
}

#[test]
fn a_pause_outlasts_a_refresh_a_start_signal_and_a_crash() {
    let mut machine = recording();
    machine.handle(s(1), Input::Action(PageAction::Pause));
    assert_eq!(machine.handle(s(1), Input::Action(PageAction::Refresh)), Some(Effect::Reload));
    for input in [Input::StartSignal, crash(), Input::Navigating, Input::StartSignal] {
        machine.handle(s(2), input);
        assert!(!machine.is_capturing());
    }
    assert_eq!(machine.state(), PageState::Paused);
    machine.handle(s(3), Input::Action(PageAction::Resume));
    assert_eq!((machine.state(), machine.is_capturing()), (PageState::Recording, true));
}

#[test]
fn the_duration_limit_and_a_long_pause_end_it_without_a_fault() {
    assert_eq!(recording().handle(s(1), Input::Recorded(s(100))), Some(Effect::End(None)));
    let mut paused = recording();
    paused.handle(s(0), Input::Action(PageAction::Pause));
    paused.handle(s(500), Input::Action(PageAction::Pause));
    assert_eq!(paused.handle(s(600), Input::Tick), Some(Effect::End(None)));
    assert_eq!(paused.handle(s(601), Input::Action(PageAction::Resume)), None);
    assert_eq!(paused.state(), PageState::Ending);
}

#[test]
fn a_browser_comes_back_unless_it_dies_again_and_again() {
    let mut machine = recording();
    for hour in 1..20 {
        assert_eq!(machine.handle(s(hour * 3_600), crash()), Some(Effect::RestartBrowser));
    }
    let mut machine = recording();
    let effects: Vec<_> = (1..=6).map(|second| machine.handle(s(second), crash())).collect();
    assert_eq!(effects[4], Some(Effect::RestartBrowser));
    assert_eq!(fault_of(effects[5].clone()).kind, FaultKind::WorkerDied);
}

#[test]
fn an_encoder_without_frames_restarts_the_browser() {
    assert_eq!(recording().handle(s(90), Input::Tick), Some(Effect::RestartBrowser));
}
