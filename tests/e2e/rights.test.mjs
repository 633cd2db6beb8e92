// What an API key may sign, by Tencent's SDK, on the command line and after a reload.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { chatToken, ok } from "../harness/chat.mjs";
import { KEY, STOA, WITH_KEY } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { MpsClient } from "./library/kit/mps.mjs";

const APP = { key: "app", secret: "the secret of an application's key" };

const settings = (grants) => `
  keys = { ${APP.key} = "${APP.secret}" }
  key_grants.${APP.key} = ${JSON.stringify(grants)}`;

const shared = stage({ node: { config: settings(["roomJoin", "roomAdmin", "library:read"]) } });

const sign = (claims, { key, secret }) => chatToken({ iss: key, im: undefined, ...claims }, secret);
const claimsOf = (token) => JSON.parse(Buffer.from(token.split(".")[1], "base64url"));
const hostToken = (room, sub, key) => sign({ sub, video: { room, roomJoin: true, roomAdmin: true } }, key);
const validate = async (token) => (await fetch(`${shared.node.http}/rtc/validate?access_token=${token}`)).status;

async function enter(later, token) {
  const signal = later(await Signal.open(shared.node, token));
  await signal.told("join");
  return signal;
}

scenario("a key's grants hold for signed requests and commands, and change with a reload", shared, async ({ room, later }) => {
  const { node } = shared;
  const mps = later(new MpsClient(shared));
  assert.ok((await mps.send("DescribeTranscodeTemplates", {}, APP)).answer);
  assert.match(await mps.refusal("DeleteTranscodeTemplate", { Definition: 1 }, APP), /^AuthFailure.UnauthorizedOperation: .*library:admin/);

  const file = join(node.data, "stoa.toml");
  const options = { encoding: "utf8", env: { ...process.env, ...WITH_KEY } };
  const command = (...args) => spawnSync(STOA, ["token", "--identity", "olga", "--config", file, ...args], options);
  assert.match(command("--grants", "nodes", "--key", APP.key).stderr, /may not sign nodeAdmin/);
  const operator = command("--grants", "nodes").stdout.trim();
  assert.equal(claimsOf(operator).iss, KEY);

  const host = hostToken(room, "ada", APP);
  const ada = await enter(later, host);
  writeFileSync(file, settings(["roomJoin"]));
  assert.deepEqual((await ok(node, "POST", "/config/reload", { token: operator })).applied, ["key_grants.app"]);
  assert.equal(await validate(host), 403);
  const { value: reduced } = await ada.told("refreshToken", (token) => !claimsOf(token).video.roomAdmin);
  assert.equal(await validate(reduced), 200);
});
