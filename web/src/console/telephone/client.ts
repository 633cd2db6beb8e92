// Trunks and dispatch rules, through LiveKit's SIP service.

import type { Api } from "../../core/api";

const SERVICE = "/twirp/livekit.SIP";
/** Without `twirp-version`, an answer has each field in two spellings, and cannot be sent back. */
const HEADERS = { "content-type": "application/json", "twirp-version": "v7" };

export interface Trunk {
  sipTrunkId: string;
  direction: "inbound" | "outbound";
  name?: string;
  numbers?: string[];
  /** Where an outbound trunk sends its calls. */
  address?: string;
  /** From where an inbound trunk takes calls. */
  allowedAddresses?: string[];
  authUsername?: string;
  transport?: string;
  fromHost?: string;
  headers?: Record<string, string>;
  media?: { encryption?: string };
  /** The older field, which counts where `media` names no encryption. */
  mediaEncryption?: string;
}

export interface DispatchRule {
  sipDispatchRuleId: string;
  name?: string;
  /** The called ones. Without any, the rule is for all. */
  numbers?: string[];
  /** Without any, the rule is for all trunks. */
  trunkIds?: string[];
  rule?: Destination;
  roomConfig?: { agents?: { agentName?: string }[]; egress?: object };
}

export type RuleKind = "dispatchRuleDirect" | "dispatchRuleIndividual" | "dispatchRuleCallee";

/** Which room a caller gets into. It has one of the kinds: a direct rule names a room, and the others a prefix. */
export type Destination = Partial<Record<RuleKind, { roomName?: string; roomPrefix?: string; pin?: string }>>;

/** All trunks of both directions, and all rules. */
export async function listRouting(api: Api): Promise<{ trunks: Trunk[]; rules: DispatchRule[] }> {
  const list = async <Item>(method: string): Promise<Item[]> =>
    (await callSip<{ items?: Item[] }>(api, method, {})).items ?? [];
  const listTrunks = async (method: string, direction: Trunk["direction"]): Promise<Trunk[]> =>
    (await list<Trunk>(method)).map((trunk) => ({ ...trunk, direction }));

  const [inbound, outbound, rules] = await Promise.all([
    listTrunks("ListSIPInboundTrunk", "inbound"),
    listTrunks("ListSIPOutboundTrunk", "outbound"),
    list<DispatchRule>("ListSIPDispatchRule"),
  ]);
  return { trunks: [...inbound, ...outbound], rules };
}

/** Calls a method at one node only: a second try could make a second trunk, or ring a telephone twice. */
export async function callSip<Answer>(api: Api, method: string, body: object): Promise<Answer> {
  const json = new Blob([JSON.stringify(body)]);
  return (await api.raw("POST", `${SERVICE}/${method}`, HEADERS, json)).json();
}

/** Makes both or neither, so that the form can be corrected and sent again. */
export async function createInboundTrunk(api: Api, trunk: object, rule: object | undefined): Promise<void> {
  const { sipTrunkId } = await callSip<Trunk>(api, "CreateSIPInboundTrunk", { trunk });
  try {
    if (rule) await callSip(api, "CreateSIPDispatchRule", { dispatchRule: { trunkIds: [sipTrunkId], ...rule } });
  } catch (error) {
    await callSip(api, "DeleteSIPTrunk", { sipTrunkId });
    throw error;
  }
}

/** Reads a trunk anew and replaces it, because LiveKit's partial update has no headers. */
export async function updateTrunk(api: Api, { sipTrunkId, direction }: Trunk, changes: Partial<Trunk>): Promise<void> {
  const kind = direction === "inbound" ? "SIPInboundTrunk" : "SIPOutboundTrunk";
  const { trunk } = await callSip<{ trunk: Trunk }>(api, `Get${kind}`, { sipTrunkId });
  const replace = { ...trunk, ...changes, media: { ...trunk.media, ...changes.media } };
  await callSip(api, `Update${kind}`, { sipTrunkId, replace });
}

/** Changes a rule's trunks and destination, and the name of its first agent. An empty name removes that agent. */
export async function updateRule(api: Api, changed: DispatchRule, agentName: string): Promise<void> {
  const { sipDispatchRuleId, trunkIds, rule } = changed;
  const send = (action: object): Promise<DispatchRule> =>
    callSip(api, "UpdateSIPDispatchRule", { sipDispatchRuleId, ...action });

  // The partial update has no agents, but only it refuses to drop a PIN that was set under another `sip.secret`.
  const stored = await send({ update: { trunkIds: { clear: true, set: trunkIds }, rule } });

  const [first, ...others] = stored.roomConfig?.agents ?? [];
  if (agentName === (first?.agentName ?? "")) return;
  const agents = agentName ? [{ ...first, agentName }, ...others] : others;
  await send({ replace: { ...stored, roomConfig: { ...stored.roomConfig, agents } } });
}

/** Deletes a trunk, and those of `rules` that are for no other. */
export async function deleteTrunk(api: Api, { sipTrunkId }: Trunk, rules: DispatchRule[]): Promise<void> {
  // The trunk goes first: without its own rule, which may ask for a PIN, one for all trunks would take its calls.
  await callSip(api, "DeleteSIPTrunk", { sipTrunkId });
  for (const { sipDispatchRuleId, trunkIds } of rules) {
    if (trunkIds?.length === 1 && trunkIds[0] === sipTrunkId) {
      await callSip(api, "DeleteSIPDispatchRule", { sipDispatchRuleId });
    }
  }
}

/** Puts the names of trunks in place of their ids in a text. An application's ids begin with its name. */
export function withTrunkNames(text: string, trunks: Trunk[]): string {
  const nameOf = (id: string): string => {
    const trunk = trunks.find(({ sipTrunkId }) => sipTrunkId === id);
    return trunk ? trunkName(trunk) : id;
  };
  return text.replace(/[\w-]*ST_\w+/g, nameOf);
}

/** The API does not ask for a name. */
export function trunkName({ name, numbers, sipTrunkId }: Trunk): string {
  return name || numbers?.[0] || sipTrunkId;
}
