// A bad path between browsers and a node: a relay of datagrams that loses, delays, narrows and breaks.

import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";

import { STOA } from "../node.mjs";
import { within } from "../wait.mjs";

const CHAOS = process.env.CHAOS ?? join(dirname(STOA), "stoa-chaos");

export class Shaper {
  /** Relays to a port of `host`; `weather` are words as `stoa-chaos shape --help` tells them. */
  static async to(port, weather = "", host = "127.0.0.1") {
    if (!existsSync(CHAOS)) throw new Error(`${CHAOS} is not built: run cargo build -p chaos`);
    const shaper = new Shaper();
    const words = weather.split(" ").filter(Boolean);
    // On all addresses: Firefox reaches those of this machine only from the same one.
    const ends = ["--listen", "0.0.0.0:0", "--to", `${host}:${port}`];
    shaper.child = spawn(CHAOS, ["shape", ...ends, ...words], { stdio: ["pipe", "pipe", "inherit"] });
    shaper.lines = createInterface({ input: shaper.child.stdout })[Symbol.asyncIterator]();
    const line = await shaper.line();
    shaper.port = Number(/:(\d+)$/.exec(line)[1]);
    return shaper;
  }

  async line() {
    const { value, done } = await within("the relay to answer", this.lines.next());
    if (done) throw new Error("the relay ended");
    return value;
  }

  /** Other weather from now on, in all words again. */
  async change(weather) {
    this.child.stdin.write(`${weather}\n`);
    const answer = await this.line();
    if (answer !== "changed") throw new Error(`${weather}: ${answer}`);
  }

  close() {
    this.child.kill();
  }
}

/** Relays to all media ports of a node until the end of a scenario, and which port stands for which. */
export async function relayed(node, later, weather) {
  const relays = await Promise.all(node.udp.map((port) => Shaper.to(port, weather)));
  for (const relay of relays) later({ close: async () => relay.close() });
  return { relays, ports: Object.fromEntries(node.udp.map((port, nth) => [port, relays[nth].port])) };
}

/** Has a participant's page reach the media ports in `ports` by others, and by UDP alone. Call before it connects. */
export function detour(participant, ports) {
  return participant.run((ports) => {
    const line = /^(a=)?(candidate:\S+ \d+ )(\S+)( \d+ \S+ )(\d+)( .*)$/i;
    const changed = (text) => {
      const parts = line.exec(text);
      if (!parts) return text;
      const [, a = "", foundation, protocol, address, port, rest] = parts;
      return protocol.toLowerCase() === "udp" ? `${a}${foundation}${protocol}${address}${ports[port] ?? port}${rest}` : undefined;
    };
    const connection = RTCPeerConnection.prototype;
    const { setRemoteDescription, addIceCandidate } = connection;
    connection.setRemoteDescription = function set({ type, sdp }) {
      const lines = sdp.split("\r\n").map(changed).filter((text) => text !== undefined);
      return setRemoteDescription.call(this, { type, sdp: lines.join("\r\n") });
    };
    connection.addIceCandidate = function add(candidate) {
      const text = candidate?.candidate ? changed(candidate.candidate) : candidate?.candidate;
      if (candidate?.candidate && text === undefined) return Promise.resolve();
      const { sdpMid, sdpMLineIndex, usernameFragment } = candidate ?? {};
      return addIceCandidate.call(this, candidate && { candidate: text, sdpMid, sdpMLineIndex, usernameFragment });
    };
  }, ports);
}
