// Runs the examples of the API reference. node/gateway/src/rest/openapi/examples.rs explains their file.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";

import { shell } from "./guide.mjs";
import { EAGER, film } from "./library.mjs";
import { ROOT, StoaNode } from "./node.mjs";
import { SMS_SECRET, smsEnv } from "./sms.mjs";
import { until } from "./wait.mjs";

const EXAMPLES = "node/gateway/src/rest/openapi/examples.json";
/** The server from which an example pulls a stream. */
const PULLED_SERVER = "https://tv.example.net";

/** Starts a node, and runs all examples against it in their order. `later` gets what must be closed. */
export async function runApiExamples(later) {
  const peer = later(await startPeer());
  const carrier = { name: "main", protocol: "kannel", url: peer.url, username: "stoa", password: "x", sender: "Stoa" };
  const node = await StoaNode.start({
    config: `live.pull_private_networks = true\npush.webhook.url = "${peer.url}/push"\n`,
    env: { ...EAGER, ...smsEnv({ secret: SMS_SECRET, countries: ["US"], carriers: [carrier] }) },
  });
  later({ script: "examples", log: node.log, close: () => node.stop() });

  const api = await (await fetch(`${node.http}/v1/openapi.json`)).json();
  const operations = operationsById(api);
  const examples = JSON.parse(await readFile(join(ROOT, EXAMPLES), "utf8"));
  assertComplete(examples, operations, api.components.schemas);

  const done = new Set();
  const tokens = new Map();
  const realTexts = new Map([[PULLED_SERVER, peer.url]]);

  for (const shown of examples) {
    const example = withRealTexts(shown, realTexts);
    const { operation, token, keeps } = example;
    if (token && !tokens.has(token)) tokens.set(token, (await shell(`sudo stoa token ${token}`, node)).trim());

    for (const earlier of example.first ?? []) assert.ok(done.has(earlier), `${operation} comes before ${earlier}`);

    // What a read shows may take a moment, such as a stream that starts. Twirp reads by POST.
    const { method } = operations.get(operation);
    const isRead = method === "GET" || operation.startsWith("livekitList");
    const run = () => runExample(node, method, example, tokens.get(token));
    const { body } = await (isRead ? until(operation, run) : run());
    done.add(operation);
    if (keeps) realTexts.set(shown.response[keeps], body[keeps]);
  }
}

/** A server that stands for the source of a stream, which stays open, and for a carrier and a push service. */
async function startPeer() {
  const stream = await readFile(await film("news.flv", { seconds: 2 }));
  const server = createServer((request, response) => {
    if (request.url.endsWith(".flv")) response.write(stream);
    else response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    close: async () => server.close().closeAllConnections(),
  };
}

function operationsById({ paths }) {
  const operations = Object.values(paths).flatMap(Object.entries);
  return new Map(
    operations.map(([method, { operationId, responses }]) => [
      operationId,
      { method: method.toUpperCase(), responses },
    ]),
  );
}

/** Fails if a shown response lacks a field that its schema requires. */
function assertComplete(examples, operations, schemas) {
  const missing = examples.flatMap(({ operation, status, response }) => {
    const { responses } = operations.get(operation);
    const schema = (responses[status] ?? responses["2XX"]).content?.["application/json"]?.schema;
    return missingFields(response, schema, schemas, operation);
  });
  assert.deepEqual(missing, [], `${EXAMPLES} lacks required fields: ${missing.join(", ")}`);
}

/** The paths, from `place` on, of the fields that `schema` requires and `value` lacks, at any depth. */
function missingFields(value, schema, schemas, place) {
  if (typeof value !== "object" || value === null || !schema) return [];
  const by = (other) => missingFields(value, other, schemas, place);
  const within = (name, inner) => missingFields(value[name], inner, schemas, `${place}.${name}`);

  const { $ref, allOf = [], anyOf, oneOf, required = [], properties = {}, items, additionalProperties } = schema;
  // The variant that lacks the least is taken for the one that was meant.
  const variants = (anyOf ?? oneOf ?? []).filter(({ type }) => [undefined, "object", "array"].includes(type));
  const [ofVariant = []] = variants.map(by).sort((a, b) => a.length - b.length);
  return [
    ...required.filter((name) => !(name in value)).map((name) => `${place}.${name}`),
    ...Object.keys(value).flatMap((name) => within(name, items ?? properties[name] ?? additionalProperties)),
    ...[schemas[$ref?.split("/").at(-1)], ...allOf].flatMap(by),
    ...ofVariant,
  ];
}

function withRealTexts(example, realTexts) {
  let text = JSON.stringify(example);
  for (const [shown, real] of realTexts) text = text.replaceAll(shown, real);
  return JSON.parse(text);
}

/** Sends an example's request, and fails unless the response is the one shown. */
async function runExample(node, method, example, token) {
  const { operation, path, body, file, status, response: shown, varies = [], keeps } = example;
  const headers = {
    ...(token && { authorization: `Bearer ${token}` }),
    ...(body && { "content-type": "application/json" }),
  };
  const sent = file ? await readFile(await film(file, { seconds: 2 })) : JSON.stringify(body);
  const response = await fetch(node.http + path, { method, headers, body: sent });

  const text = await response.text();
  assert.equal(response.status, status, `${operation} got ${response.status}: ${text}`);
  if (!shown) return {};

  const real = JSON.parse(text);
  assert.ok(fits(shown, real, [...varies, keeps]), `${operation} shows ${JSON.stringify(shown)}, but got ${text}`);
  return { body: real };
}

/** Whether `real` has all that is `shown`. Of the fields named in `varying`, only the types count. */
function fits(shown, real, varying) {
  if (Array.isArray(shown)) {
    if (!Array.isArray(real)) return false;
    if (shown.length === 0) return real.length === 0;
    return shown.every((item) => real.some((realItem) => fits(item, realItem, varying)));
  }
  if (typeof shown !== "object" || shown === null) return shown === real;

  return Object.entries(shown).every(([name, value]) =>
    varying.includes(name) ? typeof value === typeof real?.[name] : fits(value, real?.[name], varying),
  );
}
