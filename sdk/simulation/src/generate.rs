//! Scripts from seeds.

use rand::{RngExt as _, SeedableRng as _, rngs::Xoshiro256PlusPlus};

use crate::{Action, Chat, DeviceName, Fault, Stage, Step, server::NODES};

const DEVICES: [DeviceName; 4] = ["ada/phone", "bob/phone", "ada/laptop", "cy/phone"];
const CHATS: [Chat; 3] = ["c:ada:bob", "g:team", "g:open"];
const USERS: [&str; 3] = ["ada", "bob", "cy"];

/// A script with this many actions and faults after its opening. Short ones find more, since later
/// traffic repairs much.
///
/// Each seed has its own few devices and conversations, and a quarter of the kinds of steps, so
/// that these meet often (Groce et al., "Swarm Testing", ISSTA 2012).
#[must_use]
pub fn generate(seed: u64, length: usize) -> Vec<Step> {
    let mut generator = Generator::new(seed);
    let mut script = generator.opening();
    for _ in 0..length {
        script.push(generator.step());
        script.push(Step::Wait(generator.duration()));
    }
    script
}

struct Generator {
    random: Xoshiro256PlusPlus,
    devices: Vec<DeviceName>,
    chats: Vec<Chat>,
    /// One bit for each kind of step that may occur.
    kinds: u64,
}

impl Generator {
    fn new(seed: u64) -> Self {
        let mut random = Xoshiro256PlusPlus::seed_from_u64(seed);
        let devices = DEVICES.into_iter().take(random.random_range(2..=DEVICES.len())).collect();
        let chats = CHATS.into_iter().cycle().skip(random.random_range(0..CHATS.len()));
        let chats = chats.take(if random.random_ratio(1, 3) { 2 } else { 1 }).collect();
        // One kind is always there.
        let kinds =
            (random.random::<u64>() & random.random::<u64>()) | (1 << random.random_range(0..32));
        Self { kinds, random, devices, chats }
    }

    /// Gives most seeds some history, open views and slow nodes to begin with.
    fn opening(&mut self) -> Vec<Step> {
        let mut script = Vec::new();
        for _ in 0..self.random.random_range(0..12) {
            let (device, chat) = self.place();
            let choices = [
                Action::Send(chat),
                Action::Send(chat),
                Action::Open(chat),
                Action::Reply(chat, 0),
                Action::Reply(chat, 1),
                Action::OpenThread(chat, 0),
                Action::ListThreads(chat),
            ];
            script.push(Step::Act(device, pick(&mut self.random, &choices)));
            script.push(Step::Wait(500));
        }

        for _ in 0..self.random.random_range(0..5) {
            let node = self.random.random_range(0..NODES);
            let stage = pick(
                &mut self.random,
                &[Stage::Apply, Stage::Push, Stage::ReadHistory, Stage::ReadState],
            );
            script.push(Step::Lag(node, stage, self.random.random_range(0..5_000)));
        }
        script
    }

    fn place(&mut self) -> (DeviceName, Chat) {
        let device = pick(&mut self.random, &self.devices);
        match pick(&mut self.random, &self.chats) {
            "c:ada:bob" if device == "cy/phone" => (device, "c:ada:cy"),
            chat => (device, chat),
        }
    }

    fn step(&mut self) -> Step {
        let (device, chat) = self.place();
        if self.random.random_ratio(1, 8) {
            return Step::Act(device, Action::Send(chat));
        }

        let actions = self.actions(chat).into_iter().map(|action| Step::Act(device, action));
        let faults = self.faults().into_iter().map(|fault| Step::Fail(device, fault));
        // New kinds come last, so that the earlier ones keep their bits.
        let later = [
            Action::Pin(chat, 0),
            Action::CancelScheduled,
            Action::TakeBack,
            Action::OpenAt(chat, 3),
        ];
        let later = later.map(|action| Step::Act(device, action));
        let all = actions.chain(faults).chain(self.server_steps(chat)).chain(later);

        let allowed = all.enumerate().filter(|(kind, _)| (self.kinds >> kind) & 1 == 1);
        let allowed: Vec<Step> = allowed.map(|(_, step)| step).collect();
        pick(&mut self.random, &allowed)
    }

    fn actions(&mut self, chat: Chat) -> Vec<Action> {
        let nth = pick(&mut self.random, &[0, 0, 1, 2, 4]);
        let user = pick(&mut self.random, &USERS);
        let delay_ms = self.random.random_range(1_000..4_000);
        vec![
            Action::SendFile(chat),
            Action::SendExpiring(chat, delay_ms),
            Action::Mention(chat, user),
            Action::Reply(chat, nth),
            Action::Reply(chat, 0),
            Action::Schedule(chat, delay_ms),
            Action::Resend(chat),
            Action::Discard(chat),
            Action::Edit(chat, nth),
            Action::Recall(chat, nth),
            Action::Hide(chat, nth),
            Action::React(chat, nth),
            Action::Read(chat, nth),
            Action::ReadThread(chat, 0),
            Action::WriteDraft(chat),
            Action::Clear(chat),
            Action::Unlist(chat),
            Action::Leave(chat),
            Action::Invite(chat, user),
            Action::Invite(chat, "ada"),
            Action::Block(user),
            Action::Rename,
            Action::Open(chat),
            Action::Open(chat),
            Action::OpenThread(chat, 0),
            Action::BeginThread(chat, nth),
            Action::ListThreads(chat),
            Action::Close(chat),
        ]
    }

    fn faults(&mut self) -> Vec<Fault> {
        let duration = self.duration();
        vec![
            Fault::Kill(duration),
            Fault::FailCommit,
            Fault::InterruptUpload,
            Fault::Cut(duration),
            Fault::Move,
            Fault::Move,
            Fault::Move,
            Fault::BlackHole,
            Fault::Deafen,
            Fault::Latency(duration / 4),
            Fault::Stall(duration),
            Fault::LoseResponse,
            Fault::Doubt,
            Fault::RateLimit,
            Fault::Reset,
        ]
    }

    fn server_steps(&mut self, chat: Chat) -> Vec<Step> {
        let node = self.random.random_range(0..NODES);
        let duration = self.duration();
        let burst = pick(&mut self.random, &[2, 2, 5, 5, 60]);
        vec![
            Step::Lag(node, Stage::Propose, duration),
            Step::Lag(node, Stage::Apply, duration),
            Step::Lag(node, Stage::Push, duration),
            Step::Lag(node, Stage::ReadHistory, duration),
            Step::Lag(node, Stage::ReadState, duration),
            Step::Burst(chat, burst),
            Step::Trim(duration + 2_000),
        ]
    }

    /// Milliseconds: within a round trip, within the core's pauses, or beyond them.
    fn duration(&mut self) -> u64 {
        let longest = pick(&mut self.random, &[10, 50, 300, 1_500, 4_000]);
        self.random.random_range(0..longest)
    }
}

#[expect(clippy::indexing_slicing, reason = "the index is drawn below the length")]
fn pick<T: Copy>(random: &mut Xoshiro256PlusPlus, choices: &[T]) -> T {
    choices[random.random_range(0..choices.len())]
}
