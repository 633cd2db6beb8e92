// What an operator without a shell makes in the console for others. Each thing is tried as its receiver would use it.

import { strict as assert } from "node:assert";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { assertAccessible } from "../../harness/accessibility.mjs";
import { latestCall } from "../../harness/call-history.mjs";
import { ok, rest } from "../../harness/chat.mjs";
import { chooseTab } from "../../harness/console.mjs";
import { formCloses, openForm, sendForm } from "../../harness/console-forms.mjs";
import { EAGER, ffmpeg, film, LibraryClient, scratch } from "../../harness/library.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { Signal } from "../../harness/signal.mjs";
import { joinToken } from "../../harness/token.mjs";
import { until, within } from "../../harness/wait.mjs";
import { push } from "../live/kit/stream.mjs";
import { addOperator, adminToken, passwordOf, roomCall, signIn } from "./kit.mjs";
import { DESKTOP, fill, inspect, PHONE, press, reads } from "./page-kit.mjs";

const HOUR_MS = 3_600_000;
/** Only a host has it on the watch page. */
const EDIT_BUTTON = "::-p-aria(Edit)";

const shared = stage({ chromium: true, node: { env: EAGER } });
let operatorCount = 0;

async function open(url, later, size = DESKTOP) {
  const page = await shared.chromium.open(url, size);
  later({ page, identity: "operator", close: () => page.close() });
  return page;
}

/** Signs a new operator in at `address`. */
async function consoleOf(role, address, later, size = DESKTOP) {
  operatorCount += 1;
  const name = `${role}-${operatorCount}`;
  await addOperator(shared.node, name, role);

  const page = await open(`${shared.node.http}/console${address}`, later, size);
  await fill(page, ".sign-in [name=name]", name, passwordOf(name));
  await page.waitForSelector(".console");
  return page;
}

/** The value of the field to copy that has this label. */
const handedOut = (page, label) =>
  until(`${label} to be handed out`, () =>
    page.$$eval(
      ".copy-field label",
      (labels, label) => labels.find(({ textContent }) => textContent === label)?.control.value,
      label,
    ),
  );

async function pressTwice(page, label, within = "body") {
  await press(page, label, within);
  await page.waitForSelector(".sure");
  await page.keyboard.press("Enter");
}

/** Makes a key or a link in the view of a stream. */
async function createForStream(page, kind) {
  await (await page.waitForSelector("form[aria-label=Create] [name=kind]")).select(kind);
  await press(page, "Create", "form[aria-label=Create]");
}

const mainText = (page) => page.$eval("main", (main) => main.textContent);
const tokenOf = (link) => new URL(link).hash.replace("#token=", "");
const expiryOf = (link) => Number.parseInt(new URL(link).searchParams.get("txTime"), 16) * 1_000;
const claimsOf = (token) => JSON.parse(Buffer.from(token.split(".")[1], "base64url"));

scenario("an admin makes accounts, resets a password, and gives a room's links", shared, async ({ later }) => {
  const { node } = shared;
  const logIn = async (password) =>
    (await rest(node, "POST", "/sessions", { body: { user: "pupil", password, device: "phone" } })).status;
  const page = await consoleOf("admin", "#accounts", later);

  await reads(page, "imports a whole list", "main .empty-state");
  assert.equal(await page.$("main input"), null, "an empty list has neither a form nor a filter");
  await sendForm(page, "Create account", "pupil ", "Zoë 李");
  const first = await handedOut(page, "Password of pupil");
  await page.waitForSelector(".handout:focus");
  await page.waitForSelector("tr[data-key=pupil]");
  assert.equal(await logIn(first), 200);
  const { profiles } = await ok(node, "GET", "/profiles?users=pupil&as=pupil", { token: adminToken() });
  assert.equal(profiles[0].name, "Zoë 李");

  await page.browserContext().overridePermissions(node.http, ["clipboard-read", "clipboard-sanitized-write"]);
  await press(page, "Copy");
  await reads(page, "Copied.");
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), first);
  await inspect(page, "accounts");

  await openForm(page, "Create account");
  await fill(page, "[name=user]", "pupil");
  await reads(page, "The user name pupil is taken.", "dialog");
  await inspect(page, "account-refused");
  await page.mouse.click(2, 2);
  assert.ok(await page.$("dialog[open]"), "a press beside the form keeps what was typed");
  await press(page, "Cancel", "dialog");
  await formCloses(page);
  await pressTwice(page, "Reset password");
  await until("another password", async () => (await handedOut(page, "Password of pupil")) !== first);
  assert.deepEqual([await logIn(first), await logIn(await handedOut(page, "Password of pupil"))], [401, 200]);
  const auditLog = JSON.stringify(await ok(node, "GET", "/audit-log", { token: adminToken() }));
  assert.ok(auditLog.includes("/password") && !auditLog.includes(await handedOut(page, "Password of pupil")));

  await press(page, "Import a list");
  const list = join(scratch, "class.csv");
  writeFileSync(list, "Vorname;Name;Klasse\r\nJörg;Müller;4b\r\n", "latin1");
  await (await page.waitForSelector("[name=roster]")).uploadFile(list);
  await reads(page, "Row 2, column C · Jörg Müller");
  await inspect(page, "roster");
  await fill(page, "[name=owner]", "Rita Roth");
  await page.locator(".roster .primary:enabled").click();
  await reads(page, "The list is imported. New accounts: 2.");
  const [name, address, user, password] = await page.$$eval(".password-slips:last-of-type dd", (cells) =>
    cells.map(({ textContent }) => textContent),
  );
  assert.deepEqual([name, address, user], ["Jörg Müller", node.http, "jorg.muller"]);
  assert.equal((await rest(node, "POST", "/sessions", { body: { user, password, device: "phone" } })).status, 200);
  assert.ok(!JSON.stringify(await ok(node, "GET", "/audit-log", { token: adminToken() })).includes(password));

  const room = "Class 4/b 数学";
  const knock = (link) =>
    rest(node, "POST", `/rooms/${encodeURIComponent(room)}/knock`, {
      token: tokenOf(link),
      body: { name: "Visitor", device: "a secret of this device" },
    });
  await chooseTab(page, "#rooms");
  await sendForm(page, "Links and stream keys", " Class  4/b 数学");
  await press(page, "Create link");
  const forGuests = await handedOut(page, "Link for guests");
  await page.select("[name=role]", "host");
  await page.select("[name=seconds]", "3600");
  await press(page, "Create link");
  const forHosts = await handedOut(page, "Link for hosts");
  await inspect(page, "room");

  assert.equal(new URL(forHosts).searchParams.get("room"), room);
  assert.ok(claimsOf(tokenOf(forHosts)).exp * 1_000 <= Date.now() + HOUR_MS);
  assert.equal(claimsOf((await knock(forHosts)).body.token).video.roomAdmin, true);
  assert.ok(!claimsOf((await knock(forGuests)).body.token).video.roomAdmin);
  await pressTwice(page, "Revoke all guests’ links");
  await reads(page, "The guests’ links no longer work.");
  assert.deepEqual([(await knock(forGuests)).status, (await knock(forHosts)).status], [401, 200]);
});

extended("an encoder with a key from the console gets a watch page with a host", shared, async ({ room, later }) => {
  const { node } = shared;
  const page = await consoleOf("admin", `#rooms/${room}`, later);
  await sendForm(page, "Create stream key", "Stage");
  const url = `${await handedOut(page, "Server")}/${await handedOut(page, "Stream key")}`;
  const encoder = later(push(url, { size: "160x120", fps: 10 }));
  await reads(page, "live", "main [data-title=State]");
  await inspect(page, "stream-key");

  await press(page, "Watch page");
  await createForStream(page, "viewerLink");
  const link = await handedOut(page, "Link for viewers");
  const stream = new URL(link).pathname.replace("/watch/", "");
  assert.equal(Math.round((expiryOf(link) - Date.now()) / HOUR_MS), 24);
  const viewer = await open(link, later);
  await until("the stream to play", () => viewer.$eval("video", (video) => video.videoWidth === 160));
  assert.equal(await viewer.$(EDIT_BUTTON), null);
  await viewer.goto("about:blank");

  await page.bringToFront();
  await createForStream(page, "streamHostLink");
  const forHost = await handedOut(page, "Link for a host");
  await inspect(page, "stream-links");
  const host = await open(forHost, later);
  await host.waitForSelector(EDIT_BUTTON);
  const retitle = async () =>
    (await rest(node, "PUT", `/streams/${stream}/details`, { token: tokenOf(forHost), body: { title: "Talk" } }))
      .status;
  assert.equal(await retitle(), 200);

  await page.bringToFront();
  await pressTwice(page, "Revoke all hosts’ links");
  await reads(page, "The hosts’ links now only play the stream.");
  assert.equal(await retitle(), 401);
  assert.equal((await rest(node, "GET", `/streams/${stream}/details${new URL(forHost).search}`)).status, 200);

  await page.goBack();
  await pressTwice(page, "Delete");
  await within("the encoder to be disconnected", encoder.ended);
});

extended(
  "a new stream gets its key and a host, and a moderator lifts a ban",
  shared,
  async ({ room: stream, later }) => {
    const { node } = shared;
    const page = await consoleOf("admin", "#live", later);
    await sendForm(page, "Open", stream);
    await createForStream(page, "encoderKey");
    const url = `${await handedOut(page, "Server")}/${await handedOut(page, "Stream key")}`;
    await createForStream(page, "streamHostLink");
    const forHost = await handedOut(page, "Link for a host");
    await inspect(page, "new-stream");

    later(push(url, { size: "160x120", fps: 10 }));
    const token = tokenOf(forHost);
    await ok(node, "PUT", `/streams/${stream}/details`, { token, body: { chat: true } });
    const host = await open(forHost, later);
    await until("the stream to play", () => host.$eval("video", (video) => video.videoWidth === 160));
    await (await host.waitForSelector(".talk-name input")).type("Ada\n");
    await (await host.waitForSelector(".chat-form textarea")).type("Welcome\n");
    await host.waitForSelector(".talk-host");
    const ban = { who: "viewer-1", guest: true, name: "Eve", out: true, forMs: HOUR_MS };
    await ok(node, "PUT", `/rooms/stoa.stream.${stream}/live/mutes-and-bans`, { token, body: ban });
    const cohost = await open(forHost, later);
    await (await cohost.waitForSelector("button::-p-text(Moderation)")).click();
    await cohost.waitForSelector(".watch-restrictions button");

    const moderator = await consoleOf("moderator", `#live/${stream}`, later);
    await reads(moderator, "Eve", "tr[data-key='guest viewer-1']");
    assert.equal(await moderator.$("form[aria-label=Create]"), null);
    await inspect(moderator, "chat-bans");
    await press(moderator, "Lift", "tr[data-key='guest viewer-1']");
    await reads(moderator, "Nobody is muted or banned.");
    await pressTwice(moderator, "Revoke all hosts’ links");
    await reads(moderator, "The hosts’ links now only play the stream.");

    await host.bringToFront();
    await host.type(".chat-form textarea", "Still me\n");
    await reads(host, "Your host’s link no longer works.");
    assert.equal((await host.$$(".talk-host")).length, 1);

    // A dialog that was open meanwhile gets a refusal each time, and so claims no success.
    await cohost.bringToFront();
    for (const attempt of ["first", "second"]) {
      const answer = cohost.waitForResponse((response) => response.request().method() === "PUT");
      await cohost.click(".watch-restrictions button");
      assert.equal((await answer).status(), 403, `the ${attempt} attempt`);
      await cohost.waitForSelector("dialog .problem");
    }
  },
);

extended("only an admin shares an asset, which takes files by buttons", shared, async ({ later }) => {
  const library = new LibraryClient(shared.node);
  const { id } = await library.upload(await film("lesson.mp4", { seconds: 1, size: "160x120" }));
  await library.ask("PATCH", `/v1/assets/${id}`, { expiresAt: new Date(Date.now() + 48 * HOUR_MS).toISOString() });
  const admin = await consoleOf("admin", `#library/${id}`, later);
  await admin.waitForSelector("[name=seconds]");
  await admin.select("[name=seconds]", String(30 * 86_400));
  await press(admin, "Create link");
  const link = await handedOut(admin, "Link to the player page");
  assert.equal(Math.round((expiryOf(link) - Date.now()) / HOUR_MS), 30 * 24);
  const end = await admin.evaluate(
    (at) => new Date(at).toLocaleDateString("en", { dateStyle: "medium" }),
    expiryOf(link),
  );
  await reads(admin, `until ${end}`, ".handout");
  await reads(admin, "The asset is set to expire before that", ".handout");

  const [cover, subtitles] = [join(scratch, "cover.png"), join(scratch, "lesson.srt")];
  await ffmpeg("-f", "lavfi", "-i", "color=teal:s=160x120", "-frames:v", "1", cover);
  writeFileSync(subtitles, "1\n00:00:00,000 --> 00:00:01,000\nHallo\n");
  for (const [file, outcome] of [
    [subtitles, "lesson.srt was not uploaded."],
    [cover, "cover.png was uploaded."],
  ]) {
    const [chooser] = await Promise.all([admin.waitForFileChooser(), press(admin, "Set cover")]);
    await chooser.accept([file]);
    await reads(admin, outcome);
  }
  await press(admin, "Add subtitles");
  await (await admin.waitForSelector("dialog [name=file]")).uploadFile(subtitles);
  await admin.type("dialog [name=language]", "German");
  await admin.$eval("dialog form", (form) => form.requestSubmit());
  await formCloses(admin);
  await reads(admin, "lesson.srt was uploaded.");
  const urls = await library.play(id);
  assert.deepEqual([Boolean(urls.cover), Object.keys(urls.subtitles)], [true, ["de"]]);
  await inspect(admin, "asset");

  const receiver = await open(link, later);
  await (await receiver.waitForSelector("stoa-player >>> .start")).click();
  await until("the asset to play", () => receiver.$eval("stoa-player", (player) => player.currentTime > 0));

  for (const role of ["moderator", "viewer"]) {
    const page = await consoleOf(role, `#library/${id}`, later);
    await page.waitForSelector("main .columns");
    assert.equal((await page.$$("stoa-player")).length, role === "moderator" ? 1 : 0);
    assert.doesNotMatch(
      await mainText(page),
      /Create link|Valid for|embed code|Set cover|Add subtitles|Edit|Unpublish|Set encryption/,
    );
  }
});

extended("lower roles are offered nothing to make, and a phone has the tabs in a drawer", shared, async ({ later }) => {
  await ok(shared.node, "POST", "/accounts", { token: adminToken(), body: { user: "parent" } });
  const page = await consoleOf("moderator", "", later, PHONE);
  const focused = () => page.evaluate(() => document.activeElement.textContent);

  await (await page.waitForSelector('[aria-label="Menu: Overview"]')).press("Enter");
  await page.waitForSelector(".tab-drawer[open]");
  await page.keyboard.press("Escape");
  await page.waitForSelector(".tab-drawer", { hidden: true });
  await page.keyboard.press("Enter");
  await page.waitForSelector(".tab-drawer[open]");
  await assertAccessible(page);
  await page.keyboard.press("Tab");
  assert.equal(await focused(), "Rooms");
  await page.keyboard.press("Enter");
  await page.waitForSelector(".tab-drawer", { hidden: true });

  await sendForm(page, "Invite links", "hall");
  await reads(page, "Revoke all hosts’ links");
  assert.doesNotMatch(await mainText(page), /Create/);
  await chooseTab(page, "#accounts");
  await reads(page, "Disable", "tr[data-key=parent]");
  assert.doesNotMatch(await mainText(page), /Create|Reset/);

  await page.click(".tab-menu > button");
  await page.mouse.click(PHONE.width - 10, 300);
  await page.waitForSelector(".tab-drawer", { hidden: true });
});

extended(
  "the history has a breakout under its meeting, and leads to the recording",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const ask = (method, path, body) => rest(node, method, `/rooms/${room}${path}`, { token: adminToken(), body });
    const { url, streamKey } = (await ask("POST", "/ingress", { identity: "stage" })).body;
    later(push(`${url}/${streamKey}`, { size: "160x120", fps: 10 }));
    await until("the encoder to be in", async () => (await ask("GET", "/ingress")).body.ingresses[0].state === "live");
    const egress = await ask("POST", "/egress", { identity: "stage", transcode: false, onAir: false, recording: {} });
    assert.equal(egress.status, 201, JSON.stringify(egress.body));

    const pupil = later(await Signal.open(node, await joinToken(room, "pupil")));
    await pupil.told("join");
    const [breakout] = (await ask("PUT", "/breakouts", { titles: ["Fractions"] })).body.rooms;
    await ask("PUT", "/breakouts/participants/pupil", { room: breakout.room });
    await until("the breakout's call", () => latestCall(node, breakout.room));

    const page = await consoleOf("admin", "#history", later);
    const row = `tr[data-key="${(await latestCall(node, room)).id}"]`;
    await (await page.waitForSelector(`${row} summary`)).press("Enter");
    await reads(page, "1 breakout room", row);
    assert.doesNotMatch(await mainText(page), /~breakout|Breakout room of/);
    await inspect(page, "breakouts");
    await page.click(`${row} details a`);
    await reads(page, `Breakout room of ${room}`, "main h2");
    await press(page, "To its meeting");

    await ask("DELETE", "/egress");
    await roomCall(node, adminToken(), "DeleteRoom", { room });
    const recording = await page.waitForSelector(".calls-head a[href^='#library/']");
    await inspect(page, "recorded-call");
    await recording.click();
    await page.waitForSelector("stoa-player");
    await reads(page, room, "main h2");
    // The console reads the second in which a recording began from the name of its piece.
    const { files } = await ok(node, "GET", `/assets/${page.url().split("/").at(-1)}/files`, {
      token: await signIn(node, `admin-${operatorCount}`),
    });
    assert.match(files.find(({ role }) => role === "original").name, /_\d{10}\.mp4$/);
  },
);
