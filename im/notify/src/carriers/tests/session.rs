use std::{collections::BTreeMap, sync::Arc, time::Duration};

use serde_json::{Value, json};

use super::{config, deliver_sm};
use crate::carriers::{
    Fault, LinkStatus, Outcome, QUEUE_MAX, Submission,
    session::{Output, Session},
    smpp::Smpp,
    wire::{RESPONSE, Reader, frame},
};

const SUBMIT: u32 = 4;
const UNBIND: u32 = 6;
const BIND: u32 = 9;
const ENQUIRE: u32 = 0x15;

/// A session, and the SMSC's view of it.
struct Line {
    session: Session,
    now: Duration,
    /// The PDUs that the test has not taken yet.
    sent: Vec<Pdu>,
    outcomes: BTreeMap<u64, Outcome>,
    reports: Vec<u64>,
    faults: usize,
}

#[derive(Debug)]
struct Pdu {
    at: Duration,
    command: u32,
    status: u32,
    sequence: u32,
    body: Vec<u8>,
}

impl Line {
    fn binding(more: Value) -> Self {
        let config = config("smpp", more);
        let session = Session::new(Arc::new(Smpp::new(&config).unwrap()), &config, 0);
        let (now, outcomes) = (Duration::ZERO, BTreeMap::new());
        let mut line = Self { session, now, sent: vec![], outcomes, reports: vec![], faults: 0 };
        line.drain();
        line
    }

    fn bound(more: Value) -> Self {
        let mut line = Self::binding(more);
        line.answer_next(BIND, 0);
        line
    }

    fn drain(&mut self) {
        while let Some(output) = self.session.poll(self.now) {
            match output {
                Output::Connect => self.session.handle_connected(self.now, jiff::Timestamp::MIN),
                Output::Send(bytes) => {
                    let mut reader = Reader(&bytes);
                    let [_, command, status, sequence] = [(); 4].map(|()| reader.u32().unwrap());
                    let body = reader.0.to_vec();
                    self.sent.push(Pdu { at: self.now, command, status, sequence, body });
                }
                Output::Disconnect => {}
                Output::Outcome(ticket, outcome) => {
                    assert_eq!(self.outcomes.insert(ticket, outcome), None);
                }
                Output::Report(id, _) => self.reports.push(id),
                Output::Fault(_) => self.faults += 1,
            }
        }
    }

    fn wake(&mut self) {
        assert!(self.session.wakes_at() > self.now, "the session spins");
        self.now = self.session.wakes_at();
        self.drain();
    }

    /// Lets time pass until the next PDU, which must be of this command.
    fn next(&mut self, command: u32) -> Pdu {
        while self.sent.is_empty() {
            self.wake();
        }
        let pdu = self.sent.remove(0);
        assert_eq!(pdu.command, command);
        pdu
    }

    fn receive(&mut self, bytes: &[u8]) {
        bytes.chunks(7).for_each(|chunk| self.session.handle_bytes(self.now, chunk));
        self.drain();
    }

    fn answer(&mut self, pdu: &Pdu, status: u32) {
        let id = format!("{}\0", pdu.sequence);
        self.receive(&frame(&[pdu.command | RESPONSE, status, pdu.sequence], id.as_bytes()));
    }

    fn answer_next(&mut self, command: u32, status: u32) -> Pdu {
        let pdu = self.next(command);
        self.answer(&pdu, status);
        pdu
    }

    /// Submits a text of `parts` parts to a number of the ticket's own.
    fn submit(&mut self, ticket: u64, parts: usize) {
        let to = format!("+49151{ticket:08}");
        let submission = Submission::new("id", &to, &"a".repeat(150 * parts));
        self.session.handle_submit(self.now, ticket, &submission);
        self.drain();
    }

    fn kinds(&self) -> String {
        let kind = |outcome: &Outcome| match outcome {
            Outcome::Accepted { .. } => 'A',
            Outcome::Refused { fault: Fault::Number, .. } => 'N',
            Outcome::Refused { fault: Fault::Carrier, .. } => 'C',
            Outcome::NotSent { .. } => '-',
            Outcome::Unknown { .. } => '?',
        };
        self.outcomes.values().map(kind).collect()
    }
}

#[test]
fn no_second_carries_more_parts_than_the_rate() {
    let mut line = Line::bound(json!({ "rate": 20 }));
    line.now += Duration::from_secs(5);
    (0..30).for_each(|ticket| line.submit(ticket, 3));
    let times = Vec::from_iter((0..90).map(|_| line.answer_next(SUBMIT, 0).at));
    assert!(times.windows(21).all(|run| run[20] - run[0] >= Duration::from_secs(1)));
    assert!(times[89] - times[0] < Duration::from_millis(4600));
    assert_eq!(line.kinds(), "A".repeat(30));
}

#[test]
fn a_payload_counts_for_all_its_parts() {
    let mut line = Line::bound(json!({ "rate": 4, "smpp": { "long_texts": "payload" } }));
    (0..2).for_each(|ticket| line.submit(ticket, 4));
    assert_eq!([(); 2].map(|()| line.answer_next(SUBMIT, 0).at.as_secs()), [0, 1]);
}

#[test]
fn throttling_stops_the_whole_line_for_a_second_and_the_same_part_goes_first() {
    let mut line = Line::bound(json!({}));
    (0..2).for_each(|ticket| line.submit(ticket, 2));
    let throttled = line.answer_next(SUBMIT, 0x58);
    let again = line.next(SUBMIT);
    assert_eq!((again.at - throttled.at, again.body), (Duration::from_secs(1), throttled.body));
}

#[test]
fn a_text_that_stays_throttled_is_given_back_with_the_carriers_status() {
    let mut line = Line::bound(json!({}));
    line.submit(0, 1);
    (0..10).for_each(|_| drop(line.answer_next(SUBMIT, 0x14)));
    line.wake();
    assert_eq!(line.outcomes[&0], Outcome::NotSent { cause: "queue full (SMPP 0x14)".into() });
}

#[test]
fn texts_for_one_number_do_not_share_the_window() {
    let mut line = Line::bound(json!({}));
    for (ticket, to, text) in [(0, "+491", "a"), (1, "+491", "b"), (2, "+492", "c")] {
        line.session.handle_submit(line.now, ticket, &Submission::new("id", to, text));
    }
    line.drain();
    let (first, second) = (line.next(SUBMIT), line.next(SUBMIT));
    line.answer(&first, 0);
    assert_eq!([first, second, line.next(SUBMIT)].map(|pdu| *pdu.body.last().unwrap()), *b"acb");
}

#[test]
fn statuses_blame_the_number_or_the_carrier_as_configured() {
    let mut line = Line::bound(json!({ "number_errors": ["0x401", 8] }));
    for (ticket, status) in (0..).zip([0x0B, 0x401, 0x08, 0x0A, 0x402]) {
        line.submit(ticket, 1);
        line.answer_next(SUBMIT, status);
    }
    assert_eq!(line.kinds(), "NNNCC");
}

#[test]
fn a_lost_connection_leaves_only_unanswered_last_parts_in_doubt() {
    let mut line = Line::bound(json!({ "window": 2 }));
    (0..).zip([1, 2, 1]).for_each(|(ticket, parts)| line.submit(ticket, parts));
    let _ = (line.next(SUBMIT), line.next(SUBMIT));
    line.session.handle_lost(line.now, "reset");
    line.drain();
    line.answer_next(BIND, 0);
    line.answer_next(SUBMIT, 0);
    assert_eq!(line.kinds(), "?-A");
}

#[test]
fn silence_ends_in_an_unknown_outcome_a_probe_and_a_new_bind() {
    let mut line = Line::bound(json!({}));
    line.submit(0, 1);
    let times = [SUBMIT, ENQUIRE, BIND].map(|command| line.next(command).at.as_secs());
    assert_eq!((times, line.kinds()), ([0, 10, 21], "?".into()));
}

#[test]
fn an_idle_link_is_probed_every_30_seconds() {
    let mut line = Line::bound(json!({}));
    assert_eq!([(); 3].map(|()| line.answer_next(ENQUIRE, 0).at.as_secs()), [30, 60, 90]);
}

#[test]
fn a_refused_password_is_tried_again_slowly_and_a_busy_account_soon() {
    for (status, expected) in [(0x0E, [0, 60, 180, 420, 900, 1500]), (0x05, [0, 1, 3, 7, 15, 31])] {
        let mut line = Line::binding(json!({}));
        line.submit(0, 1);
        assert_eq!([(); 6].map(|()| line.answer_next(BIND, status).at.as_secs()), expected);
        line.submit(1, 1);
        assert!(matches!(line.session.status(), LinkStatus::Down { .. }));
        assert_eq!(line.kinds(), "--");
    }
}

#[test]
fn a_full_queue_gives_texts_back_at_once() {
    let mut line = Line::binding(json!({}));
    (0..=QUEUE_MAX as u64).for_each(|ticket| line.submit(ticket, 1));
    assert_eq!(line.kinds(), "-");
}

#[test]
fn a_report_is_answered_only_when_the_caller_has_stored_it() {
    let mut line = Line::bound(json!({}));
    (0..3).for_each(|_| line.receive(&deliver_sm(0, 0, b"STOP", &[])));
    assert!(line.sent.is_empty());
    line.session.handle_ack(line.reports[0], true);
    line.session.handle_ack(line.reports[1], false);
    line.session.handle_lost(line.now, "reset");
    line.session.handle_ack(line.reports[2], true);
    line.drain();
    assert_eq!(Vec::from_iter(line.sent.iter().map(|pdu| pdu.status)), [0, 0x64]);
}

#[test]
fn an_unreadable_pdu_gets_a_nack_and_only_a_wrong_length_ends_the_connection() {
    let mut line = Line::bound(json!({}));
    line.receive(&[frame(&[5, 0, 1], b"\0\x01"), frame(&[0x999, 0, 2], &[])].concat());
    assert_eq!([(); 2].map(|()| line.next(RESPONSE).status), [2, 3]);
    assert_eq!((line.faults, line.session.status()), (2, &LinkStatus::Up));
    line.receive(b"HTTP");
    line.next(BIND);
}

#[test]
fn closing_finishes_the_text_under_way_and_then_unbinds() {
    let mut line = Line::bound(json!({ "window": 1 }));
    (0..2).for_each(|ticket| line.submit(ticket, 2));
    let first = line.next(SUBMIT);
    line.session.handle_close(line.now);
    line.answer(&first, 0);
    line.answer_next(SUBMIT, 0);
    line.answer_next(UNBIND, 0);
    assert_eq!((line.kinds().as_str(), line.session.is_closed(), line.faults), ("A-", true, 0));
}
