// An operator's push webhook. The public server SDK checks the signature.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { createServer } from "node:http";

import { WebhookReceiver } from "livekit-server-sdk";

import { KEY, SECRET } from "../node.mjs";
import { StandIn } from "./service.mjs";

/** A scripted 410 lists the push as gone, and a 429 for later; any other answers the whole request. */
export class PushWebhook extends StandIn {
  /** How many pushes each request had. */
  batches = [];
  /** Replace it for nodes with another API key. */
  receiver = new WebhookReceiver(KEY, SECRET);

  static start() {
    return new PushWebhook().listen(createServer(), "http");
  }

  /** A new device, as the body that registers it. */
  target(vendor) {
    return { kind: "PUSH_KIND_WEBHOOK", token: randomBytes(24).toString("base64url"), vendor };
  }

  async serve({ headers }, bytes) {
    assert.equal((await this.receiver.receive(bytes.toString(), headers.authorization)).event, "push");
    const { pushes } = JSON.parse(bytes);
    assert.ok(pushes.length <= 100);
    this.batches.push(pushes.length);
    const answers = await Promise.all(pushes.map((payload) => {
      const data = { ...payload.data, title: payload.title, body: payload.body };
      return this.take({ address: payload.token, data, payload, headers }, { status: 200 });
    }));
    const listed = (status) => pushes.filter((_, index) => answers[index].status === status).map(({ id }) => id);
    const whole = answers.find(({ status }) => ![200, 410, 429].includes(status));
    return whole ?? { status: 200, body: { gone: listed(410), later: listed(429) } };
  }
}
