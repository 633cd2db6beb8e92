// Rooms that accounts own, on a node without `--dev`: from signing in to the recording, and to next week's meeting.

import { strict as assert } from "node:assert";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { after } from "node:test";

import { EgressClient, EgressStatus } from "livekit-server-sdk";

import { IdentityProvider } from "../e2e/operators/kit.mjs";
import { assertAccessible } from "../harness/accessibility.mjs";
import { addSlides, boardIsAt, chooseFromMore, openBoard, showsColor, worksheetPdf } from "../harness/board.mjs";
import { backendToken, chatToken, ok, privately, text } from "../harness/chat.mjs";
import { openConsole } from "../harness/console.mjs";
import { openForm } from "../harness/console-forms.mjs";
import { Person } from "../harness/messages-page.mjs";
import { KEY, ROOT, SECRET } from "../harness/node.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

let provider;

const shared = stage({
  chromium: true,
  node: async () => {
    provider = await IdentityProvider.start();
    return { config: provider.accountSection };
  },
});
after(() => provider?.close());

const OUT = join(ROOT, "tests/out");
const DESKTOP = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 800, isMobile: true, hasTouch: true };
const YELLOW = [250, 230, 150];
const ON_THE_SHEET = [800, 30];

async function inspect({ page }, name) {
  await page.evaluate(() => document.getAnimations().forEach((animation) => void animation.cancel()));
  mkdirSync(OUT, { recursive: true });
  await page.screenshot({ path: join(OUT, `owned-${name}.png`) });
  await assertAccessible(page);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page is too wide");
}

function createAccount(user) {
  const accounts = [{ user, password: `password of ${user}` }];
  return ok(shared.node, "POST", "/accounts/import", { token: backendToken(), body: { accounts } });
}

async function signIn(person) {
  await person.press("Sign in");
  await person.type("User name", person.name, false);
  await person.type("Password", `password of ${person.name}`);
  await person.reads("Start a meeting");
}

async function enter(person) {
  await person.page.locator("form button[type=submit]").click();
}

scenario(
  "an account holds a meeting, plays its recording, and finds link and slides again",
  shared,
  async ({ later }) => {
    const { node, chromium } = shared;
    await createAccount("ada");
    await createAccount("bob");
    await ok(node, "PUT", "/room-owners/ada", { token: backendToken() });
    const ofAda = chatToken({ sub: "ada" });

    const ada = await Person.at(shared, "/", "ada", later, DESKTOP);
    await signIn(ada);
    await ada.type("Title", "Class 7b", false);
    await ada.press("New meeting");
    await ada.reads("You join as its host");
    await inspect(ada, "lobby");
    await enter(ada);
    await ada.page.waitForSelector(".bar");
    const link = ada.page.url();
    assert.match(link, /\/m\/[a-z]{3}-[a-z]{4}-[a-z]{3}$/);
    const [{ room, title }] = (await ok(node, "GET", "/owned-rooms", { token: ofAda })).rooms;
    assert.equal(title, "Class 7b");
    assert.ok((await ada.page.title()).includes(title));
    await ada.press("Invite");
    await ada.reads("the same for every meeting");
    await inspect(ada, "invite");
    assert.equal(await ada.page.$eval("dialog[open] input", (field) => field.value), link);
    await ada.page.keyboard.press("Escape");

    // The guest gets the link in Messages, and waits under his account's name.
    const conversation = `/conversations/${privately("ada", "bob")}/messages`;
    await ok(node, "POST", conversation, { token: ofAda, body: { content: text(link) } });
    const bob = await Person.at(shared, "/#messages", "bob", later, PHONE);
    await bob.enter("Sign in");
    await bob.openChat("ada");
    await bob.page.goto(await (await bob.page.waitForSelector('.said-log a[href*="/m/"]')).evaluate((a) => a.href));
    await bob.reads(title);
    assert.equal(await bob.page.$eval("input[name=name]:read-only", (field) => field.value), "bob");
    await inspect(bob, "guest");
    await enter(bob);
    await ada.reads("Verified", ".knock");
    await ada.press("Admit");
    await bob.page.waitForSelector(".bar");
    assert.equal(bob.page.url(), link);

    // A recording is prepared with the processor time that cameras leave.
    for (const { page } of [ada, bob]) {
      await until("the camera", () => page.evaluate(() => window.stoa.room.localParticipant.isCameraEnabled));
      await page.keyboard.press("v");
    }
    await openBoard(ada.page);
    await addSlides(ada.page, await worksheetPdf(chromium, [YELLOW, YELLOW]));
    await showsColor(bob.page, ON_THE_SHEET, YELLOW);
    await ada.press("Next page");
    await boardIsAt(bob.page, "Page 2 of 2");

    await chooseFromMore(ada.page, "Record");
    await ada.press("Record", "dialog[open]");
    const egress = new EgressClient(node.http, KEY, SECRET);
    const status = async () => (await egress.listEgress({ roomName: room }))[0]?.status;
    await until("the recording to run", async () => (await status()) === EgressStatus.EGRESS_ACTIVE);
    // A quick machine would stop it after a frame or two, which is too little to play.
    const enoughAt = Date.now() + 1_500;
    await until("the recording to have enough to play", () => Date.now() > enoughAt);
    await chooseFromMore(ada.page, "Stop recording");
    await ada.reads("The recording is ready.");
    await ada.press("Play or download");
    await ada.reads("Download", "dialog[open]");
    await inspect(ada, "recordings-in-call");
    const host = await ada.page.evaluate(() => window.stoa.room.localParticipant.identity);
    const headers = { authorization: `Bearer ${await joinToken(room, host, { roomAdmin: true })}` };
    const [{ egressId }] = await egress.listEgress({ roomName: room });
    const urls = await fetch(`${node.http}/v1/rooms/${room}/recordings/${egressId}/play`, { headers });
    const hostsUrl = new URL((await urls.json()).parts[0].file, node.http);
    const statusOfHostsUrl = async () => (await fetch(hostsUrl, { method: "HEAD" })).status;
    assert.equal(await statusOfHostsUrl(), 200);
    assert.ok(!(await bob.text()).includes("The recording is ready."));

    // The meeting ends. The start page has the room and its recording.
    await ada.page.keyboard.press("Escape");
    await ada.press("Leave", ".bar");
    await ada.press("End for all", "dialog[open]");
    await ada.reads("The whiteboard stays", "dialog[open]");
    await ada.press("End for all", "dialog[open]");
    for (const { page } of [ada, bob]) await page.waitForSelector(".bar", { hidden: true });
    assert.equal(await statusOfHostsUrl(), 403, "a host's URL works only while they are in the call");
    await ada.page.goto(`${node.http}/`);
    await ada.reads(title);
    await inspect(ada, "start");
    await ada.press("Recordings");
    await ada.press("Play", "dialog[open]");
    const player = await (await ada.page.waitForSelector("dialog iframe")).contentFrame();
    await until("the recording to load", () => player.$eval(">>> video", (video) => video.duration > 0));
    await player.waitForSelector("stoa-player[autoplay]");
    await player.$eval(">>> video", (video) => Object.assign(video, { muted: true }).play());
    const hasAdvanced = (video) => video.currentTime > 0 && video.getVideoPlaybackQuality().totalVideoFrames > 1;
    await until("the recording to play", () => player.$eval(">>> video", hasAdvanced));
    await inspect(ada, "player");

    // Next week: the same link, the waiting room and the slides.
    await ada.page.goto(`${link}/`);
    await ada.reads("You join as its host");
    await enter(ada);
    await ada.page.waitForSelector(".bar");
    await chooseFromMore(ada.page, "Whiteboard");
    await boardIsAt(ada.page, "Page 1 of 2");
    await showsColor(ada.page, ON_THE_SHEET, YELLOW);
    const carl = await Person.at(shared, "/", "carl", later, PHONE);
    await carl.reads("Join a meeting");
    await inspect(carl, "start-signed-out");
    await carl.type("Link or code", link.split("/m/")[1].replaceAll("-", " ").toUpperCase());
    await carl.page.locator("input[name=name]").fill("Carl");
    await enter(carl);
    await ada.reads("Carl", ".knock");
    assert.doesNotMatch(await ada.text(".knock"), /Verified/);

    // A call rings outside Messages too.
    await bob.page.goto(`${node.http}/`);
    await ok(node, "POST", `/conversations/${privately("ada", "bob")}/call`, { token: ofAda, body: {} });
    await bob.press("Decline", ".ringing");

    // Signing out leaves nothing of the account's messages in the browser.
    const stores = () => bob.page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name));
    assert.ok((await stores()).some((name) => name.includes("bob")));
    await bob.signOut();
    await bob.reads("Sign in to start a meeting");
    await until("the messages to be erased", async () => !(await stores()).some((name) => name.includes("bob")));
    assert.equal(await bob.page.evaluate(() => localStorage.getItem("stoa.login")), null);
    for (const { page } of [ada, bob, carl]) assert.ok(!page.lines.some((line) => line.startsWith("page error")));
  },
);

extended("neither the next meeting nor the browser's next user gets anything of a guest", shared, async ({ later }) => {
  await createAccount("fay");
  await ok(shared.node, "PUT", "/room-owners/fay", { token: backendToken() });
  const fay = await Person.at(shared, "/", "fay", later, DESKTOP);
  await signIn(fay);
  await fay.press("New meeting");
  await fay.reads("You join as its host");
  await enter(fay);
  await fay.page.waitForSelector(".bar");

  const desk = await Person.at(shared, `${new URL(fay.page.url()).pathname}?camera=0&mic=0`, "desk", later, DESKTOP);
  desk.page.on("dialog", (dialog) => dialog.accept());
  const nameInForm = async () => (await desk.page.waitForSelector("input[name=name]")).evaluate(({ value }) => value);
  const identityInCall = async () => {
    await desk.page.waitForSelector(".bar");
    return desk.page.evaluate(() => window.stoa.room.localParticipant.identity);
  };
  const admit = async (name) => {
    await desk.page.locator("input[name=name]").fill(name);
    await enter(desk);
    await fay.press(`Admit ${name}`);
    return identityInCall();
  };
  const leave = async () => {
    await desk.press("Leave", ".bar");
    await desk.reads("You left the room.");
    await until("the call to leave the history", () => desk.page.evaluate(() => history.state === null));
  };

  const alice = await admit("Alice");
  await desk.page.reload();
  assert.equal(await nameInForm(), "Alice");
  await enter(desk);
  assert.equal(await identityInCall(), alice);

  await desk.page.reload();
  const bob = await admit("Bob");
  assert.notEqual(bob, alice);
  await leave();
  await desk.press("Join again");
  assert.equal(await identityInCall(), bob);
  await leave();
  assert.doesNotMatch(await desk.page.evaluate(() => JSON.stringify(localStorage)), /Alice|Bob/);
  assert.doesNotMatch(await desk.page.evaluate(() => Object.keys(sessionStorage).join()), /stoa\.token/);

  await until("the owner to be alone", () => fay.page.evaluate(() => window.stoa.room.remoteParticipants.size === 0));
  await fay.press("Leave", ".bar");
  await fay.reads("You ended the meeting.");
  await fay.press("Join again");
  await fay.page.waitForSelector(".bar");
  await desk.page.reload();
  assert.equal(await nameInForm(), "");
  assert.notEqual(await admit("Bob"), bob);

  const lines = () => desk.page.$$eval(".chat-text", (all) => all.map((line) => line.textContent));
  const write = async (line) => {
    if (!(await (await desk.page.$(".chat-form textarea"))?.isVisible())) await desk.press("Chat");
    await desk.page.locator(".chat-form textarea").fill(line);
    await desk.page.keyboard.press("Enter");
    await until("the line", async () => (await lines()).includes(line));
  };
  await write("of the last lesson");
  await leave();
  await until("the owner to be alone", () => fay.page.evaluate(() => window.stoa.room.remoteParticipants.size === 0));
  await fay.press("Leave", ".bar");
  await fay.reads("You ended the meeting.");
  await fay.press("Join again");
  await fay.page.waitForSelector(".bar");
  await desk.press("Join again");
  await fay.press("Admit Bob");
  await identityInCall();
  await write("of this lesson");
  assert.deepEqual(await lines(), ["of this lesson"]);

  await chooseFromMore(fay.page, "End for all");
  await fay.press("End for all", "dialog[open]");
  await desk.reads("The host ended the meeting.");
  await desk.press("Join again");
  assert.equal(await nameInForm(), "");
  for (const person of [fay, desk]) person.assertSound();
});

extended(
  "a meeting that its host has only walked away from does not go on into the next",
  shared,
  async ({ later }) => {
    const { node } = shared;
    await createAccount("gil");
    await ok(node, "PUT", "/room-owners/gil", { token: backendToken() });
    const gil = await Person.at(shared, "/", "gil", later, DESKTOP);
    gil.page.on("dialog", (dialog) => dialog.accept());
    await signIn(gil);
    await gil.press("New meeting");
    await gil.reads("You join as its host");
    const link = `${new URL(gil.page.url()).pathname}?camera=0&mic=0`;
    const comeIn = async (person) => {
      await enter(person);
      await person.page.waitForSelector(".bar");
    };
    const isAlone = (person) => person.page.evaluate(() => window.stoa.room.remoteParticipants.size === 0);
    await comeIn(gil);

    const guest = await Person.at(shared, link, "guest", later, DESKTOP);
    const visit = async (host) => {
      await guest.page.waitForSelector(".bar");
      await until("the guest to be seen", async () => !(await isAlone(host)));
      await guest.press("Leave", ".bar");
      await guest.reads("You left the room.");
      await until("the host to be alone", () => isAlone(host));
    };
    await guest.page.locator("input[name=name]").fill("Hal");
    await enter(guest);
    await gil.press("Admit Hal");
    await visit(gil);

    // A reload goes on with the meeting.
    await gil.page.reload();
    await gil.reads("You join as its host");
    await comeIn(gil);
    await guest.press("Join again");
    await visit(gil);

    // Another way out of the page does not, even if the lobby is reloaded.
    await gil.page.goto(`${node.http}/`);
    await gil.reads("Start a meeting");
    await gil.page.goto(`${node.http}${link}`);
    await gil.reads("You join as its host");
    await gil.page.reload();
    await gil.reads("You join as its host");
    await comeIn(gil);
    await guest.press("Join again");
    await gil.press("Admit Hal");
    await visit(gil);

    // Neither does a substitute take it over, and their own Leave ends theirs.
    const token = await gil.page.evaluate(() => window.stoa.room.engine.token);
    const room = await gil.page.evaluate(() => window.stoa.room.name);
    const hosts = await ok(node, "POST", `/rooms/${room}/invite-links`, { token, body: { role: "host" } });
    await gil.page.evaluate(() => window.stoa.room.disconnect());
    const substitute = await Person.at(
      shared,
      `/?room=${room}&camera=0&mic=0#token=${hosts.token}`,
      "ivy",
      later,
      DESKTOP,
    );
    await substitute.page.locator("input[name=name]").fill("Ivy");
    await comeIn(substitute);
    await guest.press("Join again");
    await substitute.press("Admit Hal");
    await visit(substitute);
    await substitute.press("Leave", ".bar");
    await substitute.reads("You ended the meeting.");
    for (const person of [gil, guest, substitute]) person.assertSound();
  },
);

extended("the console marks an owner, who renames, schedules and deletes a room", shared, async ({ later }) => {
  const { node, chromium } = shared;
  await createAccount("zora");
  const zora = await Person.at(shared, "/", "zora", later, PHONE);
  await signIn(zora);
  await zora.reads("Your account may not start meetings.");

  const operator = new Person("operator", await openConsole(chromium, node, "#accounts", DESKTOP));
  later({ page: operator.page, identity: "operator", close: () => operator.page.close() });
  await operator.reads("zora");
  // Her account is the last by its name.
  await operator.press("Meetings", "tbody tr:last-child");
  await operator.press("Allow meetings");
  await operator.reads("This account may own rooms");
  await inspect(operator, "console-accounts");

  // A form that is closed during its request comes back with the refusal.
  await openForm(operator.page, "Create account");
  await operator.page.keyboard.type("zora");
  await operator.page.$eval(".dialog-form", (form) => {
    const { fetch } = window;
    const closed = new Promise((resolve) => form.closest("dialog").addEventListener("close", resolve));
    window.fetch = (...request) => closed.then(() => fetch(...request));
    form.requestSubmit();
  });
  await operator.press("Cancel", "dialog");
  await operator.page.waitForSelector("dialog[open] .problem");
  assert.equal(await operator.page.$eval("dialog [name=user]", ({ value }) => value), "zora");
  await operator.press("Cancel", "dialog");

  await zora.page.reload();
  await zora.press("New meeting");
  await zora.reads("You join as its host");
  const first = zora.page.url();
  await zora.page.goto(`${node.http}/`);
  await zora.press("Settings");
  await zora.page.locator("dialog input[name=title]").fill("Geometry, 7b");
  await zora.page.locator("dialog ::-p-text(Set a time)").click();
  await inspect(zora, "settings");
  await zora.press("Save");
  await zora.reads("Geometry, 7b", ".home-rooms h3");
  await zora.reads("Add to calendar");
  await inspect(zora, "start-phone");

  await operator.page.goto(`${node.http}/console#rooms`);
  await operator.reads("Geometry, 7b");
  await inspect(operator, "console-rooms");

  await zora.page.emulateMediaFeatures([{ name: "prefers-color-scheme", value: "dark" }]);
  await zora.page.goto(`${node.http}/?lang=ar`);
  await zora.reads("Geometry, 7b");
  await inspect(zora, "start-arabic");

  await zora.page.goto(`${node.http}/?lang=en`);
  await zora.press("Settings");
  await zora.press("Delete the room");
  await zora.reads("deleted for good");
  await zora.press("Delete the room");
  await zora.page.waitForSelector(".home-rooms", { hidden: true });
  await zora.page.goto(first);
  await zora.reads("This link leads to no meeting.");
});

extended("a sign-in at the provider leads back to the start page, or to a short link", shared, async ({ later }) => {
  const { node } = shared;
  provider.register([node], "/");
  provider.people.set("1", { groups: ["staff"], name: "Erin", preferred_username: "erin" });

  const erin = await Person.at(shared, "/", "erin", later, DESKTOP);
  await erin.press("Sign in");
  await erin.press("Continue with School");
  await (await erin.page.waitForSelector("input[name=subject]")).type("1\n");
  await erin.reads("Your account may not start meetings.");

  await ok(node, "PUT", "/room-owners/erin", { token: backendToken() });
  await erin.page.reload();
  await erin.press("New meeting");
  await erin.reads("You join as its host");
  const link = erin.page.url();
  await erin.page.goto(`${node.http}/`);
  await erin.signOut();
  await erin.reads("Sign in to start a meeting");

  // The provider still knows her.
  await erin.page.goto(link);
  await erin.press("Have an account?");
  await erin.press("Continue with School");
  await erin.reads("You join as its host");
  assert.equal(erin.page.url(), link);
});
