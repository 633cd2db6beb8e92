// The cards of streams, their chats and their reminders, by the API.

import { strict as assert } from "node:assert";

import { Chatter, ok, rest, text, words } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { WebPushService } from "../../harness/push/web.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { hostToken, putDetails, readDetails, roomOf, rtmp, SIGNED_PLAY, signature } from "./kit/details.mjs";
import { push } from "./kit/stream.mjs";

const shared = stage({ node: { env: SIGNED_PLAY } });
const SMALL = { size: "160x90", fps: 10 };

const askPass = (node, stream, name) =>
  rest(node, "POST", `/streams/${stream}/pass?${signature(stream)}`, { body: { name } });

/** A viewer with a pass, connected but not joined. */
async function viewer(node, stream, name, later) {
  const { body: pass } = await askPass(node, stream, name);
  const chatter = later(await Chatter.connect(node, pass.identity, { token: pass.token, device: "watch" }));
  const { room } = pass;
  return {
    pass,
    chatter,
    /** The messages that people wrote before. */
    join: async () => ((await chatter.ask({ liveJoin: { room } })).state.messages ?? []).filter(words),
    say: (said) => chatter.ask({ liveSend: { room, content: text(said) } }),
    hears: (said) =>
      until(`${name} to hear ${said}`, () =>
        chatter.pushes.flatMap(({ live }) => live?.messages ?? []).find((one) => words(one) === said),
      ),
  };
}

scenario(
  "details are written by the stream's hosts, and read by those who may play it and by nobody else",
  shared,
  async ({ room: stream, later }) => {
    const { node } = shared;
    const path = `/streams/${stream}/details`;
    const details = { title: "Evening talk", description: "About tides", startsAt: "1900000000000" };
    const host = await hostToken(stream);
    const backEnd = await token({ roomRecord: true });

    for (const other of [
      await hostToken("other"),
      await token({ roomJoin: true, room: roomOf(stream) }, { identity: "guest" }),
    ]) {
      assert.equal((await rest(node, "PUT", path, { token: other, body: details })).status, 403);
    }
    for (const [body, cause] of [
      [{ title: "x".repeat(257) }, /title has 257 bytes/],
      [{ titel: "x" }, /titel/],
      [{ startsAt: "1900000000000000" }, /startsAt/],
    ]) {
      const refused = await rest(node, "PUT", path, { token: host, body });
      assert.equal(refused.status, 400);
      assert.match(refused.body.detail, cause);
    }
    assert.deepEqual(await putDetails(node, stream, details), details);
    assert.deepEqual((await ok(node, "GET", "/stream-details", { token: backEnd })).cards[stream], details);

    for (const query of ["", signature("other")])
      assert.equal((await rest(node, "GET", `${path}?${query}`)).status, 403);
    const { reminderToken, ...before } = await readDetails(node, stream);
    assert.deepEqual(before, { ...details, room: roomOf(stream) });
    assert.equal((await rest(node, "PUT", path, { token: reminderToken, body: details })).status, 403);

    const askStill = (query) => fetch(`${node.http}/live/${stream}/still.jpg?${query}`);
    assert.equal((await askStill(signature(stream))).status, 404);

    const encoder = later(push(rtmp(node, stream), SMALL));
    await until("it to be live", async () => (await readDetails(node, stream)).live);
    const still = await askStill(signature(stream));
    assert.equal(still.headers.get("content-type"), "image/jpeg");
    assert.equal(Buffer.from(await still.arrayBuffer()).toString("hex", 0, 3), "ffd8ff");
    assert.equal((await askStill(signature("other"))).status, 403);

    const playing = await fetch(`${node.http}/live/${stream}.flv?${signature(stream)}`);
    await until("its viewer to be counted", async () => (await readDetails(node, stream)).viewers === 1);
    await playing.body.cancel();

    await encoder.close("SIGTERM");
    const ended = await until("its end", () => readDetails(node, stream).then((now) => now.endedAt && now));
    assert.ok(!ended.live && Number(ended.endedAt) >= Number(ended.startedAt));

    await ok(node, "DELETE", path, { token: backEnd });
    assert.equal((await readDetails(node, stream)).title, undefined);
  },
);

scenario(
  "a browser that asked is told once when the stream begins, and one that withdrew is not",
  shared,
  async ({ room: stream, later }) => {
    const { node } = shared;
    const service = later(await WebPushService.start());
    await putDetails(node, stream, { title: "Evening talk" });
    const { reminderToken: bearer } = await readDetails(node, stream);
    const page = `${node.http}/watch/${stream}?${signature(stream)}`;
    const [waiting, withdrawn, next] = [service.target(), service.target(), service.target()];

    const invalid = await rest(node, "PUT", "/push/reminder", { token: bearer, body: { ...waiting, keys: {} } });
    assert.match(invalid.body.detail, /keys\.p256dh/);
    for (const target of [waiting, waiting, withdrawn])
      await ok(node, "PUT", "/push/reminder", { token: bearer, body: { ...target, page } });
    // The second has no reminder yet, which is no error.
    for (const { endpoint } of [withdrawn, next])
      await ok(node, "POST", "/push/reminder/withdraw", { token: bearer, body: { endpoint } });

    const encoder = later(push(rtmp(node, stream), SMALL));
    const { payload, vapid } = await service.next(waiting);
    assert.deepEqual([payload.notification.title, payload.notification.navigate], ["Evening talk", page]);
    assert.equal(vapid.key, (await ok(node, "GET", "/push/reminder", { token: bearer })).vapidPublicKey);

    await encoder.close("SIGTERM");
    await until("its end", async () => (await readDetails(node, stream)).endedAt);
    await ok(node, "PUT", "/push/reminder", { token: bearer, body: next });
    later(push(rtmp(node, stream), SMALL));
    await service.next(next);
    assert.deepEqual(
      service.received.map(({ address }) => address),
      [waiting.endpoint, next.endpoint],
    );
  },
);

extended(
  "details, their reminders, a deletion and a mute outlive the node that took them",
  {},
  async ({ room: stream, later }) => {
    const cluster = later(await Cluster.start(3, () => ({ env: SIGNED_PLAY })));
    await cluster.linked();
    const [first, second, third] = cluster.all;
    const service = later(await WebPushService.start());
    const target = service.target();
    await putDetails(first, stream, { title: "Evening talk", chat: true });
    await ok(first, "PUT", "/push/reminder", { token: (await readDetails(first, stream)).reminderToken, body: target });
    await until(
      "the others to have the details",
      async () => (await readDetails(second, stream)).chat && (await readDetails(third, stream)).chat,
    );

    // The first member's node orders the messages.
    await (await viewer(first, stream, "first", later)).join();
    const rude = await viewer(second, stream, "rude", later);
    await rude.join();
    await rude.say("insult");
    const { at } = await rude.hears("insult");
    await rude.say("sorry");
    const moderation = { token: await hostToken(stream) };
    const who = { who: rude.pass.identity, guest: true };
    await ok(first, "POST", `/rooms/${roomOf(stream)}/live/deletions`, { ...moderation, body: { ...who, at } });
    await ok(first, "PUT", `/rooms/${roomOf(stream)}/live/mutes-and-bans`, {
      ...moderation,
      body: { ...who, forMs: 600_000 },
    });
    await until("the deletion to reach another node", async () => `${(await rude.join()).map(words)}` === "sorry");
    await first.end("SIGKILL");

    later(push(rtmp(third, stream), SMALL));
    assert.equal((await service.next(target)).data.title, "Evening talk");
    await until(
      "another node to have its still",
      async () => (await fetch(`${second.http}/live/${stream}/still.jpg?${signature(stream)}`)).ok,
    );

    // Messages are only in memory, so a node without members would begin the chat empty if it took it over.
    const late = await viewer(second, stream, "late", later);
    assert.deepEqual((await until("a latecomer to join", () => late.join())).map(words), ["sorry"]);
    await assert.rejects(rude.say("again"), /Muted/);
  },
);
