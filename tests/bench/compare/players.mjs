// Players of one live stream, as `stoa-loadgen bench-live` measures them on a server that it starts.

import { report } from "./loadgen.mjs";

const WATCH_S = 10;
/** The generator passes on the "kB" of proc(5), which have 1 024 bytes. */
const KB_PER_KIB = 1.024;

/** @type {(protocol: string, peers: import("../compare.mjs").Peer[]) => import("../compare.mjs").Part} */
const playersBy = (protocol, peers) => ({
  needsLoadgen: true,
  peers,
  rows: ({ players }) => ({
    perCore: `${players} players by ${protocol.toUpperCase()}: players of 1 Mbit/s a core`,
    memoryKb: "the same: memory for each, kB",
  }),

  async measure({ program, peer }, setup) {
    const { viewers } = await report(setup, "bench-live", [
      `--stoa=${program}`,
      `--servers=${peer ?? "stoa"}`,
      `--ways=${protocol}`,
      `--players=${setup.players}`,
      `--seconds=${setup.seconds ?? WATCH_S}`,
    ]);

    const [row] = viewers;
    if (row.bits_per_s_each === 0) throw new Error("the players got nothing");
    return {
      figures: { perCore: row.players_a_core, memoryKb: KB_PER_KIB * row.memory_kb_each },
      overload: row.is_starved ? "players got less than the stream" : "",
    };
  },
});

export const rtmp = playersBy("rtmp", ["nginx"]);
export const flv = playersBy("flv", []);
export const hls = playersBy("hls", ["nginx"]);
