// The examples of the Rust SDK run as their pages say.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";

import { Chatter, enroll, signUp, words } from "../../harness/chat.mjs";
import { daemon } from "../../harness/daemon.mjs";
import { assertQuotedFrom, codeBlocks, shell } from "../../harness/guide.mjs";
import { selfSigned } from "../../harness/https.mjs";
import { ROOT, StoaNode } from "../../harness/node.mjs";
import { output, scratch, TARGET } from "../../harness/package.mjs";
import { scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const CHAT = "c:ada:bob";
const TERMINAL_LINES_MAX = 150;
const EXAMPLE_MS = 120_000;

const built = (name) => join(TARGET, "debug", name);

async function startNode(later, options = { config: "chat.sign_up = true" }) {
  const node = await StoaNode.start(options);
  later({ close: () => node.stop() });
  return node;
}

/** Starts a program. The process gains `type(line)`, and `prints(text)`, which waits for that text. */
function start(command, options) {
  const child = daemon(command, { stdio: "pipe", ...options });
  let printed = "";
  child.stdout.setEncoding("utf8").on("data", (part) => (printed += part));

  child.type = (line) => child.stdin.write(`${line}\n`);
  child.prints = (text) =>
    until(`the output "${text}"`, () => {
      assert.ok(printed.includes(text), `it printed:\n${printed}${child.output}`);
      return true;
    });
  return child;
}

/** TLS in front of a node, with a certificate that no system trusts. Returns its address and that file. */
async function serveTls(node, later) {
  const { certificate, key, pem } = selfSigned(scratch(), "node");
  const pair = { key: readFileSync(key), cert: pem };
  const server = createServer(pair, (socket) => pipeline(socket, connect(node.base, "127.0.0.1"), socket, () => {}));
  await once(server.listen(0, "127.0.0.1"), "listening");
  later({ close: async () => server.close() });

  return { url: `https://127.0.0.1:${server.address().port}`, certificate };
}

scenario("the walk-through of the SDK's manual reaches its first screen", {}, async ({ later }) => {
  const guide = "docs/chat/sdk.md";
  assertQuotedFrom(guide, "rust", ["sdk/client/examples/first_screen.rs"]);

  const node = await startNode(later, { dev: true });
  await shell(codeBlocks(guide, "sh")[0], node);
  const app = later(start([built("examples/first_screen"), node.http], { cwd: scratch() }));
  await app.prints(`${CHAT} (0 unread): "Hello, Bob"`);

  const bob = later(await Chatter.connect(node, "bob"));
  await bob.send("ada", "Hello, Ada");
  await app.prints(`${CHAT} (1 unread): "Hello, Ada"`);
});

scenario(
  "the terminal chat talks over TLS, and sends later what was written without a connection",
  {},
  async ({ later }) => {
    const source = readFileSync(join(ROOT, "examples/terminal-chat/src/main.rs"), "utf8");
    assert.ok(source.split("\n").length < TERMINAL_LINES_MAX);

    const node = await startNode(later);
    const { url, certificate } = await serveTls(node, later);
    await signUp(node, "ada");
    await enroll(node, ["bob"]);
    const bob = later(await Chatter.connect(node, "bob"));

    const cwd = scratch();
    const terminal = (env) => later(start([built("terminal-chat"), url, "ada"], { cwd, env }));
    const trust = { SSL_CERT_FILE: certificate };
    const password = { CHAT_PASSWORD: "password of ada" };

    const distrustful = terminal(password);
    assert.equal(await distrustful.ended, 1);
    assert.match(distrustful.output, /certificate/);

    const first = terminal({ ...trust, ...password });
    first.type("/open bob\nhello");
    await first.prints("[1] ada: hello");
    await bob.send("ada", "你好\u001b[2J");
    await first.prints("[2] bob: 你好 [2J");
    first.stdin.end();
    assert.equal(await first.ended, 0);

    // Without the certificate it cannot connect.
    const offline = terminal({});
    offline.type("/search 好\n/open bob\nuntil later");
    await offline.prints(`${CHAT} [2] bob: 你好`);
    await offline.prints("[sending] ada: until later");
    await offline.close();

    terminal(trust);
    assert.equal(words((await bob.has(CHAT, 3))[2]), "until later");
  },
);

scenario("the actions that no conformance scenario has take effect", {}, async ({ later }) => {
  const node = await startNode(later);
  await Promise.all(["ada", "bob"].map((user) => signUp(node, user)));

  await output(built("examples/other_actions"), [node.http], { timeout: EXAMPLE_MS });
});
