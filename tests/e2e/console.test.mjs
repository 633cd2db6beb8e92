// The operators' console in a real browser, over three real nodes.

import { strict as assert } from "node:assert";
import { join } from "node:path";
import { after, before } from "node:test";

import { RoomServiceClient } from "livekit-server-sdk";

import { assertAccessible } from "../harness/accessibility.mjs";
import { backendToken, Chatter, logIn, ok, rest, signUp } from "../harness/chat.mjs";
import { Cluster, stoa } from "../harness/cluster.mjs";
import { chooseTab } from "../harness/console.mjs";
import { formCloses, openForm } from "../harness/console-forms.mjs";
import { EDGE_KEY, startEdge } from "../harness/edge.mjs";
import { film, LibraryClient } from "../harness/library.mjs";
import { KEY, OPEN_STREAMS, SECRET, StoaNode, WEAK_KEY } from "../harness/node.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { push } from "./live/kit/stream.mjs";
import { until, within } from "../harness/wait.mjs";

const shared = stage({ node: false, chromium: true });
const PHONE = { width: 360, height: 740 };
let cluster;

before(async () => {
  const env = { ...WEAK_KEY, ...OPEN_STREAMS, STOA_EGRESS__PRIVATE_NETWORKS: "true", STOA_LIVE__EDGE_KEYS: EDGE_KEY };
  cluster = await Cluster.start(3, () => ({ env }));
});
after(() => cluster?.close());

/** A token as an operator makes it. */
const operatorToken = async (...grants) => (await stoa("token", "--identity", "operator", "--grants", grants.join(","))).trim();

/** What is shown of the one that was chosen from a list. */
const detail = (list) => `section[aria-label=${list}] .detail`;

/** Somebody at the console. Everything is looked for as a person does: by words. */
class Operator {
  static async at(node, later, size) {
    const page = await shared.chromium.open(`${node.http}/console`, size);
    const operator = new Operator();
    Object.assign(operator, { page });
    later({ page, identity: "operator", close: () => page.close() });
    return operator;
  }

  /** With every right. */
  static async enters(node, later, size) {
    const operator = await Operator.at(node, later, size);
    await operator.enter(await operatorToken("list", "admin", "create", "record", "nodes", "chat"));
    await operator.reads("Participants", ".sums");
    return operator;
  }

  async enter(token) {
    await this.page.waitForSelector("textarea");
    await this.page.$eval("textarea", (field) => (field.value = ""));
    await this.page.type("textarea", token);
    await this.press("Open the console");
  }

  text(selector = "body") {
    return this.page.$eval(selector, (element) => element.innerText);
  }

  async reads(words, selector = "body") {
    await until(`the operator to read ${words}`, async () => (await this.text(selector)).includes(words));
  }

  /** Presses what is in sight and called so, within what `selector` finds. */
  async press(label, selector = "body") {
    await until(`the operator to press ${label}`, () =>
      this.page.evaluate((selector, label) => {
        const roots = [...document.querySelectorAll(selector)];
        const called = (b) => b.getAttribute("aria-label") ?? b.innerText;
        const all = roots.flatMap((root) => [...root.querySelectorAll("button, nav a")]);
        const button = all.find((b) => b.checkVisibility() && !b.disabled && called(b).startsWith(label));
        button?.click();
        return Boolean(button);
      }, selector, label));
  }

  /** Presses what wants to be pressed twice. */
  async pressSurely(label, selector) {
    await this.press(label, selector);
    await this.press("Really", selector);
  }

  /** Fills in the form with this button, by the labels of its fields, and presses the button. */
  async submit(button, values) {
    const form = `form[aria-label="${button}"]`;
    await this.page.waitForSelector(form, { visible: true });
    await this.page.$eval(form, (element, entered) => {
      for (const [label, value] of Object.entries(entered)) {
        const field = [...element.querySelectorAll("label")].find((it) => it.innerText.startsWith(label)).control;
        const option = [...(field.options ?? [])].find((it) => it.text === value);
        field.value = option?.value ?? value;
        field.dispatchEvent(new Event("change"));
      }
    }, values);
    await this.press(button, form);
  }

  /** As `submit`, for a form that opens on request. */
  async request(button, values) {
    await openForm(this.page, button);
    await this.submit(button, values);
    await formCloses(this.page);
  }

  row(key, table) {
    return `table[aria-label="${table}"] tr[data-key="${key}"]`;
  }

  /** Waits for a row of a table to say something. */
  async rowReads(key, table, words) {
    const selector = this.row(key, table);
    await until(`${table} to say ${words} of ${key}`, () => this.page.evaluate((selector, words) => document.querySelector(selector)?.innerText.includes(words), selector, words));
  }

  /** The node that leads, as the table has it. */
  leader() {
    return this.page.$$eval('table[aria-label="Nodes"] tbody tr', (rows) => {
      const row = rows.find((row) => row.innerText.includes("leader"));
      return row && Number(row.dataset.key);
    });
  }

  /** The keys of a table's rows, in their order. */
  keys(table) {
    return this.page.$$eval(`table[aria-label="${table}"] tbody tr`, (rows) => rows.map((row) => row.dataset.key).join());
  }

  /** Waits until the tab has loaded, and checks it with axe. The folder that SCREENSHOTS names gets a picture. */
  async inspect(name) {
    await this.page.waitForFunction(() => document.querySelector("main > section") && !document.querySelector(".loading"));
    if (process.env.SCREENSHOTS) await this.page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`), fullPage: true });
    assert.ok(await this.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is wider than the window`);
    await assertAccessible(this.page);
  }

  assertSound() {
    assert.deepEqual(this.page.lines.filter((line) => line.startsWith("page error")), []);
  }
}

scenario("nothing is shown without a token, and whoever brings a wrong one is told what to do", shared, async ({ later }) => {
  const operator = await Operator.at(cluster.nodes.get(1), later);
  await operator.page.waitForSelector("textarea");
  assert.ok(!(await operator.text()).includes("Leader"));
  await operator.enter("not a token");
  await operator.reads("Make the token with a server SDK or `stoa token`.");
  await operator.enter(await operatorToken("list", "admin"));
  await operator.reads("nodeAdmin");
  await operator.reads("Issue a token with the grant");
  assert.equal(await operator.page.evaluate(() => sessionStorage.length + localStorage.length), 0);
  await operator.enter(await operatorToken("list", "admin", "nodes"));
  await operator.reads("Leader");
  assert.equal(await operator.page.evaluate(() => localStorage.length), 0, "the token stays in this tab");
  await operator.press("Accounts", "nav");
  await operator.reads("does not grant");
  await operator.press("Sign out");
  await operator.page.waitForSelector("textarea");
  await operator.page.reload({ waitUntil: "load" });
  await operator.page.waitForSelector("textarea");
});

scenario("an operator sees three nodes and their metrics", shared, async ({ later }) => {
  const operator = await Operator.enters(cluster.nodes.get(2), later);
  await operator.reads("3 of 3", ".sums");
  await operator.press("Nodes", "nav");
  const leader = await cluster.leader();
  await until("the table to say who leads", async () => (await operator.leader()) === leader);
  for (const id of cluster.nodes.keys()) await operator.rowReads(id, "Nodes", id === leader ? "leader" : "voter");
  for (const link of ["1-2", "1-3", "2-1", "2-3", "3-1", "3-2"]) await operator.rowReads(link, "Media links", "Mbit/s");
  await operator.inspect("nodes");

  await operator.press("Overview", "nav");
  await signUp(cluster.nodes.get(1), "figure-1");
  await signUp(cluster.nodes.get(1), "figure-2");
  const from = (await logIn(cluster.nodes.get(1), "figure-1")).accessToken;
  await until("messages to be counted", async () => {
    await ok(cluster.nodes.get(3), "POST", "/messages", { token: from, body: { user: "figure-2", content: { text: { text: "hello" } } } });
    return /Chat messages\s+[1-9][\d.,]*\/min/.test(await operator.text(".plots"));
  });
  await until("a line for each node", () => operator.page.$$eval("[aria-label=CPU] path[d^=M]", (lines) => lines.length === 3));
  const diskAxis = await operator.page.$eval(".axes:has([aria-label=Disk]) .value-axis", (axis) => axis.innerText);
  assert.deepEqual(diskAxis.split("\n"), ["0%", "25%", "50%", "75%", "100%"]);
  await operator.inspect("overview");

  // One range for all tabs, which the address keeps.
  await operator.page.select(".range", "15");
  await operator.press("Nodes", "nav");
  await operator.page.reload();
  await operator.reads("Log syncs");
  assert.equal(await operator.page.$eval(".range", (range) => range.selectedOptions[0].text), "Last 15 minutes");
  await operator.page.focus("[role=slider][aria-label=Memory]");
  await operator.page.keyboard.press("ArrowRight");
  await operator.reads("MiB · Node 3: ", ".plots");
  operator.assertSound();
});

extended("a table is searched, sorted and walked by keyboard, and is cards on a phone", shared, async ({ later }) => {
  const rooms = new RoomServiceClient(cluster.nodes.get(1).http, KEY, SECRET);
  for (const name of ["Café 10", "Café 9", "hall", "<b>yard</b>"]) {
    await rooms.createRoom({ name });
    later({ close: () => rooms.deleteRoom(name) });
  }
  const operator = await Operator.enters(cluster.nodes.get(1), later, { width: 1280, height: 800 });
  const { keyboard } = operator.page;
  const shows = (keys) => until(`the rooms ${keys}`, async () => (await operator.keys("Rooms")) === keys);
  await operator.press("Rooms", "nav");
  await operator.reads("<b>yard</b>");
  await operator.inspect("rooms");

  await keyboard.type("/cafe");
  // The toolbar's button lies between the field and the first heading.
  for (const key of ["Tab", "Tab", "Enter"]) await keyboard.press(key);
  await shows("Café 9,Café 10");
  await keyboard.press("Enter");
  await shows("Café 10,Café 9");
  for (const key of ["ArrowDown", "ArrowDown", "Enter"]) await keyboard.press(key);
  await operator.reads("Café 9", detail("Rooms"));

  await operator.page.setViewport({ width: 390, height: 800 });
  await operator.inspect("rooms-phone");
  operator.assertSound();
});

extended("an operator disables an account, whose socket closes, and ends single log-ins", shared, async ({ later }) => {
  const [one, other] = [cluster.nodes.get(1), cluster.nodes.get(3)];
  await signUp(one, "disabled");
  const tokens = await logIn(one, "disabled", "laptop");
  await logIn(one, "disabled", "phone");
  const chatter = later(await Chatter.connect(other, "disabled", { token: tokens.accessToken, device: "laptop" }));
  const operator = await Operator.enters(cluster.nodes.get(2), later);
  await operator.press("Accounts", "nav");
  await (await operator.page.waitForSelector("input[type=search]")).type("disab");
  await operator.press("Find");
  const row = operator.row("disabled", "Accounts");
  await operator.press("Logins", row);
  await operator.reads("laptop", detail("Accounts"));
  await operator.press("End the login of phone");
  await until("the phone's log-in to go", async () => !(await operator.text(detail("Accounts"))).includes("phone"));
  assert.equal(chatter.closed, undefined, "the other device stays");
  await operator.press("Disable", row);
  await operator.press("Disable", "dialog[open]");
  await operator.rowReads("disabled", "Accounts", "disabled");
  assert.equal(await chatter.ends(), 4403);
  const refused = await rest(one, "POST", "/sessions", { body: { user: "disabled", password: "password of disabled", device: "laptop" } });
  assert.equal(refused.status, 403);
  await operator.press("Enable", row);
  await operator.rowReads("disabled", "Accounts", "active");
  await logIn(one, "disabled", "laptop");
  operator.assertSound();
});

extended("an operator exports a person, deletes their messages, and erases them", shared, async ({ later }) => {
  const node = cluster.nodes.get(1);
  for (const user of ["leaver", "stayer"]) await signUp(node, user);
  const asLeaver = (method, path, body) => ok(node, method, `${path}?as=leaver`, { token: backendToken(), body });
  await asLeaver("POST", "/messages", { user: "stayer", content: { text: { text: "last words" } } });

  const operator = await Operator.enters(cluster.nodes.get(2), later);
  await operator.press("Accounts", "nav");
  await operator.press("Data", operator.row("leaver", "Accounts"));
  await operator.press("Export data");
  const link = await operator.page.waitForSelector(`${detail("Accounts")} a[download]`);
  assert.match(await (await fetch(await link.evaluate(({ href }) => href))).text(), /^PK.*last words/s);
  await operator.inspect("personal-data");

  await operator.pressSurely("Delete all messages", detail("Accounts"));
  const history = async () => JSON.stringify(await asLeaver("GET", "/conversations/c:leaver:stayer/messages"));
  await until("the message to go", async () => !(await history()).includes("last words"));
  await operator.press("Erase person", detail("Accounts"));
  await operator.press("Erase person", "dialog[open]");
  await operator.reads("These nodes have yet to purge their files", detail("Accounts"));
  await operator.rowReads("leaver", "Accounts", "deleted");
  operator.assertSound();
});

extended("an operator mutes and removes a participant, whichever node carries the call", shared, async ({ later, room }) => {
  const ada = later(await shared.chromium.join(cluster.nodes.get(3), room, "ada", { publish: ["microphone"] }));
  later(await shared.chromium.join(cluster.nodes.get(3), room, "bob"));
  const operator = await Operator.enters(cluster.nodes.get(1), later);
  await operator.page.bringToFront();
  await operator.press("Rooms", "nav");
  await operator.press(`Open ${room}`);
  await operator.rowReads("bob", "Participants", "active");
  await operator.press("Mute microphone of ada");
  await operator.rowReads("ada", "Participants", "muted");
  await ada.event("trackMuted");
  await operator.pressSurely("Remove", operator.row("ada", "Participants"));
  await ada.event("disconnected");
  await until("ada to leave the table", async () => !(await operator.text(detail("Rooms"))).includes("ada"));
  await operator.pressSurely("Close the room");
  await until("the room to leave the table", async () => !(await operator.text("section[aria-label=Rooms]")).includes(room));
  operator.assertSound();
});

extended("the overview shows a call's people, loss and delay, and a reconnect", shared, async ({ later, room }) => {
  const node = await StoaNode.start();
  later({ log: node.log, close: () => node.stop() });
  const teacher = later(await shared.chromium.join(node, room, "teacher", { publish: ["microphone"] }));
  later(await shared.chromium.join(node, room, "pupil-1"));
  const operator = await Operator.enters(node, later);
  await operator.page.bringToFront();
  await teacher.run(() => window.room.simulateScenario("signal-reconnect"));

  for (const figure of [/Participants\s+2\s/, /Lost packets\s+[\d.]+%/, /Delay\s+[\d.]+ ms/, /Reconnects\s[^L]*Peak: [\d.]+\/min/]) {
    await until(`the overview to match ${figure}`, async () => figure.test(await operator.text(".plots")));
  }
  operator.assertSound();
});

extended("a question in a list waits for its answer while others come, and keeps the focus", shared, async ({ later, room }) => {
  later(await shared.chromium.join(cluster.nodes.get(1), room, "ada"));
  const operator = await Operator.enters(cluster.nodes.get(1), later);
  await operator.page.bringToFront();
  await operator.press("Rooms", "nav");
  await operator.press(`Open ${room}`);
  const remove = `${operator.row("ada", "Participants")} button`;
  await operator.page.waitForSelector(remove);
  await operator.page.focus(remove);
  await operator.page.keyboard.press("Enter");
  await operator.rowReads("ada", "Participants", "Really remove?");
  later(await shared.chromium.join(cluster.nodes.get(1), room, "bob"));
  await operator.rowReads("bob", "Participants", "active");
  assert.ok(await operator.page.$eval(remove, (button) => button === document.activeElement));
  operator.assertSound();
});

scenario("what the nodes warn of stands first with what to do, in the reader's language", shared, async ({ later }) => {
  const operator = await Operator.at(cluster.nodes.get(1), later);
  await operator.enter(await operatorToken("nodes"));
  await operator.reads("Configuration of nodes 1, 2, and 3: ", ".health");
  await operator.reads("then reload or restart the node.", ".health");

  await operator.page.goto(`${cluster.nodes.get(1).http}/console?lang=de`);
  await operator.reads("Konfiguration von Knoten 1, 2 und 3: ", ".health");
  await operator.press("Knoten", "nav");
  await operator.reads("Letzte Änderung");
  operator.assertSound();
});

extended("an operator removes a member from a group, chooses its owner and dismisses it", shared, async ({ later }) => {
  const node = cluster.nodes.get(1);
  for (const user of ["owner", "member", "nuisance"]) await signUp(node, user);
  const token = backendToken();
  await ok(node, "POST", "/groups?as=owner", { token, body: { id: "hikers", name: "Hikers", kind: "GROUP_KIND_PUBLIC", members: ["member", "nuisance"] } });
  const operator = await Operator.enters(cluster.nodes.get(2), later);
  await operator.press("Groups", "nav");
  await operator.press("Members", operator.row("hikers", "Groups"));
  await operator.reads("3 members", detail("Groups"));
  await operator.pressSurely("Remove", operator.row("nuisance", "Members"));
  await operator.reads("2 members", detail("Groups"));
  const { members } = await ok(node, "GET", "/groups/hikers/members", { token });
  assert.deepEqual(members.map(({ user }) => user).sort(), ["member", "owner"]);
  await operator.pressSurely("Make owner", operator.row("member", "Members"));
  await until("the new owner", async () => (await ok(node, "GET", "/groups/hikers", { token })).owner === "member");
  await operator.pressSurely("Dismiss the group", detail("Groups"));
  await until("the group to be gone", async () => {
    const { status, body } = await rest(node, "GET", "/groups/hikers", { token });
    return status === 404 || body.dismissed === true;
  });
  operator.assertSound();
});

extended("every tab is accessible, and fits a desk by day and a phone by night from right to left", shared, async ({ later }) => {
  const node = await StoaNode.start({ config: "chat.sign_up = true" });
  later({ log: node.log, close: () => node.stop() });
  await signUp(node, "teacher");
  await new LibraryClient(node).upload(await film("lesson.mp4", { seconds: 1, size: "160x120" }));
  const operator = await Operator.enters(node, later);

  for (const [language, width, value] of [["en", 1280, "light"], ["ar", 390, "dark"]]) {
    await operator.page.setViewport({ width, height: 800 });
    await operator.page.emulateMediaFeatures([{ name: "prefers-color-scheme", value }]);
    await operator.page.goto(`${node.http}/console?lang=${language}`);
    await operator.page.waitForSelector(".tab");

    for (const tab of await operator.page.$$eval(".tab", (tabs) => tabs.map(({ hash }) => hash))) {
      await chooseTab(operator.page, tab);
      await operator.inspect(`${language}-${tab.slice(1)}`);
      assert.equal(await operator.page.$("main > .problem"), null, `${tab} shows a problem`);
    }
  }
  operator.assertSound();
});

extended("a node started with --dev opens the console by itself", shared, async ({ later }) => {
  const node = await StoaNode.start({ dev: true });
  later({ log: node.log, close: () => node.stop() });
  const operator = await Operator.at(node, later);
  await operator.reads("None yet", ".sums");
  await operator.press("Nodes", "nav");
  await operator.rowReads(1, "Nodes", "up");
  await operator.rowReads(1, "Engines for media processing", "stoa models install");

  await node.end();
  await operator.reads("The health is not known. No node answers.", ".health");
  assert.doesNotMatch(await operator.text(".sums"), /None yet/);
});

const rtmp = (node, stream) => `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`;
const encoder = (node, stream) => push(rtmp(node, stream), { size: "160x120" });
/** A table of the stream that is open. */
const streamTable = (label) => `.stream table[aria-label=${label}]`;

/** Somebody who watches by FLV. `ended` resolves when the connection does. */
async function viewer(node, stream) {
  const leaving = new AbortController();
  const answer = await until("somebody to watch", async () => {
    const answer = await fetch(`${node.http}/live/${stream}.flv`, { signal: leaving.signal });
    return answer.ok && answer;
  });
  // A response that nobody reads is closed when it is collected as garbage.
  const ended = answer.body.pipeTo(new WritableStream()).catch(() => {});
  return { ended, close: async () => leaving.abort() };
}

extended("an operator forwards a stream, sees its viewers on all nodes and edges, and bans them and the stream", shared, async ({ room, later }) => {
  const [first, second, third] = cluster.all;
  const operator = await Operator.enters(third, later);
  await operator.press("Live", "nav");
  await operator.reads("Nothing is live.");
  await operator.request("Open", { "Any stream": room });
  await operator.request("Forward", { URL: rtmp(second, `${room}-copy`), Name: "Elsewhere" });
  await operator.reads("waiting", streamTable("Forwarding"));

  const publisher = later(encoder(first, room));
  const viewers = [later(await viewer(first, room)), later(await viewer(second, room))];
  await operator.reads("2 watching · 2 by FLV");
  await operator.reads("RTMP from 127.0.0.1 · node 1 · h264 160×120");
  await operator.reads("\tlive\t", streamTable("Forwarding"));
  await operator.reads("kb/s", streamTable("Reception"));
  await operator.page.click(".stream .drawer summary");
  await operator.reads("127.0.0.1", streamTable('"Who watches"'));
  assert.ok(!(await operator.text()).includes("-copy"), "the target's stream key is shown");

  await operator.request("Ban", { Whom: "viewers at address", "Label or address": "127.0.0.1", Reason: "<b>spam</b>" });
  await operator.reads("<b>spam</b>", streamTable("Bans"));
  await within("the viewers to be disconnected", Promise.all(viewers.map(({ ended }) => ended)));
  await operator.press("Lift", streamTable("Bans"));
  await operator.reads("Nobody is banned.", streamTable("Bans"));

  await operator.page.click(".stream > a");
  await operator.rowReads(room, "Live", "live");
  assert.doesNotMatch(await operator.text(), /Edges/);
  const upper = later(await startEdge([second], { name: "upper" }));
  const lower = later(await startEdge([upper], { name: "<b>lower</b>" }));
  later(await viewer(lower, room));
  await until("the tree of edges", async () => {
    const table = await operator.text("table[aria-label=Edges]");
    return /upper Node 2 up 1 0 1 .*<b>lower<\/b> upper up 1 1 1 /.test(table.replaceAll(/[\s\p{Cf}]+/gu, " "));
  });
  await operator.inspect("edges");
  await operator.page.click(`${operator.row(room, "Live")} a`);

  await operator.request("Ban", { Whom: "the stream's publishers" });
  await within("the encoder to be disconnected", publisher.ended);
  await operator.page.click(".stream > a");
  await operator.reads(room, "table[aria-label=Bans]");
  await operator.press("Lift");
  await operator.reads("Nobody is banned.");
  operator.assertSound();
});

extended("an operator gives a stream a backup, a slate and a rerun, reads its history, and disconnects", shared, async ({ room, later }) => {
  const [first, second, third] = cluster.all;
  const slate = await new LibraryClient(first).upload(await film("slate.mp4", { seconds: 1, size: "160x120" }));
  const operator = await Operator.enters(third, later);
  await operator.press("Live", "nav");
  await operator.request("Open", { "Any stream": room });
  await operator.submit("Save", { "Slate (id": slate.id });
  await operator.reads("On air: nothing");
  await operator.request("Forward", { URL: rtmp(second, `${room}-copy`), Name: "Elsewhere" });

  const primary = later(encoder(first, room));
  await operator.reads("On air: primary");
  const backup = later(encoder(second, `${room}?backup=1`));
  await operator.reads("Encoders: primary and backup");
  const viewers = [later(await viewer(first, room)), later(await viewer(third, room))];
  await primary.close();
  await operator.reads("On air: backup");
  await backup.close();
  await operator.reads("On air: slate");
  later(encoder(first, room));
  await operator.reads("On air: primary");
  await operator.request("Play as stream", { Videos: slate.id, "How often": "in a loop" });
  await operator.reads("On air: rerun");
  await operator.pressSurely("End", ".detail:has(#rerun-assets)");
  await operator.reads("On air: primary");
  await operator.reads("Peak: 2", ".plot");

  await operator.inspect("stream");
  await operator.page.setViewport(PHONE);
  await operator.inspect("stream-phone");
  await operator.page.click(".stream > a");
  await until("two viewers", async () => (await operator.text(`${operator.row(room, "Live")} [data-title=Viewers]`)) === "2");
  await operator.page.click(`${operator.row(room, "Live")} a`);

  await operator.request("Disconnect viewers", { Whom: "viewers at address", "Label or address": "127.0.0.1" });
  await within("the viewers to be disconnected", Promise.all(viewers.map(({ ended }) => ended)));
  const last = later(await viewer(second, room));
  await operator.pressSurely("Disconnect all", ".stream");
  await within("the last viewer to be disconnected", last.ended);

  await operator.pressSurely("Remove", streamTable("Forwarding"));
  await operator.reads("The stream is not forwarded.");
  await operator.pressSurely("Turn off", ".stream");
  await operator.reads("Off: nothing stands in");
  await operator.pressSurely("Disconnect", ".stream > header");
  await operator.reads("ended: disconnected");
  operator.assertSound();
});

scenario("when the leader is killed, the console of that very node says so and shows who leads now", shared, async ({ later }) => {
  const first = await cluster.leader();
  const node = cluster.nodes.get(first);
  const operator = await Operator.enters(node, later);
  await operator.reads("3 of 3", ".sums");
  await operator.page.waitForNetworkIdle({ idleTime: 200 });
  await node.end("SIGKILL");
  await operator.reads(`Node ${first} does not answer`, ".legend");
  await operator.inspect("overview-wounded");
  await operator.press("Nodes", "nav");
  await operator.rowReads(first, "Nodes", "not reachable");
  await operator.reads(`Node ${first} cannot be reached`, ".health");
  const next = await until("another leader", async () => {
    const leader = await operator.leader();
    return leader !== first && leader;
  });
  assert.equal(next, await cluster.leader(cluster.all.filter((one) => one !== node)));
  await operator.reads("2 of 3", ".sums");
  await operator.rowReads(`${next}-${first}`, "Media links", "down");
  await node.spawn();
  await operator.reads("3 of 3", ".sums");
  operator.assertSound();
});
