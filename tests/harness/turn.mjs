// A minimal TURN client over UDP and IPv4 (RFC 8656), for requests that browsers do not make.

import { createHash, createHmac, randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";

import { within } from "./wait.mjs";

const COOKIE = Buffer.from("2112a442", "hex");
const [ALLOCATE, CREATE_PERMISSION, CHANNEL_BIND, SEND] = [0x03, 0x08, 0x09, 0x16];
const [USERNAME, INTEGRITY, ERROR, CHANNEL, PEER, DATA, REALM, NONCE, TRANSPORT] = [6, 8, 9, 12, 18, 19, 20, 21, 25];

const u16 = (number) => Buffer.from([number >> 8, number]);
const attribute = (type, value) => Buffer.concat([u16(type), u16(value.length), Buffer.from(value), Buffer.alloc(-value.length & 3)]);
const peer = ({ address, port }) => attribute(PEER, [0, 1, ...u16(port ^ 0x2112), ...address.split(".").map((byte, at) => byte ^ COOKIE[at])]);

function message(type, attributes, key) {
  const body = Buffer.concat(attributes);
  const packet = Buffer.concat([u16(type), u16(body.length + (key ? 24 : 0)), COOKIE, randomBytes(12), body]);
  return key ? Buffer.concat([packet, attribute(INTEGRITY, createHmac("sha1", key).update(packet).digest())]) : packet;
}

/** Its requests resolve with the error code, or 0. */
export class TurnClient {
  socket = createSocket("udp4");

  constructor(host, port, { username, credential }) {
    Object.assign(this, { host, port, username, credential });
  }

  allocate() {
    return this.request(ALLOCATE, [attribute(TRANSPORT, [17, 0, 0, 0])]);
  }

  permit(to) {
    return this.request(CREATE_PERMISSION, [peer(to)]);
  }

  bind(channel, to) {
    return this.request(CHANNEL_BIND, [attribute(CHANNEL, [...u16(channel), 0, 0]), peer(to)]);
  }

  send(to, text) {
    this.socket.send(message(SEND, [peer(to), attribute(DATA, text)]), this.port, this.host);
  }

  async request(type, attributes) {
    const { [REALM]: realm, [NONCE]: nonce } = await this.exchange(message(type, attributes));
    const key = createHash("md5").update(`${this.username}:${realm}:${this.credential}`).digest();
    const signed = [...attributes, attribute(USERNAME, this.username), attribute(REALM, realm), attribute(NONCE, nonce)];
    const { [ERROR]: error } = await this.exchange(message(type, signed, key));
    return error ? error[2] * 100 + error[3] : 0;
  }

  /** The response's attributes by type. */
  async exchange(packet) {
    this.socket.send(packet, this.port, this.host);
    const [response] = await within("a TURN response", once(this.socket, "message"));
    const found = {};
    for (let at = 20; at < response.length; ) {
      const length = response.readUInt16BE(at + 2);
      found[response.readUInt16BE(at)] = response.subarray(at + 4, at + 4 + length);
      at += 4 + length + (-length & 3);
    }
    return found;
  }

  async close() {
    this.socket.close();
  }
}
