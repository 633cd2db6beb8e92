// RTMP over TLS, with the node's certificate.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { copyFile, mkdtemp, rm } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { HttpsClient, selfSigned } from "../../harness/https.mjs";
import { OPEN_STREAMS, StoaNode } from "../../harness/node.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { faults, isLive, probe, push } from "./kit/stream.mjs";

const shared = stage({ node: false });

/** A node with HTTPS, and further lines of `[live]`. */
async function startNode(later, live = "") {
  const folder = await mkdtemp(join(tmpdir(), "stoa-rtmps-"));
  later({ close: () => rm(folder, { recursive: true, force: true }) });
  const identity = selfSigned(folder, "first");
  const tls = `certificate = "${identity.certificate}"\nkey = "${identity.key}"\nport = ${await freeBase()}\nredirect_port = 0`;

  const node = await StoaNode.start({ env: OPEN_STREAMS, config: `[tls]\n${tls}\n[live]\n${live}\n` });
  later({ close: () => node.stop() });
  return { node, folder, identity, port: node.base + 10 };
}

/** Keeps a port from the node. */
async function occupy(later, port) {
  const server = createServer();
  later({ close: async () => server.close() });
  await once(server.listen(port, "127.0.0.1"), "listening");
}

/** A connection that says nothing; `closed` resolves when the node ends it. */
async function silentConnection(later, port) {
  const socket = connect(port, "127.0.0.1")
    .on("error", () => {})
    .resume();
  later({ close: async () => socket.destroy() });
  const closed = new Promise((resolve) => socket.once("close", resolve));
  await once(socket, "connect");
  return { closed };
}

async function counted(node, name) {
  const metrics = await (await fetch(`${node.http}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\d+)$`, "m").exec(metrics)[1]);
}

scenario(
  "a stream is published and played over RTMPS, also after the certificate is renewed",
  shared,
  async ({ room, later }) => {
    const { node, folder, identity, port } = await startNode(later);
    const url = `rtmps://127.0.0.1:${port}/live/${room}`;
    const encoder = later(push(url, { size: "160x120" }));
    await isLive(node, room);
    // This client verifies the certificate, and offers a protocol by ALPN that the listener does not know.
    assert.equal((await new HttpsClient(port, identity.pem).certificate()).serialNumber, identity.serial);

    const renewed = selfSigned(folder, "second");
    await copyFile(renewed.key, identity.key);
    await copyFile(renewed.certificate, identity.certificate);
    node.child.kill("SIGHUP");
    await until("the new certificate", () => new HttpsClient(port, renewed.pem).certificate());

    const seen = await probe(url, 1, ["-analyzeduration", "500000"]);
    assert.deepEqual(
      seen.streams
        .map((stream) => stream.codec_name)
        .filter(Boolean)
        .sort(),
      ["aac", "h264"],
    );
    assert.ok(seen.video.length >= 20, `${seen.video.length} frames`);
    assert.deepEqual([faults(seen.video, 0.06), faults(seen.audio, 0.05)], [[], []]);
    assert.equal(encoder.child.exitCode, null, "the encoder stays connected");
  },
);

extended(
  "a handshake counts against the limit of RTMP connections until it times out",
  shared,
  async ({ room, later }) => {
    const { node, port } = await startNode(later, "rtmp_per_address = 1");
    const silent = await silentConnection(later, port);
    await until("the connection to be accepted", () => counted(node, "stoa_rtmp_connections_total"));

    await (await silentConnection(later, node.base + 11)).closed;
    assert.equal(await counted(node, "stoa_rtmp_address_limited_total"), 1);

    await silent.closed;
    await until("the failure to be counted", () => counted(node, "stoa_rtmps_handshake_failures_total"));
    later(push(`rtmps://127.0.0.1:${port}/live/${room}`, { size: "160x120" }));
    await isLive(node, room);
  },
);

extended("an encoder learns over RTMPS why it is refused", shared, async ({ room, later }) => {
  const { port } = await startNode(later);
  const encoder = later(push(`rtmps://127.0.0.1:${port}/other/${room}`, { size: "160x120" }));

  assert.notEqual(await encoder.ended, 0);
  assert.match(encoder.log.join("\n"), /streams are at rtmp/);
});

extended("a taken port stops the node only if it was configured", shared, async ({ later }) => {
  const usual = await startNode(later);
  await usual.node.end();
  await occupy(later, usual.port);
  await usual.node.spawn();
  await until("the warning", () => usual.node.log.some((line) => line.includes("RTMPS is off")));

  const port = await freeBase();
  const { node } = await startNode(later, `rtmps_port = ${port}`);
  await node.end();
  await occupy(later, port);
  assert.match((await node.failsToStart()).printed, /live\.rtmps_port/);
});
