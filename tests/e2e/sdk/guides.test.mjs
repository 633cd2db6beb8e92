// The npm tarball, the wheel and the jar install outside the checkout, and run the echo bots of their guides.

import { strict as assert } from "node:assert";
import { copyFile, mkdir, readdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { Chatter, enroll, words } from "../../harness/chat.mjs";
import { serveInShell } from "../../harness/example.mjs";
import { codeBlocks, forNode, shell } from "../../harness/guide.mjs";
import { ROOT, StoaNode } from "../../harness/node.mjs";
import { output, scratch, TARGET, VERSION } from "../../harness/package.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";

/** What `cargo xtask adapters` or `cargo xtask package` has made. */
const PACKAGES = process.env.SDK_PACKAGES ?? join(TARGET, "debug/sdk");

/** The name of the package with this ending. */
async function packageFile(ending) {
  const name = (await readdir(PACKAGES)).find((file) => file.endsWith(ending));
  assert.ok(name, `${PACKAGES} has no ${ending}`);
  return name;
}

async function talkToBot(ada) {
  await ada.send("echo", "hello");
  await ada.has("c:ada:echo", 2);
  await ada.send("echo", "再见");

  const said = (await ada.has("c:ada:echo", 4)).map(words);
  assert.deepEqual(said, ["hello", "You said: hello", "再见", "You said: 再见"]);
}

/** Follows a guide in a new folder with its package and `files`, and talks to the bot. Returns the folder. */
async function followGuide({ ending, files, install, run }, later) {
  const node = await StoaNode.start({ dev: true });
  later({ close: () => node.stop() });

  const cwd = scratch();
  const name = await packageFile(ending);
  await copyFile(join(PACKAGES, name), join(cwd, name));
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(cwd, path)), { recursive: true });
    await writeFile(join(cwd, path), forNode(text, node));
  }

  await enroll(node, ["ada"]);
  const ada = later(await Chatter.connect(node, "ada"));

  await shell(install, node, { cwd });
  const bot = later(serveInShell(run, { cwd }));
  const crash = bot.ended.then((code) => assert.fail(`the bot ended with ${code}:\n${bot.printed}${bot.output}`));
  await Promise.race([talkToBot(ada), crash]);
  return cwd;
}

scenario("the npm tarball runs the bot of its README", {}, async ({ later }) => {
  const guide = "web/im/README.md";
  const [createAccount] = codeBlocks(guide, "sh");
  const install = `npm init --yes && npm install --no-audit --no-fund ./stoa-im-*.tgz\n${createAccount}`;
  const files = { "echo.mjs": codeBlocks(guide, "js")[0] };

  await followGuide({ ending: ".tgz", files, install, run: "node echo.mjs" }, later);
});

extended("the wheel runs the bot of its guide, whose types are right", {}, async ({ later }) => {
  const guide = "docs/chat/sdk-python.md";
  const [install, run] = codeBlocks(guide, "sh");
  const [bot, ...parts] = codeBlocks(guide, "python");
  const indented = parts.join("\n").replaceAll(/^(?=.)/gm, "    ");
  const files = {
    "echo.py": bot,
    "parts.py": `import time\nfrom stoa_chat import ChatClient, Content, LocalFile\n\nasync def show(client: ChatClient) -> None:\n${indented}`,
  };

  const cwd = await followGuide({ ending: ".whl", files, install, run }, later);

  const mypy = join(ROOT, "sdk/python/.venv/bin/mypy");
  await output(mypy, ["--strict", "--python-executable", ".venv/bin/python", ...Object.keys(files)], { cwd });
});

extended("the jar runs the bot of its guide", {}, async ({ later }) => {
  const guide = "docs/chat/sdk-kotlin.md";
  const [install, run] = codeBlocks(guide, "sh");
  const files = { "pom.xml": codeBlocks(guide, "xml")[0], "src/Echo.kt": codeBlocks(guide, "kotlin")[0] };

  await followGuide({ ending: ".jar", files, install, run }, later);
});

scenario("the Kotlin guide names this version, and the Swift package has its generated sources", {}, async () => {
  assert.ok(codeBlocks("docs/chat/sdk-kotlin.md", "xml")[0].includes(`<version>${VERSION}</version>`));

  const archive = join(PACKAGES, await packageFile(".tar.gz"));
  const generated = await output("tar", ["-xOf", archive, "--wildcards", "*/Sources/StoaChat/Generated.swift"]);
  const layer = await output("tar", ["-xOf", archive, "--wildcards", "*/Sources/StoaChat/ChatClient.swift"]);
  const views = (source, pattern) => [...source.matchAll(pattern)].map(([, name]) => name).sort();

  const sequences = views(layer, /^extension (\w+): ChatView/gm);
  assert.ok(sequences.includes("TimelineView"));
  assert.deepEqual(sequences, views(generated, /^open class (\w+View):/gm));
});
