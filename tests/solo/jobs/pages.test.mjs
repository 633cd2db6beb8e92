// A teacher's job, as docs/guides/school.md leads through it: all in the pages, from the setup link to her erasure.

import { strict as assert } from "node:assert";

import { push } from "../../e2e/live/kit/stream.mjs";
import { plays, visitor } from "../../e2e/live/kit/visitor.mjs";
import { DESKTOP, fill, inspect } from "../../e2e/operators/page-kit.mjs";
import { assertAccessible } from "../../harness/accessibility.mjs";
import { addSlides, boardIsAt, chooseFromMore, openBoard, showsColor, worksheetPdf } from "../../harness/board.mjs";
import { backendToken, ok } from "../../harness/chat.mjs";
import { chooseTab } from "../../harness/console.mjs";
import { sendForm } from "../../harness/console-forms.mjs";
import { shell } from "../../harness/guide.mjs";
import { EAGER } from "../../harness/library.mjs";
import { Person } from "../../harness/messages-page.mjs";
import { extended, extendedStage } from "../../harness/scenario.mjs";
import { adminToken } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";

const CLASS_LIST = "Name,Class,Role\nRita Roth,7a,teacher\nAnna Müller,7a,\nBen Berg,7a,\n";
const PHONE = { width: 390, height: 800, isMobile: true, hasTouch: true };
const YELLOW = [250, 230, 150];
const MINT = [170, 240, 200];
const ON_THE_SHEET = [800, 30];

const shared = extendedStage({ chromium: true, node: { env: EAGER } });

/** Imports a list, and returns the user name and password on each printed slip, by name. */
async function importList(operator, list, newAccounts) {
  await operator.press("Import a list");
  await operator.page.locator("[name=cells]").fill(list);
  await operator.reads(`New accounts: ${newAccounts}`);
  await operator.page.locator(".roster .primary:enabled").click();
  await operator.reads(`The list is imported. New accounts: ${newAccounts}.`);
  const slips = await operator.page.$$eval(".password-slips dl", (all) =>
    all.map((slip) => [...slip.querySelectorAll("dd")].map(({ textContent }) => textContent)),
  );
  await operator.press("Done");
  return Object.fromEntries(slips.map(([name, , user, password]) => [name, { user, password }]));
}

async function signIn(person, { user, password }) {
  await person.type("User name", user, false);
  await person.type("Password", password);
  await person.page.waitForSelector("input[type=password]", { hidden: true });
}

/** Presses Join without camera and microphone, which leaves the processor to the recording. */
async function join(person, link) {
  await person.page.goto(`${link}?camera=0&mic=0`);
  await person.page.locator(".join-form .primary").click();
}

/** The value of the field to copy that has this label. */
const handedOut = ({ page }, label) =>
  until(label, () =>
    page.$$eval(
      ".copy-line label",
      (all, label) => all.find(({ textContent }) => textContent === label)?.control.value,
      label,
    ),
  );

async function playsRecording({ page }) {
  const player = await (await page.waitForSelector("iframe")).contentFrame();
  await until("the recording to load", () => player.$eval(">>> video", (video) => video.duration > 0));
  await player.$eval(">>> video", (video) => Object.assign(video, { muted: true }).play());
  await until("the recording to play", () => player.$eval(">>> video", (video) => video.currentTime > 0));
  await assertAccessible(page);
}

/** The lesson ended while Rita visited a breakout room. */
async function endsWithWorksheet({ page }) {
  const player = await (await page.$("iframe")).contentFrame();
  const color = await player.$eval(">>> video", async (video) => {
    video.pause();
    video.currentTime = video.duration - 0.5;
    await new Promise((done) => video.addEventListener("seeked", done));
    const canvas = new OffscreenCanvas(1600, 900).getContext("2d");
    canvas.drawImage(video, 0, 0, 1600, 900);
    return [...canvas.getImageData(800, 450, 1, 1).data];
  });
  assert.ok(
    YELLOW.every((value, index) => Math.abs(value - color[index]) < 25),
    `the recording ends in ${color}`,
  );
}

async function openSchool(later) {
  const setupLink = new URL(await shell("sudo stoa operator setup-link", shared.node));
  const operator = await Person.at(shared, setupLink.pathname + setupLink.hash, "operator", later, DESKTOP);
  await operator.reads("Make the first operator");
  await fill(operator.page, "[name=name]", "office", "password of the office");
  await chooseTab(operator.page, "#accounts");
  return operator;
}

async function holdLesson(rita, anna, ben) {
  await rita.press("Meetings", ".rail");
  await rita.type("Title", "Maths 7a", false);
  await rita.press("New meeting");
  await rita.reads("You join as its host");
  const link = rita.page.url();
  await rita.page.goto(`${shared.node.http}/#messages`);
  await rita.openChat("7a");
  await rita.say(link);
  await anna.openChat("7a");
  await anna.reads("Maths 7a", ".link-card");

  await join(rita, link);
  await join(anna, await anna.page.$eval(".said-log a[href*='/m/']", ({ href }) => href));
  await rita.reads("Verified", ".knock");
  await rita.press("Admit Anna Müller");
  await openBoard(rita.page);
  await addSlides(rita.page, await worksheetPdf(shared.chromium, [YELLOW, MINT]));
  await showsColor(anna.page, ON_THE_SHEET, YELLOW);
  // A guest who has been shown only one page has no such button at all.
  const canTurn = ({ page }) => page.$("[data-action=next]:not([aria-disabled=true])").then(Boolean);
  assert.deepEqual([await canTurn(rita), await canTurn(anna)], [true, false], "page 2 is hidden");

  await chooseFromMore(rita.page, "Record");
  await rita.press("Record", "dialog[open]");
  await anna.page.waitForSelector(".recording-mark");
  await chooseFromMore(rita.page, "Polls");
  await rita.press("Yes / No");
  await anna.press("No", ".poll-answers");
  const votes = () => rita.page.$$eval(".poll-bar b", (all) => all.map(({ textContent }) => textContent).join());
  await until("Anna's vote", async () => (await votes()) === "0,1");

  // Ben comes late, while the groups have the worksheet and Rita visits one.
  await chooseFromMore(rita.page, "Breakout rooms");
  await rita.reads("A recording stays in its room", "dialog[open]");
  await rita.press("Open rooms");
  await anna.reads("You are in Room 1");
  await showsColor(anna.page, ON_THE_SHEET, YELLOW);
  await rita.press("Join Room 1");
  await rita.reads("You are in Room 1");
  await join(ben, link);
  await rita.press("Admit Ben Berg");
  await ben.reads("Groups are at work in breakout rooms.");
  await rita.reads("waits in the main room");
  await assertAccessible(rita.page);
  await rita.press("Send Ben Berg to Room 2");
  await ben.reads("You are in Room 2");
  await rita.page.waitForSelector(".breakout-waiting", { hidden: true });

  await chooseFromMore(rita.page, "End for all");
  await rita.press("End for all", "dialog[open]");
  for (const pupil of [anna, ben]) await pupil.reads("The host ended the meeting.");
  return link;
}

async function shareRecording(rita, slip, later) {
  await rita.page.goto(`${shared.node.http}/#recordings`);
  await rita.press("Copy link", ".recordings");
  const link = await handedOut(rita, "Link");
  await rita.tap("[name=accountsOnly]");
  await rita.press("Save");
  await rita.reads("Saved.");

  const cem = await Person.at(shared, new URL(link).pathname, "Cem", later, PHONE);
  await cem.reads("This recording is only for people who are signed in.");
  await cem.press("Sign in", ".shared-notice");
  await signIn(cem, slip);
  await cem.reads("Maths 7a");
  await playsRecording(cem);
  await endsWithWorksheet(cem);

  const { groups } = await ok(shared.node, "GET", "/groups", { token: backendToken() });
  const message = { token: backendToken(), body: { content: { text: { text: link } } } };
  const { seq } = await ok(shared.node, "POST", `/conversations/g:${groups[0].id}/messages?as=rita.roth`, message);
  await cem.page.goto(`${shared.node.http}/#messages`);
  await cem.openChat("7a");
  await cem.reads("Maths 7a\nRecording", `[data-seq="${seq}"] .link-card`);
  await cem.press("All conversations");
  await cem.press("Me", ".tabs");
  await cem.reads("Your organisation manages this account.");
  assert.equal(await cem.page.$(".account-section .danger"), null);
  await cem.page.goto(link);

  await rita.press("Revoke the link");
  await rita.reads("The link stops working at once");
  await rita.press("Revoke the link");
  await rita.reads("The link is revoked.");
  await cem.page.reload();
  await cem.reads("This link leads to no recording.");
  return cem;
}

async function streamConcert(rita, later) {
  await rita.page.goto(`${shared.node.http}/#streams`);
  await rita.reads("Start a stream");
  await rita.type("Title", "Winter concert");
  const link = new URL(await handedOut(rita, "Link for viewers"));
  const parent = await visitor(shared, link.pathname, later, { size: PHONE });
  await parent.reads("Not live yet.");
  await parent.reads("Winter concert");

  const url = `${await handedOut(rita, "Server")}/${await handedOut(rita, "Stream key")}`;
  const encoder = later(push(url, { size: "160x90", fps: 10 }));
  await plays(parent, 160);
  await encoder.close("SIGINT");
  // This spares the 30 s for which the recorder waits for the encoder.
  await rita.tap(".stream-record input");
  await playsRecording(parent);

  await rita.press("Recordings", ".stream-card");
  await rita.press("Copy link", "dialog[open]");
  const sharedLink = new URL(await handedOut(rita, "Link"));
  const aunt = await visitor(shared, sharedLink.pathname, later, { identity: "aunt", size: PHONE });
  await aunt.reads("Winter concert");
  await playsRecording(aunt);

  await rita.key("Escape");
  await rita.press("Settings", ".stream-card");
  await rita.press("Delete the stream");
  await rita.reads("deleted for good");
  await rita.press("Delete the stream");
  await parent.reads("This link does not let you watch.");
  await aunt.page.reload();
  await aunt.reads("This link leads to no recording.");
}

/** The office types the room's title, and is led to the room. Returns its name, and a link for hosts. */
async function makeHostsLink(operator) {
  const { page } = operator;
  await chooseTab(page, "#rooms");
  await operator.reads("Links and stream keys", ".detail tr[data-key^=stoa-room-]");
  await sendForm(page, "Links and stream keys", "maths 7a");
  await operator.reads("These links are not for the rooms that accounts own");
  await inspect(page, "namesakes");
  await operator.press("Maths 7a · Rita Roth");
  await page.waitForSelector(".room-access .callout", { hidden: true });
  await page.select("[name=role]", "host");
  await operator.press("Create link");
  const link = new URL(
    await (await page.waitForSelector(".room-access input[readonly]")).evaluate(({ value }) => value),
  );
  return { room: link.searchParams.get("room"), hostsLink: link };
}

async function letTeacherGo(operator, rita, pupil) {
  const { page } = operator;
  await rita.page.goto(`${shared.node.http}/#recordings`);
  await rita.press("Copy link", ".recordings");
  const recording = await handedOut(rita, "Link");

  await chooseTab(page, "#accounts");
  const namesake = { user: "cem2", profile: { name: "Cem Çelik" } };
  await ok(shared.node, "POST", "/accounts", { token: backendToken(), body: namesake });
  await fill(page, "input[type=search]", "Çelik");
  await operator.reads("Cem Çelik · 7a", "tr[data-key='cem.celik']");

  const found = () => page.$$eval("tbody tr", (rows) => rows.map(({ dataset }) => dataset.key).join());
  for (const [words, user] of Object.entries({ Müller: "anna.muller", berg: "ben.berg", "Roth Rita": "rita.roth" })) {
    await fill(page, "input[type=search]", words);
    await until(`${words} to find ${user}`, async () => (await found()) === user);
  }

  await operator.press("Disable");
  await operator.reads("Rooms: Maths 7a", "dialog[open]");
  await operator.reads("first transfer them", "dialog[open]");
  await inspect(page, "disabling");
  await operator.press("Disable", "dialog[open]");
  await operator.reads("disabled", "tr[data-key='rita.roth']");

  const slips = await importList(operator, "Name,Class,Role\nTom Tal,7a,teacher\nUte Uhl,7a,teacher\n", 2);
  await operator.press("Meetings", "tr[data-key='rita.roth']");
  await operator.press("Transfer", ".detail");
  await operator.type("New owner", "anna.muller");
  await operator.reads("must be allowed to start meetings", "dialog[open]");
  await page.locator("[name=to]").fill("Tom Tal");
  await page.waitForSelector("datalist option[value='tom.tal']");
  await inspect(page, "transfer");
  await fill(page, "[name=to]", "tom.tal");
  await page.waitForSelector("dialog[open]", { hidden: true });

  await operator.press("Data", "tr[data-key='rita.roth']");
  await operator.press("Erase person");
  await operator.reads("Groups: 7a.", "dialog[open]");
  await operator.press("Erase person", "dialog[open]");
  await operator.reads("deleted", "tr[data-key='rita.roth']");
  await pupil.page.goto(recording);
  await playsRecording(pupil);
  return slips["Tom Tal"];
}

/** Rita's successor gives her room to a colleague. */
async function passRoomOn(tom) {
  await tom.press("Meetings", ".rail");
  await tom.reads("Maths 7a");
  await tom.press("Settings", ".home-room");
  await tom.tap("dialog[open] summary");
  await tom.type("New owner", "Ute Uhl");
  await tom.reads("No account has this user name.");
  await tom.page.waitForSelector("datalist option[value='ute.uhl']");
  await assertAccessible(tom.page);
  await fill(tom.page, "[name=to]", "ute.uhl");
  await tom.page.waitForSelector(".home-room", { hidden: true });
}

extended("a teacher sets up a school, holds two weeks' lessons and streams a concert", shared, async ({ later }) => {
  const operator = await openSchool(later);
  const slips = await importList(operator, CLASS_LIST, 3);
  assert.equal(slips["Anna Müller"].user, "anna.muller");
  const arrive = async (name, size) => {
    const person = await Person.at(shared, "/#messages", name, later, size);
    person.page.on("dialog", (dialog) => dialog.accept());
    await signIn(person, slips[name]);
    return person;
  };
  const rita = await arrive("Rita Roth", DESKTOP);
  const anna = await arrive("Anna Müller", PHONE);
  const ben = await arrive("Ben Berg", PHONE);
  const link = await holdLesson(rita, anna, ben);

  // A new pupil gets the recording, and finds the lesson's link in the class's group.
  const newSlips = await importList(operator, `${CLASS_LIST}Cem Çelik,7a,\n`, 1);
  assert.deepEqual(Object.keys(newSlips), ["Cem Çelik"]);
  const cem = await shareRecording(rita, newSlips["Cem Çelik"], later);
  await cem.page.goto(`${shared.node.http}/#messages`);
  await cem.openChat("7a");
  await cem.reads("Maths 7a", ".link-card");

  // A week later, the server has been restarted. Anna waits again, and the worksheet is still there.
  await shared.node.killAndStartAgain();
  await join(rita, link);
  await join(anna, link);
  await rita.press("Admit Anna Müller");
  await chooseFromMore(rita.page, "Whiteboard");
  await boardIsAt(rita.page, "Page 1 of 2");
  const { room, hostsLink } = await makeHostsLink(operator);
  await until("Rita's view to be the one that is recorded", async () => {
    const { board } = await ok(shared.node, "GET", `/rooms/${room}/board`, { token: await adminToken(room) });
    return board.view?.page === board.page && board.view.height < 900;
  });
  await rita.press("Next page");
  await showsColor(anna.page, ON_THE_SHEET, MINT);

  // A substitute needs the office's link, because Rita's own end with her login.
  await rita.press("Invite");
  await rita.press("Links for hosts");
  await rita.reads("It ends sooner if you sign out.");
  hostsLink.search += "&camera=0&mic=0";
  const sam = await Person.at(shared, hostsLink.pathname + hostsLink.search + hostsLink.hash, "Sam", later, DESKTOP);
  await sam.page.locator("input[name=name]").fill("Sam");
  await sam.page.locator(".join-form .primary").click();
  await chooseFromMore(sam.page, "End for all");
  await sam.press("End for all", "dialog[open]");
  await anna.reads("The host ended the meeting.");

  await streamConcert(rita, later);
  slips["Tom Tal"] = await letTeacherGo(operator, rita, cem);
  const tom = await arrive("Tom Tal", DESKTOP);
  await passRoomOn(tom);
  await join(anna, link);
  await anna.reads("Maths 7a");
  for (const person of [operator, rita, anna, ben, cem, tom]) person.assertSound();
});
