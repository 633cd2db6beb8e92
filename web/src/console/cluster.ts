// Cluster status, merged from all nodes' reports. Pure.

/** The answer of `GET /v1/nodes`. */
export interface Status {
  node: number;
  leader?: number | null;
  term: number;
  last?: number | null;
  applied?: number | null;
  snapshot?: number | null;
  logBytes: number;
  storeBytes: number;
  nodes: Member[];
  storage?: { collections: CollectionCounts[] } | null;
}

/** The stored objects of chat, of the library or of recordings. */
export interface CollectionCounts {
  collection: string;
  objects: number;
  bytes: number;
  underReplicated: number;
  unavailable: number;
  lost: number;
}

/** One node, as another lists it. */
export interface Member {
  node: number;
  address: string;
  http: string;
  role: string;
  /** It is a learner that gets a vote when one is free. */
  standby?: boolean;
  neverVotes?: boolean;
  region?: string | null;
  leads: boolean;
  /** The node that answers has a link to it, or is it. */
  linked: boolean;
  /** Absent on nodes without a link. */
  engines?: EngineStatus[];
}

/** Whether a node has one of the engines of media processing. */
export interface EngineStatus {
  name: string;
  /** `installed`, `server`, `missing` or `unusable`. */
  state: string;
  /** The model or program that is used, or else what to do. */
  detail: string;
}

/** One node on the page. */
export interface NodeState extends Member {
  /** `up`: it answers here. `linked`: it does not, but another node has a link to it. `gone`: neither. */
  state: "up" | "linked" | "gone";
  applied: number | undefined;
  /** Entries that others have and this one has not applied. */
  lag: number | undefined;
  logBytes: number | undefined;
  storeBytes: number | undefined;
}

/** The whole. */
export interface ClusterState {
  leader: number | undefined;
  term: number;
  nodes: NodeState[];
  collections: CollectionCounts[];
}

/** The word for a member's part in the cluster. */
export function roleOf(member: Member): "leader" | "voter" | "standby" | "neverVotes" | "learner" {
  if (member.leads) return "leader";
  if (member.role === "voter") return "voter";
  if (member.standby) return "standby";
  return member.neverVotes ? "neverVotes" : "learner";
}

/** The command that gives a node the engines that it lacks. FFmpeg is the system's to install. */
export function installCommand(member: Member): string | undefined {
  const missing = (member.engines ?? []).filter(({ name, state }) => state === "missing" && name !== "ffmpeg");
  return missing.length > 0 ? `stoa models install ${missing.map(({ name }) => name).join(" ")}` : undefined;
}

/** Puts together what those said who answered. The one in the highest term knows best who leads. */
export function clusterState(answers: Status[]): ClusterState | undefined {
  const [best] = [...answers].sort((a, b) => b.term - a.term || Number(typeof b.leader === "number") - Number(typeof a.leader === "number") || (b.applied ?? 0) - (a.applied ?? 0));
  if (best === undefined) return undefined;
  const linked = new Set(answers.flatMap(({ nodes }) => nodes.filter((one) => one.linked).map(({ node }) => node)));
  const told = new Map(answers.map((status) => [status.node, status]));
  const end = Math.max(0, ...answers.map((status) => Math.max(status.last ?? 0, status.applied ?? 0)));
  const nodes = best.nodes.map((member): NodeState => {
    const own = told.get(member.node);
    const applied = own?.applied ?? undefined;
    return {
      ...member,
      leads: member.node === best.leader,
      state: own !== undefined ? "up" : linked.has(member.node) ? "linked" : "gone",
      applied,
      lag: applied === undefined ? undefined : Math.max(0, end - applied),
      logBytes: own?.logBytes,
      storeBytes: own?.storeBytes,
    };
  });
  return {
    leader: best.leader ?? undefined,
    term: best.term,
    nodes: nodes.sort((a, b) => a.node - b.node),
    collections: best.storage?.collections ?? [],
  };
}
