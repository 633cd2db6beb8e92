// A worker of `@livekit/agents`. Its agent greets, and answers text with a caption and a tone.

import { fileURLToPath } from "node:url";

import { cli, defineAgent, ServerOptions, voice } from "@livekit/agents";
import { AudioFrame } from "@livekit/rtc-node";

const SAMPLES_PER_SECOND = 24_000;
const TONE_HERTZ = 440;

/** A second of a tone, in place of a voice. */
function tone() {
  const sample = (_, at) => 8_000 * Math.sin((2 * Math.PI * TONE_HERTZ * at) / SAMPLES_PER_SECOND);
  const samples = Int16Array.from({ length: SAMPLES_PER_SECOND }, sample);
  return ReadableStream.from([new AudioFrame(samples, SAMPLES_PER_SECOND, 1, samples.length)]);
}

async function talk(job) {
  const turnHandling = { turnDetection: "manual", interruption: { mode: "vad" } };
  const session = new voice.AgentSession({ vad: null, turnHandling });
  const say = (text) => void session.say(text, { audio: tone() });
  await session.start({
    agent: new voice.Agent({ instructions: "Answer briefly." }),
    room: job.room,
    inputOptions: { textInputCallback: (_, { text }) => say(`You said ${text}`) },
  });
  await job.connect();

  const person = await job.waitForParticipant();
  say(`Hello, ${person.identity}`);
}

export default defineAgent({ entry: talk });

cli.runApp(
  new ServerOptions({
    agent: fileURLToPath(import.meta.url),
    agentName: process.env.LIVEKIT_AGENT_NAME,
    host: "127.0.0.1",
    numIdleProcesses: 1,
    initializeProcessTimeout: 90_000,
    // By default a worker is full when the machine is busy, as it is during tests.
    loadFunc: async () => 0,
  }),
);
