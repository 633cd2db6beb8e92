// Agents on one node, with bare workers: who may register, how agents are asked for, and how jobs end.

import { strict as assert } from "node:assert";

import {
  DisconnectReason,
  JobRestartPolicy,
  JobStatus,
  JobType,
  ParticipantInfo_Kind,
  WorkerStatus,
} from "@livekit/protocol";
import {
  AccessToken,
  AgentDispatchClient,
  RoomConfiguration,
  RoomServiceClient,
  TokenVerifier,
} from "livekit-server-sdk";

import { agentStatus, enter, onlyJob, Worker } from "../../harness/agents.mjs";
import { chatToken, rest } from "../../harness/chat.mjs";
import { openConsole } from "../../harness/console.mjs";
import { KEY, SECRET } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { Signal } from "../../harness/signal.mjs";
import { adminToken, joinToken, token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";

const shared = stage({
  chromium: true,
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    return { config: `[webhook]\nurls = ["${shared.webhooks.url}"]\napi_key = "${KEY}"\n` };
  },
});

const rooms = () => new RoomServiceClient(shared.node.http, KEY, SECRET);
const dispatches = () => new AgentDispatchClient(shared.node.http, KEY, SECRET);
const agentNames = async (room) => (await dispatches().listDispatch(room)).map(({ agentName }) => agentName);
const identities = async (room) => (await rooms().listParticipants(room)).map(({ identity }) => identity);

function tokenWithAgents(room, identity, agents) {
  const access = new AccessToken(KEY, SECRET, { identity });
  access.addGrant({ roomJoin: true, room });
  access.roomConfig = new RoomConfiguration({ agents });
  return access.toJwt();
}

/** Ada and an agent in a room. The agent is named after the room, so that no other scenario's worker comes. */
async function startTalk(room, later, dispatch = {}) {
  const { node } = shared;
  const worker = later(await Worker.register(node, { agentName: room }));
  const adasToken = await tokenWithAgents(room, "ada", [{ agentName: room, ...dispatch }]);
  const ada = later(await enter(node, adasToken));
  const assignment = await worker.assignment(room);
  const agent = later(await enter(node, assignment.token));
  return { worker, adasToken, ada, agent, job: assignment.job };
}

scenario("a worker's simulate_job dispatches its agent to the room, once", shared, async ({ room, later }) => {
  const worker = later(await Worker.register(shared.node, { agentName: room }));
  await rooms().createRoom({ name: room });
  for (const name of [`${room}-closed`, room, room]) worker.say("simulateJob", { room: { name } });
  worker.say("ping", { timestamp: 1n });
  await worker.told("pong");

  later(await enter(shared.node, (await worker.assignment(room)).token));
  assert.deepEqual((await agentNames(room)).filter(Boolean), [room]);
  assert.deepEqual(await rooms().listRooms([`${room}-closed`]), []);
});

scenario("only a token with the grant agent for all rooms registers a worker", shared, async ({ room, later }) => {
  const { node } = shared;
  for (const bearer of ["nonsense", await token({ roomList: true }), await joinToken(room, "bot", { agent: true })]) {
    await assert.rejects(Worker.connect(node, bearer), /401/);
  }
  assert.equal((await fetch(`${node.http}/agent`)).status, 404);
  assert.equal((await rest(node, "GET", "/agents", { token: await adminToken(room) })).body.name, "GrantMissing");

  const misnamed = later(await Worker.connect(node));
  misnamed.say("register", { deployment: "my staging" });
  assert.match((await until("the refusal", () => misnamed.closed)).reason, /^deployment/);

  const worker = later(await Worker.connect(node));
  worker.say("ping", { timestamp: 7n });
  assert.equal((await worker.told("pong")).lastTimestamp, 7n);
  worker.socket.send(JSON.stringify({ register: { agentName: room } }));
  assert.match((await worker.told("register")).workerId, /^AW_\w{12}$/);
  assert.equal(worker.messages.at(-1).isBinary, false);
});

scenario("an unnamed worker serves every room that lists no agents, also an open one", shared, async ({ room, later }) => {
  const { node } = shared;
  await rooms().createRoom({ name: room, metadata: "agenda" });
  assert.deepEqual(await agentNames(room), []);

  const answer = () => ({ available: true, participantName: "Bot", participantAttributes: { voice: "low" } });
  const allowedPermissions = { canSubscribe: true, hidden: true };
  const worker = later(await Worker.register(node, { answer, allowedPermissions }));
  const { job, token: bearer } = await worker.assignment(room);
  assert.deepEqual([job.type, job.room.metadata], [JobType.JT_ROOM, "agenda"]);
  assert.equal((await new TokenVerifier(KEY, SECRET).verify(bearer)).video.room, room);
  const { me } = later(await enter(node, bearer));
  assert.deepEqual([me.identity, me.name, me.kind], [`agent-${job.id}`, "Bot", ParticipantInfo_Kind.AGENT]);
  assert.deepEqual([me.attributes.voice, me.permission.hidden, me.permission.canPublish], ["low", true, false]);

  const [byApi, byToken] = [`${room}-api`, `${room}-token`];
  await rooms().createRoom({ name: byApi, agents: [{ agentName: "absent" }] });
  later(await enter(node, await tokenWithAgents(byToken, "ada", [{ agentName: "absent" }])));
  assert.deepEqual([await agentNames(byApi), await agentNames(byToken)], [["absent"], ["absent"]]);
  for (const name of [room, byApi, byToken]) await rooms().deleteRoom(name);
});

scenario("a token brings its agent into an open room, once", shared, async ({ room, later }) => {
  const { node } = shared;
  await rooms().createRoom({ name: room, maxParticipants: 2, agents: [{ agentName: "absent" }] });
  const { job } = await startTalk(room, later, { metadata: "lesson 1" });
  assert.deepEqual([job.agentName, job.metadata], [room, "lesson 1"]);
  later(await enter(node, await tokenWithAgents(room, "ben", [{ agentName: room }])));

  const full = await Signal.open(node, await tokenWithAgents(room, "cy", [{ agentName: "third" }]));
  assert.equal(full.status, 403);
  const claims = { sub: "ada", im: undefined, video: { roomJoin: true, room }, roomConfig: { agents: "tutor" } };
  assert.match((await Signal.open(node, chatToken(claims))).body, /roomConfig\.agents/);
  assert.deepEqual(await agentNames(room), ["absent", room]);
});

scenario("the dispatch API creates, lists and deletes, and webhooks tell of the job", shared, async ({ room, later }) => {
  const { node, webhooks } = shared;
  const worker = later(await Worker.register(node, { agentName: room }));
  const { id } = await dispatches().createDispatch(room, room, { metadata: "call 555" });
  const { job, token: bearer } = await worker.assignment(room);
  assert.deepEqual([job.dispatchId, job.metadata], [id, "call 555"]);
  const { me } = later(await enter(node, bearer));
  assert.equal(me.attributes["lk.agent_name"], room);

  const [{ state }] = (await dispatches().getDispatch(id, room)).state.jobs;
  assert.deepEqual([state.status, state.workerId], [JobStatus.JS_RUNNING, worker.id]);

  await dispatches().deleteDispatch(id, room);
  assert.equal((await worker.told("termination")).jobId, job.id);
  await until("the agent that stays to be removed", async () => (await identities(room)).length === 0);
  await assert.rejects(dispatches().deleteDispatch(id, room), { code: "not_found" });
  assert.match((await Signal.open(node, bearer)).body, /the job of this agent is over/);
  later(await enter(node, await tokenWithAgents(room, "ada", [{ agentName: room }])));
  assert.ok(!(await agentNames(room)).includes(room), "a token brought the agent back");

  const ended = await until("the webhook", () => webhooks.of("agent_job_ended", room)[0]);
  const [started] = webhooks.of("agent_job_started", room);
  assert.deepEqual([started.job.id, started.job.state.participantIdentity], [job.id, me.identity]);
  assert.deepEqual([ended.job.id, ended.job.state.status], [job.id, JobStatus.JS_SUCCESS]);
});

scenario("participant and publisher workers get a job for each person", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const greeter = later(await Worker.register(node, { agentName: room, type: JobType.JT_PARTICIPANT }));
  const scribe = later(await Worker.register(node, { agentName: room, type: JobType.JT_PUBLISHER }));
  later(await enter(node, await tokenWithAgents(room, "ada", [{ agentName: room }])));
  const ben = later(await chromium.join(node, room, "ben"));
  await ben.run(() => window.room.localParticipant.setMicrophoneEnabled(true).then(() => {}));

  await Promise.all([greeter.assignment(room, 1), scribe.assignment(room)]);
  const people = (worker) => worker.all("assignment").map(({ job }) => job.participant.identity);
  assert.deepEqual([people(greeter), people(scribe)], [["ada", "ben"], ["ben"]]);
});

extended("a job waits for a worker, and the API and the console say why", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  later(await Worker.register(node, { agentName: room, deployment: "staging" }));
  await rooms().createRoom({ name: room, agents: [{ agentName: room }] });
  const { dispatchId } = await onlyJob(node, room, { state: "waiting", waitReason: "no_worker" });

  const page = later(await openConsole(chromium, node, "#agents"));
  const shows = (table, key, text) =>
    until(`the console to show ${text}`, async () => {
      const row = `table[aria-label="${table}"] tr[data-key="${key}"]`;
      return (await page.$eval(row, (element) => element.textContent)).includes(text);
    });
  await shows("Jobs", dispatchId, `There are workers for: ${room} in staging.`);

  const worker = later(await Worker.register(node, { agentName: room, answer: () => ({ available: false }) }));
  await worker.told("availability");
  await onlyJob(node, room, { waitReason: "not_accepted" });
  worker.say("updateWorker", { status: WorkerStatus.WS_FULL, load: 0.75 });
  await onlyJob(node, room, { waitReason: "workers_full" });
  await shows("Workers", worker.id, "75 %, full");
  await until("the gauge to agree with the API", async () => {
    const waiting = (await agentStatus(node)).jobs.filter(({ state }) => state === "waiting");
    return (await node.counted("stoa_agent_jobs", "state", "waiting")) === waiting.length;
  });

  worker.answer = () => ({ available: true });
  worker.say("updateWorker", { status: WorkerStatus.WS_AVAILABLE });
  const { job } = await worker.assignment(room);
  await onlyJob(node, room, { state: "starting", worker: worker.id });

  await rooms().deleteRoom(room);
  assert.equal((await worker.told("termination")).jobId, job.id);
  assert.ok(!(await agentStatus(node)).jobs.some((job) => job.room === room));
});

extended("a job that fails starts again, unless its policy is never", shared, async ({ room, later }) => {
  const { node } = shared;
  const first = await startTalk(room, later);
  first.worker.say("updateJob", { jobId: first.job.id, status: JobStatus.JS_FAILED, error: "out of memory" });
  await first.worker.assignment(room, 1);
  assert.deepEqual(first.worker.all("availability").map(({ resuming }) => resuming), [false, true]);
  await onlyJob(node, room, { state: "starting", restarts: 1, detail: "out of memory" });
  assert.deepEqual(await identities(room), ["ada"]);

  const once = `${room}-once`;
  const second = await startTalk(once, later, { restartPolicy: JobRestartPolicy.JRP_NEVER });
  // An agent whose code throws leaves before its worker reports it.
  await second.agent.leave(DisconnectReason.AGENT_ERROR);
  await onlyJob(node, once, { state: "reconnecting" });
  second.worker.say("updateJob", { jobId: second.job.id, status: JobStatus.JS_FAILED });
  await onlyJob(node, once, { id: second.job.id, state: "failed" });
});

scenario("another worker takes over from one that dies with its agent", shared, async ({ room, later }) => {
  const { node } = shared;
  const { worker, agent } = await startTalk(room, later);
  const spare = later(await Worker.register(node, { agentName: room }));
  await Promise.all([worker.close(), agent.close()]);

  later(await enter(node, (await spare.assignment(room)).token));
  await onlyJob(node, room, { state: "running", worker: spare.id, detail: "the worker is gone" });
  assert.equal((await identities(room)).length, 2);
});

extended("a worker that reconnects keeps its job, and ends those that were given up", shared, async ({ room, later }) => {
  const { node } = shared;
  const { worker, job } = await startTalk(room, later);
  await worker.close();
  await onlyJob(node, room, { state: "running", worker: undefined });

  const again = later(await Worker.register(node, { agentName: room }));
  again.say("migrateJob", { jobIds: [job.id, "AJ_forgotten"] });
  await onlyJob(node, room, { id: job.id, state: "running", worker: again.id });
  await again.told("termination");
  assert.deepEqual(again.all("termination").map(({ jobId }) => jobId), ["AJ_forgotten"]);
});

extended("a person who comes back gets an agent again", shared, async ({ room, later }) => {
  const { node } = shared;
  const { worker, adasToken, ada, agent } = await startTalk(room, later);
  await ada.leave();
  await agent.leave();
  await onlyJob(node, room, { state: "succeeded" });

  later(await enter(node, adasToken));
  await worker.assignment(room, 1);
});
