// The messages page: New, communities, the unread line, calls, emoji, reports and the account.

import { strict as assert } from "node:assert";
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { assertAccessible } from "../../harness/accessibility.mjs";
import { backendToken, chatToken, enroll, logIn, ok, privately, signUp, text } from "../../harness/chat.mjs";
import { Person } from "../../harness/messages-page.mjs";
import { ROOT } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const config = "chat = { sign_up = true, findable_by_default = true }";
const shared = stage({ node: { config }, chromium: true });
const DESKTOP = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 780 };
const OUT = join(ROOT, "tests/out");

let classes = 0;

const as = (user, method, path, body) => ok(shared.node, method, `${path}?as=${user}`, { token: backendToken(), body });
const say = (user, conversation, words) =>
  as(user, "POST", `/conversations/${conversation}/messages`, { content: text(words) });
const focused = (person, selector) =>
  until(`the focus on ${selector}`, () =>
    person.page.evaluate((selector) => document.activeElement.matches(selector), selector),
  );

/** The accounts of a teacher and a pupil, and their conversation. */
async function accounts() {
  classes += 1;
  const users = { teacher: `teacher-${classes}`, pupil: `pupil-${classes}` };
  for (const user of Object.values(users)) await signUp(shared.node, user);
  return { ...users, chat: privately(users.teacher, users.pupil) };
}

async function visit(user, later, size = DESKTOP, path = "/#messages") {
  const person = await Person.at(shared, path, user, later, size);
  return person.enter("Sign in");
}

/** axe finds nothing, and nothing is wider than the window. The picture is for people to look at. */
async function inspect(person, name) {
  mkdirSync(OUT, { recursive: true });
  await person.page.screenshot({ path: join(OUT, `messages-${name}.png`) });
  await assertAccessible(person.page);
  assert.ok(
    await person.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth),
    `${name} is too wide`,
  );
  person.assertSound();
}

/** Presses a button that opens a call, and returns the call's tab. */
async function enterCall(person, label, selector) {
  const context = person.page.browserContext();
  const known = new Set(context.targets());
  await person.press(label, selector);
  const target = await context.waitForTarget((one) => !known.has(one) && one.url().includes("room=call-"));
  return new Person(`${person.name} in the call`, await target.page());
}

scenario(
  "by keyboard, somebody is found by name and sent an emoji; a group is made in one step and joined by its link",
  shared,
  async ({ later }) => {
    const { teacher, pupil } = await accounts();
    await as(pupil, "PATCH", "/profile", { name: "First Row" });
    const desk = await visit(teacher, later);
    await focused(desk, ".desk-head .primary");
    await desk.key("Enter");
    await focused(desk, "dialog input");
    await desk.page.keyboard.type("row");
    await desk.reads("First Row", "dialog");
    await inspect(desk, "new");
    await desk.key("Enter");
    await focused(desk, ".compose textarea");

    await desk.page.keyboard.type("Welcome ");
    await desk.key("Tab");
    await desk.key("Enter");
    await focused(desk, "dialog input");
    await inspect(desk, "emoji");
    await desk.page.keyboard.type("waving hand\n");
    await until("the emoji to be written", () =>
      desk.page.$eval(".compose textarea", (field) => field.value === "Welcome 👋"),
    );
    await desk.key("Enter");
    await desk.page.waitForSelector("[data-tick=sent]");

    await desk.makeGroup("Class 4b");
    await desk.press("Members", ".thread-head");
    await desk.reads("First Row", "ul[aria-label=Members]");
    await inspect(desk, "group");
    await desk.press("Invite by link");
    const link = await until("the link", () => desk.page.$eval("dialog input", (field) => field.value));

    await signUp(shared.node, "parent");
    const phone = await visit("parent", later, PHONE, link.slice(shared.node.http.length));
    await phone.reads("2 members", "dialog");
    await inspect(phone, "invitation");
    await phone.press("Join", "dialog");
    await phone.hears("You joined");
    await desk.hears("parent joined");
  },
);

scenario(
  "a community is made, found, folded, muted and searched as one, and its owner slows and bans a member",
  shared,
  async ({ later }) => {
    const { teacher, pupil, chat } = await accounts();
    await as(pupil, "PATCH", "/profile", { name: "Zed Last" });
    const desk = await visit(teacher, later);
    await desk.press("New", ".desk-head");
    await desk.press("New community", "dialog");
    await desk.tap("dialog [name=discoverable]");
    await desk.type("Name of the community", "Climbers");
    await desk.reads("Climbers · 1 member", ".thread-head");
    const general = await desk.page.$eval(".channel .talk", ({ dataset }) => dataset.conversation);
    const { community } = await as(teacher, "GET", `/conversations/${general}`);
    const row = `[data-conversation="g:${community}"]`;

    await desk.press("Members", ".thread-head");
    await desk.press("Channels", ".members");
    await desk.tap("dialog [name=isPrivate]");
    await desk.type("Name of the channel", "board");
    await desk.reads("board", ".thread-head");

    // The pupil is beyond the first hundred members.
    const crowd = Array.from({ length: 120 }, (_, number) => `climber-${number}`);
    await enroll(shared.node, crowd);
    for (const users of [crowd.slice(0, 60), crowd.slice(60)]) {
      await as(teacher, "POST", `/groups/${community}/members`, { users });
    }
    const phone = await visit(pupil, later, PHONE);
    await phone.press("New", ".desk-head");
    await phone.press("Discover communities", "dialog");
    await phone.type("Find communities", "clim", false);
    await phone.reads("121 members", "dialog");
    await inspect(phone, "discovery");
    await phone.press("Join", "dialog");
    await phone.press("All conversations");
    await phone.reads("general", ".channel");
    assert.equal((await phone.page.$$(".channel")).length, 1, "the private channel is out of sight");

    await desk.openChat("general");
    await desk.reads("general", ".thread-head");
    await desk.type("Message", "Bring a rope, @last", false);
    await desk.reads("Zed Last", ".matches");
    await desk.key("Tab");
    await desk.key("Enter");
    await phone.reads("@", ".channel .marks");
    await phone.press("Channels of Climbers");
    await phone.reads("#general: Bring a rope", row);
    assert.equal(await phone.page.$(".channel"), null);
    assert.equal(await phone.page.title(), "(1) Messages · Stoa");
    await phone.page.click(row, { button: "right" });
    await phone.press("Mute community", ".messages-menu");
    await until("the count to leave the title", async () => (await phone.page.title()) === "Messages · Stoa");

    await say(teacher, chat, "The rope is mine.");
    await desk.type("Search messages", "rope");
    await desk.reads("The rope is mine.", "ul[aria-label=Found]");
    await desk.page.select(".search-where", community);
    await desk.reads("general · Climbers", "ul[aria-label=Found]");
    assert.equal((await desk.page.$$("ul[aria-label=Found] li")).length, 1);

    await desk.press("Members", ".thread-head");
    await desk.press("Settings", ".members");
    await desk.reads("As in the community (Off)", "dialog [name=slowMode]");
    await (await desk.page.waitForSelector("dialog [name=slowMode]")).select("300000");
    await desk.key("Escape");
    await phone.press("Channels of Climbers");
    await phone.openChat("general");
    await phone.reads("one message every 5 minutes", ".compose");
    await phone.say("Buy my ropes");
    await phone.reads("you can send again in", ".compose");
    await phone.say("Cheap");
    await phone.page.waitForSelector(".slow-mode.chat-failure");
    assert.equal(await phone.page.$eval(".compose textarea", ({ value }) => value), "Cheap");
    await inspect(phone, "slow-mode");

    // A turned phone's keyboard leaves this much.
    await phone.page.setViewport({ width: 780, height: 160 });
    await phone.page.waitForSelector(".thread-head", { hidden: true });
    assert.ok((await phone.page.$eval(".said-log", (log) => log.clientHeight)) >= 60, "a message has room");
    await phone.page.setViewport(PHONE);

    await say(crowd[1], general, "Buy my shoes");
    await desk.hears("Buy my shoes");
    await desk.tap(".said-log li:last-child .said-more");
    await desk.tap(".messages-menu [role=menu] > :last-child");
    await desk.page.evaluate(() => {
      window.confirm = () => true;
    });
    await desk.press("Delete for everyone", ".messages-menu");
    await until("the shoes to go", async () => (await desk.times("Buy my shoes")) === 0);

    await desk.hears("Buy my ropes");
    const { messages } = await as(teacher, "GET", `/conversations/${general}/messages`);
    const { seq } = messages.findLast(({ sender }) => sender === pupil);
    await as(crowd[0], "POST", "/reports", { conversation: general, seq, reason: "REPORT_REASON_SPAM" });
    await desk.press("Show more", ".members");
    await until("the second page", async () => (await desk.page.$$("ul[aria-label=Members] li")).length === 100);
    await desk.type("Find members", "zed", false);
    await desk.press("Manage Zed Last", ".members");
    await inspect(desk, "community");
    await desk.press("Members", ".thread-head");
    await desk.page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
    await desk.press("Members", ".thread-head");
    // A change of the group spares the wait for its next turn.
    await as(teacher, "PATCH", `/groups/${community}`, { about: "Ropes" });
    await desk.reads("Reports in Climbers", ".waiting-rows");
    await desk.press("Reports (1)", ".members");
    await desk.reads("Buy my ropes", "dialog");
    await inspect(desk, "community-reports");
    await desk.pressSurely("Ban and delete", "dialog");
    await desk.reads("No reports are waiting.", "dialog");
    await desk.key("Escape");
    await until("the message to go", async () => (await desk.times("Buy my ropes")) === 0);
    await until("the count to go", async () => !(await desk.text(".members")).includes("Reports ("));
    await phone.reads("You are not in this group.", ".thread");
    assert.equal(await phone.page.$eval(".compose", (compose) => compose.checkVisibility()), false);
    assert.doesNotMatch(await phone.text(".thread"), /no such|Join/);
    await phone.press("All conversations");
    await until("the community to go", async () => (await phone.page.$(`${row}, .channel`)) === null);

    await desk.press("Banned", ".members");
    await desk.reads("Zed Last", "dialog");
    await desk.press("Unban", "dialog");
    await desk.reads("Nobody is banned.", "dialog");
    for (const person of [desk, phone]) person.assertSound();
  },
);

extended(
  "a conversation opens at its unread line, and a message gets any reaction and is reported",
  shared,
  async ({ later }) => {
    const { teacher, pupil, chat } = await accounts();
    await say(pupil, chat, "What is the homework?");
    for (let page = 1; page <= 60; page += 1) await say(teacher, chat, `Read page ${page}.`);
    const phone = await visit(pupil, later, PHONE);
    await phone.openChat(teacher);
    const isInSight = (selector) =>
      phone.page.$eval(
        selector,
        (row) => document.elementFromPoint(195, row.getBoundingClientRect().top + 8)?.closest("li") === row,
      );
    await until("the unread line to be in sight", () => isInSight(".unread-line"));
    assert.equal(await phone.text(".unread-line"), "60 unread messages");
    const below = await until("the count on the button", async () => Number(await phone.text(".to-end")));
    await say(teacher, chat, "Buy my book.");
    await until("the count to grow", async () => Number(await phone.text(".to-end")) === below + 1);
    assert.ok(await isInSight(".unread-line"), "a new message moves nothing");
    assert.equal((await as(pupil, "GET", `/conversations/${chat}`)).unread, "61");
    await inspect(phone, "unread");

    await phone.press("Go to the latest message");
    await until("all to be read", async () => (await as(pupil, "GET", `/conversations/${chat}`)).unread === undefined);
    await phone.page.focus("[data-seq='62'] .said-more");
    await phone.key("Enter");
    await focused(phone, ".messages-menu button");
    await inspect(phone, "actions");
    await phone.press("More reactions");
    await phone.type("Find emoji", "owl");
    await phone.reads("🦉", ".reactions");

    await phone.tap("[data-seq='62'] .said-more");
    await phone.press("Report", ".messages-menu");
    await phone.tap("dialog [value=REPORT_REASON_SPAM]");
    await inspect(phone, "report");
    await phone.press("Send report");
    await phone.reads("Thank you", "dialog");

    const moderator = await Person.at(shared, "/healthz", "moderator", later, DESKTOP);
    await moderator.page.evaluate(
      (token) => sessionStorage.setItem("stoa.console", token),
      chatToken({ im: undefined, imAdmin: true, nodeAdmin: true }),
    );
    await moderator.page.goto(`${shared.node.http}/console#reports`);
    await moderator.reads("Buy my book.", "table[aria-label=Reports]");
    await inspect(moderator, "queue");
    await moderator.pressSurely("Delete message", "table[aria-label=Reports]");
    await moderator.reads("No reports are waiting.");
    await until("the message to go", async () => !(await phone.text(".said-log")).includes("Buy my book."));
  },
);

scenario(
  "the page opens without its node, sends what was written then, and logging out erases the store",
  shared,
  async ({ later }) => {
    const { teacher, pupil, chat } = await accounts();
    await say(pupil, chat, "Is there homework?");
    const desk = await visit(teacher, later);
    await desk.openChat(pupil);
    await desk.hears("Is there homework?");
    await until("the page's files to be kept", () =>
      desk.page.evaluate(async () => Boolean(await caches.match("/", { ignoreVary: true }))),
    );

    await shared.node.end("SIGKILL");
    try {
      await desk.page.setCacheEnabled(false);
      await desk.page.reload();
      await desk.hears("Is there homework?");
      await desk.say("Page 12");
      await desk.hears("Page 12");
      await desk.page.reload();
      await desk.hears("Page 12");

      await desk.tap(".said-more");
      await desk.reads("Copy text", ".messages-menu");
      await desk.key("Escape");

      await desk.page.type("input[type=search]", "homework\n");
      await desk.reads("Is there homework?", ".search-pane");

      const question = new Promise((done) =>
        desk.page.once("dialog", (dialog) => dialog.dismiss().then(() => done(dialog.message()))),
      );
      await desk.signOut();
      assert.equal(await question, "Sign out and erase 1 unsent message?");
    } finally {
      await shared.node.spawn();
    }

    await desk.page.reload();
    await until("the message to be sent", () => desk.page.$("[data-tick=sent]"));
    const { messages } = await as(pupil, "GET", `/conversations/${chat}/messages`);
    assert.deepEqual(messages.map(({ content }) => content.text.text).sort(), ["Is there homework?", "Page 12"]);

    const stores = () =>
      desk.page.evaluate(
        async () => (await indexedDB.databases()).filter(({ name }) => name.startsWith("stoa.im")).length,
      );
    assert.equal(await stores(), 1);
    await desk.signOut();
    await desk.reads("Your messages");
    await until("the store to be erased", async () => (await stores()) === 0);
    desk.assertSound();
  },
);

extended("replies stay in their thread, which has an unread count of its own", shared, async ({ later }) => {
  const { teacher, pupil, chat } = await accounts();
  await say(teacher, chat, "Questions on page 12?");
  await as(pupil, "POST", `/conversations/${chat}/messages`, {
    content: text("What is a gerund?"),
    options: { thread: 1 },
  });
  const desk = await visit(teacher, later);
  await desk.reads("↳1", ".talk");

  await desk.openChat(pupil);
  await desk.hears("1 reply");
  assert.equal(await desk.times("What is a gerund?"), 0);
  await inspect(desk, "thread-root");

  await desk.press("1 unread reply", ".replies-bar");
  await desk.reads("What is a gerund?", ".side-thread");
  await until("the reply to count as read", async () => !(await desk.text(".talk")).includes("↳"));
  await desk.page.keyboard.type("A verb as a noun\n");
  await desk.hears("2 replies");
  const [log, thread] = await desk.page.$$eval(".said-log", (logs) => logs.map((one) => one.getBoundingClientRect().x));
  assert.ok(thread > log + 300, "the thread is beside the conversation");
  await inspect(desk, "thread");

  const written = () => desk.page.$$eval(".compose textarea", (fields) => fields.map(({ value }) => value));
  await desk.page.keyboard.type("For example");
  await desk.press("Back to the conversation");
  await until("the thread to close", async () => (await desk.times("A verb as a noun")) === 0);
  assert.deepEqual(await written(), [""]);
  await desk.press("2 replies", ".said-log");
  assert.deepEqual(await written(), ["", "For example"]);

  // On a phone it covers the conversation, whose messages then stay unread. Its root is far back by now.
  await desk.page.setViewport(PHONE);
  for (let line = 1; line <= 110; line += 1) await say(pupil, chat, `Line ${line}`);
  await desk.page.reload();
  for (const words of ["Questions on page 12?", "A verb as a noun"]) await desk.reads(words, ".side-thread");
  assert.deepEqual(await written(), ["", "For example"]);
  await inspect(desk, "thread-phone");
  assert.equal((await as(teacher, "GET", `/conversations/${chat}`)).unread, "110");
  await desk.page.goBack();
  await desk.hears("Line 110");
  await until("the first unread message to be in sight", async () =>
    (await desk.page.$(".unread-line"))?.isIntersectingViewport(),
  );

  await desk.press("All conversations");
  await desk.type("Search messages", "gerund");
  await desk.press("", "ul[aria-label=Found]");
  await desk.reads("What is a gerund?", ".side-thread .found");
});

extended(
  "a tab follows when another one removes the login, without word from the server",
  shared,
  async ({ later }) => {
    const desk = await visit((await accounts()).teacher, later);
    const other = await desk.page.browserContext().newPage();
    await other.goto(new URL("/healthz", desk.page.url()).href);
    await other.evaluate(() => localStorage.removeItem("stoa.login"));
    await other.close();
    await desk.reads("You were signed out.");
  },
);

extended(
  "a login that the server ends is explained, with the count of the unsent messages",
  shared,
  async ({ later }) => {
    const { teacher, pupil, chat } = await accounts();
    await say(pupil, chat, "Is there homework?");
    await as(pupil, "PUT", `/blocks/${teacher}`, {});
    const desk = await visit(teacher, later);
    await desk.openChat(pupil);
    await desk.say("Page 12");
    await desk.page.waitForSelector("[data-tick=failed]");

    const token = await desk.page.evaluate(() => JSON.parse(localStorage.getItem("stoa.login")).accessToken);
    await ok(shared.node, "DELETE", "/sessions/current", { token });
    await desk.reads("You were signed out.");
    await desk.reads("1 unsent message was erased.");
  },
);

scenario(
  "a call rings on two devices, is declined, then answered on one, and ends for both when one hangs up",
  shared,
  async ({ later }) => {
    const { teacher, pupil, chat } = await accounts();
    const desk = await visit(teacher, later, DESKTOP, `/#messages/${chat}`);
    const phone = await visit(pupil, later, PHONE);
    const waiting = await enterCall(desk, "Call", ".thread-head");
    await phone.reads("Incoming call", ".ringing");
    await inspect(phone, "ringing");

    // A device that comes later rings too.
    const laptop = await visit(pupil, later);
    // As Safari does before the first press.
    await laptop.page.evaluateOnNewDocument(() => {
      AudioContext.prototype.resume = () => new Promise(() => {});
    });
    await laptop.page.reload();
    await laptop.reads("rings only after you have pressed", ".ringing");
    assert.doesNotMatch(await phone.page.$eval(".ringing", (card) => card.textContent), /rings only after/);
    await laptop.press("Decline", ".ringing");
    await until("the phone to be silent", async () => (await phone.page.$(".ringing")) === null);
    await until("the caller's tab to close", () => waiting.page.isClosed());
    await desk.hears("Declined call");

    const caller = await enterCall(desk, "Call", ".thread-head");
    await caller.reads("Calling…");
    await laptop.page.waitForSelector(".ringing");
    const callee = await enterCall(phone, "Answer", ".ringing");
    await until("the laptop to be silent", async () => (await laptop.page.$(".ringing")) === null);
    for (const { page } of [caller, callee]) {
      await until("the other one to be heard", () =>
        page.evaluate(() =>
          [...window.stoa.room.remoteParticipants.values()].some((other) => other.isMicrophoneEnabled),
        ),
      );
    }
    await phone.reads("Join", ".call-card:not([data-outcome])");

    await caller.reads(pupil, ".call-header h1");
    assert.equal(await caller.page.$("[aria-label=Invite]"), null);

    // What ends the call loads late, together with this line of the menu.
    await callee.page.$eval(".bar-more", (button) => button.click());
    await callee.reads("Captions");
    // The tab may be gone before the press is acknowledged.
    await caller.page.$eval(".bar [aria-label=Leave]", (button) => button.click()).catch(() => {});
    await until("both tabs to close", () => caller.page.isClosed() && callee.page.isClosed());
    await desk.reads("Call · ", ".call-card[data-outcome=ended]");
    await inspect(desk, "calls");
  },
);

extended(
  "a call outlasts a reload, ends with the next call, and says why when it is over",
  shared,
  async ({ later }) => {
    const { teacher, pupil, chat } = await accounts();
    const { pupil: other } = await accounts();
    const desk = await visit(teacher, later, DESKTOP, `/#messages/${chat}`);
    const phone = await visit(pupil, later, PHONE);
    const caller = await enterCall(desk, "Call", ".thread-head");
    const callee = await enterCall(phone, "Answer", ".ringing");
    const isInCall = ({ page }) =>
      until("the call to count as this browser's", () =>
        page
          .evaluate(
            async () =>
              window.stoa?.room?.localParticipant.isMicrophoneEnabled &&
              (await navigator.locks.query()).held.some(({ name }) => name === "stoa.call.chat"),
          )
          .catch(() => false),
      );
    await isInCall(callee);
    await callee.page.$eval(".bar-more", (button) => button.click());
    assert.equal(await callee.page.$(".bar-react"), null);
    const address = callee.page.url();
    const token = await callee.page.evaluate(() => sessionStorage.getItem(`stoa.invitation.${window.stoa.room.name}`));

    callee.page.on("dialog", (question) => question.accept());
    await callee.page.reload();
    await isInCall(callee);
    await until("the caller to be there still", () =>
      callee.page.evaluate(() => window.stoa.room.remoteParticipants.size === 1),
    );

    await as(other, "POST", `/conversations/${privately(other, pupil)}/call`, {});
    await phone.page.bringToFront();
    await phone.reads("This ends your other call.", ".ringing");
    await inspect(phone, "ringing-again");
    const second = await enterCall(phone, "Answer", ".ringing");
    await until("the first call to end for both", () => caller.page.isClosed() && callee.page.isClosed());

    await isInCall(second);
    await ok(shared.node, "PUT", `/accounts/${pupil}/password`, {
      token: backendToken(),
      body: { newPassword: "another password" },
    });
    await second.reads("You were taken out of the call.", "dialog");
    await assertAccessible(second.page);
    assert.equal(new URL(second.page.url()).search, "");

    await second.page.goto(`${address}#token=${token}`);
    await second.reads("The call is over", "dialog");
  },
);

extended("a draft keeps its reply, and a translated page names limits and refusals", shared, async ({ later }) => {
  const { teacher, pupil, chat } = await accounts();
  await say(pupil, chat, "Is there homework?");
  const desk = await visit(teacher, later, DESKTOP, `/#messages/${chat}`);
  await desk.messageMenu(1, "Reply");
  await desk.page.keyboard.type("Page 12");
  await desk.page.reload();
  await desk.reads("Is there homework?", ".compose .aside");
  assert.doesNotMatch(await desk.page.evaluate(() => localStorage.getItem("stoa.messages.drafts")), /homework/);
  await desk.page.focus(".compose textarea");
  await desk.key("Enter");
  const sent = await until(
    "the reply",
    async () => (await as(pupil, "GET", `/conversations/${chat}/messages`)).messages[1],
  );
  assert.deepEqual([sent.content.text.text, sent.options.replyTo], ["Page 12", "1"]);

  await as(teacher, "POST", "/groups", { id: teacher, name: "Class" });
  await desk.page.goto(`${shared.node.http}/?lang=zh#messages/g:${teacher}`);
  await desk.press("成员", ".thread-head");
  await desk.press("设置", ".members");
  const name = await desk.page.waitForSelector(".invite [name=name]");
  await name.type("棋".repeat(60));
  const [length, objection] = await name.evaluate((field) => [field.value.length, field.validationMessage]);
  assert.equal(length, 65);
  assert.match(objection, /最多 128 字节/);

  await name.evaluate((field) => field.setCustomValidity(""));
  await desk.key("Enter");
  await desk.reads("输入的内容为空或过长。");
});

extended("a conversation is marked as unread and archived, on all devices", shared, async ({ later }) => {
  const { teacher, pupil, chat } = await accounts();
  await say(teacher, chat, "See you tomorrow.");
  const desk = await visit(teacher, later, DESKTOP, `/#messages/${chat}`);
  const phone = await visit(teacher, later, PHONE);
  await desk.chatMenu("Mark as unread");
  await phone.page.waitForSelector("[aria-label='Marked as unread']");
  await inspect(phone, "list");
  await phone.openChat(pupil);
  await desk.page.waitForSelector("[aria-label='Marked as unread']", { hidden: true });

  await phone.chatMenu("Archive");
  await desk.reads("Archived (1)");
  assert.equal(await desk.page.$(".talk"), null);
  await desk.press("Archived");
  await desk.openChat(pupil);
  await desk.chatMenu("Unarchive");
  await phone.reads("See you tomorrow.", "ul[aria-label=Conversations]");
  await desk.press("People", ".tabs");
  await desk.reads("Join a group");
  await inspect(desk, "people");
});

extended(
  "the account's page sets picture, privacy and password, logs a device out, and deletes the account",
  shared,
  async ({ later }) => {
    const { teacher, pupil } = await accounts();
    await as(teacher, "PATCH", "/profile", { name: "Head Teacher" });
    const found = async () =>
      (await ok(shared.node, "GET", "/people?words=head", { token: chatToken({ sub: pupil }) })).people;
    const devices = async () => (await as(teacher, "GET", "/devices")).devices.length;
    const phone = await visit(teacher, later, PHONE);
    await phone.press("Me", ".tabs");
    await until("the name in its field", () =>
      phone.page.$eval("input[name=name]", (field) => field.value === "Head Teacher"),
    );

    await (await phone.page.$(".own-picture input")).uploadFile(join(ROOT, "docs/images/call.png"));
    await until("the picture", () => phone.page.$eval(".own-picture img", (image) => image.naturalWidth > 0));
    assert.match((await found())[0].avatar, /^\/v1\/files\//);
    await (await phone.page.waitForSelector("select[name=findable]")).select("no");
    await until("strangers not to find the teacher", async () => (await found()) === undefined);
    await inspect(phone, "account");

    await logIn(shared.node, teacher, "tablet");
    await phone.press("Sign out tablet");
    await until("the tablet to be logged out", async () => (await devices()) === 1);
    await phone.type("Current password", `password of ${teacher}`, false);
    await phone.type("New password", "another password");
    await phone.reads("Password changed");
    await ok(shared.node, "POST", "/sessions", {
      body: { user: teacher, password: "another password", device: "tablet" },
    });
    await phone.reads("tablet", "ul[aria-label=Devices]");
    await inspect(phone, "security");

    await phone.press("Delete account");
    await phone.type("Type", teacher);
    await phone.reads("Sign up");
    await assert.rejects(ok(shared.node, "GET", "/account", { token: chatToken({ sub: teacher }) }), /AccountNotFound/);
    await inspect(phone, "login");
  },
);

extended("a user downloads their data, and erases the account with its messages", shared, async ({ later }) => {
  const { teacher, pupil, chat } = await accounts();
  await say(teacher, chat, "last words");
  const phone = await visit(teacher, later, PHONE);
  await phone.press("Me", ".tabs");
  await phone.press("Get a copy");
  const link = await phone.page.waitForSelector(".account-section a[download]");
  assert.match(await (await fetch(await link.evaluate(({ href }) => href))).text(), /^PK.*last words/s);
  await link.scrollIntoView();
  await inspect(phone, "export");

  await phone.press("Delete account");
  await phone.tap("dialog input[name=erase]");
  await inspect(phone, "erasure");
  await phone.type("Type", teacher);
  await phone.reads("Sign up");
  const history = async () => JSON.stringify(await as(pupil, "GET", `/conversations/${chat}/messages`));
  await until("the message to be erased", async () => !(await history()).includes("last words"));
});

extended("the page speaks Arabic from right to left, and German in the dark", shared, async ({ later }) => {
  const { teacher, pupil, chat } = await accounts();
  await say(pupil, chat, "صباح الخير");
  for (const words of ["Good morning!", "The lesson begins at nine."]) await say(teacher, chat, words);
  const desk = await visit(pupil, later);

  await desk.page.goto(`${shared.node.http}/?lang=ar#messages/${chat}`);
  await desk.reads("رسالتان غير مقروءتين", ".unread-line");
  assert.ok(await desk.page.$eval(".desk-side", (side) => side.getBoundingClientRect().left > innerWidth / 2));
  await inspect(desk, "arabic");

  await desk.page.emulateMediaFeatures([{ name: "prefers-color-scheme", value: "dark" }]);
  await desk.page.goto(`${shared.node.http}/?lang=de#messages/${chat}`);
  await desk.hears("Heute");
  await desk.press("Ich", ".tabs");
  await desk.reads("Privatsphäre");
  await inspect(desk, "german");
});
