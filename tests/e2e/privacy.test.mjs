// What a node leaves on its machine, in its log and at /metrics is for its operator alone.

import { strict as assert } from "node:assert";
import { chmod, mkdir, readdir, stat } from "node:fs/promises";
import { networkInterfaces } from "node:os";
import { join, relative } from "node:path";

import { stoa } from "../harness/cluster.mjs";
import { EAGER, LibraryClient, film, run, scratch } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

// Nodes and commands inherit it.
process.umask(0o002);

const EXPORTS = join(scratch, "exports");
const exportFolder = (path) => `library.sources.folders = [{ name = "out", path = "${path}" }]`;
const shared = stage({
  async node() {
    await mkdir(EXPORTS);
    return { config: `behind_proxy = true\n${exportFolder(EXPORTS)}`, env: EAGER };
  },
});

const modeOf = async (path) => ((await stat(path)).mode & 0o7777).toString(8);

/** The paths in a folder, and the folder itself, that give any right to other users. */
async function openPaths(folder) {
  const paths = [folder, ...(await readdir(folder, { recursive: true })).map((name) => join(folder, name))];
  // A running node removes files.
  const modes = await Promise.all(paths.map((path) => modeOf(path).catch(() => "600")));
  return paths.filter((_, index) => !modes[index].endsWith("00")).map((path) => relative(folder, path));
}

scenario("data, backups and certificates are their owner's alone, and exports follow the umask", shared, async () => {
  const { node } = shared;
  const client = new LibraryClient(node);
  // A folder that a group shares passes its setgid bit on.
  await chmod(EXPORTS, 0o2775);
  const { id } = await client.upload(await film("clip.mp4", { seconds: 1, size: "96x54" }));
  const output = { export: { location: "out", path: "/today/" } };
  const task = await client.task({ input: { asset: id }, steps: [{ kind: "transcode", template: 875 }], output });
  const exported = join(EXPORTS, task.steps[0].files[0].object.path);
  assert.deepEqual([await modeOf(join(EXPORTS, "today")), await modeOf(exported)], ["2775", "664"]);

  const [backup, restored, certificates] = ["backup", "restored", "certificates"].map((name) => join(node.data, name));
  await stoa("backup", "--url", node.http, backup);
  await stoa("restore", "--data", restored, backup);
  await stoa("cluster", "init", "--out", certificates);
  assert.equal(await modeOf(backup), "600");
  for (const folder of [join(node.data, "data"), restored, certificates]) assert.deepEqual(await openPaths(folder), [], folder);
});

scenario("a node closes the folders that it finds open, but not the way to an export folder", {}, async ({ later }) => {
  const root = join(scratch, "open");
  const [data, files] = ["data", "files"].map((name) => join(root, name));
  await Promise.all([data, files].map((folder) => mkdir(folder, { recursive: true })));
  const node = await StoaNode.start({ data: root, config: `files.folder = "${files}"` });
  later({ log: node.log, close: () => node.stop() });
  assert.deepEqual([await modeOf(data), await modeOf(files)], ["700", "700"]);

  await node.end();
  await mkdir(join(data, "out"));
  await run("chmod", ["-R", "u=rwX,go=rX", data]);
  node.env = { STOA_LIBRARY__SOURCES__FOLDERS: `[{name="out",path="${join(data, "out")}"}]` };
  await node.spawn();
  assert.deepEqual(await Promise.all(["", "out", "cluster"].map((name) => modeOf(join(data, name)))), ["755", "755", "700"]);
});

scenario("an identity and a room name cannot write a line of the log or of a command's output", shared, async ({ later }) => {
  const { node } = shared;
  const signal = later(await Signal.open(node, await joinToken("hall\u2028forged", "eve\nforged\x1b[2J")));
  await signal.told("join");
  await until("the join in the log", () => node.log.some((line) => line.includes("hall\\u{2028}forged") && line.includes("eve\\nforged\\u{1b}[2J")));
  assert.deepEqual(node.log.filter((line) => line.startsWith("forged") || /[\p{Cc}\u2028]/u.test(line)), []);

  const printed = await stoa("backup", "--url", node.http, join(node.data, "a\nforged\x1b[2J"));
  assert.match(printed, /a\\nforged\\u\{1b\}\[2J/);
});

scenario("/metrics needs an operator's token through a proxy, and none from a Prometheus that asks the node", shared, async ({ later, room }) => {
  const unaware = await StoaNode.start();
  later({ log: unaware.log, close: () => unaware.stop() });
  const operator = (await stoa("token", "--identity", "prometheus", "--grants", "nodes")).trim();
  const proxies = [{ "x-forwarded-for": "198.51.100.7" }, { "x-forwarded-proto": "https" }, { forwarded: "for=198.51.100.7" }, { "x-real-ip": "198.51.100.7" }, { via: "1.1 proxy" }];

  for (const node of [shared.node, unaware]) {
    const status = async (headers, path = "/metrics") => (await fetch(node.http + path, { headers })).status;
    assert.equal(await status({}), 200);
    for (const proxy of proxies) {
      const withToken = (token) => status({ ...proxy, authorization: `Bearer ${token}` });
      const found = [await status(proxy), await status(proxy, "//metrics?a"), await withToken(await joinToken(room, "ada")), await withToken(operator)];
      assert.deepEqual(found, [401, 401, 403, 200], JSON.stringify(proxy));
    }
  }
});

scenario("another machine reads /metrics and names the client only if the configuration lists it", shared, async ({ later }) => {
  // A request to this machine's own address comes from that address, as one from another machine does.
  const host = Object.values(networkInterfaces())
    .flat()
    .find((one) => one.family === "IPv4" && !one.internal).address;
  const ask = async (config) => {
    const node = await StoaNode.start({ host, config: `behind_proxy = true\n${config}`, env: { STOA_METRICS_ADDRESSES: undefined } });
    later({ log: node.log, close: () => node.stop() });
    const redirect = await fetch(`${node.http}/docs`, { headers: { "x-forwarded-prefix": "/proxy" }, redirect: "manual" });
    const isPrefixed = redirect.headers.get("location").startsWith("/proxy/");
    return [(await fetch(`${node.http}/metrics`)).status, isPrefixed];
  };

  assert.deepEqual(await ask(""), [401, false]);
  assert.deepEqual(await ask(`metrics_addresses = ["${host}"]\ntrusted_proxies = ["${host}"]`), [200, true]);
});
