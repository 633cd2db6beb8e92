// A bare agent worker, and agents and people who are in rooms by signalling alone.

import { strict as assert } from "node:assert";
import { once } from "node:events";

import { ServerMessage, WorkerMessage } from "@livekit/protocol";
import WebSocket from "ws";

import { chatToken, ok } from "./chat.mjs";
import { Signal } from "./signal.mjs";
import { token } from "./token.mjs";
import { until } from "./wait.mjs";

export class Worker {
  /** Every message of the server, as `{case, value, at}`. */
  messages = [];
  /** What it answers to an offer; `undefined` is no answer. */
  answer = () => ({ available: true });

  /** Opens a socket. `apiKey` is another `{key, secret}` than that of the nodes. */
  static async connect(node, apiKey = {}) {
    const worker = new Worker();
    const headers = { authorization: `Bearer ${await token({ agent: true }, apiKey)}` };
    worker.socket = new WebSocket(`${node.ws}/agent`, { headers });
    worker.socket.on("message", (data) => worker.#receive(data));
    worker.socket.on("close", (code, reason) => {
      worker.closed = { code, reason: reason.toString() };
    });
    await once(worker.socket, "open");
    // The node may be killed.
    worker.socket.on("error", () => {});
    return worker;
  }

  /** Connects and registers with these fields of `RegisterWorkerRequest`. */
  static async register(node, { answer, apiKey, ...request } = {}) {
    const worker = await Worker.connect(node, apiKey);
    if (answer) worker.answer = answer;
    worker.say("register", request);
    worker.id = (await worker.told("register")).workerId;
    return worker;
  }

  #receive(data) {
    const { message } = ServerMessage.fromBinary(data);
    this.messages.push({ ...message, at: performance.now() });
    const answer = message.case === "availability" ? this.answer(message.value.job) : undefined;
    if (answer) this.say("availability", { jobId: message.value.job.id, ...answer });
  }

  say(name, value) {
    this.socket.send(new WorkerMessage({ message: { case: name, value } }).toBinary());
  }

  /** The messages of one name so far. */
  all(name) {
    return this.messages.filter((message) => message.case === name).map(({ value }) => value);
  }

  told(name, test = () => true) {
    return until(`the worker to get a ${name}`, () => this.all(name).find(test));
  }

  /** Waits for the assignment of this number, from 0, in a room. */
  assignment(room, number = 0) {
    const inRoom = () => this.all("assignment").filter(({ job }) => job.room.name === room);
    return until(`assignment ${number} in ${room}`, () => inRoom()[number]);
  }

  async close() {
    this.socket.terminate();
    await until("the worker's socket to close", () => this.closed);
  }
}

/** Joins with a token. The result gains `me`. */
export async function enter(node, bearer) {
  const signal = await Signal.open(node, bearer);
  assert.ok(signal instanceof Signal, `the join was refused: ${signal.body}`);
  signal.me = (await signal.told("join")).value.participant;
  return signal;
}

export const operatorToken = () => chatToken({ sub: "operator", im: undefined, nodeAdmin: true });

/** `GET /v1/agents`, with the lists that JSON leaves out when they are empty. */
export async function agentStatus(node) {
  return { workers: [], jobs: [], ...(await ok(node, "GET", "/agents", { token: operatorToken() })) };
}

/** Waits until a room has exactly one job, with these fields, and returns it. */
export function onlyJob(node, room, fields) {
  return until(`the job of ${room} to have ${JSON.stringify(fields)}`, async () => {
    const jobs = (await agentStatus(node)).jobs.filter((job) => job.room === room);
    const seen = jobs.map((job) => Object.fromEntries(Object.keys(fields).map((name) => [name, job[name]])));
    assert.deepEqual(seen, [fields]);
    return jobs[0];
  });
}
