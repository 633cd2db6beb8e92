// The messages page: marks, mentions, menus, captions, unsaved edits and scheduled messages.

import { strict as assert } from "node:assert";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { assertAccessible } from "../../harness/accessibility.mjs";
import { inviteLink, manage } from "../../harness/admission.mjs";
import { backendToken, newCmid, ok, privately, signUp, text } from "../../harness/chat.mjs";
import { Person } from "../../harness/messages-page.mjs";
import { ROOT } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const shared = stage({ node: { config: "chat.sign_up = true" }, chromium: true });
const DESKTOP = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 780, isMobile: true, hasTouch: true };
const PICTURE = join(ROOT, "docs/images/call.png");
const OUT = join(ROOT, "tests/out");
const HOUR_MS = 3_600_000;

let teams = 0;

const as = (user, method, path, body) => ok(shared.node, method, `${path}?as=${user}`, { token: backendToken(), body });
const say = (user, conversation, words, options) =>
  as(user, "POST", `/conversations/${conversation}/messages`, { content: text(words), options });
const history = async (user, conversation) =>
  (await as(user, "GET", `/conversations/${conversation}/messages`)).messages;
const scheduled = async (user) => (await as(user, "GET", "/scheduled")).messages ?? [];
const hasWritten = (person, words) =>
  until(`the field to hold "${words}"`, () =>
    person.page.$eval(".compose textarea", ({ value }, words) => value === words, words),
  );

/** Ada with the group "Team" open. Bob is in it too, and has written to her alone. */
async function team(later) {
  teams += 1;
  const [ada, bob, id] = [`ada-${teams}`, `bob-${teams}`, `team-${teams}`];
  for (const user of [ada, bob]) await signUp(shared.node, user);
  await as(ada, "PATCH", "/profile", { name: "Ada Lovelace" });
  await as(bob, "PATCH", "/profile", { name: "Bob Builder" });
  await as(ada, "POST", "/groups", { id, kind: "GROUP_KIND_PRIVATE", name: "Team", members: [bob] });
  await say(bob, privately(ada, bob), "A word in private");

  const desk = await (await Person.at(shared, "/#messages", ada, later, DESKTOP)).enter("Sign in");
  await desk.openChat("Team");
  return { ada, bob, group: `g:${id}`, desk };
}

/** axe finds nothing. The picture is for people to look at. */
async function inspect(person, name) {
  mkdirSync(OUT, { recursive: true });
  await person.page.screenshot({ path: join(OUT, `messages-${name}.png`) });
  await assertAccessible(person.page);
  person.assertSound();
}

async function choosePicture(person, ...more) {
  await person.press("Attach");
  await (await person.page.waitForSelector(".attach input[type=file]")).uploadFile(PICTURE, ...more);
  await person.reads("call.png", ".tray");
}

/** Adds unsent files to the database in which 0.4.0 kept them, and counts those in it. */
function oldUploads(person, added = []) {
  return person.page.evaluate(async (added) => {
    const result = (request) => new Promise((done) => request.addEventListener("success", () => done(request.result)));
    const opening = indexedDB.open("stoa.uploads", 1);
    opening.onupgradeneeded = () => opening.result.createObjectStore("uploads", { keyPath: "cmid" });
    const transaction = (await result(opening)).transaction("uploads", "readwrite");
    const store = transaction.objectStore("uploads");
    for (const upload of added) store.put({ ...upload, blob: new Blob(["Page 12"]), name: "notes.txt", options: {} });

    const count = store.count();
    await new Promise((done) => transaction.addEventListener("complete", done));
    return count.result;
  }, added);
}

scenario(
  "marks and mentions are drawn, a menu copies the marks, a text has files, and a message is scheduled",
  shared,
  async ({ later }) => {
    const { ada, bob, group, desk } = await team(later);
    const typed = `*Look*, @${ada}: \`2*3*4\` is _not_ for @${bob}\n\`\`\`\nls *.ts\n\`\`\``;
    const { seq } = await say(bob, group, typed, { mentions: [ada] });
    await desk.hears("Look, @Ada Lovelace: 2*3*4");
    await desk.reads("Bob Builder", ".chat-name");
    await desk.reads("BB", ".said-face");
    assert.deepEqual(await desk.page.$$eval(".words *", (all) => all.map((one) => [one.localName, one.textContent])), [
      ["strong", "Look"],
      ["bdi", "@Ada Lovelace"],
      ["code", "2*3*4"],
      ["em", "not"],
      ["code", "ls *.ts"],
    ]);

    const layout = () => desk.page.$eval(".said-log ol", (list) => JSON.stringify(list.getBoundingClientRect()));
    const before = await layout();
    await desk.page.locator(".said-more").click();
    await desk.reads("Copy text", ".messages-menu");
    assert.equal(await layout(), before);
    await inspect(desk, "menu");
    const rights = ["clipboard-read", "clipboard-sanitized-write"];
    await desk.page.browserContext().overridePermissions(shared.node.http, rights);
    await desk.page.locator("::-p-aria(Copy text)").click();
    const copied = typed.replace(ada, "Ada Lovelace");
    await until("the copy", async () => (await desk.page.evaluate(() => navigator.clipboard.readText())) === copied);
    assert.ok(await desk.page.$(`[data-seq="${seq}"] .said-more:focus`));

    await choosePicture(desk, join(ROOT, "docs/images/messages.png"), join(ROOT, "README.md"));
    await desk.say("Our *first* call");
    await desk.reads("Our first call", "[data-seq] .bubble:has(.tiles):has(a.card) .caption");
    await desk.reads("📎 Our first call", `[data-conversation="${group}"]`);
    const { text: written, attachments } = (await history(bob, group)).at(-1).content.text;
    const names = attachments.map(({ image, file }) => (image ?? file).file.name);
    assert.deepEqual([written, ...names], ["Our *first* call", "call.png", "messages.png", "README.md"]);
    await inspect(desk, "files");
    await desk.press("View call.png");
    await desk.press("Next", ".viewer");
    await desk.reads("messages.png", ".viewer");
    await desk.key("Escape");

    await desk.type("Message", "Good morning", false);
    await desk.press("Schedule message");
    await desk.press("Tomorrow morning", "dialog");
    await inspect(desk, "schedule");
    await desk.press("Schedule", "dialog");
    await hasWritten(desk, "");
    await desk.press("1 scheduled message");
    await desk.reads("9:00", "dialog");
    await inspect(desk, "scheduled");
    await desk.press("Send now", "dialog");
    await desk.hears("Good morning");
    await desk.reads("No messages are scheduled", "dialog");
  },
);

scenario(
  "links of this server are cards, which look up little and say when they are dead",
  shared,
  async ({ later }) => {
    const { node } = shared;
    const { ada, bob, group, desk } = await team(later);
    await ok(node, "PUT", `/room-owners/${bob}`, { token: backendToken() });
    const room = await as(bob, "POST", "/owned-rooms", { title: "Physics <b>" });
    const stream = await as(bob, "POST", "/owned-streams", { title: "Concert" });
    const { signature } = await ok(node, "POST", "/stream-links/open", { body: { code: stream.code } });
    const posts = [];
    desk.page.on("request", (request) => request.method() === "POST" && posts.push(new URL(request.url()).pathname));

    for (const [path, words] of [
      [`/m/${room.code}`, "Physics <b>\nMeeting\nJoin"],
      [`/m/${room.code}/`, "Physics <b>\nMeeting\nJoin"],
      [`/s/${stream.code}`, "Concert\nLive stream\nWatch"],
      [`/watch/${stream.stream}?${signature}`, "Concert\nLive stream\nWatch"],
      [`/watch/${stream.stream}?txSecret=0&txTime=1`, "Link no longer works"],
      ["/?room=staff&name=Ada&join=1", "staff\nMeeting\nJoin"],
      ["/r/abc-defg-hjk", "Link no longer works\nAsk for a new one."],
    ]) {
      const { seq } = await say(bob, group, `See ${node.http}${path}`);
      await desk.reads(words, `[data-seq="${seq}"] .link-card`);
    }
    assert.deepEqual(posts, ["/v1/short-links/open", "/v1/stream-links/open", "/v1/recording-links/open"]);
    assert.equal(await desk.page.$('.link-card[href*="join="]'), null);
    await inspect(desk, "cards");

    const [revoked, valid] = [await inviteLink(node, "hall", "host"), await inviteLink(node, "hall", "guest")];
    await manage(node, "hall", "DELETE", "invite-links/host");
    const { seq: invitation } = await say(bob, group, `${valid.url} ${revoked.url}`);
    await desk.reads("Link no longer works", `[data-seq="${invitation}"] .link-card:last-child`);
    await desk.reads("hall\nMeeting\nJoin", `[data-seq="${invitation}"] .link-card:first-child`);

    // One's own text has the longest menu.
    const { seq } = await say(ada, group, "Thanks");
    await desk.tap(`[data-seq="${seq}"] .said-more`);
    await desk.reads("Delete…", ".messages-menu");
    assert.equal((await desk.page.$$(".messages-menu [role=menu] > *")).length, 8);

    // Once its time is over, it can neither be edited nor deleted for everyone.
    const setLimits = (body) => ok(node, "PATCH", "/settings", { token: backendToken(), body });
    const usual = await ok(node, "GET", "/settings", { token: backendToken() });
    later({ close: () => setLimits(usual) });
    await setLimits({ recallWithinMs: 0, editWithinMs: 0, deleteWithinMs: 0 });
    const late = await say(ada, privately(ada, bob), "Too late");
    await desk.page.goto(`${node.http}/?again#messages/${privately(ada, bob)}`);
    await desk.tap(`[data-seq="${late.seq}"] .said-more`);
    await desk.reads("Delete for me", ".messages-menu");
    assert.doesNotMatch(await desk.page.$eval(".messages-menu", (menu) => menu.textContent), /Edit|everyone|Delete…/);
    await desk.page.keyboard.press("Escape");
    await desk.page.focus(".compose textarea");
    await desk.page.keyboard.press("ArrowUp");
    await desk.page.keyboard.type("New");
    assert.equal(await desk.page.$eval(".compose textarea", (field) => field.value), "New");
  },
);

extended("a long press opens the menus of a message and of a chat, also in Arabic", shared, async ({ later }) => {
  const { ada, bob, group, desk: phone } = await team(later);
  await say(bob, group, `*Hello* @${ada}, run \`make\``, { mentions: [ada] });
  await say(bob, group, "And then tell me how it went, with as many words as you like.");
  await phone.page.setViewport(PHONE);
  const longPress = async (selector) => {
    const { x, y } = await (await phone.page.waitForSelector(selector, { visible: true })).boundingBox();
    await phone.page.touchscreen.touchStart(x + 20, y + 15);
    await phone.page.waitForSelector(".messages-menu");
    await phone.page.touchscreen.touchEnd();
  };

  await phone.hears("@Ada Lovelace");
  await inspect(phone, "group-phone");
  await longPress(".bubble");
  await inspect(phone, "menu-phone");
  await phone.page.tap("[aria-label='React with 🎉']");
  await phone.reads("🎉", ".reactions");

  await phone.press("All conversations");
  await longPress(`[data-conversation="${group}"]`);
  await phone.page.tap("::-p-aria(Mute notifications)");
  await phone.page.waitForSelector("[aria-label=Muted]");
  assert.equal(await phone.page.$(".thread"), null, "lifting the finger opened no chat");

  await phone.page.emulateMediaFeatures([{ name: "prefers-color-scheme", value: "dark" }]);
  await phone.page.goto(`${shared.node.http}/?lang=ar#messages/${group}`);
  await longPress(".joined .bubble");
  await inspect(phone, "menu-arabic");
  await phone.page.touchscreen.tap(5, 770);
  await phone.page.waitForSelector(".messages-menu", { hidden: true });
});

extended("an unsaved edit outlives another chat and a reload, and changes mentions", shared, async ({ later }) => {
  const { ada, group, desk } = await team(later);
  const { seq } = await say(ada, group, "*Lunch*");
  await desk.type("Message", "half a thought", false);
  await desk.messageMenu(seq, "Edit");
  await desk.page.keyboard.type(" with ");
  await desk.openChat("Bob Builder");
  await desk.reads("Draft: *Lunch* with", `[data-conversation="${group}"]`);

  await desk.page.reload();
  await desk.openChat("Team");
  await hasWritten(desk, "*Lunch* with ");
  await desk.page.keyboard.type("@Böb");
  await until("the members to be offered", async () => {
    for (const key of ["Backspace", "b"]) await desk.key(key);
    return desk.page.$(".matches li");
  });
  await desk.key("Tab");
  await hasWritten(desk, "*Lunch* with @Bob Builder ");
  await desk.press("Send", ".chat-form");
  await desk.hears("Lunch with @Bob Builder");
  await hasWritten(desk, "half a thought");

  await desk.messageMenu(seq, "Edit");
  await hasWritten(desk, "*Lunch* with @Bob Builder");
  await desk.page.keyboard.type(" in secret");
  await desk.signOut();
  await desk.reads("Your messages");
  assert.doesNotMatch(await desk.page.evaluate(() => JSON.stringify(localStorage)), /secret/);
});

extended("a thread that a search has opened keeps its earlier replies after an answer", shared, async ({ later }) => {
  const { ada, bob, group, desk } = await team(later);
  await desk.openChat("Bob Builder");
  const { seq } = await say(bob, group, "Lunch?");
  await say(bob, group, "Dumplings", { thread: seq });
  for (let line = 1; line <= 160; line += 1) await say(bob, group, `Line ${line}`, line === 60 ? { thread: seq } : {});
  await say(ada, group, "Enough");
  await desk.page.reload();
  await desk.type("Search messages", "dumplings");
  await desk.press("", "ul[aria-label=Found]");
  await until("the next reply", () => desk.page.$(".side-thread ::-p-text(Line 60)"));

  await desk.page.type(".side-thread textarea", "Gladly\n");
  for (const words of ["Gladly", "Dumplings", "Lunch?"]) await desk.reads(words, ".side-thread");
  assert.equal(await desk.times("Enough"), 0, "the conversation stays at the thread's root");
});

extended("a text waits with its file, and is a draft again if that is cancelled", shared, async ({ later }) => {
  const { ada, group, desk } = await team(later);
  let isBroken = true;
  await desk.page.setRequestInterception(true);
  desk.page.on("request", (request) =>
    isBroken && request.url().includes("/v1/files") ? request.abort() : request.continue(),
  );

  await choosePicture(desk);
  await desk.type("Message", "The caption", false);
  await desk.openChat("Bob Builder");
  await desk.hears("in private");
  await desk.openChat("Team");
  await desk.reads("call.png", ".tray");
  await desk.press("Send", ".chat-form");
  await desk.press("Cancel call.png");
  await hasWritten(desk, "The caption");

  await choosePicture(desk);
  await desk.press("Send", ".chat-form");
  await desk.reads("The caption", ".upload");
  await desk.page.reload();
  await desk.reads("The caption", ".upload");
  isBroken = false;
  await desk.reads("The caption", "[data-seq] .caption");
  const photo = (await history(ada, group)).at(-1);

  await desk.messageMenu(photo.seq, "Edit");
  await desk.say(", changed");
  await desk.reads("The caption, changed", ".bubble:has(.picture) .caption");
  await desk.messageMenu(photo.seq, "Forward");
  await desk.press("Bob Builder", ".forward");
  await desk.hears("in private");
  await desk.reads("The caption, changed", ".bubble:has(.picture) .caption");
});

scenario("what 0.4.0 has left unsent is sent, and its captions stay with their files", shared, async ({ later }) => {
  const { ada, bob, group, desk } = await team(later);
  const unsent = (at, text) => ({ cmid: newCmid(), user: ada, conversation: group, at, caption: { text } });
  await oldUploads(desk, [unsent(1, "Too old"), unsent(Date.now(), "Left over")]);
  await desk.page.reload();
  await desk.reads("Left over", "[data-seq] .bubble:has(a.card) .caption");
  await hasWritten(desk, "Too old");
  await until("the old database to be empty", async () => (await oldUploads(desk)) === 0);

  const [content] = (await history(ada, group)).at(-1).content.text.attachments;
  const file = await as(ada, "POST", `/conversations/${group}/messages`, { content });
  await say(ada, group, "Two messages", { data: JSON.stringify({ captionOf: content.file.file.id }) });
  await desk.reads("Two messages", `[data-seq="${file.seq}"] .caption`);
  desk.page.once("dialog", (question) => question.accept());
  await desk.messageMenu(file.seq, "Delete…");
  await desk.press("Delete for everyone", ".messages-menu");
  await until("both to go", async () => (await history(bob, group)).slice(-2).every(({ gone }) => gone));
});

extended("without its lazy part the page still sends, and a logout erases the files", shared, async ({ later }) => {
  const { ada, desk } = await team(later);
  const { page } = desk;
  const assets = join(ROOT, "node/gateway/pages/assets");
  // The page and the frame each have one.
  const parts = readdirSync(assets).filter((name) => / as RepliesBar\b/.test(readFileSync(join(assets, name), "utf8")));
  let onPart = (request) => request.continue();
  await page.setBypassServiceWorker(true);
  await page.setCacheEnabled(false);
  await page.setRequestInterception(true);
  page.on("request", (request) => {
    if (parts.some((part) => request.url().endsWith(part))) onPart(request);
    else request.continue();
  });

  onPart = (request) => request.abort();
  await page.reload();
  await desk.reads("cannot be reached");
  await desk.say("Still here");
  await page.waitForSelector("[data-tick=sent], [data-tick=delivered]");
  onPart = (request) => request.continue();
  await desk.tap(".said-more");
  await desk.reads("Copy text", ".messages-menu");
  await page.waitForSelector(".desk-side > .chat-failure", { hidden: true });

  const asked = new Promise((done) => {
    onPart = done;
  });
  await page.reload();
  await oldUploads(desk, [{ cmid: newCmid(), user: ada, at: Date.now() }]);
  await desk.signOut();
  await desk.reads("Your messages");
  await (await asked).continue();
  await until("the upload to be erased", async () => (await oldUploads(desk)) === 0);
});

extended(
  "scheduling goes by the server's clock, keeps a refused text, changes and cancels, and ends at logout",
  shared,
  async ({ later }) => {
    const { ada, bob, group, desk } = await team(later);
    await desk.page.evaluateOnNewDocument((behindMs) => {
      const now = Date.now;
      Date.now = () => now() - behindMs;
    }, 3 * HOUR_MS);
    await desk.page.reload();
    await desk.hears("You made the group");
    await desk.type("Message", "Soon", false);
    await desk.press("Schedule message");
    await desk.reads("clock is wrong", "dialog");
    await desk.press("In an hour", "dialog");

    // By the device's clock this is an hour ahead.
    await desk.page.$eval("dialog input", (field) => {
      field.valueAsNumber -= 3 * 3_600_000;
      field.dispatchEvent(new Event("input"));
    });
    await desk.press("Schedule", "dialog");
    await desk.reads("This time has passed", "dialog");

    const fill = (cmid) =>
      as(ada, "POST", "/scheduled", { send: { user: bob, content: text("x"), cmid }, at: Date.now() + HOUR_MS });
    const cmids = Array.from({ length: 100 }, newCmid);
    for (const cmid of cmids) await fill(cmid);
    await desk.press("In an hour", "dialog");
    await desk.press("Schedule", "dialog");
    await desk.reads("Too many messages are scheduled", "dialog");
    await hasWritten(desk, "Soon");

    await as(ada, "POST", "/scheduled/cancel", { cmid: cmids[0] });
    await desk.press("Schedule", "dialog");
    await hasWritten(desk, "");
    const ours = async () => (await scheduled(ada)).find(({ conversation }) => conversation === group);
    assert.ok(Math.abs((await ours()).at - Date.now() - HOUR_MS) < HOUR_MS / 12);

    await desk.page.setViewport({ width: 390, height: 780 });
    await desk.press("1 scheduled message");
    await desk.press("Change", "dialog");
    await (await desk.page.waitForSelector("dialog textarea:focus")).type(` @${bob} `);
    await inspect(desk, "schedule-phone");
    await desk.press("Schedule", "dialog");
    await until("the change", async () => (await ours()).options?.mentions?.[0] === bob);
    await desk.pressSurely("Cancel sending", "dialog");
    await until("the cancellation", async () => (await ours()) === undefined);

    const token = await desk.page.evaluate(() => JSON.parse(localStorage.getItem("stoa.login")).accessToken);
    await ok(shared.node, "DELETE", "/sessions/current", { token });
    await desk.reads("You were signed out.");
    await desk.page.waitForSelector("dialog", { hidden: true });
  },
);
