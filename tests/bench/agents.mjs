// Time from the call that opens a room to the offer of its job and to the assignment, on three nodes.
// The rooms are opened at one follower, first one after another and then all in one burst, and they stay open.
// The worker is connected to the other follower. Argument: [rooms, default 200]

import { loadavg } from "node:os";

import { RoomServiceClient } from "livekit-server-sdk";

import { Worker } from "../harness/agents.mjs";
import { Cluster } from "../harness/cluster.mjs";
import { KEY, SECRET } from "../harness/node.mjs";

const rooms = Number(process.argv[2] ?? 200);

/** No agent joins, so each job starts again after a minute. Only the first message about a room counts. */
function report(title, messages, calledAt) {
  for (const step of ["availability", "assignment"]) {
    const ofStep = messages.filter((message) => message.case === step);
    const firstAt = (room) => ofStep.find(({ value }) => value.job.room.name === room).at;
    const delays = [...calledAt].map(([room, at]) => firstAt(room) - at).sort((a, b) => a - b);
    const percentile = (share) => delays[Math.floor(share * delays.length)].toFixed(1);
    console.log(`${title}, ${step}: median ${percentile(0.5)} ms, 95th percentile ${percentile(0.95)} ms`);
  }
}

const cluster = await Cluster.start();
try {
  const leader = cluster.nodes.get(await cluster.leader());
  const [entrance, host] = cluster.all.filter((node) => node !== leader);
  const worker = await Worker.register(host, { agentName: "bench" });
  const service = new RoomServiceClient(entrance.http, KEY, SECRET, { requestTimeout: 120 });

  const calledAt = new Map();
  const open = async (name) => {
    calledAt.set(name, performance.now());
    await service.createRoom({ name, agents: [{ agentName: "bench" }] });
    await worker.assignment(name);
  };
  const names = (prefix) => Array.from({ length: rooms }, (_, number) => `${prefix}-${number}`);

  for (const name of names("single")) await open(name);
  report("one after another", worker.messages, calledAt);

  calledAt.clear();
  await Promise.all(names("burst").map(open));
  report("in one burst", worker.messages, calledAt);

  console.log(`load average: ${loadavg()[0].toFixed(1)}`);
  await worker.close();
} finally {
  await cluster.close();
}
