// A participant that only keeps its signalling socket open and counts the bytes. Thousands fit into one thread.

import { connect } from "node:net";

/** Every socket reads into this, and nobody looks beyond the status line. */
const DISCARDED = Buffer.alloc(1 << 20);
/** Masked binary frames (RFC 6455 section 5.2) with the `SignalRequest`s `ping` and `leave`. */
const PING = Buffer.from([0x82, 0x82, 0, 0, 0, 0, 0x70, 1]);
const LEAVE = Buffer.from([0x82, 0x82, 0, 0, 0, 0, 0x42, 0]);
export const PING_EVERY_MS = 10_000;

export class Listener {
  /** Bytes that all listeners have received. */
  static bytes = 0;

  /** Whether the node has let it in, and has not closed its socket. */
  isPresent = false;

  /**
   * Starts to join. `answered` is fulfilled when the node has admitted or refused it.
   *
   * @param {import("../../harness/node.mjs").StoaNode} node
   * @param {string} token
   */
  constructor(node, token) {
    this.answered = new Promise((done) => {
      const callback = (/** @type {number} */ bytes) => {
        Listener.bytes += bytes;
        if (this.isPresent) return;
        this.isPresent = DISCARDED.latin1Slice(0, 12) === "HTTP/1.1 101";
        if (this.isPresent) done();
        else this.socket.destroy();
      };
      this.socket = connect({ host: node.host, port: node.base, onread: { buffer: DISCARDED, callback } });

      const pings = setInterval(() => this.isPresent && this.socket.write(PING), PING_EVERY_MS);
      // "close" follows, and the benchmark reports who is missing.
      this.socket.on("error", () => {});
      this.socket.on("close", () => {
        this.isPresent = false;
        clearInterval(pings);
        done();
      });
    });

    const request = [
      `GET /rtc?protocol=17&auto_subscribe=1&access_token=${token} HTTP/1.1`,
      `Host: ${node.host}`,
      "Connection: Upgrade",
      "Upgrade: websocket",
      "Sec-WebSocket-Version: 13",
      `Sec-WebSocket-Key: ${"A".repeat(22)}==`,
    ];
    this.socket.write(`${request.join("\r\n")}\r\n\r\n`);
  }

  leave() {
    this.socket.end(LEAVE);
  }
}
