// The network between one client and a node. It carries HTTP and the chat socket, and breaks them on request.

import { once } from "node:events";
import { createServer, request as httpRequest } from "node:http";

import WebSocket, { WebSocketServer } from "ws";

import { protocolTimer } from "../harness/wait.mjs";
import { SocketRelay } from "./socket-relay.mjs";

const LOGGED_FRAME_CHARACTERS_MAX = 700;
const LINK_PATH = /^\/v1\/files\/[0-9a-f]{32}\//;
const LINK_RENEWAL_PATH = /^\/v1\/files\/([0-9a-f]{32}|lookup)(\?|$)/;

/** What the proxy has seen, for scenarios to assert on. */
export const NO_TRAFFIC = Object.freeze({
  /** The client's sockets that are open now. */
  openSockets: 0,
  connects: 0,
  /** Whether the latest `connect` resumed its session. */
  resumed: false,
  /** Token refreshes whose response reached the client. */
  refreshes: 0,
  uploadsCreated: 0,
  /** Whether an upload went on from the bytes that had arrived before a cut. */
  uploadResumed: false,
});

/**
 * @typedef {object} Fault Something that goes wrong once, when its trigger passes.
 * @property {string} trigger A request's name, `page`, or the name of a fault that has only one occasion.
 * @property {"drop" | "stall" | "hold" | "cut"} [effect] What happens to the response of a request.
 * @property {number} [skip] How many triggers pass first.
 * @property {number} [afterBytes] Where an upload is cut.
 */

export class FaultProxy {
  traffic = { ...NO_TRAFFIC };
  /** Milliseconds by which everything is delayed, in each direction. */
  delayMs = 0;
  /** Whether the server's frames get fields, pushes and content that no client knows. */
  isFuture = false;
  /** The node to which new connections go. */
  node;

  #log;
  #server = createServer((request, response) => this.afterDelay(() => this.#relayRequest(request, response)));
  #connections = new Set();
  #relays = [];
  #faults = [];
  #held = [];
  #delayed = Promise.resolve();
  #isOffline = false;
  #blocksUploads = false;
  #refusesLinks = false;

  static async start(node, log) {
    const proxy = new FaultProxy();
    proxy.node = node;
    proxy.#log = log;

    proxy.#server.on("connection", (connection) => proxy.#accept(connection));
    proxy.#server.on("upgrade", (request, connection, head) => proxy.#relaySocket(request, connection, head));
    proxy.#server.listen(0, "127.0.0.1");
    await once(proxy.#server, "listening");
    return proxy;
  }

  get url() {
    return `http://127.0.0.1:${this.#server.address().port}`;
  }

  get seen() {
    return { ...this.traffic, openSockets: this.#relays.filter((relay) => relay.isOpen).length };
  }

  /** The triggers of the faults that have yet to strike. */
  get waitingFaults() {
    return this.#faults.filter((fault) => !fault.struck).map((fault) => fault.trigger);
  }

  /** @param {Fault} fault */
  arm(fault) {
    this.#faults.push({ skip: 0, ...fault });
  }

  /** The fault that this occurrence of a trigger sets off, if any. */
  claim(trigger) {
    const fault = this.#faults.find((armed) => armed.trigger === trigger && armed.skip >= 0);
    if (!fault) return undefined;

    fault.skip -= 1;
    return fault.skip < 0 ? fault : undefined;
  }

  /** Like `claim`, for a fault that has its effect at once. */
  strike(trigger) {
    const fault = this.claim(trigger);
    if (fault) fault.struck = true;
    return fault;
  }

  cut() {
    for (const relay of this.#relays) relay.cut();
    for (const connection of this.#connections) connection.destroy();
  }

  goOffline() {
    this.#isOffline = true;
    this.cut();
  }

  blackHole() {
    for (const relay of this.#relays) relay.blackHole();
  }

  closeWith(code) {
    for (const relay of this.#relays) relay.closeWith(code);
  }

  /** Lets everything through again. A socket that was stalled or black-holed stays so: the client must notice. */
  heal() {
    this.#isOffline = false;
    this.#blocksUploads = false;
    this.delayMs = 0;
    for (const release of this.#held.splice(0)) release();
  }

  untilHealed(release) {
    this.#held.push(release);
  }

  /** Runs `forward` after the delay, and after all that came before it, also if the delay has shrunk since. */
  afterDelay(forward) {
    const due = this.delayMs > 0 && new Promise((resolve) => protocolTimer(this.delayMs, resolve));
    this.#delayed = this.#delayed
      .then(() => due)
      .then(forward)
      .catch((error) => {
        this.failure ??= error;
      });
  }

  note(direction, frame) {
    this.#log(`${direction} ${JSON.stringify(frame).slice(0, LOGGED_FRAME_CHARACTERS_MAX)}`);
  }

  close() {
    this.goOffline();
    this.#server.close();
  }

  #accept(connection) {
    if (this.#isOffline) return connection.destroy();

    this.#connections.add(connection);
    connection.on("close", () => this.#connections.delete(connection));
  }

  #relaySocket(request, connection, head) {
    const protocols = request.headers["sec-websocket-protocol"]?.split(/, */) ?? [];
    const { authorization } = request.headers;
    const options = { autoPong: false, headers: authorization ? { authorization } : {} };
    const upstream = new WebSocket(`${this.node.ws}${request.url}`, protocols, options);

    connection.on("error", () => upstream.terminate());
    upstream.on("error", () => connection.destroy());
    upstream.on("unexpected-response", (_, { statusCode, statusMessage }) => {
      connection.end(`HTTP/1.1 ${statusCode} ${statusMessage}\r\ncontent-length: 0\r\n\r\n`, () =>
        upstream.terminate(),
      );
    });

    upstream.on("open", () => {
      if (connection.destroyed) return upstream.terminate();

      const acceptor = new WebSocketServer({
        noServer: true,
        autoPong: false,
        handleProtocols: () => upstream.protocol,
      });
      acceptor.handleUpgrade(request, connection, head, (client) =>
        this.#relays.push(new SocketRelay(this, client, upstream)),
      );
    });
  }

  #relayRequest(request, response) {
    const { method, url, headers } = request;
    const isUpload = url.startsWith("/v1/uploads") && method !== "OPTIONS";
    if (request.socket.destroyed || (isUpload && this.#blocksUploads)) return request.socket.destroy();

    if (this.#refusesLink(request)) {
      this.#log(`${method} ${url}: 403 by the proxy`);
      return response.writeHead(403, { "access-control-allow-origin": "*" }).end();
    }

    const isRefresh = method === "POST" && url === "/v1/sessions/refresh";
    const upstream = httpRequest(`${this.node.http}${url}`, { method, headers, agent: false });
    upstream.on("error", () => request.socket.destroy());
    response.on("close", () => upstream.destroy());

    upstream.on("response", (answer) => {
      const isLost = isRefresh && this.strike("loseRefreshResponse");
      this.#log(`${method} ${url}: ${answer.statusCode}${isLost ? ", lost" : ""}`);
      if (isLost) return request.socket.destroy();

      if (isRefresh && answer.statusCode === 200) this.traffic.refreshes += 1;
      if (isUpload && answer.statusCode === 201) this.traffic.uploadsCreated += 1;

      // Whether the connection to the node is kept is no concern of the client's.
      const { connection: _, ...passing } = answer.headers;
      answer.on("error", () => request.socket.destroy());
      this.afterDelay(() => answer.pipe(response.writeHead(answer.statusCode, passing)));
    });

    if (isUpload && Number(headers["upload-offset"]) > 0) this.traffic.uploadResumed = true;

    const cut = isUpload && headers["content-type"] === "application/offset+octet-stream" && this.claim("cutUpload");
    if (cut) this.#cutUpload(request, upstream, cut);
    else request.pipe(upstream);
  }

  /** An expired link stays refused until the client asks for a new one, which may be the same text. */
  #refusesLink({ method, url }) {
    if (method === "OPTIONS") return false;
    if (LINK_RENEWAL_PATH.test(url)) this.#refusesLinks = false;
    if (!LINK_PATH.test(url)) return false;

    if (this.strike("expireLink")) this.#refusesLinks = true;
    return this.#refusesLinks;
  }

  /** Passes the first bytes of a body, and then no request about uploads until the network heals. */
  #cutUpload(request, upstream, fault) {
    let leftBytes = fault.afterBytes;

    request.on("data", (chunk) => {
      if (leftBytes <= 0) return;

      const passing = chunk.subarray(0, leftBytes);
      leftBytes -= passing.length;
      if (leftBytes > 0) return upstream.write(passing);

      this.#blocksUploads = true;
      upstream.write(passing, () => {
        this.#log(`${request.method} ${request.url}: cut after ${fault.afterBytes} bytes`);
        fault.struck = true;
        request.socket.destroy();
      });
    });
  }
}
