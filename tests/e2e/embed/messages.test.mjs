// The messages in a frame of another site, and in a web view: who may embed them, their tokens, and their users.

import { strict as assert } from "node:assert";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { assertAccessible } from "../../harness/accessibility.mjs";
import { Browser } from "../../harness/browser.mjs";
import { backendToken, Chatter, chatToken, enroll, ok, privately, text } from "../../harness/chat.mjs";
import { EmbeddingSite, FrameUser, listOrigins, NODE_CONFIG, PREFIX } from "../../harness/embedding.mjs";
import { Person } from "../../harness/messages-page.mjs";
import { scratch } from "../../harness/package.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { rests, until } from "../../harness/wait.mjs";

const MESSAGES = '<stoa-messages id="chat"></stoa-messages>';
const PHONE = { width: 390, height: 760 };

const shared = stage({ node: { config: NODE_CONFIG }, chromium: true });

const tokenOf = (user, claims) => () => chatToken({ sub: user, ...claims });
const nowS = () => Math.floor(Date.now() / 1000);

/** A listed site with `body`, two new users, and a `peer` who has written to each. */
async function prepare({ room, later }, body = MESSAGES) {
  const [ada, bob, cleo] = ["ada", "bob", "cleo"].map((name) => `${name}-${room}`);
  await enroll(shared.node, [ada, bob, cleo]);
  const peer = later(await Chatter.connect(shared.node, cleo));
  await peer.send(ada, "For Ada alone");
  await peer.send(bob, "For Bob alone");

  const site = later(await EmbeddingSite.start(shared.node, body));
  site.tokens.chat = tokenOf(ada);
  await listOrigins(shared.node, [site.origin]);
  return { site, ada, bob, peer, chat: privately(ada, cleo) };
}

async function peerGets(peer, chat, text) {
  await until(`the peer to get ${text}`, () => peer.said(chat).includes(text));
}

scenario("a site that is not listed gets no frame and no message, until a reload lists it", shared, async (run) => {
  const { site } = await prepare(run);
  const other = "http://localhost:1";
  await listOrigins(shared.node, [other]);
  const page = await site.visit(shared.chromium, run.later);

  const refusal = await until("an error", () => page.$eval("#chat", ({ heard }) => heard[0]));
  assert.equal(refusal.reason, "load");
  assert.match(refusal.message, /origin: it is not listed in embed\.origins/);

  // A frame of its own making, which names no origin or a listed one, is refused by the browser.
  const paths = ["embed/messages", `embed/messages?origin=${other}`, "embed/call", "frame.html", ""];
  for (const path of paths) {
    const load = (src) =>
      new Promise((onload) => document.body.append(Object.assign(document.createElement("iframe"), { src, onload })));
    await page.evaluate(load, `${shared.node.http}${PREFIX}/${path}`);
  }
  const blocked = () => page.frames().filter((frame) => frame.url().startsWith("chrome-error:"));
  await until("every frame to be blocked", () => blocked().length === paths.length + 1);
  assert.deepEqual(await page.evaluate(() => window.posted), []);

  const wrong = await listOrigins(shared.node, [`${site.origin}/`]);
  assert.match(wrong.body.detail, /embed\.origins has ".*\/", which is no origin/);
  const { body } = await listOrigins(shared.node, [site.origin]);
  assert.deepEqual([body.applied, body.restartRequired], [["embed.origins"], []]);
  await page.reload();
  await (await FrameUser.at(page, "#chat")).reads("For Ada alone");
});

scenario("a frame opens at a channel, stays within its community, and says so", shared, async (run) => {
  const [club, news, talk] = ["club", "news", "talk"].map((name) => `${name}-${run.room}`);
  const element = `<stoa-messages id="chat" community="${club}" conversation="g:${news}"></stoa-messages>`;
  const { site, ada, bob, chat } = await prepare(run, element);
  const post = (path, body) => ok(shared.node, "POST", `${path}?as=${bob}`, { token: backendToken(), body });
  await post("/groups", { id: club, name: "Club", kind: "GROUP_KIND_COMMUNITY", members: [ada] });
  for (const id of [news, talk]) {
    await post(`/groups/${club}/channels`, { id, name: id });
    await post(`/conversations/g:${id}/messages`, { content: text(`Welcome to ${id}`) });
  }

  const user = await FrameUser.at(await site.visit(shared.chromium, run.later), "#chat");
  await user.hears(`Welcome to ${news}`);
  await user.reports("opened", { conversation: `g:${news}`, community: club });
  await user.tap(`[data-conversation="g:${talk}"]`);
  await user.reports("opened", { conversation: `g:${talk}`, community: club });
  assert.deepEqual((await user.reports("unread", { count: 0 })).communities, { [club]: 0 });
  assert.doesNotMatch(await user.text(), /For Ada alone/);

  await user.command("open", chat);
  assert.match((await user.reports("error", { reason: "command" })).message, /channels of the community/);
  await user.reports("opened", { conversation: null });
  await post(`/conversations/g:${news}/messages`, { content: text("More news") });
  assert.deepEqual((await user.reports("unread", { count: 1 })).communities, { [club]: 1 });
});

extended("a frame hears only its parent, and speaks only to the origin of its address", shared, async (run) => {
  const { site, bob } = await prepare(run, `${MESSAGES}<iframe name="sibling" src="/site.js"></iframe>`);
  const other = "http://localhost:1";
  await listOrigins(shared.node, [site.origin, other]);
  const page = await site.visit(shared.chromium, run.later);
  const user = await FrameUser.at(page, "#chat");
  await user.reads("For Ada alone");

  const sibling = page.frames().find((frame) => frame.url().endsWith("/site.js"));
  await sibling.evaluate(() => {
    const frame = parent.document.querySelector("#chat").shadowRoot.querySelector("iframe");
    frame.contentWindow.postMessage({ command: "logOut" }, "*");
  });
  await user.command("open", "no:conversation");
  assert.match((await user.reports("error", { reason: "command" })).message, /open takes a conversation/);
  assert.deepEqual(await user.events("loggedOut"), []);

  const src = `${shared.node.http}${PREFIX}/embed/messages?origin=${other}#token=${tokenOf(bob)()}`;
  await page.evaluate((src) => {
    document.querySelector("#chat").remove();
    window.posted.length = 0;
    document.body.append(Object.assign(document.createElement("iframe"), { src }));
  }, src);
  await until("the browser to drop its message", () => page.lines.some((line) => line.includes("target origin")));
  assert.deepEqual(await page.evaluate(() => window.posted), []);
});

scenario("a frame renews its token, and erases its user when the site has another", shared, async (run) => {
  const { site, ada, bob, peer, chat } = await prepare(run);
  const expiries = [];
  site.tokens.chat = () => {
    expiries.push(nowS() + 4);
    return chatToken({ sub: ada, exp: expiries.at(-1) });
  };
  const page = await site.visit(shared.chromium, run.later);
  const user = await FrameUser.at(page, "#chat");
  await user.command("open", chat);
  await user.hears("For Ada alone");

  await until("the first token to expire", () => nowS() > expiries[0]);
  await user.say("Still here");
  await peerGets(peer, chat, "Still here");
  assert.deepEqual(await user.storedUsers(), [ada]);

  // The site says nothing: the next renewal brings the other user.
  site.tokens.chat = tokenOf(bob);
  await user.reads("For Bob alone");
  assert.doesNotMatch(await user.text(), /Ada alone|Still here/);
  await until("only Bob's store to be left", async () => (await user.storedUsers()).join() === bob);
  await user.reports("unread", { count: 1 });

  await user.command("logOut");
  await user.reports("loggedOut");
  await user.reads("no longer valid");
  assert.equal(await user.page.$("input"), null);
  await until("no store to be left", async () => (await user.storedUsers()).length === 0);

  await user.command("refresh");
  await user.reads("For Bob alone");
  assert.deepEqual(await user.events("error"), []);
});

scenario(
  "a hidden frame counts messages and reads none, and leaves its site's focus and history",
  shared,
  async (run) => {
    const { site, ada, peer, chat } = await prepare(run, `<input autofocus>${MESSAGES}`);
    const page = await site.visit(shared.chromium, run.later);
    const entries = await page.evaluate(() => history.length);
    const user = await FrameUser.at(page, "#chat");
    await user.reports("unread", { count: 1 });

    await user.openChat(peer.user);
    await user.reports("unread", { count: 0 });
    assert.deepEqual(await page.evaluate(() => [document.activeElement.localName, history.length]), ["input", entries]);

    const side = await user.page.$$eval(".desk-side :is(a, button):not(.talks *)", (controls) =>
      controls.filter((control) => control.checkVisibility()).map((control) => control.firstChild.textContent),
    );
    assert.deepEqual(side, ["New", "Chats", "People"]);
    await assertAccessible(user.page);

    await page.$eval("#chat", (element) => element.toggleAttribute("hidden"));
    await until("the frame to be out of sight", () => user.page.evaluate(() => document.hidden));
    await peer.send(ada, "While the drawer is closed");
    await user.reports("unread", { count: 1 });
    await rests("the count", async () => (await user.events("unread")).length, 5);
    assert.equal((await user.events("unread")).at(-1).count, 1);

    await page.$eval("#chat", (element) => element.toggleAttribute("hidden"));
    await user.reports("unread", { count: 0 });

    for (const style of ["visibility: hidden", "", "opacity: 0", "", "height: 0", ""]) {
      await page.$eval("#chat", (element, cssText) => void Object.assign(element.style, { cssText }), style);
      await until(
        `the frame to follow "${style}"`,
        async () => (await user.page.evaluate("document.hidden")) === (style !== ""),
      );
    }

    await user.command("open", "c:x:y");
    assert.match((await user.reports("error", { reason: "command" })).message, /not a conversation of/);
    await user.command("open", `c:${peer.user}:${ada}`);
    await user.hears("While the drawer is closed");
    await user.say("Now I see it");
    await peerGets(peer, chat, "Now I see it");
  },
);

extended(
  "frames of one page share a user or have their own, and the next page erases who is gone",
  shared,
  async (run) => {
    const body = ["chat", "twin", "other"].map((id) => `<stoa-messages id="${id}"></stoa-messages>`).join("");
    const { site, ada, bob, peer, chat } = await prepare(run, body);
    Object.assign(site.tokens, { twin: tokenOf(ada), other: tokenOf(bob) });
    const page = await site.visit(shared.chromium, run.later, { width: 1000, height: 1900 });
    const frames = () => Promise.all(["#chat", "#twin", "#other"].map((selector) => FrameUser.at(page, selector)));
    const [first, twin, other] = await frames();

    await other.reads("For Bob alone");
    for (const [user, text] of new Map([
      [first, "From the first"],
      [twin, "From the twin"],
    ])) {
      await user.command("open", chat);
      await user.say(text);
      await peerGets(peer, chat, text);
    }
    await first.hears("From the twin");
    assert.doesNotMatch(await other.text(), /Ada alone|From the/);
    assert.deepEqual((await other.storedUsers()).sort(), [ada, bob]);

    Object.assign(site.tokens, { chat: () => null, twin: tokenOf(bob) });
    await page.reload();
    const [nobody, next] = await frames();
    await nobody.reports("loggedOut");
    await next.reads("For Bob alone");
    await until("only Bob's store to be left", async () => (await next.storedUsers()).join() === bob);
  },
);

/** In a frame: adds these unsent files, and lists whose are kept. */
async function usersOfUploads(added = []) {
  const result = (request) => new Promise((done) => request.addEventListener("success", () => done(request.result)));
  const opening = indexedDB.open("stoa.uploads", 1);
  opening.onupgradeneeded = () => opening.result.createObjectStore("uploads", { keyPath: "cmid" });
  const transaction = (await result(opening)).transaction("uploads", "readwrite");
  for (const upload of added) transaction.objectStore("uploads").put(upload);
  const all = transaction.objectStore("uploads").getAll();
  await new Promise((done) => transaction.addEventListener("complete", done));
  return all.result.map(({ user }) => user);
}

extended("a start and a logout leave the unsent files of other users, unless they are old", shared, async (run) => {
  const { site, ada, bob } = await prepare(run);
  const page = await site.visit(shared.chromium, run.later);
  const uploadOf = (user, at = Date.now()) => ({ cmid: user, user, at });
  const first = await FrameUser.at(page, "#chat");
  await first.reads("For Ada alone");
  await first.page.evaluate(usersOfUploads, [uploadOf(bob), uploadOf("gone", 1)]);

  await page.reload();
  const user = await FrameUser.at(page, "#chat");
  const isOnlyBobs = async () => (await user.page.evaluate(usersOfUploads)).join() === bob;
  await user.reads("For Ada alone");
  await until("the old file to go", isOnlyBobs);

  await user.page.evaluate(usersOfUploads, [uploadOf(ada)]);
  // A site that goes to another page at this event gives the frame no more time.
  await page.$eval("#chat", async (element) => {
    const loggedOut = new Promise((done) => element.addEventListener("loggedOut", done));
    element.logOut();
    await loggedOut;
    element.remove();
  });
  site.tokens.chat = () => assert.fail("a frame with a user would erase what is left");
  await page.reload();
  const next = await FrameUser.at(page, "#chat");
  assert.deepEqual([await next.page.evaluate(usersOfUploads), await next.storedUsers()], [[bob], []]);
});

extended("a tab that has had no user logs out the site's other tabs", shared, async (run) => {
  const { site } = await prepare(run);
  const page = await site.visit(shared.chromium, run.later);
  const user = await FrameUser.at(page, "#chat");
  await user.reads("For Ada alone");

  site.tokens.chat = () => assert.fail("down");
  const tab = await page.browserContext().newPage();
  run.later({ close: () => tab.close() });
  await tab.goto(site.origin);
  const nobody = await FrameUser.at(tab, "#chat");
  await nobody.command("logOut");
  await Promise.all([nobody.reports("loggedOut"), user.reports("loggedOut")]);
  assert.deepEqual(await nobody.storedUsers(), []);
});

extended("a logout that is repeated leaves the user of another tab alone", shared, async (run) => {
  const { site, bob } = await prepare(run);
  const page = await site.visit(shared.chromium, run.later);
  const user = await FrameUser.at(page, "#chat");
  await user.reads("For Ada alone");

  site.tokens.chat = tokenOf(bob);
  const tab = await page.browserContext().newPage();
  run.later({ close: () => tab.close() });
  await tab.goto(site.origin);
  await (await FrameUser.at(tab, "#chat")).reads("For Bob alone");
  for (const count of [1, 2]) {
    await user.command("logOut");
    await until("the logout", async () => (await user.events("loggedOut")).length === count);
  }
  assert.deepEqual(await user.storedUsers(), [bob]);
});

extended("a site hears why its token is of no use, and the frame asks again", shared, async (run) => {
  const { site, ada } = await prepare(run);
  site.tokens.chat = () => assert.fail("down");
  const user = await FrameUser.at(await site.visit(shared.chromium, run.later), "#chat");
  await user.reports("error", { reason: "token" });
  await user.reads("cannot be reached");

  site.tokens.chat = () => "<html>";
  await user.reports("error", { message: "No token: It is no JWT with a user in `sub`." });

  site.tokens.chat = () => chatToken({ sub: ada }, "another secret");
  assert.match((await user.reports("error", { reason: "connection" })).message, /TokenForged/);

  site.tokens.chat = tokenOf(ada, { did: "only-device" });
  await user.reads("For Ada alone");
});

scenario(
  "in a web view, the app gives the tokens and the commands, and Back leads to the list",
  shared,
  async (run) => {
    const { ada, peer, chat } = await prepare(run);
    await listOrigins(shared.node, []);
    const page = run.later(await shared.chromium.open("about:blank", PHONE));
    const send = (command) => page.evaluate(`postMessage(${JSON.stringify(command)}, "/")`);
    const heard = [];
    await page.exposeFunction("toApp", async (json) => {
      const { event, id, count } = JSON.parse(json);
      if (event === "unread") heard.push(count);
      if (event === "token") await send({ command: "token", id, value: tokenOf(ada)() });
    });
    await page.evaluateOnNewDocument("window.StoaHost = { postMessage: (json) => toApp(json) }");
    await page.goto(`${shared.node.http}${PREFIX}/embed/messages`);

    const user = new Person(ada, page);
    await user.openChat(peer.user);
    await user.say("From the app");
    await peerGets(peer, chat, "From the app");
    await until("the app to hear the count", () => heard.includes(1) && heard.at(-1) === 0);

    await page.goBack();
    await user.reads("People");
    await send({ command: "open", value: chat });
    await user.hears("From the app");
    user.assertSound();
  },
);

async function writesThroughFrame(page, { peer, chat }) {
  const user = await FrameUser.at(page, "#chat");
  await user.command("open", chat);
  await user.hears("For Ada alone");
  await user.say("It works here");
  await peerGets(peer, chat, "It works here");
  return user;
}

extended("a frame works where the browser lets it store nothing", shared, async (run) => {
  const prepared = await prepare(run);
  const userDataDir = scratch();
  const blocksCookies = { profile: { default_content_setting_values: { cookies: 2 } } };
  await mkdir(join(userDataDir, "Default"));
  await writeFile(join(userDataDir, "Default/Preferences"), JSON.stringify(blocksCookies));
  const launch = { executablePath: "/usr/bin/chromium", headless: true, userDataDir };
  const browser = run.later(await Browser.chromium([], launch));

  const user = await writesThroughFrame(await prepared.site.visit(browser, run.later), prepared);
  await assert.rejects(user.page.evaluate("localStorage.length"), /denied/);
});

extended("a frame works in Firefox", shared, async (run) => {
  const prepared = await prepare(run);
  const firefox = run.later(await Browser.firefox());
  await writesThroughFrame(await prepared.site.visit(firefox, run.later), prepared);
});
