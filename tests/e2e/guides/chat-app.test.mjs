// The guide to a chat application with examples/chat, and the examples that open the chat pages of the manual.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { cp, mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import WebSocket from "ws";

import { backendToken, Chatter, chatToken, enroll, ok, text, words } from "../../harness/chat.mjs";
import { daemon } from "../../harness/daemon.mjs";
import { assertQuotedFrom, codeBlocks, forNode, shell } from "../../harness/guide.mjs";
import { ROOT, SECRET, StoaNode, WITH_KEY } from "../../harness/node.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const GUIDE = "docs/guides/chat-app.md";
const CLIENT_README = "web/im/README.md";
const CLIENT_PAGE = "docs/chat/sdk-typescript.md";
const ESBUILD = join(ROOT, "web/node_modules/.bin/esbuild");
/** The messages that the client fetches at first. */
const FIRST_PAGE = 50;

/** The key that the Debian package makes. */
const KEYS_FILE = `[keys]\nbackend = "${SECRET}"\n`;
const KEYS = { STOA_KEYS: `${WITH_KEY.STOA_KEYS}\nbackend: ${SECRET}` };

// Development mode stands in for an SMS carrier.
const shared = stage({ node: { dev: true, env: KEYS }, chromium: true });

/** A copy of the example as it is after `npm install`, made of packages that the tests have already. */
async function installedClone(node) {
  const clone = join(node.data, "clone");
  const example = join(clone, "examples/chat");
  const isSource = (path) => !/\/examples\/chat\/(node_modules|dist)$/.test(path);
  await cp(join(ROOT, "examples/chat"), example, { recursive: true, filter: isSource });
  await symlink(join(ROOT, "web"), join(clone, "web"));
  await mkdir(join(example, "node_modules/.bin"), { recursive: true });
  await symlink(ESBUILD, join(example, "node_modules/.bin/esbuild"));

  const { dependencies, devDependencies } = JSON.parse(await readFile(join(example, "package.json"), "utf8"));
  for (const [name, version] of Object.entries({ ...dependencies, ...devDependencies })) {
    const installed = join(ROOT, name === "esbuild" ? "web" : "tests", "node_modules", name);
    assert.equal(JSON.parse(await readFile(join(installed, "package.json"), "utf8")).version, version, name);
    await symlink(installed, join(example, "node_modules", name));
  }
  return clone;
}

/** Runs the guide's commands, and returns the address of the page. */
async function startExample(node, later) {
  const [commands] = codeBlocks(GUIDE, "sh");
  const keysFile = join(node.data, "keys.toml");
  await writeFile(keysFile, KEYS_FILE);
  const script = commands
    .replace("npm install\n", "")
    .replace("sudo awk", "awk")
    .replace("/etc/stoa/keys.toml", keysFile)
    .replace("node server.js", "exec node server.js");
  const port = await freeBase();
  const env = { ...process.env, CHAT_URL: node.http, PORT: `${port}` };
  const server = later(daemon(["bash", "-ec", script], { cwd: await installedClone(node), env }));

  const url = `http://127.0.0.1:${port}/`;
  await until("the example's back end to serve", async () => {
    if (server.exitCode !== null) throw Object.assign(new Error(server.output), { fatal: true });
    return (await fetch(url)).ok;
  });
  return url;
}

/** A user's tab of the example. */
class Tab {
  static async open(url, user) {
    const tab = Object.assign(new Tab(), { identity: user, page: await shared.chromium.open(url) });
    await tab.submit("login", { user });
    return tab;
  }

  async submit(form, fields) {
    for (const [name, value] of Object.entries(fields)) {
      await this.page.locator(`#${form} [name=${name}]`).fill(value);
    }
    await this.page.locator(`#${form} button`).click();
  }

  texts(selector) {
    return this.page.$$eval(selector, (elements) => elements.map((element) => element.textContent));
  }

  /** Waits until the elements have exactly these texts. */
  shows(selector, expected) {
    return until(`${this.identity} to show ${selector}`, async () => {
      assert.deepEqual(await this.texts(selector), expected);
      return true;
    });
  }

  pressConversation(label) {
    const press = (buttons, wanted) => {
      const button = buttons.find(({ textContent }) => textContent === wanted);
      button?.click();
      return button !== undefined;
    };
    return until(`${this.identity} to list ${label}`, () => this.page.$$eval("#conversations button", press, label));
  }

  close() {
    return this.page.close();
  }
}

/** Starts a program of the manual with Node, in the node's folder. */
async function startProgram(node, name, code) {
  await writeFile(join(node.data, name), forNode(code, node));
  return daemon([process.execPath, name], { cwd: node.data, stdio: ["ignore", "pipe", "pipe"] });
}

/** Runs the example that opens a page of docs/chat, and returns its last response. No response may be an error. */
async function lastResponse(page) {
  const [commands] = codeBlocks(`docs/chat/${page}`, "sh");
  const strictCurl = 'curl() { command curl --fail-with-body --silent "$@" && echo; }\n';
  const printed = await shell(strictCurl + commands, shared.node);
  return JSON.parse(printed.trim().split("\n").at(-1));
}

/** Bundles the TypeScript client into `im/` of the node's folder, and loads it. */
async function loadClient(node) {
  const entries = `"${ROOT}/web/im/src/index.ts" "${ROOT}/web/im/src/node.ts"`;
  const flags = "--bundle --format=esm --platform=node --outdir=im --out-extension:.js=.mjs";
  shared.bundled ??= shell(`"${ESBUILD}" ${entries} ${flags}`, node);
  await shared.bundled;

  globalThis.WebSocket ??= WebSocket;
  return import(pathToFileURL(join(node.data, "im/index.mjs")));
}

/** Creates accounts, and connects a TypeScript client for each. */
async function connectUsers(node, users, later) {
  const { connectUser } = await loadClient(node);
  await enroll(node, users);
  const connect = async (user) => later(await connectUser({ url: node.http, user, token: chatToken({ sub: user }) }));
  return Promise.all(users.map(connect));
}

/** Runs code of the manual that uses the names in `scope`. */
function evaluate(code, scope) {
  return new (async () => {}).constructor(...Object.keys(scope), code)(...Object.values(scope));
}

const itemsOf = async (page, field) => (await page).items.map((item) => (field ? item[field] : item));

scenario("the guide quotes the example", {}, async () => {
  assertQuotedFrom(GUIDE, "js", ["examples/chat/server.js", "examples/chat/app.js"]);
});

extended("two users chat through the example, privately and in a group", shared, async ({ later }) => {
  const { node } = shared;
  const url = await startExample(node, later);
  const ada = later(await Tab.open(url, "Ada"));
  const bob = later(await Tab.open(url, "bob"));
  await ada.shows("#status", ["ada: online"]);
  await bob.shows("#status", ["bob: online"]);

  await ada.submit("new-private", { peer: "bob" });
  await ada.submit("compose", { text: "<b>hello</b>" });
  await bob.pressConversation("ada (1)");
  await bob.shows("#messages li", ["ada: <b>hello</b>"]);
  await bob.shows("#conversations button", ["ada"]);

  await bob.submit("compose", { text: "hi" });
  await ada.shows("#messages li", ["ada: <b>hello</b>", "bob: hi"]);

  const [, fromBackEnd, ...others] = codeBlocks(GUIDE, "sh");
  assert.deepEqual(others, [], "commands that this test does not run");
  await shell(fromBackEnd, node);
  const lines = ["ada: <b>hello</b>", "bob: hi", "ada: Your order has shipped."];
  await ada.shows("#messages li", lines);
  await bob.shows("#messages li", lines);

  await ada.submit("new-group", { name: "Hikers", members: "bob, stranger" });
  await ada.shows("#title", ["Hikers"]);
  await ada.shows("#error", ["Not added: stranger"]);
  await ada.submit("compose", { text: "Saturday?" });
  await bob.pressConversation("Hikers (1)");
  await until("bob to read the group", async () => (await bob.texts("#messages li")).includes("ada: Saturday?"));

  await node.killAndStartAgain();
  await bob.submit("compose", { text: "Yes" });
  await until("ada to get the reply", async () => (await ada.texts("#messages li")).at(-1) === "bob: Yes");

  for (let count = 1; count <= FIRST_PAGE; count += 1) {
    const body = { user: "ada", content: text(`${count}`) };
    await ok(node, "POST", "/messages?as=bob", { token: backendToken(), body });
    lines.push(`bob: ${count}`);
  }
  const bobAgain = later(await Tab.open(url, "bob"));
  await bobAgain.pressConversation("ada");
  await bobAgain.shows("#messages li", lines.slice(-FIRST_PAGE));
  await bobAgain.page.locator("#older").click();
  await bobAgain.shows("#messages li", lines);

  await ada.submit("new-private", { peer: "stranger" });
  await ada.shows("#title", ["stranger"]);
  await ada.submit("compose", { text: "anyone?" });
  await ada.shows("#messages li", ["ada: anyone? (account does not exist: stranger)"]);

  const refused = await fetch(`${url}token?user=no+spaces`, { method: "POST" });
  assert.equal(refused.status, 400);

  const logged = [ada, bob, bobAgain].flatMap(({ page }) => page.lines);
  assert.deepEqual(
    logged.filter((line) => line.startsWith("page error")),
    [],
  );
});

scenario("the examples of the chat pages do what they say", shared, async () => {
  assert.equal((await lastResponse("accounts.md")).user, "cleo");
  assert.equal((await lastResponse("groups.md")).conversation, "g:hikers");
  assert.equal((await lastResponse("channels.md")).groups[0].community, "club");
  assert.equal((await lastResponse("search.md")).messages.length, 1);
  assert.ok((await lastResponse("rest.md")).messages.length > 0);
  assert.deepEqual((await lastResponse("import.md")).rows, [{ outcome: "created", seq: "1" }]);
  await assert.rejects(lastResponse("push.md"), { stdout: /PushTargetNotFound/ }, "ada has no browser here");
  assert.equal((await lastResponse("sms.md")).messages[0].text, "Order 1042 has shipped.");

  await lastResponse("live-chat.md");
  const readLiveChat = () => ok(shared.node, "GET", "/rooms/concert/live", { token: backendToken() });
  const announcements = await until("the next batch", async () => (await readLiveChat()).messages);
  assert.deepEqual(announcements.map(words), ["We begin in five minutes."]);

  assert.equal(Number((await lastResponse("gifts.md")).value), 15);

  const { name, references, url } = await lastResponse("files.md");
  assert.deepEqual({ name, references }, { name: "note.txt", references: 1 });
  assert.equal(await (await fetch(shared.node.http + url)).text(), "hello");
});

scenario("the program of the protocol's page sends a message", shared, async ({ later }) => {
  await lastResponse("protocol.md");
  const [code] = codeBlocks("docs/chat/protocol.md", "js");
  const program = later(await startProgram(shared.node, "socket.mjs", code));

  let printed = "";
  program.stdout.on("data", (part) => (printed += part));
  await until("the response and the push", () => {
    assert.match(printed + program.output, /"sent":\{"conversation":"c:dan:gus","seq":"1"/);
    return printed.includes('"push":"1"');
  });
});

scenario("the echo bot of the client's README answers", shared, async ({ later }) => {
  const { node } = shared;
  const [createAccount] = codeBlocks(CLIENT_README, "sh");
  const [code] = codeBlocks(CLIENT_README, "js");
  await shell(createAccount, node);
  await loadClient(node);

  await enroll(node, ["hal"]);
  const hal = later(await Chatter.connect(node, "hal"));
  for (const waiting of ["one", "two"]) await hal.send("echo", waiting);
  later(
    await startProgram(
      node,
      "echo.mjs",
      code.replace("@stoa/im/node", "./im/node.mjs").replace("@stoa/im", "./im/index.mjs"),
    ),
  );
  await hal.has("c:echo:hal", 4);

  await hal.send("echo", "three", { options: { thread: 1 } });
  const said = await hal.has("c:echo:hal", 6);
  assert.deepEqual(said.map(words), ["one", "two", "You said: one", "You said: two", "three", "You said: three"]);
  assert.equal(Number(said.at(-1).options.thread), 1);
});

scenario("the twenty calls that the manual puts beside Stream's do what those do", shared, async ({ later }) => {
  const { node } = shared;
  const page = await readFile(join(ROOT, CLIENT_PAGE), "utf8");
  const calls = [...page.matchAll(/^\| `.*` \| `(.*)` \|$/gm)].map(([, ours]) => ours);
  assert.equal(calls.length, 20);

  const { connectUser } = await loadClient(node);
  const [max] = await connectUsers(node, ["max", "noa"], later);
  await enroll(node, ["lea"]);
  const scope = { connectUser, url: node.http, user: "lea", token: chatToken({ sub: "lea", did: "phone" }) };
  Object.assign(scope, { name: "Rowers", members: ["max"], users: ["noa"], text: "Oars", query: "oars" });
  scope.files = ["a", "b"].map((name) => new File([name], `${name}.txt`));

  const next = (method, changes) => {
    assert.ok(calls[0].includes(`${method}(`), `${calls[0]} is not ${method}`);
    return evaluate(`return ${calls.shift()}`, Object.assign(scope, changes));
  };
  const client = later(await next("connectUser"));
  const channel = await next("createChannel", { client });
  const ofMax = max.channel(channel.id);
  const timeline = await next("watch", { channel });
  const { seq } = await next("sendMessage");
  assert.equal(words(timeline.messages.at(-1)), "Oars");

  const { attachments } = (await ofMax.getMessage((await next("sendMessage")).seq)).content.text;
  const downloads = attachments.map(async ({ file }) => (await fetch(max.fileUrl(file.file.url))).text());
  assert.deepEqual(await Promise.all(downloads), ["a", "b"]);
  const reply = await ofMax.sendMessage({ text: "Buy now", thread: seq });
  assert.deepEqual(await itemsOf(next("getReplies", { seq }), "seq"), [reply.seq]);
  await next("sendReaction");
  await next("updateMessage", { text: "New oars" });
  const changed = await ofMax.getMessage(seq);
  assert.deepEqual([words(changed), changed.reactions], ["New oars", { "👍": 1 }]);

  const spam = await ofMax.sendMessage({ text: "Cheap watches" });
  await until("the unread message", () => channel.countUnread() === 1);
  assert.deepEqual(await next("queryChannels"), [channel]);
  await next("markRead");
  await until("the receipt", async () => (await ofMax.getReceipts(spam.seq)).read.includes("lea"));
  assert.equal((await itemsOf(next("search", { query: "watches" }), "message"))[0].seq, spam.seq);

  assert.deepEqual(await next("addMembers"), { done: 1, failed: [] });
  await next("addModerators");
  assert.deepEqual(await itemsOf(next("queryMembers", { query: "no" }), "role"), ["admin"]);
  await next("enableSlowMode");
  const twice = ofMax.sendMessage({ text: "1" }).then(() => ofMax.sendMessage({ text: "2" }));
  await assert.rejects(twice, (error) => error.name === "SlowMode" && error.retryAfterMs > 0 && error.remedy !== "");
  await next("mute", { durationMs: 60_000 });
  assert.ok(channel.muteStatus().muted && channel.muteStatus().until < Date.now() + 120_000);

  await next("flagMessage", { seq: spam.seq });
  assert.deepEqual(await itemsOf(channel.queryMessageFlags(), "reason"), ["spam"]);
  await next("deleteMessage");
  assert.equal(await ofMax.getMessage(spam.seq), undefined);
  await next("banUser", { user: "max" });
  assert.deepEqual(await itemsOf(channel.queryBannedUsers(), "user"), ["max"]);
  assert.deepEqual(await itemsOf(channel.queryMembers(), "user"), ["lea", "noa"]);
  await next("blockUser");
  assert.deepEqual(await itemsOf(client.getBlockedUsers()), ["max"]);
});

scenario("the examples of the TypeScript client's page run", shared, async ({ later }) => {
  const { node } = shared;
  const { connectUser, ChatError } = await loadClient(node);
  await enroll(node, ["oli", "pia"]);
  const refused = connectUser({ url: node.http, user: "oli", token: chatToken({ sub: "oli" }, "another secret") });
  await assert.rejects(refused, (error) => error instanceof ChatError && error.name === "TokenForged");

  // The last one needs a call.
  const code = codeBlocks(CLIENT_PAGE, "js")
    .slice(0, -1)
    .join("")
    .replace(/^import .*/, "")
    .replace('"ada"', '"oli"')
    .replace('"bob"', '"pia"');
  const scope = { url: node.http, token: chatToken({ sub: "oli" }), draw: () => {} };
  scope.connectUser = async (options) => later(await connectUser(options));
  const { channel, content, communities } = await evaluate(`${code}return { channel, content, communities };`, scope);

  const { messages } = await ok(node, "GET", `/conversations/${channel.id}/messages`, { token: scope.token });
  assert.deepEqual(messages.at(-1).content, content);
  assert.equal(content.custom.data, '{"number":42}');
  const body = { cmid: randomBytes(16).toString("base64"), content };
  await ok(node, "POST", `/conversations/${channel.id}/messages`, { token: scope.token, body });
  assert.ok(communities.items.some(({ name }) => name === "Club"));
});

scenario("the other typed methods of the TypeScript client reach the server", shared, async ({ later }) => {
  const [quy, rex] = await connectUsers(shared.node, ["quy", "rex"], later);
  await checkPeople(quy, rex);
  const general = await checkCommunity(quy, rex);
  await checkMessages(quy, rex, general);
});

async function checkPeople(quy, rex) {
  await rex.updateUser({ name: "Rex Rower", custom: { boat: { value: "single", visibility: "friends" } } });
  assert.deepEqual(await quy.sendFriendRequest("rex", { message: "Hi" }), { isFriend: false });
  assert.deepEqual(await itemsOf(rex.queryFriendRequests(), "message"), ["Hi"]);
  await rex.acceptFriendRequest("quy");
  assert.deepEqual((await quy.getUsers(["rex"]))[0].custom, { boat: { value: "single", visibility: "friends" } });
  assert.deepEqual(await itemsOf(quy.queryUsers({ query: "rower" }), "user"), ["rex"]);

  const { number } = await quy.createFriendGroup("Crew");
  await quy.renameFriendGroup(number, "Team");
  await quy.updateFriend("rex", { groups: [number] });
  assert.deepEqual(await quy.getFriendGroups(), [{ number, name: "Team" }]);
  assert.deepEqual(await itemsOf(quy.queryFriends(), "groups"), [[number]]);
  await quy.deleteFriendGroup(number);
  assert.deepEqual(await quy.getFriendGroups(), []);

  await quy.followUser("rex");
  await quy.removeFriend("rex");
  assert.deepEqual(await itemsOf(rex.queryFollowers()), ["quy"]);
  const { isFriend, isFollowing } = await quy.getRelation("rex");
  assert.deepEqual([isFriend, isFollowing], [false, true]);
  await rex.updatePrivacy({ friends: "nobody", messages: "friends" });
  await rex.updatePrivacy({ friends: "approval" });
  assert.deepEqual(await rex.getPrivacy(), { friends: "approval", messages: "friends", invitations: "anyone" });
}

async function checkCommunity(quy, rex) {
  const club = await quy.createChannel({ id: "boats", name: "Boats", kind: "community", rules: { join: "approval" } });
  const general = await club.createChannel({ name: "general" });
  assert.deepEqual(await rex.channel("boats").join({ message: "Please" }), { isMember: false });
  assert.deepEqual(await itemsOf(general.queryJoinRequests(), "message"), ["Please"]);
  await general.acceptJoinRequest("rex");
  assert.deepEqual(await quy.queryChannels({ community: "boats" }), [general]);

  await club.update({ notice: "Saturday" });
  await club.updateRules({ join: "free", slowModeMs: 9_000 });
  await general.updateRules({ slowModeMs: 0 });
  assert.equal((await general.query()).rules.slowModeMs, 0);
  await general.disableSlowMode();
  assert.equal((await club.getChannels())[0].community, club.id);
  assert.equal((await general.query()).rules.slowModeMs, 9_000);
  await club.disableSlowMode();
  const { kind, notice, rules, membership } = await club.query();
  assert.deepEqual([kind, notice, rules.join, membership.role], ["community", "Saturday", "free", "owner"]);

  await general.updateMember("rex", { nickname: "Stroke" });
  await general.muteMember("rex");
  assert.deepEqual(await itemsOf(general.queryMembers({ query: "stroke" }), "mutedUntil"), [Infinity]);
  await general.unmuteMember("rex");
  await general.banUser("rex");
  assert.deepEqual(await itemsOf(general.queryBannedUsers(), "until"), [Infinity]);
  await general.unbanUser("rex");
  const { code } = await club.createInviteLink();
  assert.equal((await rex.getInvite(code)).id, club.id);
  assert.equal((await rex.acceptInvite(code)).state.title, "Boats");

  const version = await club.setAttribute("topic", "oars", { version: 0 });
  assert.deepEqual(await club.getAttributes(), { topic: { value: "oars", version } });
  assert.equal(await club.incrementCounter("laps", 3), 3);
  assert.deepEqual(await club.getCounters(), { laps: 3 });
  return general;
}

async function checkMessages(quy, rex, general) {
  const ofRex = rex.channel(general.id);
  const { seq } = await ofRex.sendMessage({ text: "one", mentions: ["quy"] });
  await ofRex.updateMessage(seq, { text: "two" });
  await general.sendMessage({ location: { latitude: 52.5, longitude: 13.4 }, thread: seq });
  await general.pinMessage(seq);
  await general.sendReaction(seq, "👍");
  assert.deepEqual((await general.getEdits(seq)).map(words), ["one"]);
  assert.deepEqual((await ofRex.getPinnedMessages()).map(words), ["two"]);
  assert.deepEqual((await general.getMentions()).map(words), ["two"]);
  assert.deepEqual(await itemsOf(ofRex.getReactions(seq, "👍")), ["quy"]);
  assert.deepEqual(await itemsOf(rex.queryThreads(), "unread"), [1]);
  assert.deepEqual(await itemsOf(general.queryMessages({ limit: 1 }), "seq"), [seq]);
  assert.equal((await rex.getUnreadCount()).threadReplies, 1);

  await general.setFolders(["Sport"]);
  assert.deepEqual(await general.getFolders(), ["Sport"]);
  await general.freeze();
  await assert.rejects(ofRex.sendMessage({ text: "three" }), { name: "Muted" });
  await general.flagMessage(seq);
  await general.reviewFlag((await itemsOf(general.queryMessageFlags(), "id"))[0], "dismiss");
  assert.deepEqual(await itemsOf(general.queryMessageFlags()), []);
  await general.deleteUserMessages("rex");
  await until("the removal", async () => (await general.getMessage(seq)).gone);

  await ofRex.hide({ clearHistory: true });
  assert.deepEqual(await itemsOf(ofRex.queryMessages()), []);
  await rex.channel("boats").leave();
  await general.delete();
  assert.deepEqual(await quy.queryChannels({ community: "boats" }), []);
}

scenario("the back end of the callbacks' page refuses spam", {}, async ({ later }) => {
  const port = `${await freeBase()}`;
  const [code] = codeBlocks("docs/chat/callbacks.md", "js");
  const [config] = codeBlocks("docs/chat/callbacks.md", "toml");
  // On a busy machine, the default timeout would let the message pass.
  const node = await StoaNode.start({ config: `${config.replace("3001", port)}timeout_ms = 5000\n` });
  later({ close: () => node.stop() });
  later(await startProgram(node, "review.mjs", code.replace("3001", port)));
  await until("the back end to listen", () => fetch(`http://127.0.0.1:${port}/`, { method: "POST", body: "{}" }));

  await enroll(node, ["ada", "bob"]);
  const ada = later(await Chatter.connect(node, "ada"));
  await ada.send("bob", "hello");
  await assert.rejects(ada.send("bob", "buy spam"), { name: "CallbackRefused", text: /E42: no ads/ });
});
