//! Egress in the control loop: API calls, assignment to nodes, and notifications.

use std::collections::BTreeSet;

use gateway::{
    node_api::{Answer, NodeError, Reply},
    webhook::WebhookKind,
};
use proto::{
    egress::{
        Command, Egress, EgressLease, Event, PushState, Reject,
        command::{Action, EgressHealth, Start},
        event::EventKind,
    },
    error::{ErrorCode, Retry},
    id::{EgressId, NodeId, RoomName},
    time::LogTime,
};

use super::{Continuation, Control, Held, Replica, refusal};
use crate::replica::Ticket;

/// Egresses ended or forgotten in one tick at most.
const EXPIRIES_MAX: usize = 64;

impl<R: Replica> Control<R> {
    pub(super) fn on_mix_call(&mut self, command: &Command, reply: Reply<Answer>) {
        let is_mixed = |start: &Start| start.spec.passthrough.is_none();
        if matches!(&command.action, Action::Start(start) if is_mixed(start))
            && !self.stage.is_possible
        {
            let _ = reply.send(Err(refusal(ErrorCode::LiveDisabled)));
            return;
        }
        self.submit_mix(command, Continuation::Mix { mix: command.egress.clone(), reply });
    }

    /// Submits an idempotent egress command until the log accepts it.
    pub(super) fn insist(&mut self, command: &Command) {
        self.submit_mix(command, Continuation::Insist { command: Box::new(command.clone()) });
    }

    /// Resubmits the commands that the log did not accept.
    pub(super) fn insist_again(&mut self) {
        for command in std::mem::take(&mut self.stage.unheard) {
            self.insist(&command);
        }
    }

    fn submit_mix(&mut self, command: &Command, then: Continuation) {
        let ticket = Ticket(self.minted.ticket);
        self.minted.ticket += 1;
        self.waiting.insert(ticket, then);
        self.replica.submit_mix(self.now(), ticket, command);
    }

    /// An egress as it is.
    pub(super) fn mix_of(&self, mix: &EgressId) -> Result<Answer, NodeError> {
        let found = self.replica.mixes().egress(mix).cloned();
        let missing = || refusal_of(&Reject::EgressNotFound { egress: mix.clone() });
        found.map(|mix| Answer::Egress(Box::new(mix))).ok_or_else(missing)
    }

    /// The egresses of a room, or all.
    pub(super) fn mixes_of(&self, room: Option<&RoomName>) -> Vec<Egress> {
        let mixes = self.replica.mixes();
        match room {
            Some(room) => mixes.of_room(room).cloned().collect(),
            None => mixes.egresses().cloned().collect(),
        }
    }

    /// A command about an egress was applied.
    pub(super) fn on_mixed(&mut self, ticket: Option<Ticket>, result: Result<Vec<Event>, Reject>) {
        let then = ticket.and_then(|ticket| self.waiting.remove(&ticket));
        let then = then.unwrap_or(Continuation::None);
        match result {
            Ok(events) => {
                self.on_mix_events(events);
                self.go_on(self.now(), then);
            }
            Err(reject) => self.refuse(then, refusal_of(&reject)),
        }
    }

    pub(super) fn on_mix_events(&mut self, events: Vec<Event>) {
        for Event { kind: what, egress: mix } in events {
            let (id, state) = (&mix.id, mix.state);
            tracing::info!(mix = %id, room = %mix.room, stream = %mix.stream, ?what, ?state, "mix");
            let kind = match what {
                EventKind::Started => Some(WebhookKind::EgressStarted),
                EventKind::Changed => Some(WebhookKind::EgressUpdated),
                // The notification of the end includes the files.
                EventKind::Ended if mix.outputs.waits.is_some() => Some(WebhookKind::EgressUpdated),
                EventKind::Ended | EventKind::Finalized => Some(WebhookKind::EgressEnded),
                EventKind::Forgotten => None,
            };
            if let Some(kind) = kind.filter(|_| self.replica.leads()) {
                self.webhooks.notify_egress(kind, &mix);
            }
            // Those in the room see whether they are watched.
            if let Some(room) = self.replica.state().room(&mix.room) {
                self.news.room(room);
            }
            self.hold(what, mix);
            if what == EventKind::Started && self.replica.leads() {
                self.assign_mixes();
            }
        }
    }

    /// Starts or stops running an egress on this node.
    fn hold(&self, what: EventKind, mix: Egress) {
        let is_held = self.holds(&mix);
        self.stage.held.send_if_modified(|held| {
            let is_over = !mix.runs() && what != EventKind::Forgotten && held.contains_key(&mix.id);
            if is_held || is_over {
                return held.insert(mix.id.clone(), mix.clone()).as_ref() != Some(&mix);
            }
            held.remove(&mix.id).is_some()
        });
    }

    fn holds(&self, mix: &Egress) -> bool {
        let me = self.replica.node();
        let is_mine = |holder: EgressLease| holder.node == me && holder.epoch > self.stage.given_up;
        let is_idle = self.stage.is_closing || self.stage.is_cut_off;
        mix.runs() && !is_idle && mix.holder.is_some_and(is_mine)
    }

    /// Releases local egresses when this node is partitioned and reclaims them afterwards. A
    /// starting node does the same: its stale state may list an egress that another node now holds.
    pub(super) fn follow_leader(&mut self) {
        let is_cut_off = self.others.is_cut_off();
        let was_cut_off = std::mem::replace(&mut self.stage.is_cut_off, is_cut_off);
        if is_cut_off && !was_cut_off {
            let given_up = self.stage.held.send_replace(Held::new()).len();
            tracing::warn!(given_up, "no leader; releasing this node's egress workers");
        }
        if is_cut_off || self.stage.is_closing {
            return;
        }
        let (me, given_up) = (self.replica.node(), self.stage.given_up);
        // Repeat unanswered claims: the log may have lost them, and other nodes consider the egress
        // held here.
        let is_due = |holder: &EgressLease| was_cut_off || holder.epoch <= given_up;
        let mine = |mix: &Egress| {
            mix.holder.filter(|holder| mix.runs() && holder.node == me && is_due(holder))
        };
        let claims: Vec<(EgressId, u64)> = (self.replica.mixes().egresses())
            .filter_map(|mix| Some((mix.id.clone(), mine(mix)?.epoch)))
            .collect();
        for (mix, epoch) in claims {
            self.stage.given_up = self.stage.given_up.max(epoch);
            // No effect if another node has taken over: the log decides.
            let action = Action::Claim { node: me, instead_of: Some(epoch) };
            self.submit_mix(&Command { egress: mix, action }, Continuation::None);
        }
    }

    /// Loads this node's assigned egresses from the state.
    pub(super) fn hold_mixes(&self) {
        let mixes = self.replica.mixes().egresses().filter(|mix| self.holds(mix));
        let held: Held = mixes.map(|mix| (mix.id.clone(), mix.clone())).collect();
        self.stage.held.send_replace(held);
    }

    /// While this node leads: has each egress run by the node that should.
    pub(super) fn assign_mixes(&mut self) {
        let me = self.replica.node();
        let mut reachable: BTreeSet<NodeId> = self.others.reachable();
        if !self.stage.is_closing {
            reachable.insert(me);
        }
        let leader = if reachable.contains(&me) { Some(me) } else { reachable.first().copied() };
        let Some(leader) = leader else { return };
        let (mixes, rooms) = (self.replica.mixes(), self.replica.state());
        for claim in mixes.assignments(rooms, leader, &reachable, self.now()) {
            self.submit_mix(&claim, Continuation::None);
        }
    }

    /// While this node leads: ends and forgets egresses whose time has come.
    pub(super) fn expire_mixes(&mut self, now: LogTime) {
        let due = self.replica.mixes().due(now).take(EXPIRIES_MAX);
        for egress in due.cloned().collect::<Vec<EgressId>>() {
            self.submit_mix(&Command { egress, action: Action::Expire }, Continuation::None);
        }
    }

    pub(super) fn report_mix(
        &mut self,
        egress: EgressId,
        epoch: u64,
        health: EgressHealth,
        (version, pushes): (u32, Vec<PushState>),
    ) {
        let action = Action::Report { epoch, health, version, pushes };
        self.submit_mix(&Command { egress, action }, Continuation::None);
    }

    /// Releases this node's egresses to other nodes at shutdown.
    pub(super) fn give_up_mixes(&mut self) {
        self.stage.is_closing = true;
        for (egress, held) in self.stage.held.send_replace(Held::new()) {
            if let Some(holder) = held.holder {
                let action = Action::Release { epoch: holder.epoch };
                self.submit_mix(&Command { egress, action }, Continuation::None);
            }
        }
    }
}

fn refusal_of(reject: &Reject) -> NodeError {
    NodeError { code: reject.code(), message: reject.to_string(), retry: Retry::Never }
}
