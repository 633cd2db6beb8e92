// A UDP proxy between all nodes of a cluster, which counts their datagrams and delays those of far nodes.

import { createSocket } from "node:dgram";
import { once } from "node:events";

import { protocolTimer } from "../../harness/wait.mjs";

const HOST = "127.0.0.1";

export class MeshProxy {
  /** @type {Map<number, Promise<import("node:dgram").Socket>>} The socket that stands for each real port. */
  #sockets = new Map();
  #isClosed = false;
  /** @type {Map<number, number>} Datagrams that each real port has sent. */
  sent = new Map();
  /** @type {Map<number, number>} The round trip between a real port and all others, in milliseconds. */
  roundTrips = new Map();

  /**
   * The address at which others reach a port through the proxy.
   * @param {number} port
   */
  async addressOf(port) {
    const socket = await this.#socketOf(port);
    return `${HOST}:${socket.address().port}`;
  }

  async close() {
    this.#isClosed = true;
    for (const socket of await Promise.all(this.#sockets.values())) socket.close();
  }

  /** @param {number} port */
  #socketOf(port) {
    if (!this.#sockets.has(port)) {
      const socket = createSocket("udp4", (datagram, source) => this.#forward(datagram, source.port, port));
      const bound = once(socket.bind(0, HOST), "listening").then(() => socket);
      this.#sockets.set(port, bound);
    }
    return this.#sockets.get(port);
  }

  /**
   * @param {Buffer} datagram
   * @param {number} from
   * @param {number} to
   */
  async #forward(datagram, from, to) {
    this.sent.set(from, (this.sent.get(from) ?? 0) + 1);

    // It leaves from the sender's stand-in, so that the answer passes the proxy too.
    const socket = await this.#socketOf(from);
    const send = () => this.#isClosed || socket.send(datagram, to, HOST);
    const roundTrip = Math.max(this.roundTrips.get(from) ?? 0, this.roundTrips.get(to) ?? 0);
    if (roundTrip > 0) protocolTimer(roundTrip / 2, send);
    else send();
  }
}
