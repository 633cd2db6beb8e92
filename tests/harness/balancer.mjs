// A small load balancer for HTTP and WebSocket. It tries the next node on refusal, after silence and on 503.

import { once } from "node:events";
import { createServer, request as httpRequest } from "node:http";
import { pipeline } from "node:stream";
import { buffer } from "node:stream/consumers";

import { protocolTimer } from "./wait.mjs";

const ignore = () => {};

export class Balancer {
  /** Listens on a free port. `http`, `ws`, `host` and `base` are used like those of a node. */
  static async start(nodes, { silenceMs = 1000 } = {}) {
    const server = createServer({ maxHeaderSize: 1 << 20 });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { address: host, port: base } = server.address();
    const balancer = Object.assign(new Balancer(), { nodes, silenceMs, server, host, base, http: `http://${host}:${base}`, ws: `ws://${host}:${base}` });
    server.on("connection", (socket) => {
      balancer.#sockets.set(socket, undefined);
      socket.on("error", ignore).on("close", () => balancer.#sockets.delete(socket));
    });
    server.on("request", (request, response) => balancer.#request(request, response).catch(() => response.destroy()));
    server.on("upgrade", (request, socket) => balancer.#upgrade(request, socket).catch(() => socket.destroy()));
    return balancer;
  }

  /** Every response that was passed on: `{node, method, path, status}`. */
  served = [];
  /** Client connections, each with the node that last served it. */
  #sockets = new Map();
  #preferred;
  #turn = 0;

  /** Tries this node first from now on; without one, the nodes take turns. */
  prefer(node) {
    this.#preferred = node;
  }

  /** Resets the connections to one node, or all. */
  cut(node) {
    for (const [socket, at] of this.#sockets) if (!node || at === node) socket.resetAndDestroy();
  }

  async close() {
    for (const socket of this.#sockets.keys()) socket.destroy();
    this.server.close();
  }

  async #request(request, response) {
    const answer = await this.#firstAnswer(request, await buffer(request));
    if (!answer) return void response.writeHead(502).end();
    pipeline(answer, response.writeHead(answer.statusCode, answer.headers), ignore);
  }

  async #upgrade(request, client) {
    const answer = await this.#firstAnswer(request);
    if (!answer) return void client.end("HTTP/1.1 502 Bad Gateway\r\ncontent-length: 0\r\n\r\n");
    const headers = Object.entries(answer.headers).filter(([name]) => name !== "transfer-encoding");
    client.write(`HTTP/1.1 ${answer.statusCode} ${answer.statusMessage}\r\n${headers.map(([name, value]) => `${name}: ${value}\r\n`).join("")}\r\n`);
    if (answer.statusCode !== 101) return void pipeline(answer, client, ignore);
    pipeline(answer.socket, client, () => client.destroy());
    pipeline(client, answer.socket, () => answer.socket.destroy());
  }

  /** The first response that is not a 503, or else that of the last node. */
  async #firstAnswer(request, body) {
    const first = this.#preferred ? this.nodes.indexOf(this.#preferred) : this.#turn++ % this.nodes.length;
    const order = [...this.nodes.slice(first), ...this.nodes.slice(0, first)];
    for (const node of order) {
      const answer = await this.#ask(node, request, body);
      if (answer && (answer.statusCode !== 503 || node === order.at(-1))) {
        this.served.push({ node, method: request.method, path: request.url, status: answer.statusCode });
        if (!request.socket.destroyed) this.#sockets.set(request.socket, node);
        return answer;
      }
      answer?.destroy();
    }
    return undefined;
  }

  /** One node's response; nothing if it refuses or stays silent. */
  #ask(node, { method, url: path, headers, socket }, body) {
    const sent = httpRequest({ host: node.host, port: node.base, method, path, headers: { ...headers, "x-forwarded-for": socket.remoteAddress }, agent: false });
    const silence = protocolTimer(this.silenceMs, () => sent.destroy(new Error("no response")));
    return new Promise((done) => {
      sent.on("error", () => done()).on("response", done);
      sent.on("upgrade", (answer, upgraded, head) => {
        upgraded.setNoDelay().on("error", ignore).unshift(head);
        done(answer);
      });
      sent.end(body);
    }).finally(() => clearTimeout(silence));
  }
}
