// Agents on three nodes, with bare workers: bursts, and the death of nodes.

import { strict as assert } from "node:assert";

import { AgentDispatchClient, RoomServiceClient } from "livekit-server-sdk";

import { agentStatus, enter, onlyJob, Worker } from "../../harness/agents.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { KEY, SECRET } from "../../harness/node.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { until, WITHIN_MS } from "../../harness/wait.mjs";

const AGENT = "tutor";
const ROOMS = 200;

/** By default the SDK gives up after 10 s, which the last requests of a burst exceed on a busy machine. */
const PATIENT = { requestTimeout: WITHIN_MS / 1_000 };

const dispatch = (node, room) => new AgentDispatchClient(node.http, KEY, SECRET, PATIENT).createDispatch(room, AGENT);

/** Starts a cluster, and returns its nodes with the leader first. */
async function startNodes(later) {
  const cluster = later(await Cluster.start());
  const leader = cluster.nodes.get(await cluster.leader());
  return [leader, ...cluster.all.filter((node) => node !== leader)];
}

scenario("a burst of rooms is shared among the workers of all nodes, each job once", {}, async ({ room, later }) => {
  const nodes = await startNodes(later);
  const loads = [0, 0.25, 0.5, 0.75];
  const workers = [];
  for (const [index, load] of loads.entries()) {
    const worker = later(await Worker.register(nodes[index % nodes.length], { agentName: AGENT }));
    worker.say("updateWorker", { load });
    workers.push(worker);
  }
  for (const node of nodes) {
    await until("each node to know all loads", async () => {
      const known = (await agentStatus(node)).workers.map(({ load = 0 }) => load);
      assert.deepEqual(known.sort(), loads);
      return true;
    });
  }

  const names = Array.from({ length: ROOMS }, (_, index) => `${room}-${index}`);
  await Promise.all(names.map((name, index) => dispatch(nodes[index % nodes.length], name)));
  const assignments = () => workers.flatMap((worker) => worker.all("assignment"));
  await until("an assignment for each room", () => assignments().length >= ROOMS);
  assert.deepEqual(
    assignments()
      .map(({ job }) => job.room.name)
      .sort(),
    names.sort(),
  );
  const shares = workers.map((worker) => worker.all("assignment").length);
  assert.ok(shares[0] > shares[3] && shares[3] > 0, `the workers got ${shares}`);
});

extended("jobs outlive the leader: one runs on, one is offered again, one waits", {}, async ({ room, later }) => {
  const [leader, second, third] = await startNodes(later);
  const [running, offered, waiting] = ["running", "offered", "waiting"].map((name) => `${room}-${name}`);
  const answer = (job) => (job.room.name === running ? { available: true } : undefined);
  const worker = later(await Worker.register(leader, { agentName: AGENT, answer }));
  await dispatch(second, running);
  const { job, token } = await worker.assignment(running);
  later(await enter(third, token));
  await dispatch(second, offered);
  await worker.told("availability", ({ job }) => job.room.name === offered);
  await new RoomServiceClient(third.http, KEY, SECRET).createRoom({ name: waiting, agents: [{ agentName: "late" }] });

  await leader.end("SIGKILL");
  const reconnect = (agentName) => until("a node to take the worker", () => Worker.register(second, { agentName }));
  const again = later(await reconnect(AGENT));
  again.say("migrateJob", { jobIds: [job.id] });
  await onlyJob(third, running, { id: job.id, state: "running", worker: again.id });
  await again.assignment(offered);
  await later(await reconnect("late")).assignment(waiting);
  assert.deepEqual([again.all("assignment").length, again.all("termination").length], [1, 0]);
});

extended("an agent that is lost with its node is replaced", {}, async ({ room, later }) => {
  const [leader, second, third] = await startNodes(later);
  const worker = later(await Worker.register(second, { agentName: AGENT }));
  await dispatch(leader, room);
  later(await enter(second, (await worker.assignment(room)).token));
  const spare = later(await Worker.register(third, { agentName: AGENT }));

  await second.end("SIGKILL");
  await onlyJob(leader, room, { state: "reconnecting", worker: undefined });
  await spare.assignment(room);
});
