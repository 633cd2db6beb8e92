// Time from the call that opens a room to the offer of its job and to the assignment, on three nodes.
// The room is opened at one follower, and the worker is connected to the other. Argument: [rooms, default 200]

import { RoomServiceClient } from "livekit-server-sdk";

import { Worker } from "../harness/agents.mjs";
import { Cluster } from "../harness/cluster.mjs";
import { KEY, SECRET } from "../harness/node.mjs";

const rooms = Number(process.argv[2] ?? 200);

const cluster = await Cluster.start();
try {
  const leader = cluster.nodes.get(await cluster.leader());
  const [entrance, host] = cluster.all.filter((node) => node !== leader);
  const worker = await Worker.register(host, { agentName: "bench" });
  const service = new RoomServiceClient(entrance.http, KEY, SECRET);

  const calledAt = new Map();
  for (let number = 0; number < rooms; number += 1) {
    const name = `room-${number}`;
    calledAt.set(name, performance.now());
    await service.createRoom({ name, agents: [{ agentName: "bench" }] });
    await worker.assignment(name);
  }

  for (const step of ["availability", "assignment"]) {
    const messages = worker.messages.filter((message) => message.case === step);
    const delays = messages.map(({ value, at }) => at - calledAt.get(value.job.room.name)).sort((a, b) => a - b);
    const percentile = (share) => delays[Math.floor(share * delays.length)].toFixed(1);
    console.log(`${step}: median ${percentile(0.5)} ms, 95th percentile ${percentile(0.95)} ms`);
  }
  await worker.close();
} finally {
  await cluster.close();
}
