//! A cluster without I/O: a state machine, its holder, a clock, and push services that record.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use im_server::ConnectedDevice;
use platform_auth::secret::Secret;
use proto::{
    id::NodeId,
    im::{ClientKey, Credential, Sequence, UserId, account::ContactRules},
    level::Level,
    store::{Batch, Memory},
    time::LogTime,
};
use state_chat::{
    domain::Chat,
    model,
    model::{
        Actor, ChatAction, Content, GroupKind, MessageOptions,
        command::{AccountAction, ConversationAction, GroupAction, NewGroup, Send},
        group::GroupInfo,
    },
    push,
    push::{
        Address, ApnsAddress, Dispatch, HolderAction, Kind, Push, PushCommand, SettingsChange,
        Subscription, TargetId,
    },
};
use state_machine::{
    Domain, Machine,
    jobs::{Jobs, Leased as _},
};
use state_registry::DOMAINS;

use crate::{
    providers::{Notification, Outcome, Report},
    push::{
        Config,
        compose::Composer,
        holder::{Delivery, Holder, claimed_pages},
        plan::Planner,
    },
};

const TICK: Duration = Duration::from_millis(500);

pub(super) struct World {
    machine: Machine,
    pub(super) rows: Memory,
    pub(super) now: LogTime,
    pub(super) holder: Holder,
    epoch: u64,
    messages: u128,
    pub(super) connected: Vec<ConnectedDevice>,
    /// The kinds whose service answers 503.
    pub(super) down: BTreeSet<Kind>,
    pub(super) turned_away: usize,
    pub(super) accepted: Vec<Notification>,
    /// The holder's commands.
    pub(super) commands: usize,
    /// Whether its settlements are lost.
    pub(super) is_cut_off: bool,
    /// Happens once, between the next claim and its requests.
    pub(super) after_claim: Option<fn(&mut Self)>,
}

pub(super) fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

pub(super) fn time(text: &str) -> LogTime {
    LogTime(text.parse::<jiff::Timestamp>().unwrap().as_millisecond().try_into().unwrap())
}

impl World {
    /// With ada, and bob, who has an Android phone.
    pub(super) fn at(now: &str) -> Self {
        let now = time(now);
        let mut world = Self {
            machine: Machine::new(DOMAINS),
            rows: Memory::default(),
            now,
            holder: Holder::new(Config::default().policy(), now, Vec::new(), now),
            epoch: 0,
            messages: 0,
            connected: Vec::new(),
            down: BTreeSet::new(),
            turned_away: 0,
            accepted: Vec::new(),
            commands: 0,
            is_cut_off: false,
            after_claim: None,
        };
        world.enroll("ada");
        world.enroll("bob");
        world.register("bob", "phone", Kind::Fcm);
        world.take_over();
        world
    }

    pub(super) fn new() -> Self {
        Self::at("2026-06-01T12:00Z")
    }

    pub(super) fn apply<D: Domain>(&mut self, command: &D::Command) {
        let (bytes, mut batch) = (state_machine::encode::<D>(command).unwrap(), Batch::new());
        let applied = self.machine.apply(&self.rows, self.now, Level::MAX, &bytes, &mut batch);
        self.rows.write(batch);
        let applied = applied.unwrap();
        if let Err(reject) = *applied.result.downcast::<Result<D::Output, D::Reject>>().unwrap() {
            panic!("{:?}", reject.into());
        }
        for state_machine::Events { events, .. } in applied.events {
            for event in events.downcast_ref::<Vec<model::ChatEvent>>().into_iter().flatten() {
                self.holder.handle_chat(event.clone(), self.now);
            }
            for event in events.downcast_ref::<Vec<push::PushEvent>>().into_iter().flatten() {
                self.holder.handle_push(event.clone(), self.now);
            }
        }
    }

    /// Another node takes the lease, and knows only the rows.
    pub(super) fn take_over(&mut self) {
        let job = Dispatch::job(self.machine.state()).unwrap().clone();
        let instead_of = job.lease().map(|lease| lease.epoch);
        self.apply::<Jobs>(&Jobs::claim(job.id, NodeId(1), instead_of));
        self.epoch = Dispatch::job(self.machine.state()).unwrap().lease().unwrap().epoch;
        let (settled, claims) = (push::settled(&self.rows), push::claims(&self.rows));
        self.holder = Holder::new(self.holder.policy, settled, claims, self.now);
        self.holder.succeeded_at = instead_of.map(|_| self.now);
        self.holder.restore_retries(push::retries(&self.rows, None, usize::MAX));
        self.is_cut_off = false;
    }

    pub(super) fn act(&mut self, name: &str, action: ChatAction) {
        self.now.0 += 2;
        let actor = Actor::User { user: user(name), session: None, epoch: None };
        self.apply::<Chat>(&model::ChatCommand { actor, action });
    }

    pub(super) fn enroll(&mut self, name: &str) {
        let (key, rules) = (ClientKey::default(), ContactRules::default());
        let (credential, profile) = (Credential::External, Box::default());
        let action = AccountAction::Create { key, credential, profile, rules };
        let action = ChatAction::Account { user: user(name), action };
        self.apply::<Chat>(&model::ChatCommand { actor: Actor::Backend { user: None }, action });
    }

    pub(super) fn register(&mut self, name: &str, device: &str, kind: Kind) {
        let (token, empty) = (format!("https://push.example/{name}/{device}"), String::new);
        let address = match kind {
            Kind::Apns => {
                let (voip_token, topic) = (empty(), empty());
                Address::Apns(ApnsAddress { token, voip_token, topic, is_sandbox: false })
            }
            Kind::WebPush => {
                let (p256dh, auth) = (vec![4; 65], [0; 16]);
                Address::WebPush(Subscription { endpoint: token, p256dh, auth, page: empty() })
            }
            _ => Address::Fcm(token),
        };
        let id = TargetId { user: user(name), device: device.parse().unwrap() };
        let actor = Actor::Backend { user: None };
        self.apply::<Push>(&PushCommand::PutTarget { actor, id, address: Box::new(address) });
    }

    pub(super) fn set(&mut self, name: &str, change: SettingsChange) {
        self.apply::<Push>(&PushCommand::ChangeSettings(user(name), change));
    }

    /// Ada makes `g:team`, and invites these.
    pub(super) fn create_group(&mut self, kind: GroupKind, members: &[String]) {
        let (key, info) = (ClientKey::default(), GroupInfo::default());
        let new = NewGroup { key, kind, info, rules: None, members: BTreeSet::new() };
        let group = |action| ChatAction::Group { group: "team".parse().unwrap(), action };
        self.act("ada", group(GroupAction::Create(Box::new(new))));
        for members in members.chunks(100) {
            let users = members.iter().map(|name| user(name)).collect();
            let (actor, action) =
                (Actor::Backend { user: None }, group(GroupAction::Invite { users }));
            self.apply::<Chat>(&model::ChatCommand { actor, action });
        }
    }

    pub(super) fn send_with(&mut self, from: &str, to: &str, text: &str, options: MessageOptions) {
        self.messages += 1;
        let (key, content) =
            (ClientKey(self.messages.to_be_bytes()), Content::Text { text: text.into() });
        let send = Send { conversation: to.parse().unwrap(), key, content, options };
        self.act(from, ChatAction::Send(Box::new(send)));
    }

    pub(super) fn send(&mut self, from: &str, to: &str, text: &str) {
        self.send_with(from, to, text, MessageOptions::default());
    }

    pub(super) fn change(&mut self, name: &str, conversation: &str, action: ConversationAction) {
        self.act(
            name,
            ChatAction::Conversation { conversation: conversation.parse().unwrap(), action },
        );
    }

    pub(super) fn read_all(&mut self, name: &str, conversation: &str) {
        let head = state_chat::ChatRows(&self.rows).head(&conversation.parse().unwrap());
        let seq = head.map_or(Sequence(0), |head| head.head);
        self.change(name, conversation, ConversationAction::Read { seq });
    }

    /// Lets time pass, and returns the pushes that were accepted, as `ACTION EVENT TEXT`.
    pub(super) fn pass(&mut self, seconds: u64) -> Vec<String> {
        self.accepted.clear();
        let end = self.now + Duration::from_secs(seconds);
        while self.now < end {
            self.now = self.now + TICK;
            self.tick();
        }
        let describe = |push: &Notification| match push.action.alert() {
            Some(alert) => format!("{} {:?} {}", push.action.name(), alert.event, alert.text),
            None => push.action.name().to_owned(),
        };
        self.accepted.iter().map(|push| describe(push).trim_end().to_owned()).collect()
    }

    /// Moves the clock to just before a time, and lets a few seconds pass.
    pub(super) fn pass_over(&mut self, at: &str) -> Vec<String> {
        self.now = LogTime(time(at).0 - 2_000);
        assert_eq!(self.pass(1), [""; 0], "before {at}");
        self.pass(5)
    }

    fn tick(&mut self) {
        while let Some(batch) = self.holder.poll_batch(self.now) {
            let mut planner = Planner::new(batch.tasks.clone(), Arc::clone(&self.holder.unread));
            let mut page = Vec::new();
            while !planner.is_done() {
                page.extend(self.holder.admit(planner.step(&self.rows, self.now), self.now));
            }
            self.holder.leave_out_connected(&mut page, &self.connected, self.now);
            if !page.is_empty() {
                self.submit(HolderAction::Claim(claimed_pages(&page)));
                self.holder.advance(self.now);
                self.after_claim.take().into_iter().for_each(|act| act(self));
            }
            page.iter().for_each(|delivery| self.deliver(delivery));
            self.holder.finish(&batch);
        }
        if let Some(settlement) = self.holder.poll_settlement(self.now).filter(|_| !self.is_cut_off)
        {
            self.submit(HolderAction::Settle(settlement));
        }
    }

    fn submit(&mut self, action: HolderAction) {
        self.commands += 1;
        self.apply::<Push>(&PushCommand::Holder { epoch: self.epoch, action });
    }

    fn deliver(&mut self, delivery: &Delivery) {
        let (now, policy, secret) = (self.now, self.holder.policy, &Secret::from("seed"));
        let Some(closed) = self.holder.begin(delivery, now) else { return };
        let composer =
            Composer { rows: &self.rows, now, policy, secret, id: &delivery.candidate.id };
        let unread = &self.holder.unread;
        let composed = composer.delivery(&delivery.candidate, delivery.is_silent, &closed, unread);
        let (push, badge) = match composed {
            Ok(composed) => composed,
            Err(why) => return self.holder.drop_obsolete(delivery, why, now),
        };
        if !self.holder.note_composed(delivery, &push, badge, now) {
            return;
        }
        let (outcome, status) = if self.down.contains(&push.kind) {
            self.turned_away += 1;
            (Outcome::Later { after: None }, Some(503))
        } else {
            self.accepted.push(push.notification.clone());
            (Outcome::Accepted, Some(200))
        };
        let (service, reason) = (String::new(), String::new());
        let report = Report { outcome, service, status, reason, environment: None };
        self.holder.handle_answer((delivery, &closed), &push, &report, now);
    }
}
