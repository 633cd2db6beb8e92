// The steps that a scenario can take. README.md describes them.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { backendToken, chatToken, newCmid, ok, text } from "../harness/chat.mjs";
import { upload } from "../harness/files.mjs";
import { protocolTimer } from "../harness/wait.mjs";
import { NO_TRAFFIC } from "./fault-proxy.mjs";
import { checkFields, frameTypes, FUTURE_KIND } from "./frames.mjs";
import { converge } from "./general-check.mjs";
import { importConversations } from "./large-account.mjs";
import { askPatiently, hexCmid } from "./server-state.mjs";
import { checkExpectation, difference, STATE } from "./state.mjs";

/**
 * @typedef {object} StepKind
 * @property {(fields: object) => void} check Throws if the fields of a step are wrong.
 * @property {(run: import("./scenario-run.mjs").ScenarioRun, fields: object) => unknown} take
 */

/** Throws unless an object has the fields of `names`, such as `"user accept?"`, and no others. */
export function checkNames(object, names) {
  const allowed = names.split(" ").filter(Boolean);

  const unknown = Object.keys(object).find((key) => !allowed.includes(key) && !allowed.includes(`${key}?`));
  if (unknown) throw new Error(`"${unknown}" is unknown; known are: ${names || "none"}`);

  const missing = allowed.find((name) => !name.endsWith("?") && !(name in object));
  if (missing) throw new Error(`"${missing}" is missing`);
}

/** @returns {StepKind} */
const step = (names, take) => ({ check: (fields) => checkNames(fields, names), take });

/** Commands that go to the adapter as they are, with their fields. */
const PLAIN_COMMANDS = {
  suspend: "",
  resume: "",
  networkChanged: "",
  older: "conversation thread?",
  edit: "conversation seq text",
  recall: "conversation seq",
  hide: "conversation seq",
  react: "conversation seq reaction remove?",
  markRead: "conversation thread?",
  pin: "conversation on",
  mute: "conversation on",
  draft: "conversation text",
  cancelScheduled: "cmid",
  createGroup: "name members",
  requestFriend: "user",
  answerFriend: "user accept",
  setPresence: "status",
  watchPresence: "users",
  joinLive: "room",
  sendLive: "room text",
  setPushToken: "provider token",
};

const APP = {
  ...Object.fromEntries(
    Object.entries(PLAIN_COMMANDS).map(([name, names]) => [
      name,
      step(names, (run, fields) => run.app.command(name, fields)),
    ]),
  ),
  open: step("user? login?", (run, fields) => run.app.open({ user: run.variables.ada, ...fields })),
  close: step("", (run) => run.app.end("close")),
  logOut: step("", (run) => run.app.end("logOut")),
  kill: step("", (run) => run.app.kill()),
  watch: step("conversation thread?", (run, fields) => run.app.watch(fields)),
  unwatch: step("conversation thread?", (run, fields) => run.app.unwatch(fields)),
  watchThreads: step("conversation", (run, fields) => run.app.watchThreads(fields)),
  send: step("conversation text replyTo? mentions? thread? waitForSent?", (run, fields) =>
    run.app.send("send", fields),
  ),
  resend: step("conversation cmid", (run, fields) => run.app.resend(fields)),
  discard: step("conversation cmid", (run, fields) => run.app.discard(fields)),

  sendFile: step("conversation name bytes", async (run, { conversation, name, bytes }) => {
    const path = join(run.folder, name);
    await writeFile(path, run.newFile(name, bytes));
    return run.app.send("sendFile", { conversation, path, name });
  }),

  fetchFile: step("conversation seq name", async (run, { conversation, seq, name }) => {
    const path = join(run.folder, `fetched-${name}`);
    await run.app.command("fetchFile", { conversation, seq, path });
    if (!run.files.get(name).equals(await readFile(path))) throw new Error(`what was fetched is not ${name}`);
  }),

  schedule: step("conversation text inMs", async (run, { inMs, ...fields }) => {
    const result = await run.app.command("schedule", { ...fields, at: Date.now() + inMs });
    run.otherCmids.add(result.cmid);
    return result;
  }),

  search: step("words conversation? finds", (run, { finds, ...fields }) =>
    run.waitFor("the results of the search", async () =>
      difference((await run.app.command("search", fields)).found ?? [], finds, "found"),
    ),
  ),
};

/** A fault of the response to a request, or to the next but `skip` of them. */
const responseFault = (effect) => ({
  check(fields) {
    checkNames(fields, "request skip?");
    if (fields.request !== "page") checkFields({ [fields.request]: {} });
  },
  take: (run, { request, skip = 0 }) => run.proxy.arm({ trigger: request, skip, effect }),
});

const NETWORK = {
  offline: step("", (run) => run.proxy.goOffline()),
  heal: step("", (run) => run.proxy.heal()),
  cut: step("", (run) => run.proxy.cut()),
  blackHole: step("", (run) => run.proxy.blackHole()),
  closeWith: step("code", (run, { code }) => run.proxy.closeWith(code)),
  delay: step("ms", (run, { ms }) => Object.assign(run.proxy, { delayMs: ms })),
  addUnknown: step("", (run) => Object.assign(run.proxy, { isFuture: true })),
  switchNode: step("node", (run, { node }) => Object.assign(run.proxy, { node: run.cluster.nodes.get(node) })),

  // For the protocol's own timers, which nothing else can make run out.
  stayFor: step("ms", (_, { ms }) => new Promise((resolve) => protocolTimer(ms, resolve))),

  dropResponse: responseFault("drop"),
  holdResponse: responseFault("hold"),
  stallAt: responseFault("stall"),
  cutAfter: responseFault("cut"),
  cutUpload: step("afterBytes", (run, fields) => run.proxy.arm({ trigger: "cutUpload", ...fields })),
  ...Object.fromEntries(
    ["refuseResume", "forceReset", "loseRefreshResponse", "expireLink"].map((trigger) => [
      trigger,
      step("", (run) => run.proxy.arm({ trigger })),
    ]),
  ),
  struck: step("", (run) => run.faultsStruck()),

  expect: {
    check: (fields) => checkExpectation(fields, NO_TRAFFIC, "the traffic"),
    take: (run, fields) => run.waitFor("the traffic", () => difference(run.proxy.seen, fields, "traffic")),
  },
};

const BACKEND = {
  request: step("method path body?", (run, { method, path, body }) =>
    ok(run.node, method, path, { token: backendToken(), body }),
  ),
  importConversations: step("count", (run, { count }) => importConversations(run.node, run.variables.ada, count)),
  killNode: step("node", (run, { node }) => run.cluster.nodes.get(node).end("SIGKILL")),

  expect: step("path body", (run, { path, body }) =>
    run.waitFor(`the response to GET ${path}`, async () =>
      difference(await ok(run.node, "GET", path, { token: backendToken() }), body, "response"),
    ),
  ),
};

/** The steps of a device that the harness plays. Each request of the socket is one. */
function peerSteps(userVariable, deviceId) {
  const user = (run) => run.variables[userVariable];
  const connect = (run) => run.device(user(run), deviceId);

  // By REST, so that a socket's rate limit does not slow a long history down.
  async function say(run, conversation, content, options) {
    const cmid = newCmid();
    run.otherCmids.add(hexCmid(cmid));

    const body = { conversation, cmid, content, options };
    const { seq } = await ok(run.node, "POST", `/messages?as=${user(run)}`, { token: backendToken(), body });
    return { seq: Number(seq) };
  }

  const requests = frameTypes.client.oneofs.body.oneof.map((name) => [
    name,
    {
      check: (fields) => checkFields({ [name]: fields }),
      take: async (run, fields) => askPatiently(await connect(run), { [name]: fields }),
    },
  ]);

  return {
    ...Object.fromEntries(requests),
    connect: step("", connect),
    say: {
      check({ conversation, text, ...options }) {
        if (!conversation || !text) throw new Error('"conversation" and "text" are needed');
        checkFields({ send: { options } });
      },
      take: (run, { conversation, text: words, ...options }) => say(run, conversation, text(words), options),
    },
    sayUnknown: step("conversation", (run, { conversation }) =>
      say(run, conversation, { custom: { kind: FUTURE_KIND, data: "AA==" } }),
    ),
    sayFile: step("conversation name bytes", async (run, { conversation, name, bytes }) => {
      const { content } = await upload(run.node, chatToken({ sub: user(run) }), run.newFile(name, bytes), name);
      return say(run, conversation, content);
    }),
  };
}

const ACTORS = {
  app: APP,
  network: NETWORK,
  backend: BACKEND,
  bob: peerSteps("bob", "peer"),
  cleo: peerSteps("cleo", "peer"),
  phone: peerSteps("ada", "phone"),
  // It has the device id of the app, whose socket it replaces.
  twin: peerSteps("ada", "app"),
};

/** @type {Map<string, StepKind>} */
export const STEPS = new Map([
  ...Object.entries(ACTORS).flatMap(([actor, steps]) =>
    Object.entries(steps).map(([name, kind]) => [`${actor}.${name}`, kind]),
  ),
  ["converge", step("", (run) => converge(run))],
  [
    "expect",
    {
      check: (fields) => checkExpectation(fields, STATE, "the state"),
      take: (run, fields) =>
        run.waitFor("the expected state", async () => difference(await run.app.state(), fields, "state")),
    },
  ],
]);
