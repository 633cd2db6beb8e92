// `stoa cluster scrub` and `stoa cluster compact` on the files of real nodes.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";
import { mkdir, readFile, rename, rmdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { backendToken, ok, text } from "../../harness/chat.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { filesIn } from "../library/kit/ingest.mjs";
import { attempt, copiesIn, damage, dataOf, form, machines, storeFile, whole } from "./kit.mjs";

const MESSAGES = "/conversations/c:ada:bob/messages";
const REFUSED_TO_START = 78;

const marker = () => Array.from(randomBytes(24), (byte) => String.fromCharCode(97 + (byte % 26))).join("");
const ask = (node, method, path, body) => ok(node, method, path, { token: backendToken(), body });
const enroll = (node) => ask(node, "POST", "/accounts/import", { accounts: [{ user: "ada" }, { user: "bob" }] });
const send = (node, word, options) =>
  ask(node, "POST", "/messages?as=ada", { user: "bob", content: text(word), options });
const command = (name, node) => attempt(["cluster", name, "--url", node.http]);
const pathsIn = async (node) => (await filesIn(dataOf(node))).map(({ path }) => path);

/** Those of `words` that some file of a node has. */
async function wordsOnDisk(node, words) {
  const found = new Set();
  for (const path of await pathsIn(node)) {
    // A running node replaces some of its files.
    const bytes = await readFile(path).catch(() => Buffer.alloc(0));
    for (const word of words) if (bytes.includes(word)) found.add(word);
  }
  return words.filter((word) => found.has(word));
}

scenario(
  "a compaction leaves deleted text in no file, a scrub mends a node's keys, and both name a node that they miss",
  {},
  async ({ later }) => {
    const cluster = later(await machines(3));
    const [first, second, third] = cluster.all;
    await form(cluster.all);
    await enroll(first);

    const words = Array.from({ length: 5 }, marker);
    const [kept, recalled, earlier, edited, expiring] = words;
    for (const word of [kept, recalled, earlier]) await send(first, word);
    await ask(first, "PUT", `${MESSAGES}/3?as=ada`, { content: text(edited) });
    assert.equal((await command("compact", first)).code, 0);
    await send(first, expiring, { ttlMs: "1000" });
    assert.deepEqual(await wordsOnDisk(first, words), words);

    for (const seq of [2, 3]) await ask(first, "POST", `${MESSAGES}/${seq}/withdraw?as=ada`, {});
    await until("the expiry", async () => (await ask(first, "GET", `${MESSAGES}?from=4`)).messages[0].gone);
    const compacted = await command("compact", second);
    assert.equal(compacted.code, 0, compacted.printed);
    for (const node of cluster.all) {
      assert.match(compacted.printed, new RegExp(`^node ${node.id}: \\d+ MB before, \\d+ MB after$`, "m"));
      assert.deepEqual(await wordsOnDisk(node, words), [kept]);
    }

    const masterKeyFile = join(dataOf(third), "master.key");
    const masterKey = await readFile(masterKeyFile);
    await writeFile(masterKeyFile, randomBytes(masterKey.length));
    // A folder in the place of the draft keeps even root from writing the key again.
    await mkdir(`${masterKeyFile}.new`);
    const unmended = await command("scrub", first);
    assert.equal(unmended.code, 1, unmended.printed);
    assert.match(unmended.printed, new RegExp(`${masterKeyFile} was wrong or missing\\. It cannot be written again`));
    await rmdir(`${masterKeyFile}.new`);

    const key = join(dataOf(third), "cluster/identity/node.key");
    await damage(key);
    const scrubbed = await command("scrub", first);
    assert.equal(scrubbed.code, 0, scrubbed.printed);
    assert.match(scrubbed.printed, new RegExp(`^node ${third.id}: \\d+ MB read, 2 mended, 0 not mended$`, "m"));
    assert.deepEqual(await readFile(masterKeyFile), masterKey);
    assert.match(
      await cluster.status(second),
      new RegExp(`^warning: Node ${third.id}: Damage was mended: ${key} `, "m"),
    );

    await third.end("SIGTERM");
    for (const [name, failure] of [
      ["compact", "was left out"],
      ["scrub", "could not be checked"],
    ]) {
      const { code, printed } = await command(name, first);
      assert.equal(code, 1);
      assert.match(printed, new RegExp(`^stoa: .*node ${third.id} ${failure}`, "m"));
    }

    await damage(key);
    const { code, printed } = await third.failsToStart();
    assert.equal(code, REFUSED_TO_START);
    assert.match(printed, new RegExp(`${key} is damaged or missing\\. Put a sound copy back`));
  },
);

extended(
  "a scrub that finds damaged rows says that the node stops, and the node's next start mends them",
  {},
  async ({ later }) => {
    const cluster = later(await machines(3));
    const [first, second, third] = cluster.all;
    await form(cluster.all);
    await enroll(first);
    for (let count = 0; count < 20; count++) await send(first, marker());
    assert.equal((await command("compact", first)).code, 0);

    for (const path of await pathsIn(second)) if (/\/segments\/\d/.test(path)) await damage(path);
    const stopped = await command("scrub", first);
    assert.equal(stopped.code, 1);
    assert.match(stopped.printed, new RegExp(`^node ${second.id}: .*rebuilds them .* at its next start`, "m"));
    assert.match(stopped.printed, new RegExp(`node ${second.id}, ${third.id}, ${first.id} could not be checked`));

    await second.end("SIGKILL");
    await second.spawn();
    assert.match(
      await cluster.status(third),
      new RegExp(`^warning: Node ${second.id}: Damage was mended: .*cluster/store`, "m"),
    );
    assert.equal((await command("scrub", first)).code, 0);

    await first.end("SIGTERM");
    const identity = join(dataOf(first), "cluster/identity");
    await rename(identity, `${identity}.away`);
    const { code, printed } = await first.failsToStart();
    assert.equal(code, REFUSED_TO_START);
    assert.match(printed, /has other members, but .*identity is missing/);
  },
);

scenario("a scrub fails, and the status warns, while a copy cannot be opened", {}, async ({ later }) => {
  const cluster = later(await machines(1));
  const [node] = cluster.all;
  await form([node]);
  const { file } = await storeFile(node);
  await whole(node);

  // Not even root can open a link to itself.
  const [copy] = await copiesIn(dataOf(node), file);
  const away = join(dataOf(node), "away");
  await rename(copy, away);
  await symlink(copy, copy);
  const { code, printed } = await command("scrub", node);
  assert.equal(code, 1, printed);
  const warning = /^warning: Node 1 could not check 1 of its copies/m;
  assert.match(await cluster.status(node), warning);
  await until("the count to be saved", async () => {
    return JSON.parse(await readFile(join(dataOf(node), "scrub.json"), "utf8")).unreadable === 1;
  });

  await rename(away, copy);
  await command("scrub", node);
  assert.doesNotMatch(await cluster.status(node), warning);
});
