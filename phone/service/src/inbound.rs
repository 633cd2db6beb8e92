//! An incoming call, from its INVITE into its room: the PIN, admission, and the rule's agents.
//!
//! Screening has found the call's *trunk* (the carrier's connection) and the *dispatch rules* that
//! fit it. A rule names the room, and may have a PIN. A meeting's PIN stands for a rule that is
//! made up on the spot. Trunks, rules and the names that they give are those of LiveKit's SIP
//! service; the dialog is that of RFC 3261, and runs in a task of its own, the *line*.
//!
//! ```text
//! step                the caller hears      the call ends if
//! 1 begin             nothing               minutes, calls (486) or ports (503) are used up
//! 2 record            then ringing          the cluster is at a limit, or has this call
//! 3 ask_for_pin       prompts               three PINs are wrong, or guesses are used up
//! 4 place             a word of thanks
//! 5 await_admission   ringing               it is refused, or its trunk, rule or PIN goes
//! 6 enter             no change             the room or the application is full
//! 7 attend            the room              either side hangs up, media stops, or time is up
//! ```
//!
//! Step 2 stores the call's *row*, a [`SipCall`], in the replicated state.
//!
//! Step 3 is skipped if the best rule has no PIN and the called number is not one for meetings.
//! It answers the call, since keys need media. Without it, the call is answered in step 7, once
//! there is something to hear. An [`Ending`] is a SIP status before the answer, and a BYE after it.
//! Steps 3 and 5 also end when the caller hangs up or the ringing timeout passes. That timeout
//! also ends step 7 while the call is unanswered.
//!
//! **No room opens and no agent starts for a caller who is not admitted.** From step 2 on, every
//! way out is an `Err(Ending)` that leads to `finish`, which cleans up.
//!
//! For example, +15550100 calls the number for meetings and keys in twelve digits and `#`. The
//! meeting has a waiting room, so its hosts see "Phone +15550100" there, and the call asks again
//! each second. Once admitted, it joins as `sip_+15550100`. If the line drops in a breakout room,
//! the number's next call goes back into that room.

use std::{convert::Infallible, sync::Arc, time::Duration};

use cluster_http::Error;
use cluster_log::Demand;
use livekit_protocol::{self as pb, sip_dispatch_rule::Rule};
use phone_core::{
    address::Uri,
    call::{Call, CallEnd},
    diagnosis::Awaited,
    flow::Flow,
    message::Message,
    sdp::MediaPolicy,
};
use proto::{
    error::{ErrorCode, NodeError},
    grant::{Grant, ParticipantKind},
    room::{Participant, RoomSettings},
};
use rooms_routes::agent_workers::livekit::dispatch_spec;
use rooms_signal::livekit::convert;
use state_calls::{
    admissions::{AdmissionAction, AdmissionCommand, Admissions},
    agents::{AgentCommand, Agents, Opening, id_from, missing_specs},
};
use state_telephony::{
    sip_calls::{Direction, Placement, SipCall},
    trunks::PinDigest,
};
use tokio::time::{Instant, sleep};

use crate::{
    audio::CallEvent,
    call::{CHECK_EVERY, MediaPort, PhoneCall, until_ended},
    dial_in::{PIN_DIGITS, rule_of_meeting},
    ending::Ending,
    line::LineCommand,
    options::{CallOptions, PIN_KEYS_MAX},
    party::{asserted_numbers, known_number, last_digits},
    prompts::Cue,
    refusals::Refusal,
    screening::{Screened, is_open},
    service::Phone,
};

/// PINs that one call may try.
const PIN_ATTEMPTS_MAX: u32 = 3;
/// The last digits of a hidden number, which its name shows.
const SHOWN_DIGITS: usize = 4;
/// How often a caller in a waiting room asks again.
const KNOCK_EVERY: Duration = Duration::from_secs(1);

/// What the trunks and rules say about the way by which a waiting caller came. Any change of it
/// ends the call.
#[derive(PartialEq, Eq)]
enum DispatchRoute {
    /// The trunk is deleted, or has stopped taking this call.
    NoTrunk,
    /// The call's rule is not among the stored ones that fit. That of a meeting's PIN never is.
    NoRule,
    /// The rule fits, and has this PIN.
    Rule(Option<PinDigest>),
}

/// Begins a call that has passed the screening, and spawns the task that takes it to its end.
/// `tag` is our tag of the dialog, and `flow` the transport by which the INVITE came.
pub(crate) fn begin(
    phone: &Arc<Phone>,
    screened: Screened,
    invite: &Message,
    flow: &Flow,
    tag: String,
) -> Result<(), Refusal> {
    check_minutes(phone, &screened.trunk.sip_trunk_id)?;
    let unavailable = |cause: String| Refusal::new(503, "unavailable", cause);
    let options = initial_options(phone, &screened, invite)
        .map_err(|error| unavailable(error.to_string()))?;
    let busy = || Refusal::new(486, "limit", "the node has too many calls, or this one already");
    let inbox = phone.open_inbox(&tag).ok_or_else(busy)?;

    // Every node derives the same tag, and so the same id. If an INVITE reaches two nodes, the log
    // refuses the second row.
    let mac = phone.secret.mac("sip call", &[tag.as_bytes()]);
    let bits = mac.first_chunk().copied().unwrap_or_default();
    let record = SipCall {
        id: id_from("SCL_", u128::from_be_bytes(bits)),
        node: phone.log.node(),
        direction: Direction::Inbound,
        trunk: screened.trunk.sip_trunk_id.clone(),
        from: screened.parties.from.clone(),
        to: screened.parties.to.clone(),
        placement: None,
        moved_from: None,
        began_at: phone.log.log_time(),
        answered_at: None,
        hang_up: None,
    };

    let local_end = phone.local_end(flow, tag);
    let (port, negotiator) = MediaPort::bind(phone, &local_end, &options)
        .map_err(|error| unavailable(error.to_string()))?;
    let credentials = phone.credentials_of_incoming(invite, flow.peer.ip(), &screened.trunk);
    let dialog = Call::incoming(local_end, negotiator, invite, flow, Duration::ZERO)?
        .with_credentials(credentials);
    let (mut call, line) =
        PhoneCall::new(phone, record, invite.call_id(), options, dialog, inbox, port)
            .ok_or_else(busy)?;
    // With this in the row, another node can hang up if this one dies.
    call.record.hang_up = line.stored_hang_up();
    call.remote_headers.clone_from(&invite.headers);
    call.may_be_of_scanner = is_open(&screened.trunk);
    line.start();

    let phone = Arc::clone(phone);
    let invite = invite.clone();
    Arc::clone(&phone).spawn_dialog(async move {
        let ending = until_ended(&phone, call.take_incoming(&screened, &invite)).await;
        call.finish(ending).await;
    });
    Ok(())
}

/// Refuses a call whose trunk belongs to an application that is shut out, or has no telephone
/// minutes left. The join checks this too, but a prompt for a PIN has answered the call by then.
fn check_minutes(phone: &Phone, trunk: &str) -> Result<(), Refusal> {
    phone.log.permit(trunk, Demand::TelephoneCall).map(drop).map_err(|error| match error.code {
        ErrorCode::ApplicationSuspended => Refusal::new(403, "no_trunk", error.message),
        _ => Refusal::new(486, "limit", error.message),
    })
}

/// The options of the call's rule. If a PIN chooses the rule, media is negotiated before that is
/// known: then these are the trunk's options, with a media policy that covers every candidate.
fn initial_options(
    phone: &Phone,
    screened: &Screened,
    invite: &Message,
) -> Result<CallOptions, Error> {
    let of_trunk = CallOptions::of_inbound_trunk(&screened.trunk)?;
    if let Some(entry) = screened.rule_without_pin() {
        return of_trunk.with_rule(&phone.describe(entry).0);
    }

    let mut policies = Vec::new();
    for (_, entry) in &screened.rules {
        policies.push(of_trunk.clone().with_rule(&phone.describe(entry).0)?.media);
    }
    if screened.is_for_meetings {
        policies.push(of_trunk.media.clone());
    }
    let mut options = of_trunk;
    options.media = MediaPolicy::covering(&policies, invite.sdp());
    Ok(options)
}

impl PhoneCall {
    /// Steps 2 to 7. Returns only when the call ends.
    async fn take_incoming(
        &mut self,
        screened: &Screened,
        invite: &Message,
    ) -> Result<Infallible, Ending> {
        if let Err(error) = self.record().await {
            let ending = Ending::refused(&error);
            let reason = match error.code() {
                ErrorCode::SipLimitReached => "limit",
                ErrorCode::SipCallExists => "duplicate",
                _ => "unavailable",
            };
            let refusal = Refusal::new(ending.status.code, reason, error.to_string());
            self.phone.note_refusal(screened.parties.clone(), refusal);
            return Err(ending);
        }
        self.line.command(LineCommand::Ring).await;
        self.status = "ringing";

        let rule: pb::SipDispatchRuleInfo = match screened.rule_without_pin() {
            Some(entry) => self.phone.describe(entry).0,
            None => self.ask_for_pin(screened).await?,
        };
        let (placement, grant) = self.place(&rule, invite);
        let admitted = self.await_admission(&placement, grant, screened).await;
        let grant = admitted.inspect_err(|_| self.leave_waiting_room(&placement))?;
        self.awaited = None;
        if self.is_announcing(Cue::Waiting) {
            self.stop_announcing();
        }
        // A caller who has given up meanwhile must not start an agent.
        self.wait_for_key(Duration::ZERO).await?;

        let entered = self.enter(&rule, &placement, grant).await;
        entered.map_err(|error| Ending::refused(&error))?;
        self.awaited = (!self.is_answering).then_some(Awaited::Audio);
        self.attend().await
    }

    /// Answers the call, and reads PINs until one is that of a rule or a meeting. `#` ends a PIN,
    /// and `*` begins it again.
    async fn ask_for_pin(
        &mut self,
        screened: &Screened,
    ) -> Result<pb::SipDispatchRuleInfo, Ending> {
        self.answer().await;
        self.awaited = Some(Awaited::Pin);
        let mut cue = Cue::AskForPin;
        for _ in 0..PIN_ATTEMPTS_MAX {
            self.announce(cue);
            let mut pin = String::new();
            loop {
                let Some(label) = self.wait_for_key(CHECK_EVERY).await? else { continue };
                self.stop_announcing();
                match label {
                    '#' => break,
                    '*' => pin.clear(),
                    // One key too many is kept, so that an overlong entry matches no PIN.
                    _ if pin.len() > PIN_KEYS_MAX => {}
                    _ => pin.push(label),
                }
            }

            // Beyond the limits over all calls, even the right PIN ends the call.
            if !self.phone.attempts.may_try_pin(&self.record.trunk, &self.record.from) {
                break;
            }
            let rule = self.rule_of_pin(screened, &pin).await;
            if let Some(rule) = rule.map_err(|error| Ending::refused(&error))? {
                // The wait for a host gets a whole ringing timeout of its own.
                self.waiting_since = Instant::now();
                self.awaited = None;
                self.adopt_media(screened, &rule).await?;
                self.announce(Cue::Accepted);
                return Ok(rule);
            }
            self.phone.note_wrong_pin(&self.record.trunk, &self.record.from);
            cue = Cue::AskAgain;
        }
        self.announce_whole(Cue::Refused).await;
        Err(Ending::wrong_pin())
    }

    /// Takes on the options of the rule that a PIN has chosen. Ends the call if the media that was
    /// negotiated for the prompt is not allowed by that rule.
    async fn adopt_media(
        &mut self,
        screened: &Screened,
        rule: &pb::SipDispatchRuleInfo,
    ) -> Result<(), Ending> {
        let options =
            CallOptions::of_inbound_trunk(&screened.trunk).and_then(|it| it.with_rule(rule));
        self.options = options.map_err(|error| Ending::refused(&error))?;
        let plan = self.audio.borrow().plan.clone();
        let checked = plan.map_or(Ok(()), |plan| self.options.media.check(&plan));
        checked.map_err(|error| Ending::of_line(CallEnd::Media(error)))?;

        self.line.command(LineCommand::Narrow(self.options.media.clone())).await;
        let timeout = self.options.media_timeout;
        // A timeout that is switched off stays off.
        self.audio.send_modify(|audio| audio.media_timeout = audio.media_timeout.map(|_| timeout));
        Ok(())
    }

    /// The rule that has this PIN now, or else that of the meeting that has it. `None`: the PIN is
    /// wrong. An empty entry has no digest, and so chooses a rule without a PIN, if one fits.
    async fn rule_of_pin(
        &mut self,
        screened: &Screened,
        keys: &str,
    ) -> Result<Option<pb::SipDispatchRuleInfo>, Error> {
        let entered = self.phone.pin_digest(keys);
        let rules = self.phone.present_rules(screened).ok_or(ErrorCode::AdmissionDenied)?;
        if let Some((_, entry)) = rules.iter().find(|(pin, _)| *pin == entered) {
            return Ok(Some(self.phone.describe(entry).0));
        }

        // A guess at a rule's short PIN must be counted before anything is awaited, or calls at the
        // same time would all pass the limit.
        let may_be_of_meeting = screened.is_for_meetings && keys.len() == PIN_DIGITS;
        let Some(digest) = entered.filter(|_| may_be_of_meeting) else { return Ok(None) };
        let Some(meeting) = self.phone.meeting_of_pin(digest).await? else { return Ok(None) };
        self.meeting_pin = Some(digest);
        Ok(Some(rule_of_meeting(&meeting)))
    }

    /// Serves a call that is in no room yet, for this long or until a key comes. This is where
    /// a hang-up and the deadlines are noticed, so it is also called where no key is expected.
    async fn wait_for_key(&mut self, wait_max: Duration) -> Result<Option<char>, Ending> {
        let event = tokio::select! {
            biased;
            Some(event) = self.events.recv() => Some(event),
            () = sleep(wait_max) => None,
        };

        let progress = self.line.progress.borrow().clone();
        if let Some(end) = progress.end {
            return Err(Ending::of_line(end));
        }
        if progress.answered.is_some() {
            self.note_answer();
        }
        self.check_deadlines().await?;

        match event {
            Some(CallEvent::Key(key)) => Ok(Some(key.label())),
            Some(CallEvent::MediaTimeout) => Err(Ending::media_timeout()),
            Some(CallEvent::KeysSent) | None => Ok(None),
        }
    }

    /// The room and the participant that a rule gives the caller.
    ///
    /// The identity is `sip_` and the number, or a digest of it if the rule hides numbers. So a
    /// caller is the same person in each call. One without a number is new each time.
    fn place(&mut self, rule: &pb::SipDispatchRuleInfo, invite: &Message) -> (Placement, Grant) {
        let SipCall { id, from, to, .. } = self.record.clone();
        let number = known_number(&from);
        let call_id = id.trim_start_matches("SCL_");
        let (caller, shown) = match &number {
            Some(number) if rule.hide_phone_number => {
                // The digest depends on who owns the room, and the room's name may contain the
                // digest. A name without the caller's part has the same owner.
                let room = room_name(rule, "", &to);
                (self.phone.hidden_number(&from, &room), last_digits(number, SHOWN_DIGITS))
            }
            Some(_) => (from.clone(), from.as_str()),
            // Callers without a number must not replace each other, nor share an admission.
            None if rule.hide_phone_number || from.is_empty() => {
                (format!("anonymous_{call_id}"), "anonymous")
            }
            None => (format!("{from}_{call_id}"), from.as_str()),
        };
        if rule.hide_phone_number {
            // Headers that show one of these do not become attributes.
            self.hidden_numbers = vec![from.clone(), to.clone()];
            self.hidden_numbers.extend(asserted_numbers(invite));
        }

        let placement = Placement {
            rule: rule.sip_dispatch_rule_id.clone(),
            room: room_name(rule, &caller, &to).into(),
            identity: format!("sip_{caller}").into(),
        };
        self.record.placement = Some(placement.clone());
        self.store_placement();

        let host =
            invite.header("From").and_then(Uri::in_header).map(|uri| uri.host).unwrap_or_default();
        let mut attributes = self.attributes_of(&invite.headers);
        attributes.extend(rule.attributes.clone());
        attributes.extend(self.own_attributes(invite.call_id(), &host));
        let grant = Grant {
            room_join: true,
            // A stored rule may always open its room. A meeting's PIN gives only a guest's rights.
            room_create: self.meeting_pin.is_none(),
            kind: ParticipantKind::Sip,
            name: format!("Phone {shown}"),
            metadata: rule.metadata.clone(),
            attributes,
            ..Grant::default()
        };
        (placement, grant)
    }

    /// Waits in the meeting's waiting room, and returns the grant less the permissions that a
    /// host has withdrawn. A room that lets everybody in passes in the first round.
    async fn await_admission(
        &mut self,
        placement: &Placement,
        grant: Grant,
        screened: &Screened,
    ) -> Result<Grant, Ending> {
        let Placement { room, identity, .. } = placement;
        let source = screened.parties.source;
        let phone = Arc::clone(&self.phone);
        let current_route = || {
            let Some(rules) = phone.present_rules(screened) else { return DispatchRoute::NoTrunk };
            let rule = rules.into_iter().find(|(_, entry)| entry.id == placement.rule);
            rule.map_or(DispatchRoute::NoRule, |(pin, _)| DispatchRoute::Rule(pin))
        };
        // A rule without a PIN was chosen before the call's row was written, and may have changed
        // meanwhile. One that a PIN chose has just been looked up.
        let came_by = match screened.rule_without_pin() {
            Some(_) => DispatchRoute::Rule(None),
            None => current_route(),
        };

        // The host may have decided at another node.
        self.phone.log.try_catch_up().await;
        loop {
            // Hosts decide about a number, under any identity that it has had in the meeting. This
            // refuses one that they keep out, and lets in one that they have admitted.
            let granted = self.apply_decisions(placement, grant.clone()).await;
            let mut granted = granted.map_err(|error| Ending::refused(&error))?;
            if matches!(self.is_admitted_as_other(placement).await, Ok(true)) {
                self.leave_waiting_room(placement);
                return Ok(granted);
            }

            // This knocks: it puts the caller on the waiting list, or keeps them there.
            match self.phone.node.api.require_admission(room, identity, &mut granted, source).await
            {
                Ok(()) => {
                    // `require_admission` may have seen a newer mute. But it knows one identity,
                    // and the number may have been unmuted under another.
                    let latest = self.apply_decisions(placement, grant).await;
                    let permission = latest.map_err(|error| Ending::refused(&error))?.permission;
                    return Ok(Grant { permission, ..granted });
                }
                Err(error) if error.code() == ErrorCode::AwaitingAdmission => {}
                Err(error) => return Err(Ending::refused(&error)),
            }

            self.awaited = Some(Awaited::Admission);
            // The caller's network plays the ringing only until the call is answered.
            if self.is_answering && !self.is_announcing(Cue::Waiting) {
                self.announce(Cue::Waiting);
            }
            let knocked_at = Instant::now();
            while knocked_at.elapsed() < KNOCK_EVERY {
                self.wait_for_key(CHECK_EVERY).await?;
            }

            if current_route() != came_by {
                return Err(Ending::refused(&ErrorCode::AdmissionDenied.into()));
            }
            if let Some(digest) = self.meeting_pin
                && matches!(self.phone.meeting_of_pin(digest).await, Ok(None))
            {
                return Err(Ending::pin_ended());
            }
        }
    }

    /// Hosts must not admit somebody who has gone. Dropping the future does not withdraw the
    /// command.
    fn leave_waiting_room(&self, Placement { room, identity, .. }: &Placement) {
        if self.phone.log.state().admissions.of(room).is_some_and(|own| own.waiting_room) {
            let action = AdmissionAction::Withdraw(identity.clone());
            let command = AdmissionCommand { room: room.clone(), action };
            drop(self.phone.log.submit::<Admissions>(&command));
        }
    }

    /// Starts the rule's agents that the room lacks, joins the room, and starts its egress.
    async fn enter(
        &mut self,
        rule: &pb::SipDispatchRuleInfo,
        placement: &Placement,
        grant: Grant,
    ) -> Result<(), Error> {
        let Placement { room, identity, .. } = placement;
        self.phone.log.permit(room.as_str(), Demand::Join(identity, grant.kind))?;

        let config = rule.room_config.clone().unwrap_or_default();
        let specs = config.agents.iter().cloned().filter_map(dispatch_spec).collect();
        let settings = room_settings(config, &self.phone.node.api.config.rooms.get().defaults);
        let specs = missing_specs(&self.phone.log.state().agents, room, specs);
        if !specs.is_empty() {
            // A join that will be refused must not start an agent.
            let newcomer = Participant {
                kind: grant.kind,
                ..Participant::new("PA_caller".into(), identity.clone())
            };
            self.phone
                .log
                .state()
                .rooms
                .may_join(room, &newcomer, true)
                .map_err(NodeError::from)?;

            // This opens the room. If the join did, the default agent would come in their place.
            let sid = id_from("RM_", rand::random()).into();
            let opening = Some(Opening {
                sid,
                playout_delay: settings.playout_delay,
                settings: settings.clone(),
            });
            let command = AgentCommand::EnsureDispatches { room: room.clone(), opening, specs };
            self.phone.node.api.submit::<Agents>(&command).await?;
        }

        // A telephone cannot go to its breakout room by itself. That room may be closed while it
        // is empty.
        let breakout = self.breakout_of(placement).await?;
        let grant = Grant { room_create: grant.room_create || breakout.is_some(), ..grant };
        let destination = breakout.unwrap_or_else(|| room.clone());
        let seat = Placement { room: destination, ..placement.clone() };
        self.join(&seat, grant, Some(settings)).await?;

        self.phone.start_egress_of_rule(&placement.rule, room);

        // A decision that reached the log just before the join has found nobody to act on.
        self.apply_decisions_inside().await?;
        // A number is in a meeting once: its earlier calls there are hung up.
        self.replace_earlier_calls(&seat).await
    }
}

/// The room that a rule gives: a fixed one, one for each caller, or one for each called number.
fn room_name(rule: &pb::SipDispatchRuleInfo, caller: &str, called: &str) -> String {
    let suffix =
        |is_random: bool| if is_random { id_from("_", rand::random()) } else { String::new() };
    match rule.rule.as_ref().and_then(|rule| rule.rule.as_ref()) {
        Some(Rule::DispatchRuleDirect(direct)) => direct.room_name.clone(),
        Some(Rule::DispatchRuleIndividual(own)) => {
            format!("{}_{caller}{}", own.room_prefix, suffix(!own.no_randomness))
        }
        Some(Rule::DispatchRuleCallee(callee)) => {
            let separator = if callee.room_prefix.is_empty() { "" } else { "_" };
            format!("{}{separator}{called}{}", callee.room_prefix, suffix(callee.randomize))
        }
        None => String::new(),
    }
}

/// The settings that `CreateRoom` gives a room. Every field is named, so that none that LiveKit
/// adds is passed over.
fn room_settings(config: pb::RoomConfiguration, defaults: &RoomSettings) -> RoomSettings {
    let pb::RoomConfiguration {
        // That of a preset. The rule names the room.
        name: _,
        empty_timeout,
        departure_timeout,
        max_participants,
        metadata,
        egress,
        min_playout_delay,
        max_playout_delay,
        sync_streams,
        agents,
        tags,
    } = config;
    let request = pb::CreateRoomRequest {
        empty_timeout,
        departure_timeout,
        max_participants,
        metadata,
        egress,
        min_playout_delay,
        max_playout_delay,
        sync_streams,
        agents,
        tags,
        ..pb::CreateRoomRequest::default()
    };
    convert::room_settings(&request, defaults)
}
