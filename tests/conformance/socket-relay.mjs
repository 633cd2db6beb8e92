// One WebSocket through the proxy: it passes frames both ways, and applies the faults that concern them.

import { bodyName, decode, encode, fromTheFuture } from "./frames.mjs";

/** Close codes that only report a missing close frame, and cannot be sent (RFC 6455, 7.4.1). */
const UNSENDABLE_CODES = new Set([1005, 1006]);
/** A position beyond the user's change log, to which the server responds with `reset`. */
const LOST_USER_SEQ = "1000000000";
const UNKNOWN_SESSION = "0".repeat(32);

/** Whether a request fetches a page of the account's conversations, in either of the two ways. */
const isPage = (frame) => Boolean(frame.conversationList || (frame.sync && !frame.sync.fromNow));

export class SocketRelay {
  #proxy;
  #client;
  #server;
  /** The faults that strike with a response, by the `rid` of its request. */
  #faultsByRid = new Map();
  /** Whether nothing passes any more, by the side that it comes from. */
  #silent = { client: false, server: false };
  /** Whether requests still reach the server, while its frames are lost. */
  #isStalled = false;

  /**
   * @param {import("./fault-proxy.mjs").FaultProxy} proxy
   * @param {import("ws").WebSocket} client
   * @param {import("ws").WebSocket} server
   */
  constructor(proxy, client, server) {
    this.#proxy = proxy;
    this.#client = client;
    this.#server = server;

    client.on("message", (data, isBinary) => this.#pass("client", () => this.#fromClient(data, isBinary)));
    server.on("message", (data, isBinary) => this.#pass("server", () => this.#fromServer(data, isBinary)));

    for (const [side, from, to] of [
      ["client", client, server],
      ["server", server, client],
    ]) {
      from.on("ping", (data) => this.#pass(side, () => to.ping(data)));
      from.on("pong", (data) => this.#pass(side, () => to.pong(data)));
      from.on("close", (code) =>
        this.#pass(side, () => (UNSENDABLE_CODES.has(code) ? to.terminate() : to.close(code))),
      );
      // "close" follows.
      from.on("error", () => {});
    }
  }

  get isOpen() {
    return this.#client.readyState === this.#client.OPEN;
  }

  cut() {
    this.#client.terminate();
    this.#server.terminate();
  }

  /** Closes the client's socket as the server would. */
  closeWith(code) {
    this.#client.close(code);
  }

  /** From now on nothing passes, not even the end of the connection. */
  blackHole() {
    this.#silent = { client: true, server: true };
  }

  #pass(side, forward) {
    this.#proxy.afterDelay(() => {
      if (!this.#silent[side]) forward();
    });
  }

  #fromClient(data, isBinary) {
    const frames = decode("client", data, isBinary);
    let isRewritten = false;

    for (const frame of frames) {
      this.#proxy.note("->", frame);
      if (frame.connect) this.#proxy.traffic.connects += 1;

      if (frame.connect?.resume && this.#proxy.strike("refuseResume")) {
        frame.connect.resume.session = UNKNOWN_SESSION;
        isRewritten = true;
      }
      if (frame.sync && !frame.sync.fromNow && this.#proxy.strike("forceReset")) {
        frame.sync.userSeq = LOST_USER_SEQ;
        isRewritten = true;
      }

      const fault = this.#proxy.claim(bodyName(frame)) ?? (isPage(frame) && this.#proxy.claim("page"));
      if (fault) this.#faultsByRid.set(frame.rid, fault);
      // The push of a message may precede its response, and would confirm the send too.
      if (fault?.effect === "stall") this.#isStalled = true;
    }

    this.#server.send(isRewritten ? encode("client", frames, isBinary) : data, { binary: isBinary });
  }

  #fromServer(data, isBinary) {
    const frames = decode("server", data, isBinary);
    const passing = [];
    let cutsAfterwards = false;

    for (const frame of frames) {
      const fault = this.#faultsByRid.get(frame.rid);
      this.#faultsByRid.delete(frame.rid);
      if (fault) fault.struck = true;

      const effect = this.#isStalled ? "stall" : fault?.effect;
      this.#proxy.note(effect ? `<- (${effect})` : "<-", frame);
      if (frame.connected) this.#proxy.traffic.resumed = Boolean(frame.connected.resumed);

      if (effect === "hold") this.#proxy.untilHealed(() => this.#toClient([frame], isBinary));
      if (effect === "cut") cutsAfterwards = true;
      if (effect === "cut" || !effect) passing.push(frame);
    }

    const written = () => cutsAfterwards && this.cut();
    if (passing.length === frames.length && !this.#proxy.isFuture)
      this.#client.send(data, { binary: isBinary }, written);
    else if (passing.length > 0) this.#toClient(passing, isBinary, written);
  }

  #toClient(frames, isBinary, written) {
    const future = () => [...frames.map((frame) => fromTheFuture(frame)), { futurePush: { text: "ignore me" } }];
    this.#client.send(
      encode("server", this.#proxy.isFuture ? future() : frames, isBinary),
      { binary: isBinary },
      written,
    );
  }
}
