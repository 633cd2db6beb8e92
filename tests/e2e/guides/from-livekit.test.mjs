// docs/guides/from-livekit.md and examples/from-livekit. In the cut-over, a second Stoa node stands in for LiveKit.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";

import { RoomServiceClient } from "livekit-server-sdk";

import { installExample, serveInShell } from "../../harness/example.mjs";
import { assertQuotedFrom, codeBlocks, forNode, shell } from "../../harness/guide.mjs";
import { KEY, SECRET, STOA, StoaNode } from "../../harness/node.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";

const GUIDE = "docs/guides/from-livekit.md";
const EXAMPLE = "examples/from-livekit";

const run = promisify(execFile);
const shared = stage({ node: { dev: true } });

/** The guide's commands run in a copy of the example, and their `stoa` is the program under test. */
const inCopy = (commands) => `PATH="${dirname(STOA)}:$PATH"\n${commands.replace("npm install\n", "")}`;

/** The largest difference between a pixel's red and blue in any frame: near 0 for a room without video. */
async function colourfulness(file) {
  const output = ["-vf", "fps=2,scale=16:9", "-pix_fmt", "rgb24", "-f", "rawvideo", "-"];
  const { stdout: pixels } = await run("ffmpeg", ["-v", "error", "-i", file, ...output], { encoding: "buffer" });

  let largest = 0;
  for (let at = 0; at < pixels.length; at += 3) largest = Math.max(largest, Math.abs(pixels[at] - pixels[at + 2]));
  return largest;
}

test("the guide quotes the example", () => {
  assertQuotedFrom(GUIDE, "js", [`${EXAMPLE}/trial.mjs`, `${EXAMPLE}/choose-server.mjs`]);
  assertQuotedFrom(GUIDE, "yaml", [`${EXAMPLE}/livekit.yaml`]);
});

scenario("a node with the translated configuration records a room for the server SDK", shared, async ({ later }) => {
  const [makeKey, serve, trial, ...others] = codeBlocks(GUIDE, "sh").map(inCopy);
  assert.deepEqual(others, [], "commands that are not run");

  const node = { base: await freeBase(), data: shared.node.data };
  const cwd = await installExample("from-livekit", node.data);
  await shell(makeKey, node);

  const webhooks = await Webhooks.listen();
  later({ close: async () => webhooks.close() });
  const config = forNode(await readFile(join(cwd, "livekit.yaml"), "utf8"), node);
  const ownPorts = `rtc: { udp_port: ${node.base + 2} }\n`;
  await writeFile(join(cwd, "livekit.yaml"), config.replace("http://127.0.0.1:3001/webhook", webhooks.url) + ownPorts);

  const server = later(serveInShell(forNode(serve, node), { cwd }));
  await until("the node to be ready", async () => {
    if (server.exitCode !== null) throw Object.assign(new Error(server.printed + server.output), { fatal: true });
    return (await fetch(`http://127.0.0.1:${node.base}/readyz`)).ok;
  });

  await shell(trial, node, { cwd });
  assert.ok((await colourfulness(join(cwd, "trial.mp4"))) > 150, "the recording shows the test video");

  const events = () => webhooks.raw.map(({ body }) => JSON.parse(body));
  const expected = ["room_started", "ingress_started", "egress_ended", "recording_finished", "room_finished"];
  for (const name of expected) await until(name, () => events().some(({ event }) => event === name));
  const { room } = events().find(({ event }) => event === "room_started");
  assert.equal(room.emptyTimeout, 600);
  assert.equal(room.maxParticipants, 50);
});

extended("open rooms stay on their server and new ones move, in both directions", shared, async ({ later }) => {
  const old = shared.node;
  const stoa = await StoaNode.start({ dev: true });
  later({ close: () => stoa.stop() });

  const folder = await installExample("from-livekit", stoa.data);
  const { chooseServer } = await import(join(folder, "choose-server.mjs"));
  Object.assign(process.env, { LIVEKIT_API_KEY: KEY, LIVEKIT_API_SECRET: SECRET });
  const over = { previous: old.ws, next: stoa.ws };
  const back = { previous: stoa.ws, next: old.ws };

  await new RoomServiceClient(old.ws).createRoom({ name: "running" });
  assert.equal(await chooseServer("running", over), old.ws);
  assert.equal(await chooseServer("new", over), stoa.ws);

  await new RoomServiceClient(stoa.ws).createRoom({ name: "new" });
  assert.equal(await chooseServer("new", back), stoa.ws);
  assert.equal(await chooseServer("newer", back), old.ws);
  assert.equal(await chooseServer("running", back), old.ws);
});
