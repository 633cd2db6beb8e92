// Traces, as a collector receives them.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";

import { configure } from "../harness/callbacks.mjs";
import { backendToken, enroll, ok, rest, text } from "../harness/chat.mjs";
import { Collector } from "../harness/collector.mjs";
import { EAGER, LOCAL_URLS, LibraryClient } from "../harness/library.mjs";
import { KEY, OPEN_STREAMS, StoaNode } from "../harness/node.mjs";
import { PythonParticipant } from "../harness/puppet.mjs";
import { scenario } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { adminToken, joinToken, token } from "../harness/token.mjs";
import { grows, until, within } from "../harness/wait.mjs";

const REACHES_COLLECTOR = { ...OPEN_STREAMS, ...LOCAL_URLS, STOA_LIVE__PULL_PRIVATE_NETWORKS: "true" };

/** A node that exports without delay, and its collector. `env` gets the collector's URL. */
async function start(later, env = () => ({}), config = "") {
  const collector = later(await Collector.listen());
  const usual = { STOA_OTLP__ENDPOINT: collector.url, STOA_OTLP__SAMPLE_RATIO: "1", OTEL_BSP_SCHEDULE_DELAY: "50" };
  const node = await StoaNode.start({ config, env: { ...usual, ...REACHES_COLLECTOR, STOA_DRAIN_S: "0", STOA_LOG__JSON: "true", ...env(collector.url) } });
  later({ log: node.log, close: () => node.stop() });
  return { collector, node };
}

/** The span of a caller. */
function caller(flags = "01") {
  const [trace, id] = [16, 8].map((bytes) => randomBytes(bytes).toString("hex"));
  return { trace, id, headers: { traceparent: `00-${trace}-${id}-${flags}` } };
}

const below = ({ trace, id }) => ({ trace, parent: id });
const metric = async (node, name) => Number(new RegExp(`^${name} (.+)`, "m").exec(await (await fetch(`${node.http}/metrics`)).text())[1]);

async function createRoom(node, name, headers = {}) {
  const all = { ...headers, authorization: `Bearer ${await adminToken(name)}`, "content-type": "application/json" };
  const answer = await fetch(`${node.http}/twirp/livekit.RoomService/CreateRoom`, { method: "POST", headers: all, body: JSON.stringify({ name }) });
  assert.equal(answer.status, 200);
}

scenario("one trace follows a join to the log, and none shows media or a secret", {}, async ({ room, later }) => {
  const { collector, node } = await start(later, (url) => ({ STOA_WEBHOOK__URLS: `${url}/hook?hush`, STOA_WEBHOOK__API_KEY: KEY }));
  const [client, backend] = [caller(), caller()];
  const signal = later(await Signal.open(node, await joinToken(room, "ada"), { headers: client.headers }));
  const { sid } = (await signal.told("join")).value.participant;
  const request = await collector.span({ ...below(client), name: "GET /rtc", "http.response.status_code": "101" });
  const join = await collector.span({ ...below(request), name: "join", "stoa.room": room, "stoa.participant": sid });
  await collector.span({ ...below(join), name: "propose", "service.name": "stoa", "service.instance.id": "1" });
  const line = await until("the join's log line", () => node.log.find((line) => line.includes("participant joined")));
  assert.deepEqual(Object.keys(JSON.parse(line)), ["timestamp", "level", "fields", "target"]);

  const hook = await until("a webhook", () => collector.requests.find(({ url }) => url.startsWith("/hook")));
  const [, trace, id] = hook.headers.traceparent.split("-");
  await collector.span({ trace, id, name: "webhook", "stoa.webhook.event": "room_started" });

  await ok(node, "POST", "/accounts", { token: backendToken(), headers: backend.headers, body: { user: "ada", password: "hush hush hush" } });
  await collector.span({ ...below(await collector.span(below(backend))), name: "propose" });

  later(await PythonParticipant.join(node, room, "py", { publish: ["microphone"] }));
  await grows("media", () => node.counted("stoa_media_packets_total", "direction", "incoming"), 50);
  for (const path of ["/live/hush.m3u8", "/hush", "/twirp/hush"]) await fetch(node.http + path);
  await fetch(`${node.http}/whip/live/hush?hush`, { method: "POST" });
  await collector.span({ name: "POST /whip/live/{stream}" });

  const recorder = await token({ roomRecord: true }, { identity: "backend" });
  await rest(node, "POST", "/streams", { token: recorder, body: { stream: room, source: `${collector.url}/hush.flv` } });
  await until("the pull", () => collector.requests.some(({ url }) => url === "/hush.flv"));
  await rest(node, "DELETE", `/streams/${room}`, { token: recorder });
  await collector.span({ name: "job", "stoa.job.kind": "pull" });

  for (const { name } of collector.spans) assert.match(name, /^(join|propose|job|webhook)$|^(GET|POST|DELETE) \/(rtc|v1|twirp|whip)/);
  // Every JWT begins with eyJ0 or eyJh.
  for (const { url, body } of collector.requests) if (url === "/v1/traces") assert.doesNotMatch(`${body}`, /hush|eyJ[0h]|access_token|ice-pwd/);
});

scenario("after-callbacks and the callbacks of tasks name their spans in traceparent", {}, async ({ later }) => {
  const config = "library.private_networks = true";
  const { collector, node } = await start(later, () => EAGER, config);

  await configure(node, config, { after: [{ url: `${collector.url}/after-callback`, events: ["message_sent"] }] });
  await enroll(node, ["ada", "bob"]);
  await ok(node, "POST", "/messages?as=ada", { token: backendToken(), body: { user: "bob", content: text("hello") } });

  // The input is empty, so the task fails, and calls back all the same.
  const task = { input: { url: `${collector.url}/empty.mp4` }, steps: [{ kind: "probe" }] };
  await new LibraryClient(node).ask("POST", "/v1/tasks", { ...task, callback: { url: `${collector.url}/task-callback` } });

  for (const name of ["after-callback", "task-callback"]) {
    const request = await until(`the ${name}`, () => collector.requests.find(({ url }) => url === `/${name}`));
    const [, trace, id] = request.headers.traceparent.split("-");
    await collector.span({ trace, id, name, "http.response.status_code": "200" });
  }
});

scenario("a caller's decision overrides the ratio, and a stopping node sends what is queued", {}, async ({ room, later }) => {
  const env = { STOA_OTLP__SAMPLE_RATIO: "0", OTEL_BSP_SCHEDULE_DELAY: "600000", OTEL_EXPORTER_OTLP_HEADERS: "x-team=a" };
  const { collector, node } = await start(later, () => env);
  const sampled = caller();
  for (const headers of [sampled.headers, {}, caller("00").headers, { traceparent: "00-nonsense" }]) await createRoom(node, room, headers);
  assert.equal(await node.end("SIGTERM"), 0);
  const request = await collector.span({ ...below(sampled), name: "POST /twirp/livekit.RoomService/CreateRoom" });
  await collector.span({ ...below(request), name: "propose" });
  assert.deepEqual(collector.spans.filter(({ trace }) => trace !== sampled.trace), []);
  assert.equal(collector.requests[0].headers["x-team"], "a");
});

scenario("a collector that refuses is logged once, and one that hangs holds up nothing", {}, async ({ room, later }) => {
  const { collector, node } = await start(later, (url) => ({ STOA_OTLP__ENDPOINT: url.replace("//", "//me:hush@") }));
  const logged = (words) => node.log.filter((line) => line.includes(words)).length;
  const workUntil = (what, look) => until(what, () => createRoom(node, room).then(look));
  collector.status = 401;
  await workUntil("three refusals", () => collector.requests.length >= 3);
  assert.equal(collector.requests[0].headers.authorization, `Basic ${btoa("me:hush")}`);
  assert.equal(await metric(node, "stoa_trace_spans_exported_total"), 0);
  collector.status = 200;
  await workUntil("an export", () => logged("trace export resumed") && metric(node, "stoa_trace_spans_exported_total"));
  assert.equal(logged("trace export failed"), 1);
  collector.status = null;
  const answered = collector.requests.length;
  await workUntil("an export that hangs", () => collector.requests.length > answered);
  await createRoom(node, room);
  assert.equal(await within("the node to stop", node.end("SIGTERM")), 0);
  await until("the loss to be logged", () => logged("the last spans were not exported"));
  assert.equal(logged("hush") + logged("panicked"), 0);
});

scenario("the log says why a collector cannot be reached", {}, async ({ room, later }) => {
  const { collector, node } = await start(later);
  await collector.close();
  const failure = () => node.log.find((line) => line.includes("trace export failed"));
  assert.match(await until("a failed export", () => createRoom(node, room).then(failure)), /Connection refused/);
});

scenario("without an endpoint there is no span, whatever callers ask", {}, async ({ room, later }) => {
  const { node } = await start(later, () => ({ STOA_OTLP__ENDPOINT: "" }));
  await createRoom(node, room, caller().headers);
  assert.equal(await metric(node, "stoa_trace_spans_total"), 0);
});
