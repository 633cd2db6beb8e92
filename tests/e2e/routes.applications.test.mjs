// Every documented route, called by the application blog about the things of the application shop. The requests are
// made from the OpenAPI document, so a new route takes part by itself.

import { strict as assert } from "node:assert";
import { request } from "node:http";
import { text as readText } from "node:stream/consumers";

import * as livekit from "@livekit/protocol";

import { enter } from "../harness/agents.mjs";
import { APPLICATION_KEYS, BACKEND_GRANTS, BLOG, SHOP, streamLinks } from "../harness/applications.mjs";
import { ok, text } from "../harness/chat.mjs";
import { tusUpload } from "../harness/files.mjs";
import { film } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";
import { extended, scenario } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";
import { passOnForever } from "./live/kit/stream.mjs";

/** @typedef {Record<string, string>} Things A name or an id for each kind of thing. */
/** @typedef {Record<string, {type?: string | string[]}>} Fields */
/**
 * @typedef {{method: string, path: string, query: string[], fields: Fields, isOpen: boolean, needsToken: boolean}}
 *   Route
 */
/** @typedef {{method: string, url: string, body?: string}} Call */
/** @typedef {{status: number, body: string}} Answer */

/** It is in all that the shop has written. */
const MARK = "confidential";
const NAMES = { room: "shop--hall", stream: "shop--show", user: "shop--ada", group: "shop--club" };

/** The kind of thing in a field or parameter, by its name in lower case, without underscores and a plural's s. */
const KINDS = {
  room: /^(room|roomname|destinationroom|peerroom|name|prefix)$/,
  stream: /^stream$/,
  user: /^(user|a|owner|member|invitee|callee|sender|to)$/,
  group: /^group$/,
  conversation: /^conversation$/,
  ingress: /^ingres(sid)?$/,
  egress: /^(egres(sid)?|bypas)$/,
  asset: /^asset$/,
  category: /^(category|categorie|parent)$/,
  file: /^(file|upload)$/,
  trunk: /^(sip)?trunkid$/,
  rule: /^(sip)?dispatchruleid$/,
  dispatch: /^dispatchid$/,
};
const UPGRADE = {
  connection: "upgrade",
  upgrade: "websocket",
  "sec-websocket-version": "13",
  "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==",
};

/** Without these fields, many requests would be refused before their names are looked at. */
const FILLERS = {
  content: text("hello"),
  identity: "ada",
  peerIdentity: "ada",
  device: "phone",
  verdict: "block",
  update: {},
};
/** The path overrides these fields, so the call acts on the blog's own thing, and cannot get the same answer twice. */
const OVERRIDDEN = { "/v1/groups/{group}/leave": "group", "/v1/rooms/{room}/live/messages": "room" };
const MESSAGES = { ...livekit };
const CONFIG = `sip.secret = "the secret that seals the passwords of trunks"\n${SHOP.section}\n${BLOG.section}`;

/** @type {{node?: StoaNode}} */
const shared = {};

/**
 * Starts a node, and gives the shop one thing of each kind.
 *
 * @param {<Thing>(thing: Thing) => Thing} later
 * @returns {Promise<Things>}
 */
async function stockShop(later) {
  const node = await StoaNode.start({ config: CONFIG, env: APPLICATION_KEYS });
  shared.node = node;
  later({ close: () => node.stop() });

  const { room, stream, user, group } = NAMES;
  const shop = await SHOP.backend(node);
  const host = SHOP.client(node, { ...BACKEND_GRANTS, video: { ...BACKEND_GRANTS.video, room } });
  const create = async (path, body, client = shop) => (await client.ask("POST", path, body)).id;
  const sip = (method, body) => shop.ask("POST", `/twirp/livekit.SIP/${method}`, body);

  const video = await film("clip.mp4", { seconds: 1, size: "96x54", audio: null });
  later(passOnForever(video, (await streamLinks(shop, stream)).pushUrl));
  await until("the stream", async () => (await shop.ask("GET", "/v1/streams")).lives[0]);
  await create("/twirp/livekit.RoomService/CreateRoom", { name: room, metadata: MARK });
  later(await enter(node, SHOP.joinToken(room, "ada")));

  const [ada] = await SHOP.enroll(node, [user]);
  await create("/v1/groups", { id: group, name: MARK }, ada);
  await create(`/v1/conversations/g:${group}/messages`, { content: text(MARK) }, ada);

  const asset = await create("/v1/assets", { name: MARK });
  const trunk = { name: MARK, numbers: ["+15550100"], allowed_addresses: ["127.0.0.1"] };
  const rule = { dispatch_rule_direct: { room_name: room } };
  return {
    ...NAMES,
    conversation: `g:${group}`,
    asset,
    category: await create("/v1/categories", { name: MARK }),
    file: await tusUpload(node, ada.token, Buffer.from(MARK), `${MARK}.txt`),
    ingress: await create(`/v1/rooms/${room}/ingress`, { input: "whip" }, host),
    egress: await create(`/v1/rooms/${room}/egress`, { identity: "ada", transcode: false }, host),
    dispatch: await create("/twirp/livekit.AgentDispatchService/CreateDispatch", { room, agent_name: MARK }, host),
    trunk: (await sip("CreateSIPInboundTrunk", { trunk })).sip_trunk_id,
    rule: (await sip("CreateSIPDispatchRule", { name: MARK, rule })).sip_dispatch_rule_id,
  };
}

/** @returns {Promise<Route[]>} */
async function documentedRoutes() {
  const { paths, components, security } = await ok(shared.node, "GET", "/openapi.json");
  const resolve = (schema) => components.schemas[schema?.$ref?.split("/").at(-1)] ?? schema;
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, operation]) => ({
      method: method.toUpperCase(),
      path,
      query: (operation.parameters ?? []).filter((parameter) => parameter.in === "query").map(({ name }) => name),
      fields: fieldsOf(path, resolve(operation.requestBody?.content["application/json"]?.schema)),
      isOpen: Boolean(operation["x-open-to-applications"]),
      needsToken: (operation.security ?? security).every((schemes) => Object.keys(schemes).length > 0),
    })),
  );
}

/** @type {(path: string, schema?: {properties?: Fields}) => Fields} */
function fieldsOf(path, schema) {
  // In a body of the REST API, `name` is a title and `names` a pattern, and both may be any text.
  const { name: _title, names: _pattern, ...properties } = schema?.properties ?? {};
  delete properties[OVERRIDDEN[path]];
  if (!path.startsWith("/twirp/")) return properties;

  // The document leaves these bodies to LiveKit's protocol, where most are named after their method.
  const method = path.split("/").at(-1);
  const message = MESSAGES[`${method.replace(/^Start(?!Egress)/, "").replace(/Dispatch$/, "AgentDispatch")}Request`];
  const fields = message?.fields.list() ?? ["room", "identity"].map((name) => ({ name }));
  const named = fields.filter(({ name }) => name !== "name" || method === "CreateRoom");
  const typeOf = ({ kind, repeated }) => (kind === "message" ? "object" : repeated ? "array" : "string");
  return Object.fromEntries(named.map((field) => [field.name, { type: typeOf(field) }]));
}

/** @type {(name: string) => string | undefined} */
function kindOf(name) {
  const plain = name.toLowerCase().replaceAll("_", "").replace(/s$/, "");
  return Object.keys(KINDS).find((kind) => KINDS[kind].test(plain));
}

/**
 * The calls of a route. Each has the shop's thing in one place, and the blog's `own` in the others, so that one
 * refusal does not hide the next. The first has none of the shop's, and the last has them everywhere.
 *
 * @param {Route} route
 * @param {Things} foreign
 * @param {Things} own
 * @returns {Call[]}
 */
function callsOf({ method, path, query, fields }, foreign, own) {
  const places = new Set();
  const callWith = (isForeign) => {
    const fill = (place, name, fallback) => {
      const kind = kindOf(name);
      if (foreign[kind] === undefined) return undefined;
      places.add(place);
      return isForeign(place) ? foreign[kind] : fallback[kind];
    };

    const filled = path.replaceAll(
      /(?<=([^/]*)\/)\{(.*?)\}/g,
      (place, folder, name) => fill(place, name === "id" ? folder : name, own) ?? "1",
    );
    const parameters = query
      .map((name) => [name, fill(`?${name}`, name, name === "as" ? own : {})])
      .filter(([, value]) => value);
    const body = Object.entries(fields).map(([name, { type }]) => {
      const value = /string|array/.test(type) ? fill(name, name, own) : undefined;
      return [name, value && /array/.test(type) ? [value] : (value ?? FILLERS[name])];
    });
    return {
      method,
      url: `${filled}?${new URLSearchParams(parameters)}`,
      body: /^P/.test(method) ? JSON.stringify(Object.fromEntries(body)) : undefined,
    };
  };

  const plain = callWith(() => false);
  const singles = [...places].map((chosen) => callWith((place) => place === chosen));
  return [plain, ...singles, ...(places.size > 1 ? [callWith(() => true)] : [])];
}

/** @type {(call: Call, token: string) => Promise<Answer>} */
function send({ method, url, body }, token) {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json", "tus-resumable": "1.0.0" };
  if (/^\/(rtc(\/v1)?|agent|im\/v1\/ws)\?/.test(url)) Object.assign(headers, UPGRADE);
  const attempt = () =>
    new Promise((done, fail) => {
      const sent = request(shared.node.http + url, { method, headers });
      sent.on("response", (response) =>
        readText(response).then((body) => done({ status: response.statusCode, body }), fail),
      );
      sent.on("upgrade", (response, socket) => {
        socket.destroy();
        done({ status: response.statusCode, body: "" });
      });
      sent.on("error", fail).end(body);
    });
  return until(`${method} ${url} to be within its rate limit`, async () => {
    const answer = await attempt();
    return answer.status !== 429 && answer;
  });
}

/**
 * An answer as text, in which what the call itself has named is replaced by its kind.
 *
 * @type {(answer: Answer, call: Call, things: Things) => string}
 */
function withoutEcho({ status, body }, call, things) {
  const named = Object.entries(things).filter(([, name]) => `${call.url} ${call.body}`.includes(name));
  return named.reduce(
    (text, [kind, name]) => text.replaceAll(name, `<${kind}>`),
    `${status} ${body.replace(/rq_\w+/, "")}`,
  );
}

/**
 * Makes calls about the shop's things, and the same about things that do not exist. Returns what is wrong.
 *
 * @param {Route} route
 * @param {string} token
 * @param {Things} present
 * @param {(foreign: Things) => Call[]} callsAbout
 * @returns {Promise<string[]>}
 */
async function faultsOf(route, token, present, callsAbout) {
  const altered = (name) => name.slice(0, -1) + (name.endsWith("2") ? "3" : "2");
  const absent = Object.fromEntries(Object.entries(present).map(([kind, name]) => [kind, altered(name)]));
  const secrets = [MARK, "shop--", ...Object.values(present)];
  const twins = callsAbout(absent);

  const faults = [];
  for (const [index, call] of callsAbout(present).entries()) {
    const answer = withoutEcho(await send(call, token), call, present);
    const fault = (what) => faults.push(`${Object.values(call).join(" ")} ${what}: ${answer.slice(0, 300)}`);
    if (secrets.some((secret) => answer.includes(secret))) fault("shows the shop's");
    if (route.needsToken && !route.isOpen && !/^40[13]/.test(answer)) fault("is not refused");
    if (route.isOpen && /NotForApplications/.test(answer)) fault("is not open");
    // Such a token would make all answers equal.
    if (/KeyNotPermitted/.test(answer)) fault("has a token that the blog may not sign");

    const twin = twins[index];
    if (twin.url === call.url && twin.body === call.body) continue;
    const twinAnswer = withoutEcho(await send(twin, token), twin, absent);
    if (twinAnswer !== answer) fault(`differs from ${twinAnswer.slice(0, 300)}`);
  }
  return faults;
}

scenario("no route tells a back end what another application has, or whether it has it", shared, async ({ later }) => {
  const present = await stockShop(later);
  const faults = [];
  for (const [number, route] of (await documentedRoutes()).entries()) {
    // Each caller has a rate limit.
    const token = BLOG.token({ ...BACKEND_GRANTS, sub: `backend${number}` });
    faults.push(...(await faultsOf(route, token, present, (foreign) => callsOf(route, foreign, {}).slice(-1))));
  }
  assert.ok(faults.length === 0, faults.join("\n"));
});

extended("no route tells a user, a host or a back end that mixes own and foreign names", shared, async ({ later }) => {
  const present = await stockShop(later);
  const faults = [];
  for (const [number, route] of (await documentedRoutes()).entries()) {
    // Some routes end their caller's account, group or room.
    const name = `blog--own${number}`;
    const own = { room: name, stream: name, user: name, group: name, conversation: `g:${name}` };
    const [owner] = await BLOG.enroll(shared.node, [name]);
    if (/\{(group|conversation)\}/.test(route.path)) await owner.ask("POST", "/v1/groups", { id: name, name });

    const backend = BLOG.token({ ...BACKEND_GRANTS, sub: `backend${number}` });
    const video = { ...BACKEND_GRANTS.video, room: name, roomJoin: true };
    const host = BLOG.token({ ...BACKEND_GRANTS, sub: name, im: true, imAdmin: undefined, video });
    // Users always act as themselves.
    const ofUser = { ...route, query: route.query.filter((parameter) => parameter !== "as") };
    // The call without foreign names comes last, since it may remove what the others need.
    faults.push(...(await faultsOf(route, host, present, (foreign) => callsOf(ofUser, foreign, own).reverse())));
    faults.push(...(await faultsOf(route, backend, present, (foreign) => callsOf(route, foreign, own).reverse())));
  }
  assert.ok(faults.length === 0, faults.join("\n"));
});
