// Clients that public generators make of /v1/openapi.json log in, send, upload and list.

import { strict as assert } from "node:assert";
import { copyFile, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { signUp } from "../harness/chat.mjs";
import { EAGER, LibraryClient, film, libraryToken, run, scratch } from "../harness/library.mjs";
import { ROOT } from "../harness/node.mjs";
import { PYTHON } from "../harness/puppet.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";

const shared = stage({ node: { config: "chat.sign_up = true", env: EAGER } });
const PACKAGES = join(ROOT, "tests/node_modules");

/** The generator's settings that the manual gives. */
async function documentedSettings() {
  const manual = await readFile(join(ROOT, "docs/reference/generated-clients.md"), "utf8");
  return /```yaml\n(.*?)```/s.exec(manual)[1];
}

async function assertSent({ problem, files }, notes) {
  assert.equal(problem.name, "PasswordWrong");
  assert.match(problem.requestId, /\w/);
  assert.deepEqual(files.map(({ name }) => name), ["notes.txt"]);
  const download = await fetch(new URL(files[0].url, shared.node.http));
  assert.equal(await download.text(), notes);
}

extended("a generated Python client has every operation, and logs in, uploads, sends and lists", shared, async () => {
  const { node } = shared;
  for (const user of ["ada", "bob"]) await signUp(node, user);
  const settings = join(scratch, "generator.yml");
  // Without hooks, the result is not formatted.
  await writeFile(settings, `${await documentedSettings()}post_hooks: []\n`);
  const generate = ["generate", "--url", `${node.http}/v1/openapi.json`, "--config", settings, "--meta", "none", "--fail-on-warning"];
  await run(PYTHON, ["-m", "openapi_python_client", ...generate, "--output-path", join(scratch, "stoa_client")]);

  const script = join(ROOT, "tests/python/generated_client.py");
  const original = await readFile(await film("generated.mp4", { seconds: 1 }));
  const client = run(PYTHON, [script, node.http, "ada", "password of ada", "bob", libraryToken()], { env: { ...process.env, PYTHONPATH: scratch } });
  client.child.stdin.end(original);
  const seen = JSON.parse((await client).stdout);

  await assertSent(seen, "notes from Python");
  assert.deepEqual(seen.problem.undeclared, []);
  assert.deepEqual(seen.assets.map(({ name }) => name), ["from Python"]);
  assert.equal((await new LibraryClient(node).prepared(seen.assets[0].id)).state, "ready");
});

scenario("a generated TypeScript client passes the type checker, and logs in, uploads, sends and lists", shared, async () => {
  const { node } = shared;
  for (const user of ["cleo", "dan"]) await signUp(node, user);
  const tool = (path, ...args) => run(process.execPath, [join(PACKAGES, path), ...args], { cwd: scratch });
  await symlink(PACKAGES, join(scratch, "node_modules"));
  await copyFile(join(ROOT, "tests/harness/generated-client.mts"), join(scratch, "client.mts"));
  await tool("openapi-typescript/bin/cli.js", `${node.http}/v1/openapi.json`, "--output", "stoa.ts");
  await tool("@typescript/native/bin/tsc", "--strict", "--skipLibCheck", "--module", "nodenext", "client.mts");

  const { sendFile } = await import(join(scratch, "client.mjs"));
  const seen = await sendFile({ url: node.http, user: "cleo", password: "password of cleo" }, "dan");

  await assertSent(seen, "notes from TypeScript");
});
