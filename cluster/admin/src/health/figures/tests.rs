use super::{Counters, DAY_S, Gauges, HOUR_S, History, Reading, Sample, Series, Window};

/// A midnight.
const START_S: u64 = 20_000 * DAY_S;

fn sample(after_s: u64, participants: f64, counters: Counters) -> Sample {
    let now = Reading { gauges: Gauges { participants, ..Gauges::default() }, counters };
    Sample::between(&Reading::default(), &now, 10.0, START_S + after_s)
}

/// A node that ran for so long, with one message in each ten seconds.
fn ran_for(seconds: u64) -> History {
    let mut history = History::default();
    for after_s in (10..=seconds).step_by(10) {
        history.push(sample(after_s, 1.0, Counters { messages: 1.0, ..Counters::default() }));
    }
    history
}

fn last(history: &History, now_after_s: u64, seconds: u64, step: Option<u64>) -> Series {
    history.series(Window::new(START_S + now_after_s, None, Some(seconds), step).unwrap())
}

#[test]
fn an_hour_is_kept_by_ten_seconds_and_a_day_by_minutes() {
    let history = ran_for(2 * DAY_S);
    assert!(history.samples().count() < 1_440 + 360);

    let hour = last(&history, 2 * DAY_S, HOUR_S, None);
    assert_eq!(hour.figures["messagesPerMinute"], vec![Some(6.0); 360]);

    let day = last(&history, 2 * DAY_S, DAY_S, None);
    assert_eq!(day.figures["messagesPerMinute"], vec![Some(6.0); 1_440]);
    assert_eq!(day.at[..2], [START_S + DAY_S + 60, START_S + DAY_S + 120]);
}

#[test]
fn a_longer_step_keeps_the_peak_and_weighs_loss_by_packets() {
    let packets = |packets_received, packets_lost| Counters {
        packets_received,
        packets_lost,
        ..Counters::default()
    };
    let mut history = History::default();
    history.push(sample(10, 7.0, packets(5.0, 5.0)));
    history.push(sample(20, 2.0, packets(990.0, 0.0)));

    let minute = last(&history, 60, 60, Some(60));
    assert_eq!(minute.figures["participants"], [Some(7.0)]);
    assert_eq!(minute.figures["lossPercent"], [Some(0.5)]);
    assert_eq!(minute.figures["roundTripMs"], [None]);
}

#[test]
fn the_time_in_which_a_node_did_not_run_has_no_steps() {
    let mut history = ran_for(20);
    history.push(sample(90, 1.0, Counters::default()));

    assert_eq!(last(&history, 90, HOUR_S, None).at, [START_S + 10, START_S + 20, START_S + 90]);
}

#[test]
fn its_samples_make_the_same_history_again() {
    let history = ran_for(3 * HOUR_S + 30);
    let mut again = History::default();
    history.samples().for_each(|sample| again.push(*sample));

    assert!(history.samples().eq(again.samples()));
}

#[test]
fn a_clock_that_is_set_back_does_not_stop_the_figures() {
    let mut history = ran_for(3 * HOUR_S);
    history.push(sample(600, 9.0, Counters::default()));

    let series = last(&history, 3 * HOUR_S, DAY_S, None);
    assert_eq!(series.at.last(), Some(&(START_S + 600)));
    assert_eq!(series.figures["participants"].last(), Some(&Some(9.0)));
}

#[test]
fn a_window_names_the_parameter_that_is_out_of_range() {
    let refusal = |to, seconds, step| Window::new(START_S, to, seconds, step).unwrap_err();

    assert!(refusal(Some(START_S * 1_000), None, None).starts_with("to "));
    assert!(refusal(None, Some(DAY_S + 1), None).starts_with("seconds "));
    assert!(refusal(None, None, Some(0)).starts_with("step "));
}
