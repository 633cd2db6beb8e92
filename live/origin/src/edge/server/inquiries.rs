//! Asks the edges behind a server about their viewers, when somebody wants to know.

use std::{collections::HashMap, time::Duration};

use futures_util::future::join_all;
use live_core::url_signing::is_name;
use parking_lot::Mutex;
use tokio::{
    sync::{mpsc, oneshot},
    time::timeout,
};

use super::EdgeServer;
use crate::{
    edge::wire::{InquiryAnswer, LinkMessage, NAME_BYTES_MAX, TIERS_MAX, ViewerReport},
    registry::{ListedViewer, ViewerInquiry},
};

/// How long a node waits for its edges.
pub const EDGES_ANSWER_WITHIN: Duration = TIER_MARGIN.saturating_mul(12);
/// Each tier waits so much less than the one above it, so that its own answer still counts.
const TIER_MARGIN: Duration = Duration::from_millis(250);
/// Most inquiries that wait for one edge. A further one is answered as incomplete.
pub(crate) const INQUIRIES_MAX: usize = 64;
/// Longest text about a viewer that is taken from an edge: a label.
const TEXT_BYTES_MAX: usize = 256;

/// The inquiries on one link.
pub(super) struct LinkInquiries {
    messages: mpsc::Sender<LinkMessage>,
    state: Mutex<Pending>,
}

#[derive(Default)]
struct Pending {
    last_number: u64,
    replies: HashMap<u64, oneshot::Sender<InquiryAnswer>>,
}

impl LinkInquiries {
    /// Also returns the messages that the link is to send.
    pub(super) fn new() -> (Self, mpsc::Receiver<LinkMessage>) {
        let (messages, unsent) = mpsc::channel(INQUIRIES_MAX);
        (Self { messages, state: Mutex::default() }, unsent)
    }

    /// `None`: the edge cannot be asked.
    fn ask(&self, inquiry: &ViewerInquiry) -> Option<oneshot::Receiver<InquiryAnswer>> {
        let mut state = self.state.lock();
        state.replies.retain(|_, reply| !reply.is_closed());
        if state.replies.len() >= INQUIRIES_MAX {
            return None;
        }

        state.last_number += 1;
        let number = state.last_number;
        self.messages.try_send(LinkMessage::Inquiry(number, inquiry.clone())).ok()?;
        let (reply, answer) = oneshot::channel();
        state.replies.insert(number, reply);
        Some(answer)
    }
}

impl EdgeServer {
    /// Answers for the viewers of this server, and of all edges behind it.
    pub async fn inquire(&self, inquiry: &ViewerInquiry) -> InquiryAnswer {
        let tier = self.chain().map_or(TIERS_MAX, |chain| chain.len());
        let margin = TIER_MARGIN.saturating_mul(u32::try_from(tier).unwrap_or(u32::MAX));
        let within = EDGES_ANSWER_WITHIN.saturating_sub(margin);
        let asked: Vec<_> = self.0.inquiries.lock().values().map(|it| it.ask(inquiry)).collect();
        let answers = asked
            .into_iter()
            .map(|answer| async move { timeout(within, answer?).await.ok()?.ok() });

        let mut viewers = self.0.registry.answer_inquiry(inquiry);
        let mut is_complete = true;
        for answer in join_all(answers).await {
            is_complete &= answer.as_ref().is_some_and(|answer| answer.is_complete);
            viewers.extend(answer.into_iter().flat_map(|answer| answer.viewers));
        }
        inquiry.trim(&mut viewers);
        InquiryAnswer { viewers, is_complete }
    }

    /// Takes what the edge on a link says about viewers.
    pub(super) fn on_viewer_report(&self, link: &LinkInquiries, report: ViewerReport) {
        let ViewerReport { mut departures, answer } = report;
        departures.retain(|it| is_name(it.stream.as_str()) && is_plausible(&it.viewer));
        self.0.registry.add_departures(departures);

        if let Some((number, mut answer)) = answer
            && let Some(reply) = link.state.lock().replies.remove(&number)
        {
            answer.viewers.retain(is_plausible);
            let _too_late = reply.send(answer);
        }
    }
}

/// Viewers end up in the log, and an edge must not be able to fill that.
fn is_plausible(viewer: &ListedViewer) -> bool {
    let fits = |text: Option<&str>, most| text.is_none_or(|text| text.len() <= most);
    fits(Some(&viewer.protocol), NAME_BYTES_MAX)
        && fits(viewer.edge.as_deref(), NAME_BYTES_MAX)
        && fits(viewer.label.as_deref(), TEXT_BYTES_MAX)
}
