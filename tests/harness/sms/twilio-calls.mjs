// A stand-in for Twilio's Calls API. It takes only a request that Twilio's own client would make, and that client signs
// its callbacks.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createServer } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text as bodyOf } from "node:stream/consumers";

import { ROOT } from "../node.mjs";
import { PYTHON } from "../puppet.mjs";
import { until } from "../wait.mjs";
import { listen } from "./phones.mjs";

const TWIML_CHARS_MAX = 4000;
/** The address that nodes are told to have. Callbacks go to the node that a test names instead. */
const PUBLIC = "https://stoa.test";

export async function startTwilioCalls() {
  const twilio = new TwilioCalls();
  twilio.port = await listen(twilio.server);
  return twilio;
}

class TwilioCalls {
  username = `AC${"1".repeat(32)}`;
  password = randomBytes(16).toString("hex");
  /** The calls that were made: `{id, to, text, language, loop, callback}`. */
  calls = [];
  /** Why requests were refused. */
  faults = [];
  /** May give a promise, which holds the response up. */
  onCall = () => {};
  server = createServer((request, response) => this.#serve(request, response));
  #sdk = spawn(PYTHON, [join(ROOT, "tests/harness/sms/twilio_sdk.py")], { stdio: ["pipe", "pipe", "inherit"] });
  #answers = createInterface({ input: this.#sdk.stdout })[Symbol.asyncIterator]();

  /** Its table of `[[sms.carriers]]`. */
  carrier(name, more = {}) {
    const { username, password } = this;
    const addresses = {
      url: `http://127.0.0.1:${this.port}`,
      callback_url: `${PUBLIC}/v1/sms/carriers/${name}/callback`,
    };
    return {
      name,
      protocol: "twilio",
      channel: "voice",
      username,
      password,
      sender: "+15005550006",
      ...addresses,
      ...more,
    };
  }

  callsTo(to) {
    return this.calls.filter((call) => call.to === to);
  }

  /** Waits for the first call to a number. */
  callTo(to) {
    return until(`a call to ${to}`, () => this.callsTo(to)[0] ?? assert.fail(`refused: ${this.faults}`));
  }

  /** Tells a node how a call ended; resolves with the HTTP status. */
  async end(node, call, status, { seconds = 0, password = this.password } = {}) {
    const form = {
      AccountSid: this.username,
      CallSid: call.id,
      CallStatus: status,
      CallDuration: `${seconds}`,
      To: call.to,
      Direction: "outbound-api",
    };
    const { signature } = await this.#ask({ do: "sign", url: call.callback, form, password });
    const request = { method: "POST", headers: { "x-twilio-signature": signature }, body: new URLSearchParams(form) };
    return (await fetch(call.callback.replace(PUBLIC, node.http), request)).status;
  }

  async close() {
    this.#sdk.stdin.end();
    this.server.closeAllConnections();
    await new Promise((done) => this.server.close(done));
  }

  async #ask(question) {
    this.#sdk.stdin.write(`${JSON.stringify(question)}\n`);
    const answer = JSON.parse((await this.#answers.next()).value);
    assert.equal(answer.error, undefined);
    return answer;
  }

  async #read(request) {
    const fields = [...new URLSearchParams(await bodyOf(request))];
    const form = Object.fromEntries(fields);
    assert.equal(fields.length, Object.keys(form).length, "a field comes twice");
    assert.equal(request.headers["content-type"], "application/x-www-form-urlencoded");
    assert.ok(form.Twiml.length <= TWIML_CHARS_MAX);

    const { received, expected, ...speech } = await this.#ask({
      do: "read_call",
      form,
      username: this.username,
      password: this.password,
    });
    assert.deepEqual([request.method, request.url], [expected.method, new URL(expected.url).pathname]);
    assert.equal(request.headers.authorization, `Basic ${btoa(expected.auth.join(":"))}`);
    assert.deepEqual(received, expected.form);
    return { id: `CA${randomBytes(16).toString("hex")}`, to: form.To, callback: form.StatusCallback, ...speech };
  }

  async #serve(request, response) {
    const answer = (status, body) =>
      response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
    const call = await this.#read(request).catch((error) => void this.faults.push(error.message));
    if (!call) return answer(400, { code: 12100, status: 400 });

    this.calls.push(call);
    await this.onCall(call);
    answer(201, { sid: call.id, status: "queued" });
  }
}

/** The code in a call, which must be spoken digit by digit. */
export const spokenCode = ({ text }) => /\d(, \d){5}/.exec(text)[0].replaceAll(", ", "");
