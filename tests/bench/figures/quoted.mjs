// Which results the manual quotes, and beside which goals. A row whose result has not been measured is left out.

/**
 * @typedef {object} Comparison A figure of Stoa beside that of another server.
 * @property {string} title
 * @property {string} id
 * @property {string} peer
 * @property {string} [unit]
 * @property {number} [goal] For the ratio.
 * @property {boolean} [isRate] More is better.
 * @property {string} [label] Its name in the plot, if it is there.
 */

const CAMERA = { id: "camera.cpuUs", unit: "µs" };
const CALLS = { id: "calls.cpuUs", unit: "µs" };
const NATS_RATE = { peer: "NATS", isRate: true };
const NGINX_RATE = { peer: "nginx", isRate: true };

/** @type {Comparison[]} */
export const COMPARISONS = [
  { title: "CPU time per packet: a camera", ...CAMERA, peer: "LiveKit", goal: 0.2, label: "a packet of a camera" },
  { title: "the same", ...CAMERA, peer: "floor", goal: 1.3 },
  { title: "CPU time per packet: calls", ...CALLS, peer: "LiveKit", goal: 0.2, label: "a packet of a call" },
  { title: "the same", ...CALLS, peer: "floor", goal: 1.3 },
  { title: "median latency of a camera", id: "camera.latencyMs", unit: "ms", peer: "LiveKit" },
  {
    title: "messages a second: 64 writers",
    id: "chat.perSecond64",
    ...NATS_RATE,
    goal: 2,
    label: "a message, 64 writers",
  },
  {
    title: "messages a second: 1 024 writers",
    id: "chat.perSecond1024",
    ...NATS_RATE,
    goal: 1.75,
    label: "a message, 1 024 writers",
  },
  { title: "p99 of their acknowledgements", id: "chat.p99Ms1024", unit: "ms", peer: "NATS", goal: 0.6 },
  { title: "CPU time for each", id: "chat.cpuUs1024", unit: "µs", peer: "NATS" },
  { title: "the same", id: "chat.cpuUs1024", unit: "µs", peer: "floor" },
  { title: "RTMP players per core", id: "rtmp.perCore", ...NGINX_RATE, goal: 3, label: "an RTMP player" },
  { title: "HLS players per core", id: "hls.perCore", ...NGINX_RATE, goal: 1.2, label: "an HLS player" },
  { title: "cores for mixing", id: "mixer.cores", peer: "ffmpeg", goal: 0.7, label: "mixing four cameras" },
  { title: "memory of an idle node", id: "idle.ownMb", unit: "MB", peer: "LiveKit" },
  { title: "with its program's pages", id: "idle.residentMb", unit: "MB", peer: "LiveKit" },
];

/** The links of the part `links`, with the goals for frozen video in each direction, in %. */
export const LINKS = [
  { name: "loss", title: "40 % loss", goals: { down: 2, up: 2 } },
  { name: "jitter", title: "1 000 ms jitter", goals: {} },
  { name: "both", title: "jitter and 20 % loss", goals: { down: 2, up: 15 } },
];

/** @type {Record<string, {title: string, id: string, unit?: string, goal?: number}[]>} By their first heading. */
export const PLAIN_TABLES = {
  cost: [
    { title: "share of a core: a single idle node", id: "idle.cpu", unit: "%" },
    { title: "an idle leader of three", id: "cluster.leaderCpu", unit: "%", goal: 0.5 },
    { title: "an idle follower", id: "cluster.followerCpu", unit: "%", goal: 0.5 },
    { title: "CPU time to join and leave a call of six", id: "joins.cpuMs", unit: "ms" },
    { title: "memory per idle chat socket, of 15 000", id: "sockets.memoryKb", unit: "kB", goal: 12 },
    { title: "memory per RTMP player", id: "rtmp.memoryKb", unit: "kB" },
    { title: "memory per HLS player", id: "hls.memoryKb", unit: "kB" },
  ],
  "the viewer watches": [
    { title: "by WebRTC (WHEP)", id: "delay.whepS", unit: "s", goal: 0.8 },
    { title: "the watch page, by HTTP-FLV", id: "delay.flvS", unit: "s", goal: 1.5 },
    { title: "the watch page, by low-latency HLS", id: "delay.hlsS", unit: "s", goal: 4 },
  ],
  "after the kill": [
    { title: "pause of writes at the other nodes", id: "failover.writesS", unit: "s", goal: 1 },
    { title: "gap in a call that was at the leader", id: "failover.callS", unit: "s", goal: 0.5 },
  ],
};

/** @type {(figure: number) => number} */
const tenths = (figure) => Math.round(10 * figure) / 10;

/** Sizes are planned with one digit, rounded down. */
function planned(figure) {
  const unit = 10 ** Math.floor(Math.log10(figure));
  return Math.floor(figure / unit) * unit;
}

/** @typedef {(id: string, of?: string) => number} Figure A result's median, of Stoa by default. */

/** @type {(figure: Figure) => number} */
const packetsPerCore = (figure) => planned(1e6 / Math.max(figure("camera.cpuUs"), figure("calls.cpuUs")));
/** @type {(figure: Figure) => number} */
const listenersPerCore = (figure) => planned(packetsPerCore(figure) / 150);

/**
 * Sentences of other pages. `#` stands for the figure.
 * @type {{path: string, text: string, value: (figure: Figure) => number}[]}
 */
export const SENTENCES = [
  {
    path: "README.md",
    text: "a packet costs about # % of the CPU time",
    value: (figure) => 100 * Math.max(...["camera.cpuUs", "calls.cpuUs"].map((id) => figure(id, "Stoa / LiveKit"))),
  },
  { path: "README.md", text: "lose about # s of media", value: (figure) => tenths(figure("failover.callS")) },
  { path: "docs/operating/cluster.md", text: "[for about # s]", value: (figure) => tenths(figure("failover.writesS")) },
  { path: "docs/operating/sizing.md", text: "a core forwards about # a second", value: packetsPerCore },
  { path: "docs/operating/sizing.md", text: "150 packets/s    about # for each core", value: listenersPerCore },
  {
    path: "docs/operating/sizing.md",
    text: "200 packets/s    about # for each core",
    value: (figure) => planned(packetsPerCore(figure) / 200),
  },
  { path: "docs/reference/operating.md", text: "a core for # listeners", value: listenersPerCore },
];
