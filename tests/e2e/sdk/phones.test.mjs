// What the clients for Expo and for mini programs do beyond the conformance scenarios, on stand-ins of their phones.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after } from "node:test";

import { bundleWechat } from "../../../web/im/bundles.mjs";
import { bundleExpo } from "../../conformance/adapters/typescript/bundle.mjs";
import { Chatter, chatToken, enroll, ok, privately, signUp, words } from "../../harness/chat.mjs";
import { download, sha256 } from "../../harness/files.mjs";
import { codeBlocks, forNode } from "../../harness/guide.mjs";
import { ROOT } from "../../harness/node.mjs";
import { scratch } from "../../harness/package.mjs";
import { runModule } from "../../harness/phones/engine.mjs";
import { ExpoPhone } from "../../harness/phones/expo.mjs";
import { WechatPhone } from "../../harness/phones/wechat.mjs";
import { PushServices } from "../../harness/push/services.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const LARGE_BYTES = 200_000_000;
const FURTHER_BYTES_MAX = 30_000_000;
const PHONES = { expo: ExpoPhone, wechat: WechatPhone };

const shared = stage({
  node: async (all) => {
    all.pushes = await PushServices.start();
    all.bundles = { expo: await bundleExpo(), wechat: await bundleWechat("cjs") };
    const env = { STOA_PUSH__DELAY_MS: "0", STOA_FILES__LIMITS__FILE_BYTES_MAX: `${LARGE_BYTES}` };
    return { dev: true, env: { ...all.pushes.env, ...env } };
  },
});
after(() => shared.pushes?.stop());

let pairs = 0;

/** Two new users: one with an app on `phone`, and a peer. */
async function meet(platform, phone, later, options = {}) {
  pairs += 1;
  const user = `ada${pairs}`;
  await signUp(shared.node, user);
  await enroll(shared.node, [`bob${pairs}`]);
  const bob = later(await Chatter.connect(shared.node, `bob${pairs}`));

  const url = shared.node.http;
  const app = phone.load(shared.bundles[platform]);
  await app.logIn({ url, user, password: `password of ${user}` });
  const client = later(await app.openChat({ url, user, ...options }));
  await until("the app to catch up", () => client.synced);
  return { app, client, bob, url, user, id: privately(user, bob.user) };
}

/** The contents of all files below a folder, as one text. */
async function everythingIn(folder) {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  return (await Promise.all(paths.map((path) => readFile(path, "latin1")))).join("\n");
}

const textsOf = (client, id) => [...client.conversation(id).timeline()].map(words);

for (const [system, service, declare] of [
  ["ios", "apns", scenario],
  ["android", "fcm", extended],
]) {
  declare(
    `${system}: in the background a message is pushed, and on return it is there once`,
    shared,
    async ({ later }) => {
      const pushes = shared.pushes[service];
      const phone = new ExpoPhone(scratch(), system);
      const { app, client, bob, user, id } = await meet("expo", phone, later);
      phone.allowsNotifications = false;
      assert.equal(await app.registerForPush(client), false);
      phone.allowsNotifications = true;
      assert.equal(await app.registerForPush(client), true);

      const { token } = pushes.target();
      phone.changePushToken(token);
      await until("the new token", async () => (await client.pushTargets.list())[0].address.endsWith(token.slice(-4)));

      const heard = [];
      client.on("message", (_, message) => heard.push(words(message)));
      await client.channel(id).watch();
      phone.announce("suspend");
      await bob.send(user, "are you there?");
      const push = await pushes.next(token);
      assert.equal(push.data.text, "are you there?");
      assert.deepEqual(heard, []);

      // The tap starts the app, so it comes before the listener.
      const opened = [];
      phone.tap(push.payload);
      for (const _ of ["first", "second"]) app.onNotificationOpened(({ conversation }) => opened.push(conversation))();
      assert.deepEqual(opened, [id]);

      phone.announce("resume");
      await bob.send(user, "good");
      await until("both messages", () => heard.length >= 2 && textsOf(client, id).length >= 2);
      assert.deepEqual(heard, ["are you there?", "good"]);
      assert.deepEqual(textsOf(client, id), heard);

      phone.present({ data: { offer: "the app's own" } });
      const own = [...phone.presented];
      phone.present(push.payload);
      phone.tap(push.payload);
      await client.erase();
      assert.deepEqual(phone.presented, own);
      app.onNotificationOpened(() => assert.fail("the next user gets the tap"))();
    },
  );
}

for (const [platform, Phone] of Object.entries(PHONES)) {
  scenario(`${platform}: files go by their paths, and a logout leaves nothing behind`, shared, async ({ later }) => {
    const folder = scratch();
    const phone = new Phone(folder);
    const { app, client, bob, url, user, id } = await meet(platform, phone, later);
    const source = join(scratch(), "source");
    await writeFile(source, "a secret plan");
    const picked = await phone.pick(source);
    const queueFile = async (file, name) =>
      client.channel(id).queueMessage({ files: [{ blob: file.path ? await client.openFile(file) : file, name }] });

    await queueFile({ path: picked }, "计划.txt");
    const [{ content }] = await bob.has(id, 1);
    assert.equal(content.file.file.name, "计划.txt");
    assert.equal((await client.files.lookUp([content.file.file.id])).length, 1);
    assert.deepEqual([...(await client.directory.find("nobody & 无人")).people], []);
    await assert.rejects(queueFile({ path: `${picked}-gone` }, "gone.txt"));
    await assert.rejects(queueFile(new Blob(["x"]), "blob.txt"), /given as \{ path \}/);
    await assert.rejects(app.openChat({ url: "chat.example", user }), /url must begin with/);
    await assert.rejects(app.openChat({ url, user: bob.user }), /is not logged in here/);

    assert.equal(await readFile(phone.realPath(await client.saveFile(content.file.file)), "utf8"), "a secret plan");

    // These two stay unsent.
    phone.announce("suspend");
    await queueFile({ path: picked }, "again.txt");
    await client.channel(id).queueMessage({ text: "a secret word" });
    await writeFile(phone.realPath(picked), "");
    assert.equal(client.storeFailure, undefined);
    for (const secret of ["a secret plan", "a secret word", "refreshToken"])
      assert.ok((await everythingIn(folder)).includes(secret));

    await client.erase();
    // A picker that returns after the logout.
    await writeFile(phone.realPath(picked), "a secret photo");
    await assert.rejects(queueFile({ path: picked }, "late.txt"), /logged out/);
    await writeFile(phone.realPath(picked), "");
    assert.doesNotMatch(await everythingIn(folder), /a secret|refreshToken/);
    assert.equal(await app.loggedInUser(url), undefined);
  });
}

scenario("wechat: a launch removes the downloads of all accounts, once", shared, async ({ later }) => {
  const phone = new WechatPhone(scratch());
  const [others, own] = ["stoa-a1-downloads", "own-downloads"].map((name) => phone.realPath(`wxfile://usr/${name}`));
  for (const folder of [others, own]) {
    await mkdir(folder);
    await writeFile(join(folder, "old"), "");
  }
  const { app, url, user } = await meet("wechat", phone, later);
  await writeFile(join(others, "new"), "");
  later(await app.openChat({ url, user }));
  assert.deepEqual([await readdir(others), await readdir(own)], [["new"], ["old"]]);
});

scenario("an id may name its users in either order, but must name the sender", shared, async ({ later }) => {
  const { client, bob, user, id } = await meet("wechat", new WechatPhone(scratch()), later);
  const ofOthers = `c:${bob.user}:zoe`;
  await assert.rejects(client.channel(ofOthers).sendMessage({ text: "astray" }));
  assert.ok(client.conversation(ofOthers).outgoing[0].failure);

  const unsorted = `c:${bob.user}:${user}`;
  await client.channel(unsorted).watch();
  await client.channel(unsorted).sendMessage({ text: "hello" });
  await bob.send(user, "answer");
  await until("both messages", () => textsOf(client, unsorted).length === 2);
  assert.deepEqual(textsOf(client, id), ["hello", "answer"]);
  await client.channel(unsorted).markRead();
  assert.equal(client.unread(), 0);
});

scenario("a draft is kept in the background, and shared once its chat begins", shared, async ({ later }) => {
  const { app, client, bob, url, user, id } = await meet("wechat", new WechatPhone(scratch()), later);
  const emptied = privately(user, "zoe");
  client.settings.draft(emptied, "never mind");
  await client.suspend();
  client.settings.draft(emptied, "");
  client.settings.draft(id, "late");

  const next = later(await app.openChat({ url, user }));
  await until("the app to catch up", () => next.synced);
  assert.deepEqual([next.conversation(id).draft, next.conversation(emptied).draft], ["late", ""]);
  assert.deepEqual([...next.list(), ...next.changes.list()], []);

  await bob.send(user, "hello");
  await until("the server to have it", async () => (await next.request("conversationGet", { conversation: id })).draft);
});

extended("wechat: the page of the manual shows and sends", shared, async ({ later }) => {
  await ok(shared.node, "POST", "/accounts", { body: { user: "ada", password: "correct horse" } });
  await enroll(shared.node, ["bob"]);
  const bob = later(await Chatter.connect(shared.node, "bob"));
  const modules = { "@stoa/im/wechat": new WechatPhone(scratch()).load(shared.bundles.wechat) };
  const app = {};
  const page = {
    setData(data) {
      Object.assign(this, data);
    },
  };
  const globals = { App: (all) => Object.assign(app, all), Page: (all) => Object.assign(page, all), getApp: () => app };
  const [appCode, pageCode] = codeBlocks("docs/chat/sdk-wechat.md", "js");
  for (const code of [forNode(appCode, shared.node), pageCode]) runModule(code, { globals, prelude: "", modules });
  app.onLaunch();
  later(await app.client);

  // A second page covers the first, and is closed again.
  const second = { ...page };
  await page.onShow();
  await second.onShow();
  second.onUnload();
  await page.onShow();
  await bob.send("ada", "你好");
  await page.send({ detail: { value: "hello" } });
  await until("both lines", () => page.lines?.length === 2);
  assert.deepEqual([...page.lines], ["你好", "hello"]);
});

extended("expo: a recalled text is in no file of the database", shared, async ({ later }) => {
  const folder = scratch();
  const { client, bob, user, id } = await meet("expo", new ExpoPhone(folder), later);
  const { seq } = await bob.send(user, `swordfish ${"and more ".repeat(900)}swordfish`);
  await client.channel(id).watch();
  await until("the text to be stored", async () => (await everythingIn(folder)).includes("swordfish"));

  await bob.ask({ withdraw: { conversation: id, seq } });
  await until("the recall", () => client.conversation(id).timeline()[0].gone);
  await client.close();
  assert.doesNotMatch(await everythingIn(folder), /swordfish/);
});

extended("wechat: with its storage full, the client shows all and keeps what is unsent", shared, async ({ later }) => {
  const phone = new WechatPhone(scratch());
  const { app, client, bob, url, user, id } = await meet("wechat", phone, later);
  // The mini program's own values leave about 80 kB.
  for (let index = 0; index < 10; index += 1) phone.wx.setStorageSync(`own ${index}`, "x".repeat(1_040_000));

  await client.channel(id).watch();
  const said = Array.from({ length: 15 }, (_, index) => `${index} ${"长".repeat(3_000)}`);
  for (const one of said) await bob.send(user, one);
  await until("all messages", () => textsOf(client, id).length === said.length);
  phone.announce("suspend");
  await client.channel(id).queueMessage({ text: "written in a tunnel" });
  assert.equal(client.storeFailure, undefined);

  const next = later(await app.openChat({ url, user }));
  assert.equal(client.state.kind, "ended", "the earlier client of the account is closed");
  await next.channel(id).watch();
  await until("the unsent message to go out", () => textsOf(next, id).length > said.length);
  assert.deepEqual(textsOf(next, id), [...said, "written in a tunnel"]);
  assert.equal(next.storeFailure, undefined);
});

extended("expo: a file of 200 MB uploads in little memory, and goes on after a kill", shared, async ({ later }) => {
  await enroll(shared.node, ["sender", "receiver"]);
  const receiver = later(await Chatter.connect(shared.node, "receiver"));
  const folder = scratch();
  const bytes = randomBytes(LARGE_BYTES);
  const fields = { bundle: join(folder, "expo.cjs"), folder, url: shared.node.http, user: "sender" };
  await writeFile(fields.bundle, shared.bundles.expo);
  await writeFile(join(folder, "large.bin"), bytes);

  function run(path) {
    const all = { ...fields, token: chatToken({ sub: "sender" }), conversation: "c:receiver:sender", path };
    const program = join(ROOT, "tests/harness/phones/upload.mjs");
    const stdio = ["ignore", "pipe", "inherit"];
    const child = spawn(process.execPath, ["--expose-gc", program, JSON.stringify(all)], { stdio });
    const reports = [];
    createInterface({ input: child.stdout }).on("line", (line) => reports.push(JSON.parse(line)));
    const ended = once(child, "close");
    return later({ reports, close: () => Promise.all([child.kill("SIGKILL"), ended]) });
  }

  const first = run(join(folder, "large.bin"));
  await until("a quarter to be sent", () => first.reports.at(-1)?.sentBytes >= LARGE_BYTES / 4);
  await first.close();
  const reached = first.reports.at(-1).sentBytes;
  assert.ok(reached < LARGE_BYTES, "the kill came too late");

  const second = run();
  const [{ content }] = await receiver.has("c:receiver:sender", 1);
  assert.ok(second.reports.find(({ sentBytes }) => sentBytes > 0).sentBytes >= reached, "it began again");
  const most = Math.max(...[...first.reports, ...second.reports].map(({ furtherBytes }) => furtherBytes));
  console.log(`at most ${most} further bytes were in use`);
  assert.ok(most < FURTHER_BYTES_MAX);
  assert.equal(sha256((await download(shared.node, content.file.file.url)).bytes), sha256(bytes));
});
