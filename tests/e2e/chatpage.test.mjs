// The messages page in real browsers: two windows, a node that dies, a phone.

import { strict as assert } from "node:assert";
import { join } from "node:path";

import { backendToken, chatToken, ok, privately, text } from "../harness/chat.mjs";
import { Person } from "../harness/messages-page.mjs";
import { ROOT, StoaNode } from "../harness/node.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { callPath, joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const shared = stage({ node: { config: "chat.sign_up = true\ntimeouts.offline_s = 2" }, chromium: true });
const PICTURE = join(ROOT, "docs/images/call.png");
const PHONE = { width: 360, height: 740 };

let people = 0;
/** A user name of this run's own. */
const newName = (name) => `${name}-${(people += 1)}`;

async function signUp(name, later, size) {
  const person = await Person.at(shared, "/#messages", name, later, size);
  return person.enter("Sign up");
}

/** Two users who have become friends; the second one has the chat open. */
async function friends(later, size) {
  const ana = await signUp(newName("ana"), later, size);
  const ben = await signUp(newName("ben"), later, size);
  await ana.press("People", ".tabs");
  await ana.type("User name", ben.name, false);
  await ana.press("Add friend");
  await ana.reads("was asked");
  await ben.press("People", ".tabs");
  await ben.reads(ana.name, ".people-pane");
  await ben.press("Accept");
  await ana.reads(ben.name, "ul[aria-label=Friends]");
  await ben.press("Chat", "ul[aria-label=Friends]");
  await ben.page.waitForSelector(".thread");
  return { ana, ben };
}

scenario("two users become friends and write to each other, and the unread count comes and goes", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("good morning");
  await ana.press("Chats", ".tabs");
  await until("the unread count", async () => (await ana.unread()) === "1");
  assert.match(await ana.page.title(), /^\(1\)/);
  await until("two ticks", () => ben.page.$("[data-tick=delivered]"));
  await ana.openChat(ben.name);
  await ana.hears("good morning");
  await until("the count to go", async () => (await ana.unread()) === "");
  await until("read ticks", () => ben.page.$("[data-tick=read]"));
  await ana.type("Message", "writing", false);
  await ben.reads("writing…", ".thread-head");
  await ana.page.keyboard.press("Enter");
  await ben.hears("writing");
  await ben.reads("online", ".thread-head");
  for (const person of [ana, ben]) person.assertSound();
});

extended("where sign-up is closed, the login form does not speak of it", shared, async ({ later }) => {
  const node = await StoaNode.start({ config: "chat.sign_up = false" });
  later({ close: () => node.stop() });
  const ana = await Person.at({ node, chromium: shared.chromium }, "/#messages", "ana", later);
  await ana.reads("Sign in");
  assert.doesNotMatch(await ana.text(".enter-form"), /[Ss]ign(ing)? up/);
});

extended("a pasted text that is too long stays whole in its field, and its writer is told", shared, async ({ later, room }) => {
  const { ben } = await friends(later);
  const caller = await Person.at(shared, await callPath(room, "Cleo", "&join=1&camera=0&mic=0"), "Cleo", later);
  await caller.press("Chat");

  for (const [person, charsMax, log] of [[ben, 4_000, ".said-log"], [caller, 2_000, ".chat-log"]]) {
    await person.type("Message", "x", false);
    await person.page.keyboard.sendCharacter("end!".padStart(charsMax, "x"));
    await person.reads("too long");
    await person.page.keyboard.press("Enter");
    assert.equal(await person.page.$eval(".chat-form textarea", (field) => field.value.length), charsMax + 1);

    await person.page.keyboard.press("Backspace");
    assert.doesNotMatch(await person.text(), /too long/);
    await person.page.keyboard.press("Enter");
    await person.reads("xend", log);
  }
});

extended("a reload keeps the log-in, the conversation and its place", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  for (let n = 1; n <= 70; n += 1) await ben.say(`line ${n}`);
  await ana.reads("70", ".tabs");
  await ana.openChat(ben.name);
  await ana.hears("70 unread messages");
  await ana.press("Go to the latest message");
  await until("all lines to be read", () => ben.page.$("[data-seq='70'] [data-tick=read]"));
  await ana.page.reload({ waitUntil: "load" });
  await ana.hears("line 70");
  assert.equal(await ana.times("line 1"), 0, "more than a page came at once");
  await until("older lines", async () => {
    await ana.page.$eval(".said-log", (log) => (log.scrollTop = 0));
    return (await ana.times("line 1")) === 1;
  });
  await ana.say("still here");
  await ben.hears("still here");
});

extended("users choose a name, friends give each other names of their own, and how one is can be said", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ana.press("Me", ".tabs");
  await ana.type("Your name", "Ana of the Hills", false);
  await ana.page.select(".people-pane:not([hidden]) select", "STATUS_BUSY");
  await ana.type("Status message", "walking", false);
  await ana.press("Save");
  await ana.reads("Saved.");
  await ana.reads("Ana of the Hills", ".desk-head");
  await ben.reads("busy · walking", ".thread-head");
  await ben.page.reload({ waitUntil: "load" });
  await ben.reads("Ana of the Hills", ".thread-head");
  await ben.press("About", ".thread-head");
  await ben.type("Your name for this friend", "Annie");
  await ben.reads("Annie", ".thread-head h2");
  await ana.page.select(".people-pane:not([hidden]) select", "STATUS_INVISIBLE");
  await ana.press("Save");
  await ben.reads("offline", ".thread-head");
  await ana.page.reload({ waitUntil: "load" });
  await ana.press("Me", ".tabs");
  await ana.reads("Status message");
  assert.equal(await ana.page.$eval(".people-pane:not([hidden]) select", (field) => field.value), "STATUS_INVISIBLE", "a reload keeps it");
  for (const person of [ana, ben]) person.assertSound();
});

extended("whom somebody blocks cannot write, can again when that ends, and friends can part", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("hello");
  await ana.openChat(ben.name);
  await ana.hears("hello");
  await ana.press("About", ".thread-head");
  await ana.press("Block", ".members");
  await ana.reads("blocked", ".members");
  await ben.say("do you hear me?");
  await ben.hears("blocked");
  await ana.press("People", ".tabs");
  await ana.reads(ben.name, "ul[aria-label=Blocked]");
  await ana.press("Unblock", "ul[aria-label=Blocked]");
  await until("the block to go", async () => (await ana.text("ul[aria-label=Blocked]")) === "");
  await ben.press("Send again");
  await ana.hears("do you hear me?");
  assert.equal(await ana.times("do you hear me?"), 1);
  await ana.pressSurely("Remove friend", ".members");
  await ana.reads("not a friend", ".members");
  await ben.press("People", ".tabs");
  await until("ana to leave the friends of ben", async () => !(await ben.text("ul[aria-label=Friends]")).includes(ana.name));
  for (const person of [ana, ben]) person.assertSound();
});

extended("what was begun is kept, what is pinned stands first, and what is muted makes no number", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("first words");
  await ana.openChat(ben.name);
  await ana.hears("first words");
  await ana.type("Message", "half a thought", false);
  await ana.makeGroup("Newer");
  await ana.press("Chats", ".tabs");
  await ana.reads("Draft: half a thought", "ul[aria-label=Conversations]");
  await until("the draft to be stored", async () => {
    await ana.page.reload({ waitUntil: "load" });
    await ana.openChat(ben.name);
    return (await ana.page.$eval(".compose textarea", (field) => field.value)) === "half a thought";
  });
  await ana.chatMenu("Pin");
  await until("the pinned one to stand first", async () => (await ana.text(".talk .talk-name")) === ben.name);
  await ana.chatMenu("Mute");
  await ana.press("Actions for this chat");
  await ana.reads("Unmute", ".messages-menu");
  await ana.key("Escape");
  await ana.openChat("Newer");
  await ben.say("are you there?");
  await until("the unread count", async () => (await ana.unread()) === "1");
  assert.doesNotMatch(await ana.page.title(), /^\(/);
  ana.assertSound();
});

extended("a message is answered, changed, withdrawn and reacted to", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("a first try");
  await ana.openChat(ben.name);
  await ana.hears("a first try");
  await ana.tap(".said .said-more");
  await ana.press("React with", ".messages-menu");
  await ben.reads("👍", ".said-log");
  await ben.tap(".said.own .said-more");
  await ben.press("Edit", ".messages-menu");
  await ben.page.keyboard.down("Control");
  await ben.page.keyboard.press("a");
  await ben.page.keyboard.up("Control");
  await ben.say("a better try");
  await ana.hears("a better try");
  await ana.hears("edited");
  await ana.tap(".said .said-more");
  await ana.press("Reply", ".messages-menu");
  await ana.say("much better");
  await ben.reads(`${ben.name}: a better try`, ".quote");
  await ben.tap(".said.own .said-more");
  ben.page.once("dialog", (question) => question.accept());
  await ben.press("Delete…", ".messages-menu");
  await ben.press("Delete for everyone", ".messages-menu");
  await ana.hears("Message deleted");
});

extended("friends make a group and write in it", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ana.makeGroup("Walkers");
  await ben.openChat("Walkers");
  await ben.reads("Walkers", ".thread-head");
  await ana.say("where to?");
  await ben.hears("where to?");
  await ben.say("the hills");
  await ana.hears("the hills");
  await ana.press("Members", ".thread-head");
  await ana.reads(ben.name, "ul[aria-label=Members]");

  await ben.press("Members", ".thread-head");
  await ben.reads(ana.name, "ul[aria-label=Members]");
  assert.doesNotMatch(await ben.text(".members"), /Settings/, "a member cannot rename a new group");
  await ana.press("Settings", ".members");
  await ana.tap("dialog input[name=membersEdit]");
  await ben.press("Settings", ".members");
  await ben.type("Name of the group", " united");
  await ana.reads("united", ".thread-head");
});

extended("a message is pinned, sent on and taken away for oneself, and its writer sees who has read it", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ana.makeGroup("Readers");
  await ana.say("chapter one");
  await ana.page.waitForSelector("[data-tick=sent], [data-tick=delivered]");
  await ana.tap(".said.own .said-more");
  await ana.reads("Nobody has read it yet", ".readers");
  await ben.openChat("Readers");
  await ben.hears("chapter one");
  await ana.reads(`Read by ${ben.name}`, ".readers");
  await ana.press("Pin", ".messages-menu");
  await ben.reads(`${ana.name}: chapter one`, ".pinned");
  await ben.tap(".said:not(.own) .said-more");
  await ben.press("Forward", ".messages-menu");
  await ben.press(ana.name, ".forward");
  await ben.reads(ana.name, ".thread-head");
  await ben.hears("chapter one");
  await ben.openChat("Readers");
  await ben.tap(".said:not(.own) .said-more");
  await ben.press("Delete for me", ".messages-menu");
  await until("it to be gone for ben", async () => !(await ben.text(".said-log")).includes("chapter one"));
  await ana.hears("chapter one");
  await ana.tap(".said.own .said-more");
  await ana.press("Unpin", ".messages-menu");
  await until("nothing to be pinned", () => ana.page.$eval(".pinned", (pinned) => !pinned.checkVisibility()));
  await ana.press("Members", ".thread-head");
  await ana.press("Settings", ".members");
  await ana.type("Notice for everybody", "Bring your own book");
  await ben.press("Members", ".thread-head");
  await ben.reads("Bring your own book", ".group-notice");
  for (const person of [ana, ben]) person.assertSound();
});

extended("a group that users ask to come in is led by its owner: let in, meant, silenced, made admin, removed, dismissed", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  const cleo = await signUp(newName("cleo"), later);
  await ana.makeGroup("Climbers", "GROUP_KIND_PUBLIC");
  await ana.press("Members", ".thread-head");
  await ana.reads("Group ID:", ".members");
  const id = /Group ID: (\S+)/.exec(await ana.text(".members"))[1];
  await cleo.press("People", ".tabs");
  await cleo.type("Group ID", id);
  await cleo.reads("You are not in this group", ".join-group");
  await cleo.press("Join", ".join-group");
  await cleo.reads("wait for an answer");
  await ana.press("Chats", ".tabs");
  await ana.press("Requests to join Climbers", ".waiting-rows");
  await ana.reads(cleo.name, "dialog");
  await ana.key("Escape");
  await ana.press("Accept", "ul[aria-label='Requests to join']");
  await until("the row of requests to go", async () => (await ana.text(".waiting-rows")) === "");
  await ana.reads(cleo.name, "ul[aria-label=Members]");
  await cleo.page.waitForSelector(".compose", { visible: true });
  await ben.press("Chats", ".tabs");
  await ben.reads("Climbers", "ul[aria-label=Conversations]");
  await ana.type("Message", `who climbs, @${ben.name.slice(0, 5)}`, false);
  await ana.reads(ben.name, ".matches");
  await ana.key("Tab");
  await ana.key("Enter");
  await ben.reads("@", ".talk .marks");
  await ben.openChat("Climbers");
  await ben.hears("who climbs");
  await ben.page.waitForSelector(".said.meant");
  await cleo.hears("who climbs");
  assert.equal(await cleo.page.$(".said.meant"), null, "nobody else is meant");
  await ana.press("Settings", ".members");
  await ana.press("Mute all", "dialog");
  await ana.reads("Unmute all", "dialog");
  await ana.key("Escape");
  await cleo.reads("Only admins can write now", ".join-group");
  await cleo.page.waitForSelector(".compose", { hidden: true });
  await ana.press(`Manage ${ben.name}`, ".members");
  await ana.press("Make admin", ".members");
  await ana.reads("admin", "ul[aria-label=Members]");
  await ben.page.waitForSelector(".compose", { visible: true });
  await ana.press(`Manage ${cleo.name}`, ".members");
  await ana.pressSurely("Remove", `.members li:has([aria-label="Manage ${cleo.name}"])`);
  await until("cleo to leave the list", async () => !(await ana.text("ul[aria-label=Members]")).includes(cleo.name));
  await ana.press("Settings", ".members");
  await ana.pressSurely("Delete group", "dialog");
  await until("the group to leave the list of ben", async () => !(await ben.text("ul[aria-label=Conversations]")).includes("Climbers"));
  for (const person of [ana, ben, cleo]) person.assertSound();
});

extended("an image is uploaded, addresses and a place are links, and nothing is fetched from elsewhere", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  const asked = [];
  ana.page.on("request", (request) => asked.push(request.url()));
  await ben.press("Attach");
  const field = await ben.page.waitForSelector(".attach input[type=file]");
  await field.uploadFile(PICTURE);
  await ben.reads("call.png", ".tray");
  await ben.press("Send", ".chat-form");
  await ana.openChat(ben.name);
  await until("the picture to be shown", () => ana.page.evaluate(() => document.querySelector(".picture img")?.naturalWidth > 90));
  for (const words of ["https://elsewhere.example/map.pdf", "https://elsewhere.example/hut.png", "47.2692, 11.4041"]) {
    await ben.press("Attach");
    await ben.type("Address or place", words);
  }
  await ana.hears("map.pdf");
  await ana.hears("hut.png");
  await ana.hears("47.26920, 11.40410");
  await ben.press("Attach");
  await ben.type("Address or place", "javascript:alert(1)");
  await ben.reads("neither an address");
  const links = await ana.page.$$eval(".card", (cards) => cards.map((card) => card.href));
  assert.deepEqual(links.map((href) => new URL(href).host), ["elsewhere.example", "elsewhere.example", "www.openstreetmap.org"]);
  assert.deepEqual(asked.filter((url) => /^https?:/.test(url) && !url.startsWith(shared.node.http)), []);
  ana.assertSound();
});

extended("messages are found by their words and shown in their place", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("the marmot lives up there");
  for (let n = 1; n <= 60; n += 1) await ben.say(`line ${n}`);
  await until("all lines to be stored", async () => (await ben.page.$$("[data-tick=sending]")).length === 0);
  await ana.press("Chats", ".tabs");
  await ana.type("Search messages", "Marmot");
  await ana.reads("the marmot lives", "ul[aria-label=Found]");
  await ana.press("", "ul[aria-label=Found]");
  await ana.page.waitForSelector(".said.found");
  await ana.reads("the marmot lives", ".said.found");
  await ana.type("Search messages", " of the moon");
  await ana.reads("Nothing found", ".search-pane");

  await ana.page.$eval(".search-form input", (field) => (field.value = ""));
  await ana.type("Search messages", ben.name.toUpperCase());
  await ana.reads(ben.name, "ul[aria-label=Found]");
  ana.assertSound();
});

extended("a quote leads to its message far back, and scrolling leads from there to the end", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("the first word");
  await ana.openChat(ben.name);
  await ana.hears("the first word");

  const token = chatToken({ sub: ben.name });
  const say = (words, options) => ok(shared.node, "POST", `/messages?as=${ben.name}`, { token: backendToken(), body: { user: ana.name, content: text(words), options } });
  for (let n = 1; n <= 150; n += 1) await say(`line ${n}`);
  await say("as I said", { replyTo: 1 });
  await until("ana to have read all", async () => (await ok(shared.node, "GET", `/conversations/${privately(ana.name, ben.name)}`, { token })).peerRead === "152");
  await ana.page.reload();
  await ana.hears("as I said");

  await ana.tap(".quote");
  await ana.reads("the first word", ".said.found");
  assert.equal(await ana.times("as I said"), 0);
  await until("the end to be reached", async () => {
    await ana.page.$eval(".said-log", (log) => log.scrollTo({ top: log.scrollHeight }));
    return (await ana.times("as I said")) === 1;
  });
  assert.equal((await ana.page.$$(".said")).length, 152);
  ana.assertSound();
});

extended("what is done without a connection shows in every tab, can be taken back there, and otherwise arrives", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("tpyo");
  await ana.openChat(ben.name);
  await ana.hears("tpyo");
  const otherTab = new Person(ben.name, await ben.page.browserContext().newPage());
  await otherTab.page.goto(ben.page.url());
  await otherTab.hears("tpyo");

  await shared.node.end("SIGKILL");
  await otherTab.reads("Connecting…", ".notice");
  await otherTab.tap(".said.own .said-more");
  await otherTab.press("React with", ".messages-menu");
  await otherTab.tap(".said.own .said-more");
  otherTab.page.once("dialog", (question) => question.accept());
  await otherTab.press("Delete…", ".messages-menu");
  await otherTab.press("Delete for everyone", ".messages-menu");
  await otherTab.hears("Message deleted");
  await otherTab.say("angry words");

  await ben.page.bringToFront();
  await ben.hears("angry words");
  await ben.press("Take back", ".said-log");
  await ben.press("Take the last one back", ".changes-bar");
  await ben.hears("tpyo");
  await ben.hears("👍");
  await ben.say("kind words");

  await shared.node.spawn();
  await ana.hears("👍");
  await ana.hears("kind words");
  assert.deepEqual([await ana.times("tpyo"), await ana.times("angry words")], [1, 0]);
  ben.assertSound();
});

extended("one's last message is changed with the keyboard alone", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("helo");
  await ana.openChat(ben.name);
  await ana.hears("helo");
  await until("it to be stored", () => ben.page.$("[data-tick=delivered], [data-tick=read]"));
  await ben.page.focus(".compose textarea");
  await ben.key("ArrowUp");
  await ben.reads("Change your message", ".compose .aside");
  await ben.type("Message", " there", false);
  await ben.key("Enter");
  await ana.hears("helo there");
  await ben.key("ArrowUp");
  await ben.reads("Change your message", ".compose .aside");
  await ben.key("Escape");
  await until("the field to be empty", () => ben.page.$eval(".compose textarea", (field) => field.value === ""));
  await ana.page.focus(".said .said-more");
  await ana.key("Enter");
  await ana.page.waitForSelector(".messages-menu");
});

extended("a participant whose first token has expired still writes in the call's live chat", shared, async ({ later, room }) => {
  const token = await joinToken(room, "ana", {}, { ttl: 15 });
  const expiresAt = Date.now() + 15_000;
  const ana = new Person("Ana", await shared.chromium.open(`${shared.node.http}/?room=${room}&name=Ana&join=1&camera=0&mic=0#token=${token}`));
  later({ page: ana.page, identity: "Ana", close: () => ana.page.close() });
  await ana.press("Chat");
  await until("the first token to have expired", () => Date.now() > expiresAt + 2_000);

  await ana.say("still here");
  const chat = () => ok(shared.node, "GET", `/rooms/${room}/live`, { token: backendToken() });
  await until("the line in the live chat", async () => JSON.stringify(await chat()).includes("still here"));
});

extended("who comes late into a call reads what was said before, and nothing stands there twice", shared, async ({ later, room }) => {
  const joins = async (name) => {
    const page = await shared.chromium.open(shared.node.http + (await callPath(room, name, "&join=1&camera=0&mic=0")));
    const person = new Person(name, page);
    later({ page, identity: name, close: () => page.close() });
    await person.press("Chat");
    await person.reads("who join later see the newest", ".chat");
    return person;
  };
  const ana = await joins("Ana");
  const ben = await joins("Ben");
  const lines = (person) => person.page.$$eval(".chat-text", (all) => all.map((one) => one.innerText));
  for (const words of ["good morning", "shall we begin?", "yes", "yes"]) {
    await ana.say(words);
    await until("ben to read it", async () => (await lines(ben)).at(-1) === words);
  }
  await ben.say("gladly");
  await until("ana to read it", async () => (await lines(ana)).includes("gladly"));
  const all = ["good morning", "shall we begin?", "yes", "yes", "gladly"];
  const late = new Person("Cleo", await shared.chromium.open(shared.node.http + (await callPath(room, "Cleo", "&join=1&camera=0&mic=0"))));
  later({ page: late.page, identity: "Cleo", close: () => late.page.close() });
  await late.press("Chat");
  await until("cleo to read all", async () => (await lines(late)).length === all.length);
  await late.reads("Ana", ".chat-log");
  await late.say("good to be here");
  for (const person of [ana, ben, late]) {
    await until("everybody to read the last", async () => (await lines(person)).at(-1) === "good to be here");
    assert.deepEqual(await lines(person), [...all, "good to be here"]);
    person.assertSound();
  }
});

scenario("the chat goes on after the node was killed", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("before");
  await ana.openChat(ben.name);
  await ana.hears("before");
  await shared.node.end("SIGKILL");
  await ben.reads("Connecting…", ".notice");
  await ben.say("while nobody listened");
  await shared.node.spawn();
  await ana.hears("while nobody listened");
  await ana.say("after");
  await ben.hears("after");
  for (const person of [ana, ben]) {
    for (const words of ["before", "while nobody listened", "after"]) assert.equal(await person.times(words), 1, words);
    person.assertSound();
  }
});

extended("windows of one person share their messages, and when one closes the others go on", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("which window?");
  await ana.openChat(ben.name);
  const another = async (name) => {
    const page = await ana.page.browserContext().newPage();
    const window = later(Object.assign(new Person(name, page), { close: () => page.close() }));
    await page.goto(ana.page.url(), { waitUntil: "load" });
    await window.hears("which window?");
    return window;
  };
  const [second, third] = [await another("ana's second window"), await another("ana's third window")];
  await ben.say("all of them?");
  for (const window of [ana, second, third]) await window.hears("all of them?");
  await second.say("yes");
  await ben.hears("yes");
  await ana.hears("yes");
  assert.equal(await ana.page.$eval(".notice", (notice) => notice.checkVisibility()), false);
  await ana.page.close();
  await ben.say("still?");
  for (const window of [second, third]) await window.hears("still?");
  await third.say("we go on");
  await ben.hears("we go on");
  await second.hears("we go on");
  assert.equal(await second.times("we go on"), 1);
});

extended("what is half written stays while an earlier message is changed, and comes back", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ben.say("helo");
  await ana.openChat(ben.name);
  await ana.hears("helo");
  await ben.type("Message", "half a thought", false);
  const field = () => ben.page.$eval(".compose textarea", (field) => field.value);
  for (const end of ["Escape", "Enter"]) {
    await ben.tap(".said.own .said-more");
    await ben.press("Edit", ".messages-menu");
    assert.equal(await field(), "helo");
    if (end === "Enter") await ben.type("Message", " there", false);
    await ben.key(end);
    await until("the half thought to be back", async () => (await field()) === "half a thought");
  }
  await ana.hears("helo there");
  await ana.reads("helo there", ".said-log");
  ben.assertSound();
});

extended("a friend who goes offline folds nothing and takes no focus", shared, async ({ later }) => {
  const { ana, ben } = await friends(later);
  await ana.press("People", ".tabs");
  await until("ben to be online", () => ana.page.$("ul[aria-label=Friends] [data-status=STATUS_ONLINE]"));
  await ana.press("More about", "ul[aria-label=Friends]");
  await (await ana.page.waitForSelector("ul[aria-label=Friends] .deeds button")).focus();
  await ben.page.close();
  await until("ben to be offline", () => ana.page.$("ul[aria-label=Friends] [data-status=STATUS_OFFLINE]"));
  await ana.reads("offline", "ul[aria-label=Friends]");
  assert.equal(await ana.page.evaluate(() => document.activeElement.innerText), "Remove");
  ana.assertSound();
});

extended("on a phone the arrow leaves a conversation for good, and Enter begins a line", shared, async ({ later }) => {
  const { ana, ben } = await friends(later, PHONE);
  await ben.say("hello");
  await ana.openChat(ben.name);
  await ana.hears("hello");
  await ana.press("All conversations");
  await until("the list", async () => (await ana.page.$(".thread")) === null);
  const session = await ana.page.createCDPSession();
  const { currentIndex, entries } = await session.send("Page.getNavigationHistory");
  assert.equal(new URL(entries[currentIndex].url).hash, "#messages");
  assert.ok(entries.slice(0, currentIndex).every(({ url }) => !url.includes("#messages/")), "Back opens no conversation");
  await ana.page.setViewport({ ...PHONE, isMobile: true, hasTouch: true });
  await ana.openChat(ben.name);
  await ana.type("Message", "one");
  await ana.type("Message", "two", false);
  assert.equal(await ana.page.$eval(".compose textarea", (field) => field.value), "one\ntwo");
});

scenario("a token that ended is renewed, and the end of the log-in brings the form back", shared, async ({ later }) => {
  const ana = await signUp(newName("ana"), later);
  const kept = () => ana.page.evaluate(() => JSON.parse(localStorage.getItem("stoa.login")));
  const first = await kept();
  await ana.page.evaluate((login) => localStorage.setItem("stoa.login", JSON.stringify({ ...login, accessExpiresAt: 0 })), first);
  await ana.page.reload({ waitUntil: "load" });
  await ana.reads("No conversations yet");
  const second = await kept();
  assert.notEqual(second.refreshToken, first.refreshToken);
  const headers = { authorization: `Bearer ${second.accessToken}` };
  const ended = await fetch(`${shared.node.http}/v1/sessions/current`, { method: "DELETE", headers });
  assert.equal(ended.status, 200);
  await ana.reads("Sign up");
  assert.equal(await kept(), null);
});

scenario("who may not come in is told why", shared, async ({ later }) => {
  const ana = await signUp(newName("ana"), later);
  await ana.signOut();
  await ana.press("Sign up");
  await ana.reads("At least 8 characters");
  await ana.page.$eval("input[name=username]", (field) => (field.value = ""));
  await ana.type("User name", `${ana.name} `, false);
  await ana.type("Password", "not the password", false);
  await ana.press("Sign in");
  await ana.reads("password is wrong");
  await ana.press("Sign up");
  await ana.reads("taken");
  await ana.page.$eval("input[name=username]", (field) => (field.value = field.value.toUpperCase()));
  await ana.press("Sign in");
  await ana.reads("Capital letters matter");

  await ana.page.$eval("input[type=password]", (field) => (field.value = ""));
  await ana.type("Password", `password of ${ana.name}`);
  await ana.reads("People");
});

extended("messages fit a phone", shared, async ({ later }) => {
  const { ana, ben } = await friends(later, PHONE);
  await ben.say(`a word of ${"m".repeat(200)} and an address: https://example.org/${"path/".repeat(30)}`);
  await ana.openChat(ben.name);
  await ana.hears("a word of");
  const fits = async (what) => {
    const wide = await ana.page.evaluate(() => document.documentElement.scrollWidth);
    assert.ok(wide <= PHONE.width, `${what} is ${wide} wide`);
  };
  await fits("the conversation");
  await ana.press("About", ".thread-head");
  await ana.press("Attach");
  await ana.reads("Remove friend");
  await ana.reads("Photo or video");
  await fits("what lies beside the conversation");
  await ana.press("All conversations");
  await until("the list", async () => (await ana.page.$(".thread")) === null);
  await fits("the list");
  await ana.press("People", ".tabs");
  await fits("the people");
  await ana.press("Me", ".tabs");
  await ana.reads("Add quiet hours");
  await fits("oneself");
  await ana.signOut();
  await ana.reads("Sign up");
  await fits("the form");
});
