// Reconnection after cut sockets and killed nodes.

import { strict as assert } from "node:assert";

import { Proxy } from "../harness/proxy.mjs";
import { PythonParticipant } from "../harness/puppet.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

// Only a node with --dev simulates faults.
const shared = stage({ node: { dev: true }, chromium: true });
const publish = ["camera", "microphone"];

for (const [mode, single, declare] of [["single", true, scenario], ["dual", false, extended]]) {
  declare(`a client whose socket is cut resumes without losing its media in ${mode} mode`, shared, async ({ room, later }) => {
    const { node, chromium } = shared;
    const proxy = later(await Proxy.to(node.base));
    const ana = later(await chromium.join(node, room, "ana", { publish, single, url: proxy.ws }));
    const ben = later(await chromium.join(node, room, "ben", { publish, single }));
    await ben.sees("ana");
    await ana.sees("ben");
    const before = await ana.run(() => window.room.localParticipant.sid);
    proxy.cut();
    await ana.event("signalReconnecting");
    await until("ana to be connected", async () => (await ana.state()) === "connected" && proxy.accepted > 1);
    assert.equal(await ana.run(() => window.room.localParticipant.sid), before, "a resumed session keeps its sid");
    await ben.sees("ana");
    await ana.sees("ben");
    await ana.hears("ben");
    assert.deepEqual(await ben.events("participantDisconnected"), [], "the others noticed nothing");
    // Signalling works on the new socket.
    await ana.run(() => window.room.localParticipant.setMicrophoneEnabled(false).then(() => {}));
    await ben.event("trackMuted", (e) => e.identity === "ana");
  });

  extended(`a client that starts all over is back with its tracks in ${mode} mode`, shared, async ({ room, later }) => {
    const { node, chromium } = shared;
    const ana = later(await chromium.join(node, room, "ana", { publish, single }));
    const ben = later(await chromium.join(node, room, "ben", { publish, single }));
    await ben.sees("ana");
    await ana.run(() => window.room.simulateScenario("full-reconnect"));
    await ana.event("reconnecting");
    await ana.event("reconnected");
    await until("ana's camera to be published anew", async () => (await ben.events("trackSubscribed")).length > 2);
    await ben.sees("ana");
    await ana.sees("ben");
  });
}

for (const what of ["signal-reconnect", "resume-reconnect", "disconnect-signal-on-resume", "node-failure", "server-leave", "leave-full-reconnect"]) {
  (what === "resume-reconnect" ? scenario : extended)(`the client survives the simulated fault ${what}`, shared, async ({ room, later }) => {
    const { node, chromium } = shared;
    const ana = later(await chromium.join(node, room, "ana", { publish }));
    const ben = later(await chromium.join(node, room, "ben", { publish }));
    await ben.sees("ana");
    await ana.run((what) => window.room.simulateScenario(what), what);
    if (what === "server-leave") {
      await ana.event("disconnected");
      await ben.event("participantDisconnected", (e) => e.identity === "ana");
      return;
    }
    await until("ana to notice", async () =>
      (await ana.events("signalReconnecting")).length + (await ana.events("reconnecting")).length > 0);
    await until("ana to be connected again", async () => (await ana.state()) === "connected");
    await ben.sees("ana");
    await ana.sees("ben");
  });
}

extended("a Python client whose socket is cut resumes without losing its media", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const proxy = later(await Proxy.to(node.base));
  const ana = later(await chromium.join(node, room, "ana", { publish }));
  const py = later(await PythonParticipant.join(node, room, "py", { publish, url: proxy.ws }));
  await ana.sees("py");
  await py.sees("ana");
  proxy.cut();
  await until("py to be back", () => proxy.accepted > 1);
  await py.event("reconnected");
  await ana.sees("py");
  await ana.hears("py");
  await py.sees("ana");
  assert.deepEqual(await ana.events("participantDisconnected"), [], "the others noticed nothing");
  await py.ask("mute", { source: "microphone", muted: true });
  await ana.event("trackMuted", (e) => e.identity === "py");
});

scenario("participants whose node is killed and started again are back in the room by themselves", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const ana = later(await chromium.join(node, room, "ana", { publish }));
  const py = later(await PythonParticipant.join(node, room, "py", { publish }));
  await ana.sees("py");
  await py.sees("ana");
  await node.killAndStartAgain();
  await ana.event("reconnected");
  await py.event("reconnected");
  const fresh = async () => (await ana.received()).py?.camera?.frames > 0;
  await until("ana to see py anew", fresh);
  await ana.sees("py");
  await ana.hears("py");
  await until("py to be subscribed anew", async () => (await py.ask("events", { name: "trackSubscribed" })).length > 2);
  await py.sees("ana");
  await py.hears("ana");
});

scenario("a node that is told to stop tells its clients and ends by itself", { ...shared, get node() { return undefined; } }, async ({ later, room }) => {
  const { StoaNode } = await import("../harness/node.mjs");
  const node = await StoaNode.start({ config: "drain_s = 0" });
  later({ close: () => node.stop() });
  const py = later(await PythonParticipant.join(node, room, "py", { publish: ["microphone"] }));
  assert.equal(await node.end("SIGTERM"), 0, node.tail());
  await until("py to notice", async () =>
    (await py.ask("events", { name: "reconnecting" })).length + (await py.ask("events", { name: "disconnected" })).length > 0);
});

extended("who lacks a camera's codec is told, and sees the next camera that it can show", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const ben = later(await chromium.participant("ben"));
  await ben.run(() => {
    // As Firefox is without its plugin.
    const without = (sdp) =>
      sdp.split(/(?=^m=)/m).map((section) => {
        const types = [...section.matchAll(/^a=rtpmap:(\d+) H264/gm)].map(([, type]) => type);
        for (const [, repair, of] of section.matchAll(/^a=fmtp:(\d+) apt=(\d+)/gm)) if (types.includes(of)) types.push(repair);
        const [first, ...rest] = section.split("\r\n");
        const kept = first.split(" ").filter((word, at) => at < 3 || !types.includes(word)).join(" ");
        return [kept, ...rest.filter((line) => !types.includes(/^a=(?:rtpmap|fmtp|rtcp-fb):(\d+)/.exec(line)?.[1]))].join("\r\n");
      }).join("");
    for (const name of ["createOffer", "createAnswer"]) {
      const create = RTCPeerConnection.prototype[name];
      RTCPeerConnection.prototype[name] = async function made(...args) {
        const { type, sdp } = await create.apply(this, args);
        return { type, sdp: without(sdp) };
      };
    }
  });
  await ben.connect(node.ws, await joinToken(room, "ben"));
  await ben.run(() => window.room.on("trackSubscriptionFailed", (sid, from, reason) => window.events.push({ name: "trackSubscriptionFailed", sid, reason })));
  const ana = later(await chromium.join(node, room, "ana", { publish: ["microphone"] }));
  await ana.publish("camera", { videoCodec: "h264", simulcast: false, backupCodec: false });
  const camera = await ana.run(() => window.room.localParticipant.getTrackPublication("camera").trackSid);
  await ben.event("trackSubscriptionFailed", (e) => e.sid === camera);
  await ben.hears("ana");
  const cleo = later(await chromium.join(node, room, "cleo"));
  await cleo.sees("ana");
  await ana.run(() => window.room.localParticipant.setCameraEnabled(false).then(() => window.room.localParticipant.unpublishTrack(window.room.localParticipant.getTrackPublication("camera").track)).then(() => {}));
  await ana.publish("camera");
  await ben.sees("ana");
});
