//! Mixes of live streams: a room of its own, an ingress for each input, and an egress.
//!
//! One command makes or changes all these parts, or none. When the egress ends for whatever reason,
//! or the room closes because no input is published, the leader has the rest removed.

mod steps;
#[cfg(test)]
mod tests;

use alloc::{boxed::Box, collections::BTreeSet, format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    egress::{
        self, EgressSpec,
        command::{EgressAction, Quota, Start, StreamNaming},
    },
    error::{ErrorCode, NodeError},
    id::{EgressId, IngressId, RoomName, RoomSid, StreamName},
    ingress::{self, IngressParticipant},
    room::{RoomSettings, command::RoomAction},
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, State, Table, Tick, Transaction,
    application_limits::Demand,
    application_sweep::Sweep,
    mix_room::{MIX_ROOM_PREFIX, is_mix_room},
};

use self::steps::Step;

/// Most inputs of one mix.
pub const INPUTS_MAX: usize = 16;
/// A mix ends when none of its inputs has been published for this long.
pub const IDLE_MAX: Duration = Duration::from_mins(5);
/// Mixes removed in one tick at most.
const ENDS_MAX: usize = 64;

/// By stream.
const MIXES: Table<Mix> = Table::of::<Mixes>(0);
/// By stream: the mixes that are over and still have parts.
const OVER: Table<(StreamName, EgressId)> = Table::of::<Mixes>(1);

/// A stream that is mixed from others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mix {
    pub stream: StreamName,
    /// The egress that publishes it.
    pub egress: EgressId,
    /// The room in which its inputs meet.
    pub room: RoomName,
    /// What is mixed.
    pub inputs: Vec<MixInput>,
}

/// A stream in a mix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MixInput {
    /// Its name, which is also its identity in the room.
    pub stream: StreamName,
    /// The name that its box shows; may be empty.
    pub name: String,
}

/// A command about a mix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MixCommand {
    /// The mix's stream.
    pub stream: StreamName,
    /// Its egress, which tells it from earlier mixes of that name.
    pub egress: EgressId,
    /// The change.
    pub action: MixAction,
}

/// A change of a mix. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MixAction {
    /// Starts it.
    Start {
        /// What is mixed.
        inputs: Vec<MixInput>,
        /// The spec of its egress.
        spec: Box<EgressSpec>,
        /// The API key on whose behalf it runs.
        account: String,
        /// What the account may use.
        quota: Quota,
        /// A new sid for its room.
        room_sid: RoomSid,
    },
    /// Replaces its inputs and the spec of its egress.
    Update {
        /// What is mixed.
        inputs: Vec<MixInput>,
        /// The spec of its egress.
        spec: Box<EgressSpec>,
    },
    /// Ends it, and removes its parts.
    End,
}

/// The mix domain.
pub struct Mixes;

impl Domain for Mixes {
    const TAG: u8 = 26;
    const TRACE_NAME: &'static str = "state::mixes::Mixes";
    type Command = MixCommand;
    /// The mix after the command, or as it was last.
    type Output = Mix;
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: MixCommand) -> Result<Mix, NodeError> {
        let MixCommand { stream, egress, action } = command;
        let known = of_stream(tx, &stream).filter(|mix| mix.egress == egress);
        match (action, known) {
            (MixAction::Start { .. }, Some(mix)) => Ok(mix),
            (MixAction::Start { inputs, spec, account, quota, room_sid }, None) => {
                let room = room_for(tx.state(), &stream, &room_sid);
                let naming = StreamNaming::Exactly(stream.clone());
                let egress_start =
                    Start { room: room.clone(), stream: naming, account, spec: *spec, quota };
                start(tx, Mix { stream, egress, room, inputs }, egress_start, room_sid)
            }
            (MixAction::Update { inputs, spec }, Some(mix)) => update(tx, &mix, inputs, spec),
            (MixAction::End, Some(mix)) => {
                let steps = mix.dismantling(tx.state());
                steps::apply_all(tx, steps)?;
                MIXES.remove(tx, stream.as_str().as_bytes());
                OVER.remove(tx, stream.as_str().as_bytes());
                Ok(mix)
            }
            (MixAction::Update { .. } | MixAction::End, None) => {
                Err(NodeError::new(ErrorCode::NotFound, "the stream is no mix"))
            }
        }
    }

    /// Takes note of an egress that has ended or lost its room.
    fn follow_egress(tx: &mut Transaction<'_>, egress: &egress::Egress) {
        let is_over = !egress.runs() || egress.room_closed_at.is_some();
        if is_over
            && is_mix_room(&egress.room)
            && let Some(mix) = of_stream(tx, &egress.stream).filter(|mix| mix.egress == egress.id)
        {
            OVER.put(tx, egress.stream.as_str().as_bytes(), &(mix.stream, mix.egress));
            tx.wake_leader();
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<MixCommand> {
        let end = |(stream, egress)| MixCommand { stream, egress, action: MixAction::End };
        OVER.list(tick.rows, &[], ENDS_MAX).into_iter().map(end).collect()
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        sweep.remove_owned(
            tx,
            &MIXES,
            |mix| mix.stream.as_str(),
            |tx, _, Mix { stream, egress, .. }| {
                let _exists =
                    Self::apply(tx, MixCommand { stream, egress, action: MixAction::End });
            },
        );
    }
}

impl Growth for MixCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

impl Mix {
    /// The ingress of one of its inputs.
    #[must_use]
    pub fn ingress_of(&self, input: &MixInput) -> IngressId {
        format!("{}-{}", self.egress, input.stream).into()
    }

    fn runs(&self, state: &State) -> bool {
        state.egresses.egress(&self.egress).is_some_and(egress::Egress::runs)
    }

    /// The step that makes the ingress of an input, or gives it the input's name.
    fn adding(&self, state: &State, input: &MixInput) -> Step {
        let id = self.ingress_of(input);
        let guest = Box::new(IngressParticipant {
            room: self.room.clone(),
            identity: input.stream.as_str().into(),
            name: input.name.clone(),
            metadata: String::new(),
            label: format!("mix {}", self.stream),
            enabled: true,
        });
        let action = if state.ingresses.ingress(&id).is_some() {
            ingress::IngressAction::Update { guest }
        } else {
            let input = ingress::Input::Stream { name: input.stream.clone() };
            ingress::IngressAction::Create { input, guest }
        };
        Step::Ingress(id, action)
    }

    /// The step that deletes the ingress of an input, unless somebody has done so.
    fn removing(&self, state: &State, input: &MixInput) -> Option<Step> {
        let id = self.ingress_of(input);
        state
            .ingresses
            .ingress(&id)
            .is_some()
            .then_some(Step::Ingress(id, ingress::IngressAction::Delete))
    }

    /// The steps that remove the parts which are left.
    fn dismantling(&self, state: &State) -> Vec<Step> {
        let mut steps = Vec::new();
        if self.runs(state) {
            steps.push(Step::Egress(self.egress.clone(), EgressAction::Stop));
        }
        steps.extend(self.inputs.iter().filter_map(|input| self.removing(state, input)));
        if state.rooms.room(&self.room).is_some() {
            steps.push(Step::Room(self.room.clone(), RoomAction::Close));
        }
        steps
    }
}

/// The mix that makes a stream.
#[must_use]
pub fn of_stream(rows: &dyn View, stream: &StreamName) -> Option<Mix> {
    MIXES.get(rows, stream.as_str().as_bytes())
}

/// A stream's name stays reserved for the room of its last egress, so a mix takes over the room
/// name of the one before.
fn room_for(state: &State, stream: &StreamName, room_sid: &RoomSid) -> RoomName {
    let earlier = state.egresses.egresses().find(|egress| egress.stream == *stream);
    match earlier.filter(|egress| is_mix_room(&egress.room)) {
        Some(egress) => egress.room.clone(),
        None => {
            let prefix = state.applications.prefix_of(stream.as_str());
            let random = room_sid.as_str().trim_start_matches("RM_");
            format!("{MIX_ROOM_PREFIX}{prefix}{random}").into()
        }
    }
}

fn start(
    tx: &mut Transaction<'_>,
    mix: Mix,
    egress_start: Start,
    sid: RoomSid,
) -> Result<Mix, NodeError> {
    check_inputs(tx, &mix, &egress_start.spec)?;
    let state = tx.state();
    let earlier = of_stream(tx, &mix.stream);
    if state.egresses.egress(&mix.egress).is_some()
        || earlier.as_ref().is_some_and(|earlier| earlier.runs(state))
    {
        return Err(egress::Reject::AlreadyLive { stream: mix.stream }.into());
    }

    let demand = Demand::Egress { spec: &egress_start.spec, is_on_air: true };
    state.permit(mix.room.as_str(), demand, tx.at)?;

    // An input of the earlier mix that was just joining may have opened the room again.
    let earlier = earlier.unwrap_or_else(|| Mix { inputs: Vec::new(), ..mix.clone() });
    let mut steps = earlier.dismantling(state);
    let settings = RoomSettings {
        empty_timeout: IDLE_MAX,
        departure_timeout: IDLE_MAX,
        ..RoomSettings::default()
    };
    steps.push(Step::Room(mix.room.clone(), RoomAction::Create { sid, settings }));
    steps.push(Step::Egress(mix.egress.clone(), EgressAction::Start(Box::new(egress_start))));
    steps.extend(mix.inputs.iter().map(|input| mix.adding(state, input)));
    steps::apply_all(tx, steps)?;

    OVER.remove(tx, mix.stream.as_str().as_bytes());
    MIXES.put(tx, mix.stream.as_str().as_bytes(), &mix);
    Ok(mix)
}

fn update(
    tx: &mut Transaction<'_>,
    before: &Mix,
    inputs: Vec<MixInput>,
    spec: Box<EgressSpec>,
) -> Result<Mix, NodeError> {
    let mix = Mix { inputs, ..before.clone() };
    check_inputs(tx, &mix, &spec)?;

    let state = tx.state();
    let is_gone = |old: &&MixInput| mix.inputs.iter().all(|input| input.stream != old.stream);
    let gone = before.inputs.iter().filter(is_gone);
    let mut steps =
        vec![Step::Egress(mix.egress.clone(), EgressAction::Update { version: None, spec })];
    steps.extend(gone.filter_map(|input| mix.removing(state, input)));
    steps.extend(mix.inputs.iter().map(|input| mix.adding(state, input)));
    steps::apply_all(tx, steps)?;

    MIXES.put(tx, mix.stream.as_str().as_bytes(), &mix);
    Ok(mix)
}

fn check_inputs(tx: &Transaction<'_>, mix: &Mix, spec: &EgressSpec) -> Result<(), NodeError> {
    let refusal = |message: String| Err(NodeError::new(ErrorCode::MixSpecInvalid, message));
    if !(1..=INPUTS_MAX).contains(&mix.inputs.len()) {
        return refusal(format!("inputs: a mix has 1 to {INPUTS_MAX}"));
    }

    // A mix that joins a show takes the encoder of each show that an egress has joined.
    let is_joined = |stream: &StreamName| {
        let joins = |egress: &egress::Egress| egress.joins(stream);
        *stream == mix.stream || tx.state().egresses.egresses().any(joins)
    };
    let mut seen = BTreeSet::new();
    for (index, MixInput { stream, .. }) in mix.inputs.iter().enumerate() {
        let fault = if !stream.is_valid() {
            "a stream's name has 1 to 128 letters, digits, _, - and ."
        } else if !seen.insert(stream) {
            "the stream is an input already"
        } else if spec.joins_show && is_joined(stream) {
            continue;
        } else if carries(tx, stream, &mix.stream) {
            "the mix would contain itself"
        } else {
            continue;
        };
        return refusal(format!("inputs[{index}].stream: {fault}"));
    }
    Ok(())
}

/// Whether `stream` is `part`, or is mixed from it at any depth.
fn carries(rows: &dyn View, stream: &StreamName, part: &StreamName) -> bool {
    let mut visited = BTreeSet::new();
    let mut open = vec![stream.clone()];
    while let Some(stream) = open.pop() {
        if stream == *part {
            return true;
        }
        if visited.insert(stream.clone())
            && let Some(mix) = of_stream(rows, &stream)
        {
            open.extend(mix.inputs.into_iter().map(|input| input.stream));
        }
    }
    false
}
