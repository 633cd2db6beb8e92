// Time from the click to the first frame in Chromium, step by step, over many joins of a room with a camera.
// Arguments: [joins, default 30] [single|dual, default both] [--programs NODE,NODE] [--livekit-server PROGRAM]

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { Browser } from "../harness/browser.mjs";
import { STOA, StoaNode } from "../harness/node.mjs";
import { joinToken } from "../harness/token.mjs";
import { until, within } from "../harness/wait.mjs";
import { LIVEKIT_KEY, startLiveKit } from "./livekit.mjs";

/** Joins of one server before the next has its turn. Only the server whose turn it is has a publisher. */
const JOINS_A_TURN = 5;
/** LiveKit's server names public STUN servers to clients that bring no list of their own. */
const CONNECT = { rtcConfig: { iceServers: [] } };
const SHOWN = "browser: decoded and shown";

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: { programs: { type: "string", default: STOA }, "livekit-server": { type: "string" } },
});
const joins = Number(positionals[0] ?? 30);
const modes = positionals[1] ? [positionals[1]] : ["single", "dual"];
if (!Number.isInteger(joins) || joins < 1 || !["single", "dual"].includes(modes[0])) {
  console.error("arguments: [joins] [single|dual] [--programs NODE,NODE] [--livekit-server PROGRAM]");
  process.exit(2);
}

const folder = mkdtempSync(join(tmpdir(), "stoa-bench-join-"));
const servers = [];
const chromium = await Browser.chromium();
try {
  const programs = options.programs.split(",");
  for (const program of programs) {
    const node = await StoaNode.start({ dev: true, program: resolve(program) });
    servers.push({ name: programs.length > 1 ? program : "Stoa", ws: node.ws, end: () => node.stop() });
  }
  if (options["livekit-server"]) {
    servers.push({ name: "LiveKit", key: LIVEKIT_KEY, ...(await startLiveKit(resolve(options["livekit-server"]), folder)) });
  }

  for (const mode of modes) print(mode, await measure(mode));
} finally {
  await chromium.close();
  for (const server of servers) await server.end();
  rmSync(folder, { recursive: true, force: true });
}

/** The timelines of each server's joins. */
async function measure(mode) {
  const timelines = new Map(servers.map((server) => [server, []]));
  for (let turn = 0; turn * JOINS_A_TURN < joins; turn += 1) {
    const count = Math.min(JOINS_A_TURN, joins - turn * JOINS_A_TURN);
    // A machine's speed drifts, so no server is always first.
    for (const server of turn % 2 === 0 ? servers : servers.toReversed()) {
      timelines.get(server).push(...(await takeTurn(server, `${mode}-${turn}`, mode, count)));
    }
  }
  return [...timelines.values()];
}

async function takeTurn(server, room, mode, count) {
  const tokenOf = (identity) => joinToken(room, identity, {}, server.key);
  const publish = ["camera", "microphone"];
  const publisher = await chromium.join(server, room, "publisher", { publish, token: await tokenOf("publisher"), connect: CONNECT });
  await until("the publisher to send", async () => Object.values(await publisher.sent()).some((layer) => layer.frames > 30));

  const timelines = [];
  for (let n = 0; n < count; n += 1) {
    // A new renderer for each join, as after following a link.
    const viewer = await chromium.participant(`viewer-${n}`);
    const joined = viewer.run(timeJoin, server.ws, await tokenOf(viewer.identity), mode === "single", CONNECT);
    timelines.push(await within(`the first frame from ${server.name}`, joined));
    await viewer.close();
  }

  await publisher.run(() => window.room.disconnect());
  await publisher.close();
  return timelines;
}

/** Runs in the page. Returns when each step was done, in milliseconds since the click. */
async function timeJoin(url, token, singlePeerConnection, connectOptions) {
  const times = {};
  const room = new window.sdk.Room({ singlePeerConnection });
  const done = (step, at = performance.now()) => {
    times[step] ??= at - clickedAt;
  };

  window.WebSocket = class extends WebSocket {
    constructor(...args) {
      super(...args);
      done("browser: ready to signal");
      this.addEventListener("open", () => done("browser: WebSocket open"));
      this.addEventListener("message", ({ data }) => {
        done("server: join response");
        if (new TextDecoder().decode(data).includes("a=ice-ufrag")) done("both: SDP read");
      });
    }
  };
  window.RTCPeerConnection = class extends RTCPeerConnection {
    async setRemoteDescription(description) {
      await super.setRemoteDescription(description);
      done("browser: SDP applied");
      this.addEventListener("connectionstatechange", () => this.connectionState === "connected" && done("both: ICE and DTLS"));
    }
  };
  const shown = new Promise((resolve) => {
    room.on(window.sdk.RoomEvent.TrackSubscribed, (track) => {
      const element = document.body.appendChild(track.attach());
      element.requestVideoFrameCallback?.((_, frame) => resolve(frame));
    });
  });

  const clickedAt = performance.now();
  await room.connect(url, token, connectOptions);
  const { receiveTime, presentationTime } = await shown;
  done("both: first shown frame received", receiveTime);
  done("browser: decoded and shown", presentationTime);

  await room.disconnect();
  return times;
}

function print(mode, timelines) {
  const at = (server, step, share) => quantile(timelines[server].map((times) => times[step]), share);
  const steps = Object.keys(timelines[0][0]).toSorted((a, b) => at(0, a, 0.5) - at(0, b, 0.5));

  console.log(`\n${mode} connection, ${joins} joins, milliseconds since the click\n`);
  console.log(`| done | ${servers.map(({ name }) => `${name}: p50 | p90`).join(" | ")} |\n|---|${"---|---|".repeat(servers.length)}`);
  for (const step of steps) {
    const cells = servers.flatMap((_, server) => [at(server, step, 0.5), at(server, step, 0.9)]);
    console.log(`| ${step} | ${cells.join(" | ")} |`);
  }

  const last = servers.length - 1;
  for (const [server, { name }] of servers.slice(0, last).entries()) {
    const ratio = at(server, SHOWN, 0.5) / at(last, SHOWN, 0.5);
    console.log(`\n${name} takes ${ratio.toFixed(2)} of the time of ${servers[last].name}, at the median.`);
  }
}

function quantile(values, share) {
  const sorted = values.toSorted((a, b) => a - b);
  return Math.round(sorted[Math.min(sorted.length - 1, Math.ceil(share * sorted.length) - 1)]);
}
