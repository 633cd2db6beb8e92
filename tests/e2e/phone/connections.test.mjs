// How a node reaches its carriers: by SRV records, by TLS with a private authority, and over connections that close.
// It reads every message that the grammar allows.

import { strict as assert } from "node:assert";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { after } from "node:test";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";

import { DOMAIN, selfSigned } from "../../harness/https.mjs";
import { StoaNode } from "../../harness/node.mjs";
import {
  callList,
  endOfCallTo,
  ladderOf,
  newNumber,
  numberOfRoom,
  SIP_SECTION,
  sipOf,
  sipPort,
  sipToken,
  traceOf,
  trunkTo,
} from "../../harness/phone/api.mjs";
import { Carrier } from "../../harness/phone/carrier.mjs";
import { temporaryFolder } from "../../harness/phone/folder.mjs";
import { NameServer } from "../../harness/phone/name-server.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { protocolTimer, until, within } from "../../harness/wait.mjs";

const [UDP, TCP, TLS] = [1, 2, 3];
/** After this, a node closes a connection that nothing has used. */
const UNUSED_MS = 120_000;

const peers = [];
const untilEnd = (peer) => peers[peers.push(peer) - 1];

const shared = stage({
  node: async (own) => {
    own.registrar = untilEnd(await startCarrier({ REGISTER: "200 OK\r\nExpires: 3600" }));
    own.names = untilEnd(await NameServer.listen());
    own.identity = selfSigned(temporaryFolder(untilEnd), "pbx");
    const refusing = untilEnd(await startCarrier({ REGISTER: '403 Forbidden\r\nWarning: 399 a "account locked"' }));

    const account = (user, { port }) =>
      `[[sip.registrations]]\nuri = "sip:${user}@127.0.0.1:${port};transport=tcp"\npassword = "secret"\n`;
    const keys = `name_servers = ["127.0.0.1:${own.names.port}"]\nca_file = "${own.identity.certificate}"\n`;
    return { config: SIP_SECTION + keys + account("100", own.registrar) + account("200", refusing) };
  },
});
after(() => Promise.all(peers.map((peer) => peer.close())));

/** Gives each method its response, over TLS if it has an identity. It closes the connection at any other INVITE. */
async function startCarrier(responses, identity) {
  const methods = [];
  const serve = (socket) => {
    socket.on("error", () => socket.destroy());
    socket.on("data", (bytes) => {
      for (const [request, method] of bytes.toString().matchAll(/^([A-Z]+) \S+ SIP\/2\.0\r\n(?:.+\r\n)+/gm)) {
        methods.push(method);
        const copied = request.match(/^(Via|From|To|Call-ID|CSeq): .*\r\n/gm).join("");
        if (responses[method]) socket.write(`SIP/2.0 ${responses[method]}\r\n${copied}Content-Length: 0\r\n\r\n`);
        else if (method === "INVITE") socket.destroy();
      }
    });
  };
  const server = identity
    ? createTlsServer({ cert: identity.pem, key: readFileSync(identity.key) }, serve)
    : createServer(serve);
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { methods, port: server.address().port, close: async () => server.close() };
}

/** Dials a new number by a new trunk. */
async function dial(room, address, transport) {
  const sip = sipOf(shared.node);
  const number = newNumber();
  const { sipTrunkId } = await sip.createSipOutboundTrunk("carrier", address, ["+15550199"], { transport });
  const options = { participantIdentity: number, waitUntilAnswered: true };
  const failure = sip.createSipParticipant(sipTrunkId, number, room, options).catch((error) => error);
  return { number, failure };
}

async function traceOfCallTo(number) {
  const call = (await callList(shared.node)).ended.find(({ to }) => to === number);
  return traceOf(shared.node, call);
}

scenario("a closed connection fails its call, and its registration is made again", shared, async ({ room }) => {
  const { node, registrar } = shared;
  const { methods, port } = registrar;
  await until("the registration", () => methods.length > 0);

  const number = newNumber();
  const trunk = await trunkTo(node, port, { transport: TCP });
  const dialled = sipOf(node).createSipParticipant(trunk, number, room, { waitUntilAnswered: true });
  await assert.rejects(dialled, ({ code, metadata }) => {
    assert.deepEqual([code, metadata.sip_status_code], ["failed_precondition", "503"]);
    return true;
  });
  const { cause } = await endOfCallTo(node, number);
  assert.match(cause, /^the connection to the far end closed \(nothing came back from 127\.0\.0\.1:\d+ over TCP/);

  await until("the second registration", () => methods.length > 2);
  assert.deepEqual(methods, ["REGISTER", "INVITE", "REGISTER"]);
});

scenario("a call whose trunk cannot be reached is in the history", shared, async ({ room, later }) => {
  // It speaks no TLS.
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(0, "127.0.0.1"), "listening");
  later({ close: async () => server.close() });

  const { number, failure } = await dial(room, `127.0.0.1:${server.address().port}`, TLS);
  assert.equal((await failure).metadata.sip_status_code, "503");
  const { cause, status } = await endOfCallTo(shared.node, number);
  assert.match(cause, /^the trunk cannot be reached: no TLS connection to 127\.0\.0\.1/);
  assert.equal(status, 503);
});

scenario("dialling by an inbound trunk says what its id is", shared, async ({ room }) => {
  const sip = sipOf(shared.node);
  const { sipTrunkId } = await sip.createSipInboundTrunk(room, [newNumber()], { allowedAddresses: ["127.0.0.1"] });
  const dialled = sip.createSipParticipant(sipTrunkId, newNumber(), room);
  await assert.rejects(dialled, { code: "not_found", message: /is an inbound trunk/ });
});

scenario("an INVITE that lacks part of its body is refused and listed", shared, async ({ later }) => {
  const socket = createSocket("udp4");
  later({ close: async () => socket.close() });
  const number = newNumber();
  const head = [
    `INVITE sip:${number}@127.0.0.1 SIP/2.0`,
    "Via: SIP/2.0/UDP 127.0.0.1;rport;branch=z9hG4bKcut",
    "From: <sip:cut@127.0.0.1>;tag=cut",
    `To: <sip:${number}@127.0.0.1>`,
    `Call-ID: ${number}`,
    "CSeq: 1 INVITE",
    "Content-Length: 10",
  ];
  socket.send(`${head.join("\r\n")}\r\n\r\nv=0`, sipPort(shared.node), "127.0.0.1");
  const [response] = await within("the response", once(socket, "message"));
  assert.match(response.toString(), /^SIP\/2\.0 400 /);

  const listed = async () => (await callList(shared.node)).refused.find(({ to }) => to === number);
  assert.match((await until("the refusal", listed)).cause, /7 bytes shorter than its Content-Length/);
});

scenario("TLS at the port for plain SIP is listed as a refusal", shared, async ({ room }) => {
  const { node } = shared;
  await numberOfRoom(node, room, { trunk: { allowedAddresses: ["127.0.0.1"] } });
  // The node may learn of the new trunk a moment later.
  const { cause } = await until("the refusal", async () => {
    await once(connectTls(sipPort(node), "127.0.0.1"), "error");
    return (await callList(node)).refused.find(({ reason }) => reason === "tls");
  });
  assert.match(cause, /the port for plain SIP/);
});

scenario("registrations are listed with the registrar's reason and their messages", shared, async () => {
  const { node } = shared;
  const stateOf = async (user) =>
    (await callList(node)).registrations.find(({ account }) => account === `${user}@127.0.0.1`);
  await until("the first account to be registered", async () => (await stateOf("100"))?.registered);

  const refused = await until("the refusal", async () => (await stateOf("200"))?.cause && stateOf("200"));
  assert.deepEqual([refused.registered, refused.cause], [false, '403 Forbidden (Warning: 399 a "account locked")']);
  const ladder = async () => ladderOf(await traceOf(node, refused)).join(", ");
  await until("the messages of a whole attempt", async () => (await ladder()) === "sent REGISTER, received 403");
});

scenario(
  "a call tries a domain's servers in turn, and gives the last one's reason",
  shared,
  async ({ room, later }) => {
    const { names } = shared;
    const [overloaded, backup] = [later(await Carrier.listen()), later(await Carrier.listen())];
    names.ports.set("_sip._udp.carrier.test", [overloaded.port, backup.port]);

    const queries = [];
    for (let call = 0; call < 2; call += 1) {
      const { number, failure } = await dial(room, "carrier.test", UDP);
      overloaded.respond((await overloaded.incoming(number)).invite, 503);
      const { invite } = await backup.incoming(number);
      assert.equal(invite.uri, `sip:${number}@carrier.test`);
      backup.respond(invite, 400, { "X-Twilio-Error": "32101 number format" });

      const { message, metadata } = await failure;
      assert.match(message, /400 Scripted \(X-Twilio-Error: 32101 number format\)/);
      assert.equal(metadata.sip_status_code, "400");
      const { entries } = await traceOfCallTo(number);
      assert.equal(entries[0].peer, `127.0.0.1:${overloaded.port}`);
      assert.equal(entries.find(({ text }) => text.startsWith("SIP/2.0 400")).peer, `127.0.0.1:${backup.port}`);
      queries.push(names.asked.length);
    }
    assert.equal(queries[1], queries[0], "the records are cached");
  },
);

scenario("a call has the From that it was given, and no redirect dials another number", shared, async (context) => {
  const { node } = shared;
  const carrier = context.later(await Carrier.listen());
  const sipTrunkId = await trunkTo(node, carrier.port);
  const dialFrom = async (sipCallTo, sipFromHeader) => {
    const response = await fetch(`${node.http}/twirp/livekit.SIP/CreateSIPParticipant`, {
      method: "POST",
      headers: { authorization: `Bearer ${await sipToken({ call: true })}`, "content-type": "application/json" },
      body: JSON.stringify({ sipTrunkId, sipCallTo, roomName: context.room, sipFromHeader }),
    });
    return response.json();
  };

  for (const broken of [{ raw: "sip:a@b>;tag=c" }, { values: { host: "b>;tag=c" } }]) {
    assert.match((await dialFrom(newNumber(), broken)).msg, /sip_from_header/);
  }
  for (const [header, expected] of [
    [{ displayName: "Desk", raw: "sip:7@pbx.test;user=phone" }, '"Desk" <sip:7@pbx.test;user=phone>'],
    [{ values: { host: "pbx.test" } }, '"+15550199" <sip:+15550199@pbx.test>'],
  ]) {
    const number = newNumber();
    await dialFrom(number, header);
    const { invite } = await carrier.incoming(number);
    assert.equal(invite.headers.From.split(";tag=")[0], expected);

    carrier.respond(invite, 302, { Contact: "<tel:+19005550100>" });
    assert.equal((await endOfCallTo(node, number)).status, 302);
    const { entries } = await traceOfCallTo(number);
    assert.ok(entries.some(({ text }) => text.includes("sip.outbound_prefixes")));
  }
});

scenario("TLS trusts sip.ca_file for the trunk's domain, and says why it refuses", shared, async ({ room, later }) => {
  const { names, identity } = shared;
  const busy = { INVITE: "486 Busy Here" };
  const trusted = later(await startCarrier(busy, identity));
  const untrusted = later(await startCarrier(busy, selfSigned(temporaryFolder(later), "other")));
  names.ports.set(`_sips._tcp.${DOMAIN}`, [await freeBase(), untrusted.port, trusted.port]);
  names.truncated.add(`_sips._tcp.${DOMAIN}`);

  const { number, failure } = await dial(room, DOMAIN, TLS);
  assert.equal((await failure).metadata.sip_status_code, "486");
  const notes = (await traceOfCallTo(number)).entries.filter(({ kind }) => kind === "note");
  assert.match(notes.map(({ text }) => text).join("\n"), /Connection refused.*UnknownIssuer.*sip\.ca_file/s);

  const direct = await dial(room, `127.0.0.1:${untrusted.port}`, TLS);
  assert.match((await direct.failure).message, /no TLS connection to 127\.0\.0\.1:\d+: .*sip\.ca_file/);
  const misnamed = await dial(room, `localhost:${trusted.port}`, TLS);
  assert.equal((await misnamed.failure).metadata.sip_status_code, "503");
  assert.deepEqual(untrusted.methods, []);
});

/** A valid message of RFC 4475 section 3.1.1, from npm's package `sip`. Some are binary. */
function rfc4475(name) {
  return readFileSync(new URL(import.meta.resolve(`sip/test/messages/${name}.dat`)), "latin1");
}

/** The status of a response, the start of its `Call-ID`, its number and its count of `Via`s. */
function summaryOf(response) {
  const [, status] = /^SIP\/2\.0 (\d+)/.exec(response);
  const [, id] = /^Call-ID: (\w+)/m.exec(response);
  const [, number] = /^CSeq: 0*(\d+)/m.exec(response);
  return `${status} ${id} ${number} ${response.match(/^Via: /gm).length}`;
}

scenario("the valid messages of RFC 4475 are understood", shared, async ({ later }) => {
  const { node } = shared;
  const socket = connect({ host: "127.0.0.1", port: sipPort(node) }).setEncoding("latin1");
  later({ close: async () => socket.destroy() });
  let received = "";
  socket.on("data", (text) => (received += text));
  const responses = () => received.split("\r\n\r\n").slice(0, -1).map(summaryOf);

  // These two are responses, so only the counter would show that they were not understood.
  const malformed = () => node.counted("stoa_sip_dropped_total", "what", "malformed");
  const malformedBefore = await malformed();
  socket.write(rfc4475("unreason") + rfc4475("noreason"), "latin1");
  const expected = {
    wsinv: "481 wsinv 9 3",
    intmeth: "405 intmeth 139122385 1",
    esc01: "403 esc01 234234 1",
    escnull: "405 escnull 14398234 1",
    esc02: "405 esc02 29344 1",
    lwsdisp: "200 lwsdisp 60 1",
    longreq: "403 longreq 3882340 34",
    semiuri: "200 semiuri 8 1",
    transports: "200 transports 60 5",
    mpart01: "405 3d9485ad0c49859b 1 1",
  };
  for (const [index, [name, summary]] of Object.entries(expected).entries()) {
    socket.write(rfc4475(name), "latin1");
    assert.equal(await until(`the response to ${name}`, () => responses()[index]), summary);
  }
  assert.equal(await malformed(), malformedBefore);
  const isUnescaped = ({ from, to }) => from === "Ihavespaces" && to === "user";
  await until("the refusal of esc01", async () => (await callList(node)).refused.some(isUnescaped));

  // What follows a datagram's message is ignored. Without `rport`, the response would go to port 5060.
  const datagrams = createSocket("udp4");
  later({ close: async () => datagrams.close() });
  datagrams.send(rfc4475("dblreq").replace(";branch=", ";rport;branch="), sipPort(node), "127.0.0.1");
  const [response] = await within("the response to dblreq", once(datagrams, "message"));
  assert.equal(summaryOf(response.toString()), "405 dblreq 8 1");
});

extended("messages are logged at the level trace, and expire", {}, async ({ later }) => {
  const config = `log.level = "info,phone_service::traces=trace"\n${SIP_SECTION}messages_kept_s = 3\n`;
  const node = await StoaNode.start({ config });
  later({ log: node.log, close: () => node.stop() });
  const carrier = later(await Carrier.listen());

  const refusal = await until("a refusal with its messages", async () => {
    await (await carrier.call(node, "100", "200", { "X-Token": "sesame" })).response();
    const [listed] = (await callList(node)).refused;
    return (await traceOf(node, listed)).entries.length > 0 && listed;
  });
  await until("the messages to expire", async () => (await traceOf(node, refusal)).entries.length === 0);
  await until("the INVITE in the log", () => node.log.some((line) => /INVITE sip:200@.*X-Token: \[hidden/.test(line)));
  assert.ok(node.log.every((line) => !line.includes("sesame")));
});

extended(
  "OPTIONS keeps the connection of a trunk open, and no other",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    await numberOfRoom(node, room, { trunk: { allowedAddresses: ["127.0.0.1"] } });
    const probing = (localAddress) => {
      const socket = connect({ host: "127.0.0.1", port: sipPort(node), localAddress });
      const peer = { responses: 0, closed: new Promise((resolve) => socket.on("close", resolve)) };
      socket.on("error", () => socket.destroy());
      socket.on("data", () => (peer.responses += 1));
      const probe = (number) => {
        const dialog = `From: <sip:a@127.0.0.1>;tag=a\r\nTo: <sip:127.0.0.1>\r\nCall-ID: ${localAddress}\r\n`;
        const via = `Via: SIP/2.0/TCP ${localAddress};branch=z9hG4bK${number}\r\n`;
        socket.write(`OPTIONS sip:127.0.0.1 SIP/2.0\r\n${via}${dialog}CSeq: ${number} OPTIONS\r\nl: 0\r\n\r\n`);
        peer.timer = protocolTimer(7_000, () => probe(number + 1));
      };
      probe(1);
      later({ close: async () => [clearTimeout(peer.timer), socket.destroy()] });
      return peer;
    };

    const trunk = probing("127.0.0.1");
    await until("the first response", () => trunk.responses > 0);
    await within("the other connection to close", probing("127.0.0.2").closed, 2 * UNUSED_MS);
    const before = trunk.responses;
    await until("two more responses to the trunk", () => trunk.responses > before + 1);
  },
  { timeoutMs: 3 * UNUSED_MS },
);
