// The examples of docs/calls and docs/compatibility.md, run as they are written but for ports.

import { strict as assert } from "node:assert";

import { RoomServiceClient, TokenVerifier, TrackSource } from "livekit-server-sdk";

import { runModule, saveModule, serveInShell } from "../../harness/example.mjs";
import { codeBlocks, forNode, shell } from "../../harness/guide.mjs";
import { KEY, SDK_ENV, SECRET, StoaNode } from "../../harness/node.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { adminToken, joinToken } from "../../harness/token.mjs";
import { grows, until } from "../../harness/wait.mjs";

const ROOM = "standup";
/** Before commands, this makes an HTTP error fail them. */
const STRICT_CURL = 'curl() { command curl --fail-with-body --silent --show-error "$@"; }\n';

// The manual's programs find the API key in their environment.
Object.assign(process.env, SDK_ENV);

const shared = stage({ chromium: true });

const service = () => new RoomServiceClient(shared.node.http, KEY, SECRET);

/** The blocks of a page in docs/calls. `count` makes a new block fail until a test runs or skips it. */
function blocks(page, language, count) {
  const found = codeBlocks(`docs/calls/${page}.md`, language);
  assert.equal(found.length, count, `${language} blocks of ${page}.md`);
  return found;
}

/** Runs code as a module in a participant's page. Its free variables are the page's globals. */
function inPage(participant, code, globals = {}) {
  const sdk = `${shared.chromium.pages.origin}/livekit-client.esm.mjs`;
  const source = forNode(code, shared.node).replaceAll('"livekit-client"', `"${sdk}"`);
  return participant.run(
    async (source, globals) => {
      Object.assign(window, globals);
      await import(URL.createObjectURL(new Blob([source], { type: "text/javascript" })));
    },
    source,
    globals,
  );
}

/** The JSON documents that commands printed one after the other. */
const documents = (printed) => JSON.parse(`[${printed.replaceAll(/\}\s*\{"(?=\w+":)/g, '},{"')}]`);

scenario("rooms.md and its neighbours: tokens, data messages, notes and moderation", shared, async ({ later }) => {
  const { node, chromium } = shared;
  const [open, limit, list] = blocks("rooms", "js", 3);
  const [, pin] = blocks("rooms", "sh", 3);
  const [grants] = blocks("tokens", "js", 1);
  const [signToken] = blocks("tokens", "sh", 2);
  const [publish, receive, notify, register, rpc] = blocks("data-messages", "js", 5);
  const [client, kick, mute, silence, move, forward, end] = blocks("moderation", "js", 7);
  const backEnd = (code) => runModule(client + code, node);

  const [adaToken] = (await runModule(open + limit + list, node)).split("\n");
  const [bobToken, callerToken] = (await runModule(grants, node)).split("\n");
  const ada = later(await chromium.join(node, ROOM, "ada", { token: adaToken, publish: ["microphone"] }));
  const bob = later(await chromium.join(node, ROOM, "bob", { token: bobToken }));
  await assert.rejects(bob.publish("microphone"));

  const verifier = new TokenVerifier(KEY, SECRET);
  assert.deepEqual((await verifier.verify(callerToken)).video.canPublishSources, ["microphone"]);
  assert.ok((await verifier.verify((await shell(signToken, node)).trim())).video.roomAdmin);

  const logs = (line) => until(line, () => ada.page.lines.includes(`log: ${line}`));
  await inPage(ada, receive);
  await inPage(bob, publish);
  await logs("bob says: I have a question.");
  await runModule(notify, node);
  await logs("The back end says: Five minutes left.");
  await inPage(ada, register);
  await inPage(bob, rpc);
  await until("the method's answer", () => bob.page.lines.includes("log: Hello, Bob"));

  assert.equal(documents(await shell(pin, node))[1].notes[0].text, "Demo at ten");
  const [listRooms] = codeBlocks("docs/compatibility.md", "sh");
  const { rooms } = JSON.parse(await shell(listRooms, node));
  const sizes = Object.fromEntries(rooms.map(({ name, maxParticipants }) => [name, maxParticipants]));
  assert.deepEqual(sizes, { seminar: 10, standup: 20 });

  const findAda = () => service().getParticipant(ROOM, "ada");
  await until("her track", async () => (await findAda()).tracks[0]?.source === TrackSource.MICROPHONE);
  await backEnd(mute);
  await bob.event("trackMuted");
  await backEnd(silence);
  await until("her track to be unpublished", async () => (await findAda()).tracks.length === 0);
  assert.deepEqual((await findAda()).attributes, { role: "listener" });

  await backEnd(forward);
  assert.deepEqual(
    (await service().listRooms(["overflow"])).map(({ numParticipants }) => numParticipants),
    [0],
  );

  await backEnd(move + kick.replace(ROOM, "lounge") + end);
  for (const participant of [ada, bob]) {
    await until(`${participant.identity} to be out`, async () => (await participant.state()) === "disconnected");
  }
});

extended("simulcast.md: a subscriber gets the layer that it asks for", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const [publish, askForLow] = blocks("simulcast", "js", 4);

  const ada = later(await chromium.participant("ada"));
  await inPage(ada, publish, { token: await joinToken(room, "ada") });
  const ben = later(await chromium.join(node, room, "ben"));
  await ben.sees("ada");
  const { tracks } = await service().getParticipant(room, "ada");
  assert.deepEqual(
    tracks[0].layers.map(({ height }) => height),
    [180, 360, 720],
  );

  const width = async () => (await ben.received()).ada.camera.width;
  await until("a larger layer", async () => (await width()) > 320);
  await inPage(ben, askForLow);
  await until("the smallest layer", async () => (await width()) === 320);
});

extended("whip.md: one page publishes and another plays", shared, async ({ later }) => {
  const { node, chromium } = shared;
  const [negotiate, publish, leave, play] = blocks("whip", "js", 4);
  const [signToken] = blocks("whip", "sh", 1);
  const publisher = later(await chromium.participant("stage"));
  const player = later(await chromium.participant("player"));
  const startPlayer = async () => inPage(player, negotiate + play, { token: await joinToken(ROOM, "player") });
  await assert.rejects(startPlayer(), /NothingPublished/);

  const token = (await shell(signToken, node)).trim();
  await inPage(publisher, `${negotiate}${publish}Object.assign(window, { session, publisher });`, { token });
  await until("its tracks", async () => (await service().getParticipant(ROOM, "stage")).tracks.length === 2);
  await startPlayer();
  const frames = () => player.page.$eval("video", (video) => video.getVideoPlaybackQuality().totalVideoFrames);
  await grows("the player's frames", frames, 5);

  await inPage(publisher, leave);
  await until("the publisher to leave", async () => {
    await assert.rejects(service().getParticipant(ROOM, "stage"), { status: 404 });
    return true;
  });
  await service().deleteRoom(ROOM);
});

scenario("meetings.md: the commands make links and turn the waiting room on", shared, async () => {
  const { node } = shared;
  const [printLinks, invite, turnOn, admit, lock, revoke, knock] = blocks("meetings", "sh", 7);
  const asBackEnd = (commands) => shell(STRICT_CURL + invite + commands, node);
  assert.equal((await shell(printLinks, node)).match(/\?room=class#token=/g).length, 2);

  const [link, door, guest] = documents(await asBackEnd(turnOn + knock));
  assert.ok(link.url.startsWith(`${node.http}/?room=class#token=`), link.url);
  assert.deepEqual(door, { waitingRoom: true });
  assert.equal(guest.state, "waiting");

  const headers = { authorization: `Bearer ${await joinToken("class", "bob")}`, "content-type": "application/json" };
  const bobsState = async () => {
    const response = await fetch(`${node.http}/v1/rooms/class/knock`, { method: "POST", headers, body: "{}" });
    return (await response.json()).state;
  };
  await service().createRoom({ name: "class" });
  assert.equal(await bobsState(), "waiting");
  await asBackEnd(admit + lock + revoke);
  assert.equal(await bobsState(), "admitted");

  // The waiting room would outlast the room, which the next scenario uses too.
  await asBackEnd(turnOn.replace("true", "false"));
  await service().deleteRoom("class");
});

extended("host-tools.md: the commands set rules, and read them", shared, async ({ later }) => {
  const { node, chromium } = shared;
  const [setRules, ...tools] = blocks("host-tools", "sh", 6);
  const bob = later(await chromium.join(node, "class", "bob"));

  const [, meeting] = documents(await shell(STRICT_CURL + setRules, node));
  assert.deepEqual(meeting, { onlyHostsShare: true, waitForHost: true });

  await shell(STRICT_CURL + setRules + tools.join(""), node);
  await until("the meeting to end for bob", async () => (await bob.state()) === "disconnected");
});

extended("ingress.md: the test video becomes a participant", shared, async ({ later }) => {
  const { node, chromium } = shared;
  const ben = later(await chromium.join(node, ROOM, "ben"));

  // All shell blocks run. The block of JavaScript cannot, because its media server does not exist.
  // The video lasts until it has been seen. Then the key q ends ffmpeg in good order.
  const commands = forNode(STRICT_CURL + blocks("ingress", "sh", 4).join(""), node).replace(" -t 5 ", " -t 300 ");
  const encoder = later(serveInShell(commands, { stdio: "pipe" }));
  await ben.sees("stage");
  encoder.stdin.end("q");
  assert.equal(await encoder.ended, 0, encoder.output);

  await service().deleteRoom(ROOM);
});

extended("mini-programs.md: the test video is a participant, who sees the other", shared, async ({ later }) => {
  const { node, chromium } = shared;
  const ben = later(await chromium.join(node, ROOM, "ben"));

  const [call, follow, mute] = blocks("mini-programs", "sh", 3);
  const commands = forNode(STRICT_CURL + call, node).replace(" -t 5 ", " -t 300 ");
  const phone = later(serveInShell(commands, { stdio: "pipe" }));
  await ben.sees("ada");
  phone.stdin.end("q");
  assert.equal(await phone.ended, 0, phone.output);
  assert.deepEqual(JSON.parse(phone.printed), [{ identity: "ben", name: "ben", streams: [] }]);
  await ben.event("participantDisconnected", ({ identity }) => identity === "ada");

  // The other blocks need a new session. It has not reached version 7, for which the request would wait.
  const [joinAgain] = call.split("\n\n");
  await shell(`${STRICT_CURL}${joinAgain}\n${mute}${follow.replace("after=7", "after=0")}`, node);

  await service().deleteRoom(ROOM);
});

extended("egress.md: an egress starts, changes and stops, and its options are accepted", shared, async () => {
  const { node } = shared;
  await service().createRoom({ name: ROOM });

  const [start, changeAndStop] = blocks("egress", "sh", 3);
  const [started, changed, stopped] = documents(await shell(start + changeAndStop, node));
  assert.deepEqual(Object.keys(started.playback).sort(), ["flv", "hls", "rtmp", "whep"]);
  assert.equal(changed.version, started.version + 1);
  assert.equal(stopped.state, "ended");

  // The images and the target of the other blocks do not exist.
  const [, , , custom, , , passthrough] = blocks("egress", "json", 7);
  const headers = { authorization: `Bearer ${await adminToken(ROOM)}` };
  const url = `${node.http}/v1/rooms/${ROOM}/egress`;
  for (const body of [custom, passthrough]) {
    const response = await fetch(url, { method: "POST", headers, body });
    assert.equal(response.status, 201, await response.text());
    assert.ok((await fetch(url, { method: "DELETE", headers })).ok);
  }
});

scenario("webhooks.md: the receiver prints signed events and refuses others", shared, async ({ later }) => {
  const port = `${await freeBase()}`;
  const [code] = blocks("webhooks", "js", 1);
  const [config] = blocks("webhooks", "toml", 3);
  const [expected] = blocks("webhooks", "text", 1);

  const path = await saveModule(code.replace("3001", port), shared.node);
  const receiver = later(serveInShell(`node ${path}`));
  const postUnsigned = () => fetch(`http://127.0.0.1:${port}/webhook`, { method: "POST", body: '{"event":"x"}' });
  assert.equal((await until("the receiver to listen", postUnsigned)).status, 401);

  const node = await StoaNode.start({ config: config.replace("3001", port).replace("backend", KEY) });
  later({ close: () => node.stop() });
  later(await shared.chromium.join(node, ROOM, "ada"));
  await until("both events", () => receiver.printed.includes("participant_joined"));
  assert.equal(receiver.printed.replaceAll(/ +$/gm, ""), expected);
});
