// The alerts and dashboards of deploy/, judged by a real Prometheus, and the log lines that operators search for.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { copyFile, readFile, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { Cluster, stoa } from "../harness/cluster.mjs";
import { daemon } from "../harness/daemon.mjs";
import { EDGE_KEY, startEdge } from "../harness/edge.mjs";
import { ROOT } from "../harness/node.mjs";
import { freeBase } from "../harness/ports.mjs";
import { PythonParticipant } from "../harness/puppet.mjs";
import { extended, scenario } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";
import { push } from "./live/kit/stream.mjs";

const RULES = join(ROOT, "deploy/prometheus");
const read = (path) => readFile(join(ROOT, path), "utf8");
const promtool = (...args) => promisify(execFile)("promtool", args, { cwd: RULES });

/** Starts Prometheus with the shipped configuration, only faster. Returns a function from a query to its values. */
async function prometheus(cluster, edge, later) {
  const targets = JSON.stringify([...cluster.all, edge].map((node) => `${node.host}:${node.base}`));
  const shipped = await read("deploy/prometheus/prometheus.yml");
  const config = shipped.replaceAll("15s", "1s").replace(/targets: .*/, `targets: ${targets}`);
  assert.doesNotMatch(config, /example/);
  await writeFile(join(cluster.dir, "prometheus.yml"), config);
  await copyFile(join(RULES, "alerts.yml"), join(cluster.dir, "alerts.yml"));
  const address = `127.0.0.1:${await freeBase()}`;
  later(daemon(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb", `--web.listen-address=${address}`], { cwd: cluster.dir }));
  return async (query) => {
    const { data, error } = await (await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`)).json();
    assert.ifError(error);
    return data.result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
  };
}

/** Every query of the dashboards, with Grafana's variables filled in. */
async function* panelQueries() {
  for (const file of await readdir(join(ROOT, "deploy/grafana"))) {
    const text = await read(`deploy/grafana/${file}`);
    const { panels } = JSON.parse(text.replaceAll("$job", "stoa").replaceAll("$instance", ".+").replaceAll("$__rate_interval", "5m"));
    for (const { title, targets } of panels) yield* targets.map((target) => ({ title, ...target }));
  }
}

scenario("every alert fires in a rule test, and reads metrics of the manual", {}, async () => {
  await promtool("check", "config", "prometheus.yml");
  const files = ["minutes.test.yml", "days.test.yml"];
  await promtool("test", "rules", ...files);
  const [alerts, ...tests] = await Promise.all(["alerts.yml", ...files].map((file) => read(`deploy/prometheus/${file}`)));
  const manual = await read("docs/reference/metrics.md");
  assert.deepEqual([...new Set(tests.join("").match(/(?<=alertname=")\w+/g))], alerts.match(/(?<=alert: )\w+/g));
  for (const name of alerts.match(/(stoa|process)_\w+/g)) assert.ok(new RegExp(`\`${name.replace("_bucket", "")}\\b`).test(manual), name);
});

extended("every panel has data from three nodes and an edge, and a lost node is in alerts and logs", {}, async ({ room, later }) => {
  const env = { STOA_LOG__JSON: "true", STOA_LIVE__PUSH__OPEN: "true", STOA_LIVE__PLAY__OPEN: "true", STOA_LIVE__EDGE_KEYS: EDGE_KEY };
  const cluster = later(await Cluster.start(3, () => ({ env })));
  const [first, second, third] = cluster.all;
  const edge = later(await startEdge([third]));
  const query = await prometheus(cluster, edge, later);
  await until("four scrapes", async () => (await query("up == 1")).length === 4);
  const ana = later(await PythonParticipant.join(first, room, "ana", { publish: ["microphone"] }));
  const ben = later(await PythonParticipant.join(second, room, "ben"));
  const encoder = later(push(`rtmp://127.0.0.1:${first.base + 11}/live/${room}`));
  await until("the stream", async () => (await query("stoa_live_streams == 1")).length);
  const viewer = await until("playback", () => fetch(`${second.http}/live/${room}.flv`).then((answer) => answer.ok && answer));
  viewer.body.pipeTo(new WritableStream()).catch(() => {});

  const totals = { "Nodes with a leader": 3, "Nodes by version": 3, Edges: 1, Rooms: 1, Participants: 2, Tracks: 1, Subscriptions: 1, Streams: 1, Viewers: 1 };
  for await (const { title, expr, legendFormat = "" } of panelQueries()) {
    const fits = ({ value }) => (title in totals ? value === totals[title] : Number.isFinite(value));
    const { labels } = await until(`${title}: ${expr}`, async () => (await query(expr)).find(fits));
    for (const [, label] of legendFormat.matchAll(/{{(\w+)}}/g)) assert.ok(labels[label], `${title} has no label ${label}`);
  }
  await Promise.all([ana, ben, encoder].map((client) => client.close()));
  assert.deepEqual(await query(`ALERTS{instance="${edge.host}:${edge.base}"}`), []);

  const lines = (message) => first.log.filter((line) => line.includes(message)).map((line) => JSON.parse(line).fields);
  const logged = (message) => until(message, () => lines(message).find(({ node }) => node === 3));
  await third.end();
  for (const alert of ["StoaNodeDown", "StoaEdgeWithoutUpstream"]) await until(alert, async () => (await query(`ALERTS{alertname="${alert}"}`)).length);
  await until("StoaWarning", async () => (await query('ALERTS{alertname="StoaWarning",kind="unreachable"}')).length);
  await logged("node unreachable");
  await until("the removal", () => stoa("cluster", "remove", "--url", first.http, "--node", "3").then(() => true));
  assert.ok((await logged("removing a node")).by);
  await logged("a node was removed");
  assert.equal(lines("a node was removed").length, 1);
  await until("the leader's term", () => lines("became leader").some(({ term }) => term > 0));
});
