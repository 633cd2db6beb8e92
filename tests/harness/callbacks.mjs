// An application's back end that takes callbacks, written from docs/chat/callbacks.md, and nodes that call it.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text as readText } from "node:stream/consumers";

import { backendToken, chatToken, ok } from "./chat.mjs";
import { until } from "./wait.mjs";

/** Lifts the rate limits of chat. */
export const UNLIMITED = ["sends_per_second", "sends_burst", "frames_per_second", "frames_burst"]
  .map((key) => `chat.limits.${key} = 100000\n`).join("");

/** A promise, and the function that resolves it. */
export function latch() {
  let resolve;
  return { promise: new Promise((done) => (resolve = done)), resolve };
}

export class Backend {
  /**
   * `answer(call, response)` returns nothing for 204, a number for that status, an object for 200 with JSON, or
   * `response` if it answers by itself.
   */
  static async start(answer = () => {}) {
    const backend = Object.assign(new Backend(), { answer, calls: [], raw: [], events: [] });
    backend.server = createServer((request, response) => backend.serve(request, response).catch(() => response.destroy()));
    await once(backend.server.listen(0, "127.0.0.1"), "listening");
    backend.url = `http://127.0.0.1:${backend.server.address().port}/callbacks`;
    return backend;
  }

  async serve(request, response) {
    const body = await readText(request);
    const call = JSON.parse(body);
    this.raw.push({ body, authorization: request.headers.authorization });
    this.calls.push(call);
    const answer = (await this.answer(call, response)) ?? 204;
    if (answer === response) return;
    const isStatus = typeof answer === "number";
    // Only what it says it has taken.
    if (!isStatus || answer < 300) this.events.push(...(call.events ?? []));
    response.writeHead(isStatus ? answer : 200).end(isStatus ? undefined : JSON.stringify(answer));
  }

  /** The first event of a kind that passes the test. */
  event(kind, test = () => true) {
    return until(`the back end to be told ${kind}`, () => this.events.find((one) => one.event === kind && test(one)));
  }

  async close() {
    this.server.closeAllConnections();
    this.server.close();
  }
}

/** `[[callbacks.before]]` and `[[callbacks.after]]` as TOML. */
export function section({ before = [], after = [] }) {
  const table = (list) => (keys) =>
    `[[callbacks.${list}]]\n${Object.entries(keys).map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`).join("")}`;
  return [...before.map(table("before")), ...after.map(table("after"))].join("");
}

export const status = (node) => ok(node, "GET", "/callbacks", { token: backendToken() });

/** The status of an after-callback, as soon as it passes the test. */
export function subscription(node, name, test = () => true) {
  return until(`the after-callback ${name} to be as expected`, async () => (await status(node)).after?.find((one) => one.name === name && test(one)));
}

/** Gives a running node these callbacks, behind the settings `base`, and waits until they are in force. */
export async function configure(node, base, callbacks) {
  writeFileSync(join(node.data, "stoa.toml"), `${base}\n${section(callbacks)}`);
  await ok(node, "POST", "/config/reload", { token: chatToken({ sub: "operator", nodeAdmin: true }) });
  for (const { name = "default" } of callbacks.after ?? []) await subscription(node, name);
}
