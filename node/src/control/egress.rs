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

use super::{AssignedEgresses, Continuation, Control, Replica, refusal};
use crate::room_log::CommandId;

/// Egresses ended or forgotten in one tick at most.
const EXPIRIES_MAX: usize = 64;

impl<R: Replica> Control<R> {
    pub(super) fn on_egress_call(&mut self, command: &Command, reply: Reply<Answer>) {
        let is_mixed = |start: &Start| start.spec.passthrough.is_none();
        if matches!(&command.action, Action::Start(start) if is_mixed(start))
            && !self.egress_rooms.is_possible
        {
            let _ = reply.send(Err(refusal(ErrorCode::LiveDisabled)));
            return;
        }
        self.submit_egress(command, Continuation::Egress { egress: command.egress.clone(), reply });
    }

    /// Submits an idempotent egress command until the log accepts it.
    pub(super) fn submit_until_accepted(&mut self, command: &Command) {
        self.submit_egress(command, Continuation::Retry { command: Box::new(command.clone()) });
    }

    /// Resubmits the commands that the log did not accept.
    pub(super) fn resubmit(&mut self) {
        for command in std::mem::take(&mut self.egress_rooms.retries) {
            self.submit_until_accepted(&command);
        }
    }

    fn submit_egress(&mut self, command: &Command, then: Continuation) {
        let ticket = CommandId(self.ids.ticket);
        self.ids.ticket += 1;
        self.waiting.insert(ticket, then);
        self.replica.submit_egress(self.now(), ticket, command);
    }

    /// An egress as it is.
    pub(super) fn egress_of(&self, egress: &EgressId) -> Result<Answer, NodeError> {
        let found = self.replica.egresses().egress(egress).cloned();
        let missing = || refusal_of(&Reject::EgressNotFound { egress: egress.clone() });
        found.map(|egress| Answer::Egress(Box::new(egress))).ok_or_else(missing)
    }

    /// The egresses of a room, or all.
    pub(super) fn egresses_of(&self, room: Option<&RoomName>) -> Vec<Egress> {
        let egresses = self.replica.egresses();
        match room {
            Some(room) => egresses.of_room(room).cloned().collect(),
            None => egresses.egresses().cloned().collect(),
        }
    }

    /// A command about an egress was applied.
    pub(super) fn on_egress_applied(
        &mut self,
        ticket: Option<CommandId>,
        result: Result<Vec<Event>, Reject>,
    ) {
        let then = ticket.and_then(|ticket| self.waiting.remove(&ticket));
        let then = then.unwrap_or(Continuation::None);
        match result {
            Ok(events) => {
                self.on_egress_events(events);
                self.run_continuation(self.now(), then);
            }
            Err(reject) => self.refuse(then, refusal_of(&reject)),
        }
    }

    pub(super) fn on_egress_events(&mut self, events: Vec<Event>) {
        for Event { kind: what, egress } in events {
            let (id, state) = (&egress.id, egress.state);
            tracing::info!(egress = %id, room = %egress.room, stream = %egress.stream, ?what, ?state, "egress changed");
            let kind = match what {
                EventKind::Started => Some(WebhookKind::EgressStarted),
                EventKind::Changed => Some(WebhookKind::EgressUpdated),
                // The notification of the end includes the files.
                EventKind::Ended if egress.outputs.waits.is_some() => {
                    Some(WebhookKind::EgressUpdated)
                }
                EventKind::Ended | EventKind::Finalized => Some(WebhookKind::EgressEnded),
                EventKind::Forgotten => None,
            };
            if let Some(kind) = kind.filter(|_| self.replica.is_leader()) {
                self.webhooks.notify_egress(kind, &egress);
            }
            // Those in the room see whether they are watched.
            if let Some(room) = self.replica.state().room(&egress.room) {
                self.notifications.room(room);
            }
            self.run_assigned(what, egress);
            if what == EventKind::Started && self.replica.is_leader() {
                self.assign_egresses();
            }
        }
    }

    /// Starts or stops running an egress on this node.
    fn run_assigned(&self, what: EventKind, egress: Egress) {
        let is_held = self.holds(&egress);
        self.egress_rooms.held.send_if_modified(|held| {
            let is_over =
                !egress.runs() && what != EventKind::Forgotten && held.contains_key(&egress.id);
            if is_held || is_over {
                return held.insert(egress.id.clone(), egress.clone()).as_ref() != Some(&egress);
            }
            held.remove(&egress.id).is_some()
        });
    }

    fn holds(&self, egress: &Egress) -> bool {
        let me = self.replica.node();
        let is_mine = |holder: EgressLease| {
            holder.node == me && holder.epoch > self.egress_rooms.released_epoch
        };
        let is_idle = self.egress_rooms.is_closing || self.egress_rooms.is_cut_off;
        egress.runs() && !is_idle && egress.holder.is_some_and(is_mine)
    }

    /// Releases local egresses when this node is partitioned and reclaims them afterwards. A
    /// starting node does the same: its stale state may list an egress that another node now holds.
    pub(super) fn follow_leader(&mut self) {
        let is_cut_off = self.other_nodes.is_cut_off();
        let was_cut_off = std::mem::replace(&mut self.egress_rooms.is_cut_off, is_cut_off);
        if is_cut_off && !was_cut_off {
            let given_up = self.egress_rooms.held.send_replace(AssignedEgresses::new()).len();
            tracing::warn!(given_up, "no leader; releasing this node's egress workers");
        }
        if is_cut_off || self.egress_rooms.is_closing {
            return;
        }
        let (me, given_up) = (self.replica.node(), self.egress_rooms.released_epoch);
        // Repeat unanswered claims: the log may have lost them, and other nodes consider the egress
        // held here.
        let is_due = |holder: &EgressLease| was_cut_off || holder.epoch <= given_up;
        let mine = |egress: &Egress| {
            egress.holder.filter(|holder| egress.runs() && holder.node == me && is_due(holder))
        };
        let claims: Vec<(EgressId, u64)> = (self.replica.egresses().egresses())
            .filter_map(|egress| Some((egress.id.clone(), mine(egress)?.epoch)))
            .collect();
        for (egress, epoch) in claims {
            self.egress_rooms.released_epoch = self.egress_rooms.released_epoch.max(epoch);
            // No effect if another node has taken over: the log decides.
            let action = Action::Claim { node: me, instead_of: Some(epoch) };
            self.submit_egress(&Command { egress, action }, Continuation::None);
        }
    }

    /// Loads this node's assigned egresses from the state.
    pub(super) fn load_assigned_egresses(&self) {
        let egresses = self.replica.egresses().egresses().filter(|egress| self.holds(egress));
        let held: AssignedEgresses =
            egresses.map(|egress| (egress.id.clone(), egress.clone())).collect();
        self.egress_rooms.held.send_replace(held);
    }

    /// While this node leads: has each egress run by the node that should.
    pub(super) fn assign_egresses(&mut self) {
        let me = self.replica.node();
        let mut reachable: BTreeSet<NodeId> = self.other_nodes.reachable();
        if !self.egress_rooms.is_closing {
            reachable.insert(me);
        }
        let leader = if reachable.contains(&me) { Some(me) } else { reachable.first().copied() };
        let Some(leader) = leader else { return };
        let (egresses, rooms) = (self.replica.egresses(), self.replica.state());
        for claim in egresses.assignments(rooms, leader, &reachable, self.now()) {
            self.submit_egress(&claim, Continuation::None);
        }
    }

    /// While this node leads: ends and forgets egresses whose time has come.
    pub(super) fn expire_egresses(&mut self, now: LogTime) {
        let due = self.replica.egresses().due(now).take(EXPIRIES_MAX);
        for egress in due.cloned().collect::<Vec<EgressId>>() {
            self.submit_egress(&Command { egress, action: Action::Expire }, Continuation::None);
        }
    }

    pub(super) fn report_egress(
        &mut self,
        egress: EgressId,
        epoch: u64,
        health: EgressHealth,
        (version, pushes): (u32, Vec<PushState>),
    ) {
        let action = Action::Report { epoch, health, version, pushes };
        self.submit_egress(&Command { egress, action }, Continuation::None);
    }

    /// Releases this node's egresses to other nodes at shutdown.
    pub(super) fn release_egress(&mut self) {
        self.egress_rooms.is_closing = true;
        for (egress, held) in self.egress_rooms.held.send_replace(AssignedEgresses::new()) {
            if let Some(holder) = held.holder {
                let action = Action::Release { epoch: holder.epoch };
                self.submit_egress(&Command { egress, action }, Continuation::None);
            }
        }
    }
}

fn refusal_of(reject: &Reject) -> NodeError {
    NodeError { code: reject.code(), message: reject.to_string(), retry: Retry::Never }
}
