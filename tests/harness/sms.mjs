// The SMS routes as a back end and a login page use them, written from docs/chat/sms.md.

import { backendToken, ok, rest } from "./chat.mjs";
import { until } from "./wait.mjs";

export const SMS_SECRET = "a secret of more than thirty-two characters";

const toml = (value) => {
  if (Array.isArray(value)) return `[${value.map(toml).join(",")}]`;
  if (typeof value !== "object") return JSON.stringify(value);
  return `{${Object.entries(value).map(([key, inner]) => `${key}=${toml(inner)}`).join(",")}}`;
};

/** The keys of `[sms]` as a node's environment. */
export const smsEnv = (keys) => Object.fromEntries(Object.entries(keys).map(([key, value]) => [`STOA_SMS__${key.toUpperCase()}`, toml(value)]));

/** The same as a section of its file. */
export const smsSection = (keys) => `[sms]\n${Object.entries(keys).map(([key, value]) => `${key} = ${toml(value)}\n`).join("")}`;

/** A back end's request that must succeed. */
export const admin = (node, method, path, body) => ok(node, method, path, { token: backendToken(), body });

/** A back end's request that may fail: `{status, body}`. */
export const attempt = (node, method, path, body, key) => rest(node, method, path, { token: backendToken(), body, key });

/** Creates a template, or with `catalog` a signature, and approves it. */
export async function approve(node, id, spec, catalog = "templates") {
  await admin(node, "PUT", `/sms/${catalog}/${id}`, spec);
  await admin(node, "POST", `/sms/${catalog}/${id}/review`, { status: "approved" });
}

/** Sends to one number; resolves with the message's id. */
export async function send(node, to, template, more = {}) {
  return (await admin(node, "POST", "/sms/messages", { to: [to], template, ...more })).results[0].id;
}

/** A message, as soon as it has this status. */
export function reaches(node, id, status) {
  return until(`${id} to be ${status}`, async () => {
    const message = await admin(node, "GET", `/sms/messages/${id}`);
    if (message.status !== status) throw new Error(JSON.stringify(message));
    return message;
  });
}

/** The messages to a number, newest first. */
export const messagesTo = async (node, number) => (await admin(node, "GET", `/sms/messages?to=${number}`)).messages ?? [];

let clients = 0;

/** The header by which a proxy names a client that was not seen before. */
function from() {
  clients += 1;
  return { "x-forwarded-for": `2001:db8:${clients.toString(16)}::1` };
}

export const requestCode = (node, number, more = {}) =>
  rest(node, "POST", "/sms/codes", { body: { number, device: "phone", ...more }, headers: from() });

export const logInByCode = (node, number, code, more = {}) =>
  rest(node, "POST", "/sessions/sms", { body: { number, code, device: "phone", ...more }, headers: from() });

export const codeIn = ({ text }) => /\d{6}/.exec(text)[0];

/** Requests a code, and reads it on the phone. */
export async function receiveCode(node, phones, number) {
  const before = phones.textsTo(number).length;
  const { status, body } = await requestCode(node, number);
  if (status !== 200) throw new Error(`no code for ${number}: ${JSON.stringify(body)}`);
  return codeIn(await phones.textTo(number, before + 1));
}
