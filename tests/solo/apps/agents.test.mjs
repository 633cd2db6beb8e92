// LiveKit's Agents frameworks for Python and for JavaScript, on three nodes behind one address.

import { strict as assert } from "node:assert";

import { AccessToken, AgentDispatchClient, RoomConfiguration } from "livekit-server-sdk";

import { agentStatus, onlyJob } from "../../harness/agents.mjs";
import { Balancer } from "../../harness/balancer.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { KEY, SECRET } from "../../harness/node.mjs";
import { extended } from "../../harness/scenario.mjs";
import { joinToken } from "../../harness/token.mjs";
import { call, FRAMEWORKS, startWorker } from "../../harness/voice-agents.mjs";
import { until } from "../../harness/wait.mjs";

const AGENT = "parrot";
const ASK_AGAIN_MS = 5_000;

/** Starts three nodes and a balancer. */
async function startCluster(later) {
  const cluster = later(await Cluster.start(3, () => ({ sections: "[room]\ndeparture_timeout_s = 3" })));
  await cluster.linked();
  const leader = cluster.nodes.get(await cluster.leader());
  const front = later(await Balancer.start(cluster.all, { silenceMs: 10_000 }));
  return { cluster, front, leader, followers: cluster.all.filter((node) => node !== leader) };
}

function tokenWithAgent(room, identity) {
  const token = new AccessToken(KEY, SECRET, { identity });
  token.addGrant({ roomJoin: true, room });
  token.roomConfig = new RoomConfiguration({ agents: [{ agentName: AGENT }] });
  return token.toJwt();
}

/** Returns the identity of the agent that answers. Text that is sent during a failover may be lost. */
async function whoAnswers(person, text) {
  const { identity } = await until(`an answer to "${text}"`, () => {
    person.do(`type ${text}`);
    return person.reads(new RegExp(`You said ${text}`), 0, ASK_AGAIN_MS);
  });
  return identity;
}

/** Waits until the cluster's only worker is connected to `node`. */
function workerIsAt(cluster, node) {
  return until("the worker to be at the next node", async () => {
    const { workers } = await agentStatus(node);
    return workers.length === 1 && cluster.nodes.get(workers[0].node) === node;
  });
}

for (const [language, framework] of Object.entries(FRAMEWORKS)) {
  extended(
    `an agent in ${language} comes by a token, outlives its worker, and leaves after the person`,
    {},
    async ({ room, later }) => {
      const { front, followers } = await startCluster(later);
      front.prefer(followers[0]);
      const first = await startWorker(framework, front, AGENT, later);
      const ada = call(followers[1], await tokenWithAgent(room, "ada"), later);
      const { identity: agent } = await ada.reads(/Hello, ada/);
      assert.equal(await whoAnswers(ada, "good morning"), agent);
      await ada.hears(agent);

      await startWorker(framework, front, AGENT, later);
      await first.close();
      const { identity: successor } = await ada.reads(/Hello, ada/, 1);
      assert.notEqual(successor, agent);
      assert.equal(await whoAnswers(ada, "who are you"), successor);
      await ada.hears(successor);

      await ada.hangUp();
      await until("the worker to report that it has no job", async () => {
        const { jobs, workers } = await agentStatus(front);
        assert.deepEqual([jobs, workers.map(({ jobs = 0 }) => jobs)], [[], [0]]);
        return true;
      });
    },
  );

  extended(
    `an agent in ${language} comes by the API, and outlives its node and the leader`,
    {},
    async ({ room, later }) => {
      const { cluster, front, leader, followers } = await startCluster(later);
      const [doomed, lasting] = followers;
      const dispatches = new AgentDispatchClient(front.http, KEY, SECRET);
      front.prefer(doomed);
      await startWorker(framework, front, AGENT, later);
      const ada = call(lasting, await joinToken(room, "ada"), later);
      await dispatches.createDispatch(room, AGENT);
      const { identity: agent } = await ada.reads(/Hello, ada/);
      await whoAnswers(ada, "good morning");
      await ada.hears(agent);
      const { id } = await onlyJob(lasting, room, { state: "running" });

      front.prefer(leader);
      await doomed.end("SIGKILL");
      await workerIsAt(cluster, leader);
      assert.equal(await whoAnswers(ada, "the node is dead"), agent);

      await doomed.spawn();
      await cluster.linked();
      front.prefer(lasting);
      await leader.end("SIGKILL");
      await workerIsAt(cluster, lasting);
      assert.equal(await whoAnswers(ada, "the leader is dead"), agent);
      await onlyJob(lasting, room, { id, state: "running" });

      await dispatches.createDispatch(`${room}-next`, AGENT);
      await call(lasting, await joinToken(`${room}-next`, "ben"), later).reads(/Hello, ben/);
    },
  );
}
