// docs/guides/voice-agent.md, examples/voice-agent and docs/calls/agents.md, with LiveKit's Agents framework.

import { strict as assert } from "node:assert";
import { cp, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import { RoomServiceClient } from "livekit-server-sdk";

import { onlyJob } from "../../harness/agents.mjs";
import { runModule, serveInShell } from "../../harness/example.mjs";
import { assertQuotedFrom, codeBlocks, forNode, shell } from "../../harness/guide.mjs";
import { KEY, ROOT, SDK_ENV, SECRET } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { joinToken } from "../../harness/token.mjs";
import { call, registered } from "../../harness/voice-agents.mjs";
import { until } from "../../harness/wait.mjs";

const GUIDE = "docs/guides/voice-agent.md";
const MANUAL = "docs/calls/agents.md";
const EXAMPLE = "examples/voice-agent";

// The manual's programs find the API key in their environment.
Object.assign(process.env, SDK_ENV);

const shared = stage();

/** Starts a worker by the guide's commands, in the environment that `cargo xtask test` has installed. */
async function startWorker(later, edit = (source) => source) {
  const { node } = shared;
  const root = join(node.data, crypto.randomUUID());
  const folder = join(root, EXAMPLE);
  await cp(join(ROOT, EXAMPLE), folder, { recursive: true, filter: (path) => !path.endsWith(".venv") });
  await symlink(join(ROOT, EXAMPLE, ".venv"), join(folder, ".venv"));
  await writeFile(join(folder, "agent.py"), edit(await readFile(join(folder, "agent.py"), "utf8")));

  const [start, invite, ...others] = codeBlocks(GUIDE, "sh");
  assert.deepEqual(others, [], "commands that are not run");
  assert.match(await shell(invite, node), /\?room=lesson#token=/);

  await writeFile(join(root, "keys.toml"), `[keys]\n${KEY} = "${SECRET}"\n`);
  const commands = start
    .replace(/^python3\S* -m venv .*\n.* install .*\n/m, "")
    .replaceAll("backend", KEY)
    .replace("sudo awk", "awk")
    .replace("/etc/stoa", root);
  return registered(serveInShell(forNode(commands, node), { cwd: root }), later);
}

test("the guide quotes the example", () => {
  assertQuotedFrom(GUIDE, "python", [`${EXAMPLE}/agent.py`]);
});

scenario(
  "the agent greets, answers speech and text, and is there again after a reload",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const service = new RoomServiceClient(node.http, KEY, SECRET);
    later({ close: () => service.deleteRoom(room) });
    await startWorker(later);
    const token = await joinToken(room, "ada");

    const ada = call(node, token, later);
    const { identity: agent } = await ada.reads(/Hello, ada/);
    ada.do("type good morning");
    await ada.reads(/You said good morning/);
    await ada.hears(agent);
    ada.do("say Is there anybody in this room who can hear me?");
    assert.equal((await ada.reads(/^something for \d+ seconds/)).identity, "ada");
    assert.equal((await ada.reads(/You said something/)).identity, agent);

    await ada.hangUp();
    const { identity } = await call(node, token, later).reads(/Hello, ada/);
    assert.notEqual(identity, agent);
    await onlyJob(node, room, { state: "running", identity, restarts: undefined });
    assert.equal((await service.listParticipants(room)).length, 2);
  },
);

scenario(
  "a named agent comes by a token, and another worker replaces it when it is killed",
  shared,
  async ({ later }) => {
    const { node } = shared;
    const [before, after] = codeBlocks(GUIDE, "diff")[0]
      .trim()
      .split("\n")
      .map((line) => line.slice(1));
    const named = (source) => source.replace(before, after);
    const first = await startWorker(later, named);
    const ada = call(node, (await runModule(codeBlocks(GUIDE, "js")[0], node)).trim(), later);
    await ada.reads(/Hello, ada/);

    const second = await startWorker(later, named);
    await first.close();
    const { identity } = await ada.reads(/Hello, ada/, 1);
    ada.do("type who are you");
    await ada.hears(identity);
    await onlyJob(node, "lesson", { state: "running", identity, detail: "the worker is gone" });

    await ada.hangUp();
    await until("the agent's process to end with the room", () => second.printed.includes("process exiting"));
  },
);

extended("an agent whose code throws is started again", shared, async ({ room, later }) => {
  const { node } = shared;
  later({ close: () => new RoomServiceClient(node.http, KEY, SECRET).deleteRoom(room) });
  const mark = JSON.stringify(join(node.data, room));
  const throwOnce = `if not os.path.exists(${mark}): os.mkdir(${mark}); raise RuntimeError("once")\n    `;
  await startWorker(later, (source) => source.replace("session.say(", `${throwOnce}$&`));

  await call(node, await joinToken(room, "ada"), later).reads(/Hello, ada/);
  await onlyJob(node, room, { state: "running", restarts: 1 });
});

scenario("the manual's dispatch shows in its listing", shared, async () => {
  const { node } = shared;
  const id = (await runModule(codeBlocks(MANUAL, "js")[0], node)).trim();
  const { jobs } = JSON.parse(await shell(codeBlocks(MANUAL, "sh")[1], node));
  assert.equal(jobs.find(({ dispatchId }) => dispatchId === id).waitReason, "no_worker");
});
