// What it does to repeat a request whose response was lost.

import type { Body } from "./wire.js";

/** Queries, cursors and messages: a repetition changes nothing, and gets a true answer. */
const SAFE =
  /^(\w+(Get|List)|pull|sync|search|ping|send|read|delivered\w*|presence\w+|liveJoin|liveLeave|liveEnvelopeClaim)$/;
/** These have a key of their own. */
const OWN_KEY = /^(groupCreate|groupCount)$/;
/** These set a state. A repetition does no harm, but its refusal says nothing of the first attempt. */
const SETTING =
  /^(edit|withdraw|react|pinMessage|hideMessages|threadFollow|schedule|scheduledCancel|block|follow|(conversation|profile|\w+Rules)Set|\w+Update)$/;

/** The request with a key, if the server makes use of one. */
export function withKey(body: Body, newKey: () => string): Body {
  const name = nameOf(body);
  if (OWN_KEY.test(name)) {
    const fields = body[name] as Body;
    return fields.key ? body : { ...body, [name]: { ...fields, key: newKey() } };
  }
  return takesKey(name) && body.key === undefined ? { ...body, key: newKey() } : body;
}

/** What a repetition does, after an attempt that may have taken effect. */
export function repetitionOf(body: Body): "safe" | "harmless" | "harmful" {
  const name = nameOf(body);
  if (SAFE.test(name) || OWN_KEY.test(name) || (takesKey(name) && body.key !== undefined)) return "safe";
  return SETTING.test(name) ? "harmless" : "harmful";
}

function takesKey(name: string): boolean {
  return !SAFE.test(name) && !/^(live|renew|batch)/.test(name);
}

function nameOf(body: Body): string {
  return Object.keys(body).find((name) => typeof body[name] === "object") ?? "";
}
