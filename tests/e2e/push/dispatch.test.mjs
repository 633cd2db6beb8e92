// A message and its recall, as the stand-ins of the push services see them. Who gets which push is tested in
// node/tests/it/push.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { enroll, privately } from "../../harness/chat.mjs";
import { PushServices } from "../../harness/push/services.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { act, register, say } from "./people.mjs";

const services = await PushServices.start();
const { web, apns, fcm, webhook } = services;
const shared = stage({ node: { env: { ...services.env, STOA_PUSH__DELAY_MS: "0" } } });
after(async () => {
  await services.stop();
  assert.deepEqual(services.faults, []);
});

scenario("a message reaches every kind of target, and a recall replaces it", shared, async () => {
  const { node } = shared;
  const [ada, bob] = ["ada", "bob"];
  const chat = privately(ada, bob);
  await enroll(node, [ada, bob]);
  const kinds = [[web, web.target()], [web, web.target("PUSH_KIND_UNIFIED_PUSH")], [apns, apns.target()], [fcm, fcm.target()], [webhook, webhook.target("huawei")]];
  for (const [index, [, target]] of kinds.entries()) await register(node, bob, `device${index}`, target);
  await act(node, ada, "PATCH", "/profile", { name: "Ada" });
  const { seq } = await say(node, ada, chat, "hello");
  for (const [service, target] of kinds) {
    const { data } = await service.next(target);
    assert.deepEqual([data.action, data.conversation, data.title, data.body, data.badge], ["alert", chat, "Ada", "hello", 1]);
  }
  await act(node, ada, "POST", `/conversations/${chat}/messages/${seq}/withdraw`, {});
  for (const [service, target] of kinds) {
    const { data } = await service.next(target, (push) => push.data.action === "replace");
    assert.deepEqual([data.event, data.text, data.collapse], ["recalled", undefined, service.to(target)[0].data.collapse]);
  }
});
