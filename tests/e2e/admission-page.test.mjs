// The lobby, the Invite dialog, the waiting room and breakout rooms in a browser.

import { strict as assert } from "node:assert";
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { RoomServiceClient } from "livekit-server-sdk";

import { assertAccessible } from "../harness/accessibility.mjs";
import { Attendee, inviteLink, manage } from "../harness/admission.mjs";
import { KEY, ROOT, SECRET, StoaNode } from "../harness/node.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";

const shared = stage({ chromium: true });

const PHONE = { width: 390, height: 780 };
const DESKTOP = { width: 1280, height: 800 };

const attend = (link, name, options) => Attendee.open(shared.chromium, link, name, { join: 1, ...options });
const identityOf = ({ page }) => page.evaluate(() => window.stoa.room.localParticipant.identity);

async function joinAs(person, name) {
  await person.page.locator("input[name=name]").fill(name);
  await person.press("Join");
}

/** Checks what a page shows at both widths, and leaves pictures of it in `tests/out`. */
async function inspect({ page }, view) {
  mkdirSync(join(ROOT, "tests/out"), { recursive: true });
  for (const size of [PHONE, DESKTOP]) {
    await page.setViewport(size);
    await assertAccessible(page);
    await page.screenshot({ path: join(ROOT, `tests/out/admission-${view}-${size.width}.png`) });
    assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= size.width, `${view} is too wide`);
  }
}

/** The link in the open Invite dialog, once it is another than `before`. */
const shownLink = ({ page }, before = "") =>
  until("a link", () =>
    page.evaluate((before) => {
      const link = document.querySelector("dialog[open] [name=link]")?.value;
      return link !== before && link;
    }, before),
  );

scenario(
  "a host invites by one link, admits, locks and removes, and a reload changes none of it",
  shared,
  async ({ room, later }) => {
    const teacher = later(await attend((await inviteLink(shared.node, room, "host")).url, "teacher"));
    await teacher.press("Invite");
    const link = await shownLink(teacher);
    await teacher.page.focus("dialog[open] [type=checkbox]");
    await teacher.page.keyboard.press("Space");
    await until("the waiting room", async () => (await manage(shared.node, room, "GET", "admission")).waitingRoom);
    await inspect(teacher, "invite");
    await teacher.page.keyboard.press("Escape");

    await teacher.press("Chat");
    await (await teacher.page.waitForSelector(".chat textarea:focus")).type("Wait ");
    const first = later(await attend(link, "pupil-1"));
    await first.reads("Waiting for a host");
    await inspect(first, "waiting");
    await teacher.reads("pupil-1 wants to join");
    await until("the title to say so", async () => (await teacher.page.title()).startsWith("1 person wants to join"));
    await inspect(teacher, "knock");
    // The knock leaves the focus in the chat, and three keys admit from there.
    await teacher.page.keyboard.type("a moment");
    assert.equal(await teacher.page.$eval(".chat textarea", (field) => field.value), "Wait a moment");
    for (const key of ["Escape", "a", "Enter"]) await teacher.page.keyboard.press(key);
    await first.isWith("teacher");

    await teacher.choose("Lock call");
    await teacher.reads("The call is locked.");
    const second = later(await attend(link, "pupil-2"));
    await second.reads("This call is locked.");
    await first.reloadAndJoin();
    await first.isWith("teacher");

    await manage(shared.node, room, "PATCH", `visitors/${await identityOf(first)}`, { admitted: false });
    await first.reads("You were removed from the room.");
    await first.reloadAndJoin();
    await first.reads("You were removed from the room.");
    await first.page.reload();
    await joinAs(first, "somebody else");
    await first.reads("You were removed from the room.");
    await teacher.isWith();
    for (const person of [teacher, first, second]) assert.deepEqual(person.errors(), []);
  },
);

extended(
  "a guest stays muted after a reload, and comes back by the call's address until they leave",
  shared,
  async ({ room, later }) => {
    const guest = later(await attend((await inviteLink(shared.node, room, "guest")).url, "guest", { mic: 1 }));
    const joinAsInNewTab = async () => {
      await guest.page.evaluate(() => sessionStorage.clear());
      await guest.reloadAndJoin();
    };
    await guest.page.waitForSelector(".bar [aria-label=Microphone][aria-pressed=true]");
    await guest.page.keyboard.press("m");
    await guest.reloadAndJoin();
    await guest.page.waitForSelector(".bar [aria-label=Microphone][aria-pressed=false]");

    const earlier = await identityOf(guest);
    await joinAsInNewTab();
    await guest.page.waitForSelector("[aria-label=Invite]");
    assert.notEqual(await identityOf(guest), earlier, "the next user of the browser is not this guest");
    await guest.press("Leave");
    await until("the call to leave the history", () => guest.page.evaluate(() => history.state === null));
    await guest.page.evaluate(() => sessionStorage.clear());
    await guest.page.reload();
    await joinAs(guest, "guest");
    await guest.reads("You need an invitation");

    // biome-ignore lint/performance/useDomNodeTextContent: what is folded away must not count.
    const shownText = () => guest.page.$eval("main", (main) => main.innerText);
    assert.doesNotMatch(await shownText(), /token/i);
    await guest.page.click(".join-token summary");
    await guest.page.type("[name=token]", "mistyped");
    await guest.press("Join");
    await guest.page.waitForSelector('.problem[data-code^="1002"]');
    assert.doesNotMatch(await shownText(), /1002/);

    await guest.page.evaluateOnNewDocument(() => delete window.RTCPeerConnection);
    await guest.page.reload();
    await guest.reads("This browser cannot make calls.");
    await assertAccessible(guest.page);
  },
);

extended(
  "a host opens breakout rooms, visits one and closes them, and a reload leads back into one's own",
  shared,
  async ({ room, later }) => {
    const teacher = later(await attend((await inviteLink(shared.node, room, "host")).url, "teacher"));
    const pupil = later(
      await attend(`${(await inviteLink(shared.node, room, "guest")).url}).`, "pupil-1", { mic: 1, camera: 1 }),
    );
    const received = (source, figure) =>
      teacher.page.evaluate(
        async (source, figure) => {
          const [other] = window.stoa.room.remoteParticipants.values();
          return (await other?.getTrackPublication(source)?.track?.getReceiverStats())?.[figure] ?? 0;
        },
        source,
        figure,
      );
    // More than what is still on its way when a track is stopped.
    const hearsAndSeesPupil = async () => {
      for (const [source, figure, more] of [
        ["microphone", "bytesReceived", 4_000],
        ["camera", "framesDecoded", 10],
      ]) {
        const before = await until(`the pupil's ${source}`, () => received(source, figure));
        await until(`more of the ${source}`, async () => (await received(source, figure)) > before + more);
      }
      assert.equal(await pupil.page.evaluate(() => window.stoa.room.localParticipant.trackPublications.size), 2);
    };
    await teacher.isWith("pupil-1");

    // Who is asked about a reload and declines stays in the call. The page then gets this event and no other, and the
    // browser's own dialog, which stops the page and everything that waits for it, is not needed to see that.
    await until("the page to ask about a reload", () =>
      pupil.page.evaluate(() => !window.dispatchEvent(new Event("beforeunload", { cancelable: true }))),
    );
    await hearsAndSeesPupil();

    await teacher.choose("Breakout rooms");
    await teacher.press("Open rooms");
    await pupil.reads("You are in Room 1");
    await teacher.isWith();
    await teacher.page.waitForSelector('[aria-label="Room 1"] [aria-label="Room of pupil-1"]');
    await inspect(teacher, "breakouts");
    await pupil.reloadAndJoin();
    await pupil.reads("You are in Room 1");

    await teacher.press("Join Room 1");
    await teacher.isWith("pupil-1");
    await hearsAndSeesPupil();
    await teacher.reads("Return to main room");
    await inspect(teacher, "visit");

    await teacher.choose("Breakout rooms");
    await teacher.press("Close all rooms");
    await teacher.reads("whiteboards are discarded");
    await teacher.press("Close all rooms");
    for (const { page } of [teacher, pupil])
      await until("the main room", () => page.evaluate((room) => window.stoa.room.name === room, room));
    await teacher.isWith("pupil-1");
    await hearsAndSeesPupil();
    for (const person of [teacher, pupil]) assert.deepEqual(person.errors(), []);
  },
);

extended(
  "the lobby plays a sound and one's own voice, and speaks Arabic from right to left",
  shared,
  async ({ room, later }) => {
    const { url } = await inviteLink(shared.node, room, "guest");
    const guest = later(await Attendee.open(shared.chromium, url, "guest", { mic: 1, camera: 1 }));
    await guest.page.waitForSelector(".meter:not([hidden])");
    // Measures the loudest sample of whatever the test's audio element plays.
    await guest.page.evaluate(() => {
      const context = new AudioContext();
      const analyser = new AnalyserNode(context);
      const samples = new Float32Array(analyser.fftSize);
      document.addEventListener(
        "playing",
        ({ target }) => {
          if (target instanceof HTMLAudioElement)
            context.createMediaStreamSource(target.srcObject ?? target.captureStream()).connect(analyser);
        },
        true,
      );
      setInterval(() => {
        analyser.getFloatTimeDomainData(samples);
        window.loudest = Math.max(window.loudest ?? 0, ...samples);
      }, 20);
    });

    await guest.press("Test speaker");
    await guest.reads("If you heard nothing");
    assert.ok((await guest.page.evaluate(() => window.loudest)) > 0.01, "the sound is silent");
    await guest.press("Test microphone");
    await guest.reads("This is how you sound");
    await guest.page.evaluate(() => (window.loudest = 0));
    await guest.reads("If you did not hear yourself");
    assert.ok((await guest.page.evaluate(() => window.loudest)) > 0.01, "the recording is silent");
    await inspect(guest, "lobby");

    await Promise.all([guest.page.waitForNavigation(), guest.page.select("select.language", "ar")]);
    await guest.reads("انضمام");
    assert.equal(await guest.page.evaluate(() => document.dir), "rtl");
    await inspect(guest, "lobby-arabic");
    assert.deepEqual(guest.errors(), []);
  },
);

extended(
  "the pages say that one was denied, that the room is full or closed, and that a link was revoked",
  shared,
  async ({ room, later }) => {
    const service = new RoomServiceClient(shared.node.http, KEY, SECRET);
    await service.createRoom({ name: room, maxParticipants: 2 });
    await manage(shared.node, room, "PATCH", "admission", { waitingRoom: true });
    const { url } = await inviteLink(shared.node, room, "guest");
    const teacher = later(await attend((await inviteLink(shared.node, room, "host")).url, "teacher"));
    const [first, second] = [later(await attend(url, "pupil-1")), later(await attend(url, "pupil-2"))];

    await teacher.reads("2 people want to join");
    await second.press("Cancel");
    await teacher.reads("pupil-1 wants to join");
    await second.press("Join");
    await teacher.press("View");
    await inspect(teacher, "list");
    await teacher.press("Deny pupil-2");
    await second.reads("A host did not let you in.");
    await inspect(second, "denied");
    await teacher.press("Admit all");
    await first.isWith("teacher");

    await teacher.press("Denied or removed");
    await teacher.press("Admit pupil-2");
    await until(
      "the admission",
      async () => (await manage(shared.node, room, "GET", "admission")).denied === undefined,
    );
    await second.press("Join");
    await second.reads("The room is full.");

    await teacher.press("Invite");
    const before = await shownLink(teacher);
    await teacher.press("Revoke all guest links");
    await teacher.press("Press again");
    await shownLink(teacher, before);
    const late = later(await attend(before, "late"));
    await late.reads("This link no longer works.");
    await first.reloadAndJoin();
    await first.isWith("teacher");

    await service.deleteRoom(room);
    await first.reads("The room was closed.");
    await inspect(first, "closed");
  },
);

extended(
  "with --dev only whoever opened the room is its host, also after a reload",
  shared,
  async ({ room, later }) => {
    const node = await StoaNode.start({ dev: true });
    later({ close: () => node.stop() });
    const isHost = ({ page }) =>
      page.evaluate(async (room) => {
        const headers = { authorization: `Bearer ${window.stoa.room.engine.token}` };
        return (await fetch(`/v1/rooms/${room}/admission`, { headers })).ok;
      }, room);

    const teacher = later(await attend(`${node.http}/?room=${room}`, "teacher"));
    await teacher.isWith();
    const pupil = later(await attend(`${node.http}/?room=${room}`, "pupil-1"));
    await pupil.isWith("teacher");
    await teacher.reloadAndJoin();
    await teacher.isWith("pupil-1");
    assert.deepEqual([await isHost(teacher), await isHost(pupil)], [true, false]);

    await manage(node, room, "PATCH", `visitors/${await identityOf(pupil)}`, { admitted: false });
    await pupil.reads("You were removed from the room.");
    await pupil.reloadAndJoin();
    await pupil.reads("You were removed from the room.");

    const answer = await fetch(`${node.http}/v1/token`, {
      method: "POST",
      body: JSON.stringify({ room, identity: "program" }),
    });
    const claims = JSON.parse(Buffer.from((await answer.json()).token.split(".")[1], "base64url"));
    assert.equal(claims.video.roomAdmin, true, "released programs get what they got");
  },
);
