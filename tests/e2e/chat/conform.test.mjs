// Judges that we did not write: schemathesis holds the REST API against its OpenAPI document, Autobahn's cases the
// WebSocket against RFC 6455.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";

import { backendToken, enroll } from "../../harness/chat.mjs";
import { ROOT, STOA } from "../../harness/node.mjs";
import { PYTHON } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";

// Only the development carrier lets the routes of SMS answer without an account at a real one.
const shared = stage({ node: { dev: true, config: "[chat.limits]\nbackend_per_second = 100000\n" } });
const ECHO = process.env.ECHO_SERVER ?? join(dirname(STOA), "examples/echo");
/** How long schemathesis may search. */
const SEARCH_S = Number(process.env.SEARCH_S ?? 120);
/** How long it may take to start, and to finish the cases that it has begun. */
const BESIDE_SEARCH_MS = 240_000;

/**
 * What is not asked: whether a request that fits the document is accepted (most name users and groups that are not
 * there), and whether one that does not is refused (the document says what to send; read is all that ProtoJSON takes:
 * null for what is absent, numbers where 64 bits are written as text).
 */
const UNASKED = "positive_data_acceptance,negative_data_rejection";

/** The paths of others' protocols, whose requests the document only names. Their own clients test them. */
const FOREIGN = ["/rtc", "/agent$", "/twirp/", "/whip/", "/whep/", "/im/v1/ws$", "/tc3$"];

/** The paths of players and edges, and those released with plain refusals, or with a 401 for a wrong method. */
const PLAIN = ["/live/", "/library/", "/v1/edge/", "/v1/recordings", "/v1/streams/[^/]+/recording$", "/v1/join-tokens/"];

/**
 * Statuses that protocols prescribe: 412 without Tus-Resumable, and oEmbed's 501 for a format other than JSON. Before
 * the library looks at that header, it refuses the parameter `application` to a token without nodeAdmin.
 */
const PRESCRIBED = `
[[operations]]
include-path-regex = "^/v1/(uploads|assets/uploads$)"
checks.missing_required_header.expected-statuses = [412]
[[operations]]
include-path = "/v1/assets/uploads/{id}"
checks.missing_required_header.expected-statuses = [403, 412]
[[operations]]
include-path = "/v1/oembed"
checks.not_a_server_error.expected-statuses = ["2xx", "4xx", 501]
`;

/** Has schemathesis send the chunks of tus as any other bytes. */
const HOOKS = `
import schemathesis

schemathesis.serializer.alias("application/offset+octet-stream", "application/octet-stream")
`;

/** Runs a program to its end: its exit code and what it said. */
async function told(program, args) {
  // Whatever it keeps, it keeps beside the node.
  const child = spawn(program, args, { cwd: shared.node.data, env: { ...process.env, COLUMNS: "160", NO_COLOR: "1" } });
  let said = "";
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", (text) => (said += text));
  const [code] = await once(child, "exit");
  return { code, said };
}

scenario("the document is OpenAPI 3.1", shared, async () => {
  const { node } = shared;
  const file = join(node.data, "openapi.json");
  writeFileSync(file, await (await fetch(`${node.http}/v1/openapi.json`)).text());
  const { code, said } = await told(PYTHON, ["-m", "openapi_spec_validator", "--schema", "3.1", file]);
  assert.equal(code, 0, said);
});

extended("schemathesis finds no answer that the OpenAPI document does not tell of", shared, async () => {
  const { node } = shared;
  // Some who are there, so that more than refusals is seen.
  await enroll(node, ["ada", "bob", "0"]);
  writeFileSync(join(node.data, "hooks.py"), HOOKS);
  writeFileSync(join(node.data, "schemathesis.toml"), `hooks = "hooks"\n${PRESCRIBED}`);
  const { code, said } = await told(PYTHON, [
    "-m", "schemathesis.cli", "--config-file", "schemathesis.toml", "run", `${node.http}/v1/openapi.json`,
    "--header", `Authorization: Bearer ${backendToken()}`,
    "--checks", "all", "--exclude-checks", UNASKED,
    "--exclude-path-regex", `^(${[...FOREIGN, ...PLAIN].join("|")})`,
    "--phases", "coverage,fuzzing,stateful", "--max-examples", "20", "--max-time", `${SEARCH_S}`,
    "--continue-on-failure", "--warnings", "off", "--seed", "1",
  ]);
  assert.equal(code, 0, said);
  // How many cases fit into the time depends on the machine.
  const [selected, tested] = [/Selected: (\d+)\//, /Tested: (\d+)/].map((pattern) => Number(pattern.exec(said)?.[1]));
  assert.ok(tested > 0 && tested === selected, `${tested} of ${selected} operations were tried: ${said}`);
  assert.equal(node.child.exitCode, null);
  const panics = node.log.filter((line) => line.includes("panicked"));
  assert.deepEqual(panics, []);
}, { timeoutMs: SEARCH_S * 1_000 + BESIDE_SEARCH_MS });

/** What Autobahn says of the socket beside OK, and why it stays so. */
const KNOWN = {
  // A frame's text is checked when the frame is whole, not while it comes. RFC 6455 8.1 allows it.
  "6.4.3": "NON-STRICT",
  "6.4.4": "NON-STRICT",
  // Whatever is done is right.
  "7.1.6": "INFORMATIONAL",
  "7.13.1": "INFORMATIONAL",
  "7.13.2": "INFORMATIONAL",
  // An echo of 8 MiB and more is beyond what a socket may have waiting: it is closed, as it should be.
  "9.1.5": "FAILED",
  "9.1.6": "FAILED",
  "9.2.5": "FAILED",
  "9.2.6": "FAILED",
};

scenario("every case of Autobahn that needs no compression passes, but for those that are known", shared, async ({ later }) => {
  assert.ok(existsSync(ECHO), `${ECHO} is not built: run cargo build -p im-server --example echo`);
  const echo = spawn(ECHO, [], { stdio: ["ignore", "pipe", "inherit"] });
  later({ close: async () => echo.kill("SIGKILL") });
  const [address] = await once(createInterface({ input: echo.stdout }), "line");
  const { code, said } = await told(PYTHON, [join(ROOT, "tests/python/autobahn_cases.py"), address]);
  assert.equal(code, 0, said);
  const rows = said.split("\n").filter((line) => line.startsWith("{")).map((line) => JSON.parse(line));
  assert.equal(rows.length, 301, said.slice(-2_000));
  const wrong = rows.filter(({ id, behavior, close }) => {
    const expected = KNOWN[id] ?? "OK";
    return behavior !== expected || !["OK", expected].includes(close);
  });
  assert.deepEqual(wrong, []);
});
