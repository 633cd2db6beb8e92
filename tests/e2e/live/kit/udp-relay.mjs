// A UDP relay before SRT listeners, which loses datagrams and notes what it sees.

import { createSocket } from "node:dgram";
import { once } from "node:events";

const HANDSHAKE = 0x8000_0000;
const KEY_REQUEST = 0xffff_0003;
/** Where a handshake has its step, which is 1000 plus the code in a rejection. */
const STEP_AT = 36;

export class UdpRelay {
  /** Gives each new caller to the next of `ports`, and drops the share `loss` of all datagrams in both directions. */
  static async start(ports, { loss = 0 } = {}) {
    const socket = createSocket("udp4");
    await once(socket.bind(0, "127.0.0.1"), "listening");

    const relay = Object.assign(new UdpRelay(), { ports, loss, socket, port: socket.address().port });
    socket.on("message", (datagram, caller) => relay.#fromCaller(datagram, caller));
    return relay;
  }

  /** How many datagrams were dropped. */
  dropped = 0;
  /** How many handshakes callers have sent. */
  handshakes = 0;
  /** The different key material that callers have sent after their handshakes. */
  keys = new Set();
  /** The codes with which callers were rejected. */
  rejections = new Set();
  #upstreams = new Map();
  #random = 1;

  async close() {
    for (const { socket } of [this, ...this.#upstreams.values()]) socket.close();
  }

  #fromCaller(datagram, caller) {
    if (!this.#upstreams.has(caller.port)) {
      const socket = createSocket("udp4").on("message", (answer) => this.#fromListener(answer, caller));
      const port = this.ports[this.#upstreams.size % this.ports.length];
      this.#upstreams.set(caller.port, { socket: socket.bind(0, "127.0.0.1"), port });
    }
    if (datagram.readUInt32BE(0) === HANDSHAKE) this.handshakes += 1;
    if (datagram.readUInt32BE(0) === KEY_REQUEST) this.keys.add(datagram.toString("hex", 16));

    const { socket, port } = this.#upstreams.get(caller.port);
    if (!this.#drops()) socket.send(datagram, port, "127.0.0.1");
  }

  #fromListener(datagram, caller) {
    const step = datagram.readUInt32BE(0) === HANDSHAKE ? datagram.readInt32BE(STEP_AT) : 0;
    if (step >= 1000) this.rejections.add(step - 1000);

    if (!this.#drops()) this.socket.send(datagram, caller.port, caller.address);
  }

  /** Seeded, so that no run loses a whole handshake. */
  #drops() {
    this.#random = (this.#random * 48_271) % 0x7fff_ffff;
    const drops = this.#random / 0x7fff_ffff < this.loss;
    if (drops) this.dropped += 1;
    return drops;
  }
}
