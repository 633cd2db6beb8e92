//! The holder's links to the carriers, and the submissions under way on them.

use std::{collections::BTreeMap, sync::Arc};

use platform_runtime::spawn;
use state_chat::sms::{AttemptId, Delivery, Receipt, Report, carriers};
use tokio::task::JoinSet;

use super::{
    plan::{Load, Loads, Outgoing},
    recorder::Recorder,
};
use crate::{
    carriers::{Link, LinkStatus, Outcome, Protocol, Reports},
    sms::{
        reports,
        setup::{DEV_CARRIER, Setup},
    },
};

/// The links of one lease.
pub(super) struct Links {
    /// By carrier; none with the built-in one.
    links: BTreeMap<String, Connected>,
    loads: Loads,
    recorder: Recorder,
    /// Each ends with its carrier and its parts.
    submissions: JoinSet<(String, u8)>,
    readers: JoinSet<()>,
}

struct Connected {
    link: Link,
    /// An HTTP carrier is found to be up again only by a submission.
    reconnects: bool,
    published: Option<LinkStatus>,
}

impl Links {
    pub(super) fn connect(setup: &Arc<Setup>, recorder: Recorder) -> Self {
        let (mut links, mut readers) = (BTreeMap::new(), JoinSet::new());
        for carrier in &setup.carriers {
            let ((link, reports), name) = (carrier.connect(), carrier.name().to_owned());
            readers.spawn(spawn::boxed(read_reports(
                Arc::clone(setup),
                name.clone(),
                reports,
                recorder.clone(),
            )));
            let reconnects =
                matches!(carrier.protocol(), Protocol::Smpp | Protocol::Cmpp2 | Protocol::Cmpp3);
            links.insert(name, Connected { link, reconnects, published: None });
        }
        Self { links, loads: Loads::new(), recorder, submissions: JoinSet::new(), readers }
    }

    pub(super) fn loads(&self) -> Loads {
        self.loads.clone()
    }

    /// The links whose state has changed since the last call.
    pub(super) fn take_changes(&mut self) -> Vec<(String, carriers::Link)> {
        let mut changes = Vec::new();
        for (name, connected) in &mut self.links {
            let status = connected.link.status();
            if connected.published.as_ref() == Some(&status) {
                continue;
            }
            let state = match &status {
                LinkStatus::Connecting => carriers::Link::Unknown,
                LinkStatus::Up => carriers::Link::Up,
                LinkStatus::Down { cause } => carriers::Link::Down(cause.clone()),
            };
            let is_down = connected.reconnects && matches!(state, carriers::Link::Down(_));
            self.loads.entry(name.clone()).or_default().is_down = is_down;
            connected.published = Some(status);
            changes.push((name.clone(), state));
        }
        changes
    }

    /// Hands a claimed message to its link at once, so that messages keep their order.
    pub(super) fn submit(&mut self, outgoing: Outgoing) {
        let Outgoing { attempt, carrier, parts, submission } = outgoing;
        self.loads.entry(carrier.clone()).or_default().add(parts);
        let outcome = self.links.get(&carrier).map(|connected| connected.link.submit(submission));
        let recorder = self.recorder.clone();
        self.submissions.spawn(async move {
            let reports = match outcome {
                Some(outcome) => vec![reports::answer(attempt, outcome.await)],
                None => pretend_delivery(attempt),
            };
            for report in reports {
                // The recorder outlives its senders.
                let _ = recorder.send((report, None)).await;
            }
            (carrier, parts)
        });
    }

    /// Waits until at least one submission has ended. Cancel safe.
    pub(super) async fn submission_ended(&mut self) {
        let Some(first) = self.submissions.join_next().await else {
            return std::future::pending().await;
        };
        let others = std::iter::from_fn(|| self.submissions.try_join_next());
        for (carrier, parts) in [first].into_iter().chain(others).flatten() {
            self.loads.entry(carrier).and_modify(|load: &mut Load| load.remove(parts));
        }
    }

    /// Unbinds. What has not left yet is recorded as not sent, for the next holder.
    pub(super) async fn close(self) {
        let close = |Connected { link, .. }| async move { link.close().await };
        self.links.into_values().map(close).collect::<JoinSet<()>>().join_all().await;
        tokio::join!(self.submissions.join_all(), self.readers.join_all());
    }
}

async fn read_reports(
    setup: Arc<Setup>,
    carrier: String,
    mut reports: Reports,
    recorder: Recorder,
) {
    while let Some((report, ack)) = reports.recv().await {
        let mut records = reports::of_carrier(&setup, &carrier, report);
        let Some(last) = records.pop() else {
            ack.confirm();
            continue;
        };
        for record in records {
            drop(recorder.send((record, None)).await);
        }
        drop(recorder.send((last, Some(ack))).await);
    }
}

/// What the built-in carrier says.
fn pretend_delivery(attempt: AttemptId) -> Vec<Report> {
    let receipt = Receipt {
        carrier: DEV_CARRIER.to_owned(),
        id: attempt.to_string(),
        reference: Some(attempt),
        suffix: None,
        delivery: Delivery::Delivered,
        error: String::new(),
    };
    let accepted = Outcome::Accepted { ids: vec![attempt.to_string()] };
    vec![reports::answer(attempt, accepted), Report::Receipt(receipt)]
}
