// A hundred calls of SIPp at once.

import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

import { daemon } from "../../harness/daemon.mjs";
import { callList, SIP_SECTION, sipOf, sipPort } from "../../harness/phone/api.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { extended, extendedStage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const CALLS = 100;

const shared = extendedStage({ node: { config: SIP_SECTION } });

/** A file of a process, or none if that has ended, as a worker does with its last call. */
function readIfRunning(pid, name) {
  try {
    return [readFileSync(`/proc/${pid}/${name}`, "utf8")];
  } catch (error) {
    if (error.code === "ENOENT" || error.code === "ESRCH") return [];
    throw error;
  }
}

/** The CPU seconds and the proportional memory of a node and of its workers. */
function usage(node) {
  const workers = execFileSync("pgrep", ["-P", `${node.pid}`])
    .toString()
    .trim()
    .split("\n");
  const of = (pids) => {
    const read = (name) => pids.flatMap((pid) => readIfRunning(pid, name));
    const times = read("stat").flatMap((stat) => stat.split(") ")[1].split(" ").slice(11, 13));
    const kilobytes = read("smaps_rollup").map((text) => /Pss:\s+(\d+)/.exec(text)[1]);
    const sum = (numbers) => numbers.reduce((total, number) => total + Number(number), 0);
    return { cpuSeconds: sum(times) / 100, megabytes: Math.round(sum(kilobytes) / 1024) };
  };
  return { node: of([node.pid]), workers: of(workers), workerCount: workers.length };
}

extended("a hundred calls of SIPp are answered, carry audio and end", shared, async ({ later }) => {
  const { node } = shared;
  await sipOf(node).createSipInboundTrunk("load", [], { allowedAddresses: ["127.0.0.1"] });
  // SIPp's calls all show one number, so each needs its own room. A rule with a PIN answers them at once.
  await sipOf(node).createSipDispatchRule({ type: "individual", roomPrefix: "load", pin: "1" });
  const port = await freeBase();
  const own = ["-i", "127.0.0.1", "-p", `${port}`, "-mp", `${port + 2}`, "-cp", `${port + 8}`, "-ci", "127.0.0.1"];
  const plan = ["-sn", "uac", "-rtp_echo", "-m", `${CALLS}`, "-l", `${CALLS}`, "-r", "50", "-d", "15000", "-nostdin"];
  const sipp = later(daemon(["sipp", `127.0.0.1:${sipPort(node)}`, ...own, ...plan], { cwd: node.data }));

  await until("all calls to be answered", async () => {
    return (await callList(node)).calls.filter(({ answeredAt }) => answeredAt).length === CALLS;
  });
  const began = { at: performance.now(), ...usage(node) };
  await until("the first call to end", async () => (await callList(node)).ended.length > 0);
  console.log(JSON.stringify({ began, ended: { at: performance.now(), ...usage(node) } }));
  assert.equal(began.workerCount, 4);

  assert.equal(await sipp.ended, 0, sipp.output);
  await until("all calls to end", async () => (await callList(node)).calls.length === 0);
  const { ended } = await callList(node);
  const cause = "the far end hung up while the node waited for a PIN";
  assert.equal(ended.filter(({ end }) => end.cause === cause && end.packetsReceived > 0).length, CALLS);
});
