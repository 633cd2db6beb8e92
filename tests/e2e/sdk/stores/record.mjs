// node record.mjs VERSION: records the stores that this commit's clients leave when they are killed offline.
// Run it once for a release, with that release's program and clients, and never again for that version.

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { parseScenario } from "../../../conformance/scenario-file.mjs";
import { ScenarioRun } from "../../../conformance/scenario-run.mjs";
import { loadClient, startServer } from "../../../conformance/suite.mjs";
import { observed, TRANSFERS } from "./transfer.mjs";

const HISTORY = parseScenario(
  "history",
  `
title: a history of most things that a store keeps
steps:
  - bob.profileSet: {name: Bob}
  - bob.friendRequest: {user: $ada}
  - phone.friendAnswer: {user: $bob, accept: true}
  - cleo.friendRequest: {user: $ada}
  - bob.groupCreate: {id: $team, name: Team, members: [$ada, $cleo]}
  - bob.say: {conversation: $group, text: lunch?}
    as: question
  - cleo.say: {conversation: $group, text: 吃饺子, thread: $question.seq}
  - bob.say: {conversation: $chat, text: message $n}
    times: 3
  - app.open
  - app.watch: {conversation: $chat}
  - app.watch: {conversation: $group}
  - app.watch: {conversation: $group, thread: $question.seq}
  - converge
  - app.send: {conversation: $chat, text: an answer, replyTo: 1, waitForSent: true}
  - app.edit: {conversation: $chat, seq: 4, text: a better answer}
  - app.react: {conversation: $chat, seq: 1, reaction: 🎉}
  - app.hide: {conversation: $chat, seq: 2}
  - app.pin: {conversation: $chat, on: true}
  - app.draft: {conversation: $chat, text: dear Bob}
  - bob.withdraw: {conversation: $chat, seq: 3}
  - converge
  - network.offline
  - app.send: {conversation: $chat, text: offline $n}
    times: 2
  - app.sendFile: {conversation: $chat, name: report.bin, bytes: 300}
  - expect: {connection: connecting, timelines: {$chat: {length: 6}}}
`,
);

const folder = fileURLToPath(new URL(process.argv[2], import.meta.url));
await mkdir(folder, { recursive: true });
const { node, stop } = await startServer();

for (const [name, transfer] of Object.entries(TRANSFERS)) {
  const run = new ScenarioRun();
  let started;
  const client = observed(await loadClient(name), (...adapterAndFolder) => {
    started = adapterAndFolder;
  });
  await run.prepare(client, node, HISTORY);
  await run.take(HISTORY.steps);

  // What counts is what that release showed after a restart.
  const watched = [...run.app.watched.values()];
  await run.app.kill();
  await run.app.open({ user: run.variables.ada });
  for (const target of watched) await run.app.watch(target);
  await run.take(HISTORY.steps.slice(-1));
  const state = await run.app.state();

  await transfer.save(...started, join(folder, transfer.file));
  const { ada, bob, chat } = run.variables;
  const file = run.files.get("report.bin").toString("base64");
  const shown = JSON.stringify({ ada, bob, chat, file, watched, state }, null, 1);
  await writeFile(join(folder, `${name}.json`), `${shown}\n`);
  await run.close();
}
await stop();
