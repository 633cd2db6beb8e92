// Metrics, judged by Prometheus' own linter and held against the manual.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { SHOP } from "../harness/applications.mjs";
import { text as textContent } from "../harness/chat.mjs";
import { Cluster } from "../harness/cluster.mjs";
import { EDGE_KEY, startEdge } from "../harness/edge.mjs";
import { ROOT, StoaNode, WITH_KEY } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";

const shared = stage({ node: { env: { STOA_LIVE__EDGE_KEYS: EDGE_KEY } } });

const read = (path) => readFile(join(ROOT, path), "utf8");
const scrape = async (node) => (await fetch(`${node.http}/metrics`)).text();
const withoutAliases = (text) => text.split(/^(?=# HELP )/m).filter((family) => !family.includes(" Alias of ")).join("");
const hasSample = (text, name) => new RegExp(`^${name}(_count)?[{ ]`, "m").test(text);

function promtool(args, input) {
  const { status, stdout, stderr, error } = spawnSync("promtool", args, { input, encoding: "utf8" });
  assert.ifError(error);
  return { status, output: stdout + stderr };
}

/** The metrics of a node that has refused an application at a limit. */
async function scrapeAfterRefusal(later) {
  const env = { STOA_KEYS: `${WITH_KEY.STOA_KEYS}\n${SHOP.apiKey.key}: ${SHOP.apiKey.secret}` };
  const node = await StoaNode.start({ config: `${SHOP.section}\nlimits.messages_a_month = 0`, env });
  later({ close: () => node.stop() });
  await SHOP.backend(node);
  const [ada] = await SHOP.enroll(node, ["shop--ada", "shop--bob"]);
  await assert.rejects(ada.ask("POST", "/v1/messages", { user: "shop--bob", content: textContent("hello") }));
  return scrape(node);
}

scenario("promtool objects only to LiveKit's names", shared, async () => {
  const text = await scrape(shared.node);
  assert.deepEqual(promtool(["check", "metrics"], withoutAliases(text)), { status: 0, output: "" });
  const all = promtool(["check", "metrics"], text);
  assert.equal(all.status, 3, "3 stands for lints, 1 for text that Prometheus cannot parse");
  assert.match(all.output, /^livekit_room_total /m);
});

scenario("every metric of the manual is there from the start, with its labels", shared, async ({ later }) => {
  const text = await scrape(later(await Cluster.start(2)).all[0]);
  const ofEdge = await scrape(later(await startEdge([shared.node])));
  // Alerts tell an edge from a node by it.
  const edgesOnly = "stoa_edge_linked";
  assert.equal(hasSample(text, edgesOnly), false);
  // Its labels are applications' names, so it begins with the first refusal.
  const elsewhere = { [edgesOnly]: ofEdge, stoa_application_limit_refusals_total: await scrapeAfterRefusal(later) };

  const listed = [...(await read("docs/reference/metrics.md")).matchAll(/^- `(\w+)(?:\{(.*?)\})?`/gm)];
  assert.ok(listed.length > 100);
  for (const [, name, labels] of listed) {
    const pairs = labels?.split(",").map((label) => `${label}="[^"]+"`);
    const sample = new RegExp(`^${name}(_count)?${pairs ? `\\{${pairs}\\}` : ""} \\d`, "m");
    assert.ok(sample.test(elsewhere[name] ?? text), name);
  }
});
