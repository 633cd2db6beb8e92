// Every route of a running node against tokens that must not pass. The list of routes is the router's own, so a new
// route is tested unless it is entered as public below.

import { strict as assert } from "node:assert";
import { readdirSync, readFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { chatToken, enroll, ok } from "../harness/chat.mjs";
import { ROOT } from "../harness/node.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";

const ROOM = "hall";
const LIMITED = { key: "website", secret: "the secret of a key that may sign little" };

/** The routes that take no token, by what protects them. */
const PUBLIC = {
  "nothing: pages": /^\S+ \/(|\{\*path\}|console\/?|[mrs]\/\{code\}|watch\/\{stream\}|embed\/(call|messages|\{asset\})|embed\/live\/\{stream\})$/,
  "nothing: the manual, the API reference and the schema": /^GET \/docs(\/(|api\/?|proto\/(\{\*path\})?))?$|^\S+ \/docs\/\{\*path\}$/,
  "nothing: probes and descriptions": /^GET \/(healthz|readyz|v1\/openapi\.json|v1\/sms\/codes)$/,
  "nothing: they show what an endpoint accepts, and that a session exists": /^GET \/wh[ie]p\/\{room\}(\/\{session\})?$/,
  "nothing: they name only URLs that are declared public": /^GET \/(v1\/nearest|settings\/regions)$/,
  "a request from the node's own machine": /^GET \/metrics$/,
  "an operator's password, or the identity provider": /^GET \/v1\/console\/sign-in$|^POST \/v1\/console\/(session|oidc\/(start|finish))$/,
  "a setup link": /^POST \/v1\/console\/setup(\/check)?$/,
  "the identity provider of accounts": /^GET \/v1\/sessions\/oidc$|^POST \/v1\/sessions\/oidc\/(start|finish)$/,
  "an edge's key": /^\S+ \/v1\/edge\//,
  "the key of an RTMP session": /^\S+ \/v1\/rtmp-session(\/mute)?$/,
  "the code of a short link": /^POST \/v1\/(short|stream|recording)-links\/open$/,
  "development mode": /^POST \/v1\/token$/,
  "a refresh token, or a code by SMS": /^POST \/v1\/(sessions\/refresh|sessions\/sms|sms\/codes)$/,
  "the signed URL of a stream": /^\S+ \/(live|wh[ie]p\/live)\/|^POST \/v1\/streams\/\{stream\}\/pass$|^GET \/v1\/streams\/\{stream\}\/(details|poster\/\{id\})$/,
  "the signed URL of an asset or a file": /^\S+ \/library\/\{asset\}\/|^GET \/v1\/(oembed|files\/\{file\}\/\{name\})$/,
  "the request's signature, or a carrier's secret": /^\S+ \/(tc3|v1\/sms\/carriers\/\{name\}\/callback)$/,
};

/** The routes that the OpenAPI document leaves out. */
const UNDOCUMENTED = {
  "pages for people": /^\S+ \/(|\{\*path\}|console\/?|[mrs]\/\{code\}|watch\/\{stream\}|embed\/(call|messages)|docs(\/.*)?)$/,
  "another spelling of a documented path": /^GET \/rtc(\/v1)?\/$/,
  "it is always refused": /^GET \/tc3$/,
  "the sessions of a room that is called live, which are documented as those of any room": /^(PATCH|DELETE) \/wh[ie]p\/live\/\{stream\}$/,
};

/** What a room's token may call without naming a room. The answer is then about its own room. */
const OWN_ROOM = ["GET /rtc", "GET /im/v1/ws"];

const shared = stage({
  node: {
    config: `log = { level = "info,gateway::route_log=trace", json = true }
      keys = { ${LIMITED.key} = "${LIMITED.secret}" }
      key_grants.${LIMITED.key} = ["library:read"]`,
  },
});

const nowS = () => Math.floor(Date.now() / 1000);
const host = (room) => ({ room, roomJoin: true, roomAdmin: true, roomRecord: true, roomCreate: true, roomList: true, ingressAdmin: true });
const EVERY_GRANT = { sub: "ada", im: undefined, imAdmin: true, nodeAdmin: true, library: "admin", video: host(ROOM) };

/** `METHOD /path` for each route that the node logs of its router. */
async function routes() {
  const { log } = shared.node;
  await until("the node to log its routes", () => log.some((line) => line.includes("all routes listed")));
  const events = log.filter((line) => line.includes("gateway::route_log")).map((line) => JSON.parse(line));
  return events.map(({ fields }) => fields).filter(({ path }) => path).flatMap(({ path, methods }) => {
    if (path === "/twirp/{*path}") return twirpRoutes();
    // A route without methods of its own takes any.
    return (methods || "get post").split(" ").map((method) => `${method.toUpperCase()} ${path}`);
  }).sort();
}

/** The server API has one route, and finds its methods by `match`. */
function twirpRoutes() {
  const sources = {
    RoomService: "rooms/routes/src/server_api/room.rs",
    AgentDispatchService: "rooms/routes/src/server_api/agent_dispatch.rs",
    Egress: "live/service/src/server_api/egress/mod.rs",
    Ingress: "live/service/src/server_api/ingress.rs",
    SIP: "phone/service/src/server_api/methods.rs",
  };
  const folders = ["rooms/routes", "live/service", "phone/service"].map((crate) => `${crate}/src/server_api`);
  const files = folders.flatMap((folder) => readdirSync(join(ROOT, folder), { recursive: true }).map((file) => `${folder}/${file}`));
  const dispatches = (file) => file.endsWith(".rs") && readFileSync(join(ROOT, file), "utf8").includes("match method {");
  assert.deepEqual(files.filter(dispatches).sort(), Object.values(sources).sort());
  return Object.entries(sources).flatMap(([service, file]) => {
    const arms = readFileSync(join(ROOT, file), "utf8").matchAll(/"([A-Z]\w+)" => \{?\s*self\./g);
    return [...arms].map(([, method]) => `POST /twirp/livekit.${service}/${method}`);
  });
}

async function guardedRoutes() {
  return (await routes()).filter((route) => !Object.values(PUBLIC).some((pattern) => pattern.test(route)));
}

/** `METHOD /path` for each operation of the OpenAPI document. */
async function documentedRoutes() {
  const { paths } = await ok(shared.node, "GET", "/openapi.json");
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`));
}

/** Calls a route, with `ROOM` wherever a room is named. */
function call(route, token, fields = {}) {
  const [method, template] = route.split(" ");
  const path = template.replace("{room}", ROOM).replaceAll(/\{.*?\}/g, "1");
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json", "tus-resumable": "1.0.0" };
  if (/^\/(rtc(\/v1)?\/?|agent|im\/v1\/ws)$/.test(path)) {
    Object.assign(headers, { connection: "upgrade", upgrade: "websocket", "sec-websocket-version": "13", "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==" });
  }
  const body = ["POST", "PUT", "PATCH"].includes(method) ? JSON.stringify(fields) : undefined;
  const send = () => new Promise((done, fail) => {
    const sent = request(`${shared.node.http}${path}?room=${ROOM}`, { method, headers });
    sent.on("response", (response) => text(response).then((body) => done({ status: response.statusCode, body }), fail));
    sent.on("upgrade", (response, socket) => (socket.destroy(), done({ status: response.statusCode, body: "" })));
    sent.on("error", fail).end(body);
  });
  return until(`${route} to be within its rate limit`, async () => {
    const answer = await send();
    return answer.status !== 429 && answer;
  });
}

/** The answers of the guarded routes that do not refuse `token` for this cause. */
async function notRefused(token, cause) {
  const wrong = [];
  for (const route of await guardedRoutes()) {
    const { status, body } = await call(route, token);
    const isRefused = [401, 403].includes(status) && (route.startsWith("HEAD") || cause.test(body));
    if (!isRefused) wrong.push(`${route}: ${status} ${body.slice(0, 200)}`);
  }
  return wrong;
}

scenario("the router's list has every documented operation, and no public entry is out of date", shared, async () => {
  const all = await routes();
  assert.deepEqual((await documentedRoutes()).filter((route) => !all.includes(route)), []);
  for (const route of ["GET /v1/backup", "GET /v1/recordings", "POST /whip/{room}", "POST /twirp/livekit.Egress/StopEgress"]) {
    assert.ok(all.includes(route), route);
  }
  assert.deepEqual(Object.values(PUBLIC).filter((pattern) => !all.some((route) => pattern.test(route))), []);
});

scenario("every route of the router is in the OpenAPI document", shared, async () => {
  const documented = await documentedRoutes();
  const isLeftOut = (route) => Object.values(UNDOCUMENTED).some((pattern) => pattern.test(route));
  assert.deepEqual((await routes()).filter((route) => !documented.includes(route) && !isLeftOut(route)), []);
});

scenario("an expired token is refused on every route, in seconds and in milliseconds", shared, async () => {
  for (const exp of [nowS() - 3600, (nowS() - 3600) * 1000]) {
    assert.deepEqual(await notRefused(chatToken({ ...EVERY_GRANT, exp }), /it has expired/), []);
  }
});

scenario("a revoked token is refused on every route", shared, async () => {
  const token = chatToken({ ...EVERY_GRANT, iat: nowS() - 600 });
  assert.equal((await call("GET /v1/nodes", token)).status, 200);
  const removal = { room: ROOM, identity: "ada", revoke_token_ts: nowS() };
  assert.equal((await call("POST /twirp/livekit.RoomService/RemoveParticipant", token, removal)).status, 200);
  assert.deepEqual(await notRefused(token, /the token revoked/), []);
});

scenario("a token that claims more than its key may sign is refused on every route", shared, async () => {
  const token = chatToken({ ...EVERY_GRANT, iss: LIMITED.key }, LIMITED.secret);
  assert.deepEqual(await notRefused(token, /website.* may not sign roomJoin/), []);
});

scenario("the token of another room's host is refused on every route", shared, async () => {
  const own = chatToken({ sub: "olga", im: undefined, video: host(ROOM) });
  const create = async (route, fields) => {
    const { status, body } = await call(route, own, fields);
    assert.ok(status < 300, `${route}: ${body}`);
    return JSON.parse(body);
  };
  await create("POST /twirp/livekit.RoomService/CreateRoom", { name: ROOM });
  const ingress = await create("POST /v1/rooms/{room}/ingress", { input: "whip" });
  const egress = await create("POST /v1/rooms/{room}/egress", { identity: "olga", transcode: false });
  const ofRoom = { name: ROOM, names: [ROOM], room: ROOM, room_name: ROOM, identity: "olga", layout: "grid", file: { filepath: "track.ogg" }, track_id: "TR_1", audio_track_id: "TR_1", ingress_id: ingress.id, egress_id: egress.id };
  Object.assign(ofRoom, { template: {}, outputs: [{ file: { filepath: "talk.mp4" } }] });

  const wrong = [];
  for (const [number, route] of (await guardedRoutes()).entries()) {
    if (OWN_ROOM.some((prefix) => route.startsWith(prefix))) continue;
    const token = chatToken({ sub: `host-${number}`, im: undefined, video: host("yard") });
    const { status, body } = await call(route, token, route.includes("/twirp/") ? ofRoom : {});
    // What is named by its id appears not to exist.
    const isAbsent = route.endsWith("/ListIngress") ? body === "{}" : /Ingress|Egress|\{session\}/.test(route) && status === 404;
    if (![401, 403].includes(status) && !isAbsent) wrong.push(`${route}: ${status} ${body.slice(0, 200)}`);
  }
  assert.deepEqual(wrong, []);
});

/** Codes below this one are about tokens and requests as such, so any route may give them. */
const FIRST_OWN_CODE = 2000;

extended("an operation lists the errors with which it refuses a user and a back end", shared, async () => {
  const { paths } = await ok(shared.node, "GET", "/openapi.json");
  const member = { library: "write", video: { room: ROOM, roomJoin: true } };
  const backend = { im: undefined, imAdmin: true, library: "admin", video: host(ROOM) };

  const unlisted = new Set();
  for (const [number, route] of (await documentedRoutes()).entries()) {
    const [method, path] = route.split(" ");
    const listed = (paths[path][method.toLowerCase()]["x-errors"] ?? []).map(({ code }) => code);
    // Some routes end their caller's account or logins.
    const user = `caller-${number}`;
    await enroll(shared.node, [user]);
    for (const token of [chatToken({ sub: user, ...member }), chatToken({ sub: "backend", ...backend })]) {
      const { status, body } = await call(route, token);
      const { code, name } = status >= 400 && body.startsWith("{") ? JSON.parse(body) : {};
      if (code >= FIRST_OWN_CODE && !listed.includes(code)) unlisted.add(`${route}: ${name}`);
    }
  }
  assert.ok(unlisted.size === 0, [...unlisted].join("\n"));
});
