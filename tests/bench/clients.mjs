// Benchmark of the chat clients with a large account: the first screen after a login and from the store, and a send
// during the first sync. The adapters take the times, so the start of a process or a browser does not count.
// `node bench/clients.mjs [--conversations 5000] [--rounds 5] [--clients rust,node]`; the programs are found as the
// tests find them.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { App, passwordOf } from "../conformance/app.mjs";
import { FaultProxy } from "../conformance/fault-proxy.mjs";
import { importConversations } from "../conformance/large-account.mjs";
import { CLIENTS, loadClient } from "../conformance/suite.mjs";
import { backendToken, enroll, ok, privately } from "../harness/chat.mjs";
import { StoaNode } from "../harness/node.mjs";
import { until } from "../harness/wait.mjs";

const SCREEN = { rows: 20, waitForRows: true };
const CONFIG = "[chat.limits]\nbackend_per_second = 100000\nlogins_per_minute = 1000\n";

const { values: flags } = parseArgs({
  options: {
    conversations: { type: "string", default: "5000" },
    rounds: { type: "string", default: "5" },
    clients: { type: "string", default: CLIENTS.join(",") },
  },
});

/** One new installation: the milliseconds of each column. */
async function measure(client, node) {
  const folder = await mkdtemp(join(tmpdir(), "stoa-bench-"));
  const proxy = await FaultProxy.start(node, () => {});
  const app = new App(client, { folder, url: proxy.url, log: () => {} });
  try {
    const login = await app.open({ user: "ada", login: "password", ...SCREEN });
    const startedAt = performance.now() - login.ms;

    const send = await app.command("send", { conversation: privately("ada", "bob"), text: "hello", waitForSent: true });
    if ((await app.state()).synced) throw new Error("the sync ended before the send: use more conversations");

    await until("the first sync", async () => (await app.state()).synced);
    const syncMs = performance.now() - startedAt;

    await app.end("close");
    await app.kill();

    // In a new process and offline, so that the rows can only come from the store.
    proxy.goOffline();
    const stored = await app.open({ user: "ada", login: "stored", ...SCREEN });
    return [login.ms, send.ms, syncMs, stored.ms];
  } finally {
    await app.kill();
    proxy.close();
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

function medianAndWorst(values) {
  const sorted = values.toSorted((a, b) => a - b);
  return `${sorted[Math.floor(sorted.length / 2)].toFixed(0)} (${sorted.at(-1).toFixed(0)})`;
}

const node = await StoaNode.start({ dev: true, config: CONFIG });
try {
  await ok(node, "POST", "/accounts", { token: backendToken(), body: { user: "ada", password: passwordOf("ada") } });
  await enroll(node, ["bob"]);
  await importConversations(node, "ada", Number(flags.conversations));

  console.log(
    `${flags.conversations} conversations, a screen of ${SCREEN.rows}; median (worst) of ${flags.rounds} rounds in ms\n`,
  );
  console.log(
    "| client | login to first screen | send during the sync | login to end of sync | first screen from the store |",
  );
  console.log("|---|---|---|---|---|");

  for (const name of flags.clients.split(",")) {
    const client = await loadClient(name);
    const rounds = [];
    while (rounds.length < Number(flags.rounds)) rounds.push(await measure(client, node));

    const columns = rounds[0].map((_, column) => medianAndWorst(rounds.map((round) => round[column])));
    console.log(`| ${name} | ${columns.join(" | ")} |`);
  }
} finally {
  await node.stop();
}
process.exit(0);
