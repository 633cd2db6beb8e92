// A node that asks STUN servers for its public address.

import { strict as assert } from "node:assert";
import { createSocket } from "node:dgram";
import { once } from "node:events";

import { OWN_ADDRESS, StoaNode } from "../harness/node.mjs";
import { scenario } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { joinToken } from "../harness/token.mjs";

const COOKIE = [0x21, 0x12, 0xa4, 0x42];
/** For documentation (RFC 5737). Nothing is sent there: the tests' clients make no media connection. */
const PUBLIC = "203.0.113.7";

/** A success response (RFC 8489) that tells the sender of `request` that it is at `ip`. */
function mapped(request, ip) {
  const address = ip.split(".").map((part, index) => Number(part) ^ COOKIE[index]);
  return Buffer.from([1, 1, 0, 12, ...request.subarray(4, 20), 0, 0x20, 0, 8, 0, 1, 0x12, 0x34, ...address]);
}

/** A STUN server on loopback. `answer` gets each request and its number, and returns the response if there is one. */
async function stunServer(answer) {
  const socket = createSocket("udp4").bind(0, "127.0.0.1");
  await once(socket, "listening");
  const server = { address: `127.0.0.1:${socket.address().port}`, requests: 0, close: async () => socket.close() };
  socket.on("message", (request, from) => {
    assert.deepEqual([...request.subarray(0, 2), ...request.subarray(4, 8)], [0, 1, ...COOKIE]);
    const response = answer(request, server.requests);
    server.requests += 1;
    if (response) socket.send(response, from.port, from.address);
  });
  return server;
}

async function start(later, rtc) {
  const node = await StoaNode.start({ config: `[rtc]\n${rtc}\n`, env: OWN_ADDRESS });
  later({ log: node.log, close: () => node.stop() });
  return node;
}

/** The addresses that a client is told to send media to. */
async function advertised(node, room, later) {
  const signal = later(await Signal.open(node, await joinToken(room, "ana")));
  const { value: offer } = await signal.told("offer");
  return [...new Set([...offer.sdp.matchAll(/^a=candidate:\S+ 1 \S+ \d+ (\S+)/gm)].map(([, ip]) => ip))].sort();
}

scenario("a node advertises the address that a STUN server gives it", {}, async ({ room, later }) => {
  const stranger = later(await stunServer((request) => mapped(request.fill(0, 8, 20), "203.0.113.66")));
  const lossy = later(await stunServer((request, number) => number > 0 && mapped(request, PUBLIC)));
  const spare = later(await stunServer((request) => mapped(request, "203.0.113.99")));
  const servers = JSON.stringify([stranger, lossy, spare].map(({ address }) => address));

  const node = await start(later, `stun_servers = ${servers}\nnode_ips = ["127.0.0.1"]`);
  assert.deepEqual(await advertised(node, room, later), ["127.0.0.1", PUBLIC]);
  assert.deepEqual([stranger.requests, spare.requests], [3, 0]);
});

scenario("a node that gets no usable address by STUN does not start, and says why", {}, async ({ later }) => {
  const node = await start(later, "");
  await node.end();
  const server = later(await stunServer((request) => mapped(request, "0.0.0.0")));

  node.env.STOA_RTC__STUN_SERVERS = `["${server.address}"]`;
  assert.match(
    (await node.failsToStart()).printed,
    /rtc.stun_servers gave no address: 127.0.0.1:\d+: it advertises 0.0.0.0/,
  );
  node.env.STOA_RTC__STUN_SERVERS = `["stun:${server.address}"]`;
  assert.match((await node.failsToStart()).printed, /rtc.stun_servers has "stun:.*which is not HOST:PORT/);
});
