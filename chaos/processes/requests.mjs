// Requests to a node and commands of `stoa`, with all rights.

import { randomBytes } from "node:crypto";

import { chatToken } from "../../tests/harness/chat.mjs";
import { run } from "../../tests/harness/library.mjs";
import { KEY, STOA } from "../../tests/harness/node.mjs";
import { protocolTimer } from "../../tests/harness/wait.mjs";

/** The status would always warn of the secret that other tests use. */
export const SECRET = randomBytes(32).toString("hex");
export const KEYS = { STOA_KEYS: `${KEY}: ${SECRET}` };
/** For a request or a command. */
const ANSWER_WITHIN_MS = 120_000;
const RIGHTS = { sub: "operator", im: undefined, imAdmin: true, nodeAdmin: true, library: "admin", video: { roomRecord: true } };

/** An error that `until` does not retry. */
export const fatal = (message) => Object.assign(new Error(message), { fatal: true });

/** Runs `stoa`, and returns what it printed. */
export async function stoa(...args) {
  try {
    return (await run(STOA, args, { env: { ...process.env, ...KEYS }, timeout: ANSWER_WITHIN_MS })).stdout;
  } catch (error) {
    throw Object.assign(error, { message: `${error.message}${error.stdout ?? ""}` });
  }
}

/**
 * Returns the `headers` and `bytes` of a success, and throws a refusal with its `status`. A Buffer is sent as it is.
 * A request that is over a rate limit is repeated when the node says.
 */
export async function request(machine, method, path, body, headers = {}) {
  const isJson = body !== undefined && !Buffer.isBuffer(body);
  const response = await fetch(`${machine.http}${path}`, {
    method,
    headers: { authorization: `Bearer ${chatToken(RIGHTS, SECRET)}`, ...(isJson && { "content-type": "application/json" }), ...headers },
    body: isJson ? JSON.stringify(body) : body,
    signal: AbortSignal.timeout(ANSWER_WITHIN_MS),
  });

  const bytes = Buffer.from(await response.arrayBuffer());
  const retryAfterMs = response.status === 429 && JSON.parse(bytes).retry?.after_ms;
  if (retryAfterMs) {
    await new Promise((done) => protocolTimer(retryAfterMs, done));
    return request(machine, method, path, body, headers);
  }

  if (!response.ok) throw Object.assign(new Error(`${method} ${path}: ${response.status} ${bytes}`), { status: response.status });
  return { headers: response.headers, bytes };
}

export const json = async (...args) => JSON.parse((await request(...args)).bytes);

export const download = async (machine, path) => (await request(machine, "GET", path)).bytes;
