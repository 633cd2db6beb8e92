// A node that runs out of file descriptors, or whose disk fills, refuses what is too much and goes on.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { readlink, readdir } from "node:fs/promises";
import { connect } from "node:net";

import { backendToken, chatToken, enroll, ok, privately, rest, text } from "../harness/chat.mjs";
import { StoaNode } from "../harness/node.mjs";
import { extended, scenario } from "../harness/scenario.mjs";
import { Volume } from "../harness/volume.mjs";
import { until, within } from "../harness/wait.mjs";

const FILES_MAX = 256;
/** With that limit, connections get the descriptors below this number. */
const CONNECTIONS_END = 208;
/** And what requests open stays below this one. */
const REQUESTS_END = 224;
const MESSAGES = `/conversations/${privately("ada", "bob")}/messages`;

const asAda = (node, method, path, body) => rest(node, method, `${path}?as=ada`, { token: backendToken(), body });
const send = (node) => asAda(node, "POST", MESSAGES, { content: text("hello") });

async function counter(node, name) {
  const scrape = await (await fetch(`${node.http}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\d+)$`, "m").exec(scrape)[1]);
}

/** Opens as many idle connections as the node may have files, and waits until it has closed one. */
async function flood(port) {
  const sockets = Array.from({ length: FILES_MAX }, () =>
    connect(port, "127.0.0.1")
      .on("error", () => {})
      .resume(),
  );
  await within(
    `a refusal at port ${port}`,
    Promise.race(sockets.map((socket) => once(socket, "close").catch(() => {}))),
  );
  return sockets;
}

/** How many sockets and stored files have a descriptor from this number on. */
async function heldFrom(node, first) {
  const folder = `/proc/${node.pid}/fd`;
  const reserved = (await readdir(folder)).filter((number) => Number(number) >= first);
  const targets = await Promise.all(reserved.map((number) => readlink(`${folder}/${number}`).catch(() => "")));
  return targets.filter((target) => target.startsWith("socket:") || target.includes("/library/")).length;
}

scenario(
  "connections beyond the limit of open files are refused at every port, and the node goes on",
  {},
  async ({ later }) => {
    const node = await StoaNode.start({ under: ["prlimit", `--nofile=${FILES_MAX}`] });
    later({ close: () => node.stop() });
    await enroll(node, ["ada", "bob"]);

    let refused = 0;
    for (const [protocol, port] of Object.entries({ http: node.base, iceTcp: node.base + 1, rtmp: node.base + 11 })) {
      const sockets = await flood(port);
      await until(`${protocol} to leave the reserve free`, async () => (await heldFrom(node, CONNECTIONS_END)) === 0);
      for (const socket of sockets) socket.destroy();

      await until("a message to be taken", async () => (await send(node)).status === 200);
      const before = refused;
      refused = await counter(node, "stoa_descriptors_refused_total");
      assert.ok(refused > before, protocol);
    }
    assert.ok(node.log.some((line) => line.includes("raise the limit of open files")));
    assert.ok(!node.log.some((line) => line.includes("Too many open files")), node.tail());
  },
);

extended(
  "a burst of downloads from connected clients is refused before it takes the node's own files",
  {},
  async ({ later }) => {
    const node = await StoaNode.start({ under: ["prlimit", `--nofile=${FILES_MAX}`] });
    later({ close: () => node.stop() });
    const token = chatToken({ sub: "backend", im: undefined, library: "admin" });
    const headers = { authorization: `Bearer ${token}` };
    const { id } = await until("an asset", async () => {
      const { status, body } = await rest(node, "POST", "/assets", { token, body: {} });
      return status === 201 && body;
    });
    await fetch(`${node.http}/v1/assets/${id}/original`, { method: "PUT", headers, body: Buffer.alloc(20 << 20) });
    const { files } = await ok(node, "GET", `/assets/${id}/files`, { token });

    // Nobody reads more than the head, so each download keeps its files open.
    const sockets = Array.from({ length: FILES_MAX / 2 }, () => connect(node.base, "127.0.0.1"));
    later({ close: async () => sockets.map((socket) => socket.destroy()) });
    await Promise.all(sockets.map((socket) => once(socket, "connect")));
    const download = async (socket) => {
      socket.write(
        `GET /v1/assets/${id}/files/${files[0].id}/content HTTP/1.1\r\nhost: stoa\r\nauthorization: Bearer ${token}\r\n\r\n`,
      );
      await once(socket, "readable");
      return `${socket.read()}`.split(" ")[1];
    };
    const statuses = await within("all answers", Promise.all(sockets.map(download)));

    assert.deepEqual([...new Set(statuses)].sort(), ["200", "503"]);
    assert.equal(await heldFrom(node, REQUESTS_END), 0);
  },
);

scenario(
  "on a full disk new messages are refused, while deleting, reading and starting work",
  {},
  async ({ later }) => {
    const volume = later(await Volume.create(1 << 30));
    const node = await StoaNode.start({ data: volume.path });
    later({ close: () => node.end() });
    await enroll(node, ["ada", "bob"]);
    assert.equal((await send(node)).status, 200);

    await volume.leaveFree(4 << 20);
    const refusal = await until("a refusal", async () => {
      const answer = await send(node);
      return answer.status !== 200 && answer;
    });
    assert.deepEqual([refusal.status, refusal.body.code], [507, 5005]);
    assert.ok(refusal.body.retry.after_ms > 0);
    assert.equal(await counter(node, "stoa_log_disk_full_refusals_total"), 1);

    await node.end();
    await node.spawn();
    await until("sends to be refused after the start", async () => (await send(node)).status === 507);
    assert.equal((await asAda(node, "POST", `${MESSAGES}/1/withdraw`, {})).status, 200);
    assert.equal(
      (await ok(node, "GET", `${MESSAGES}?as=bob&from=1`, { token: backendToken() })).messages[0].content,
      undefined,
    );

    await volume.leaveFree(1 << 30);
    await until("sends to be taken again", async () => (await send(node)).status === 200);
  },
);
