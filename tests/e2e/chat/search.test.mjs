// The search index of chat in real nodes. What it finds in which history is tested in im/search.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { backendToken, Chatter, enroll, newCmid, ok, privately, text, words } from "../../harness/chat.mjs";
import { Cluster, stoa } from "../../harness/cluster.mjs";
import { metric } from "../../harness/edge.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const ADA_AND_BOB = privately("ada", "bob");

/** @type {(node: StoaNode) => string} */
const folder = (node) => join(node.data, "data/cluster/search");
/** @type {(node: StoaNode) => Promise<boolean>} */
const indexed = (node) => until("the index", async () => (await metric(node, "stoa_im_search_index_complete")) === 1);
/** @type {(node: StoaNode, method: string) => Promise<number>} */
const searches = (node, method) => node.counted("stoa_im_searches_total", "method", method);

/**
 * The texts that Ada finds, by pages of two.
 * @type {(node: StoaNode, query: string) => Promise<string[]>}
 */
async function find(node, query) {
  const found = [];
  let after = "";
  do {
    const asked = new URLSearchParams({ as: "ada", words: query, limit: "2", after });
    const page = await ok(node, "GET", `/search?${asked}`, { token: backendToken() });
    found.push(...(page.messages ?? []).map(({ message }) => words(message)));
    after = page.next;
  } while (after);
  return found;
}

/** Starts a node that is stopped at the end of the scenario. */
async function start(later, options = {}) {
  const node = await StoaNode.start(options);
  later({ log: node.log, close: () => node.stop() });
  return node;
}

/** A node with a complete index, and Ada's socket. */
async function startWithAda(later) {
  const node = await start(later);
  await enroll(node, ["ada", "bob", "cyd"]);
  await indexed(node);
  return { node, ada: later(await Chatter.connect(node, "ada")) };
}

scenario(
  "the index finds messages at once, the newest first across conversations, and not what is gone",
  {},
  async ({ later }) => {
    const { node, ada } = await startWithAda(later);
    const history = [
      ["bob", 2021],
      ["cyd", 2022],
      ["bob", 2023],
    ];
    for (const [peer, year] of history) {
      const messages = [{ sender: peer, cmid: newCmid(), at: Date.UTC(year), content: text(`北京 ${year}`) }];
      await ok(node, "POST", `/conversations/${privately("ada", peer)}/messages/import`, {
        token: backendToken(),
        body: { messages },
      });
    }
    const root = await ada.send("bob", "東京に行きます");
    await ada.send("bob", "京都にも", { options: { thread: root.seq } });
    assert.deepEqual(await find(node, "京"), ["京都にも", "東京に行きます", "北京 2023", "北京 2022", "北京 2021"]);
    assert.deepEqual(await find(node, "東京"), ["東京に行きます"]);

    const recalled = await ada.send("bob", "a secret");
    const edited = await ada.send("bob", "another secret");
    assert.equal((await find(node, "secret")).length, 2);
    await ada.ask({ withdraw: { conversation: ADA_AND_BOB, seq: recalled.seq } });
    await ada.ask({ edit: { conversation: ADA_AND_BOB, seq: edited.seq, content: text("nothing") } });
    assert.deepEqual([await find(node, "secret"), await find(node, "thing")], [[], ["nothing"]]);
    assert.equal(await searches(node, "scan"), 0);
  },
);

scenario(
  "a node rebuilds its index after a crash and without its folder, and deletes it when it is disabled",
  {},
  async ({ later }) => {
    const { node, ada } = await startWithAda(later);
    await ada.send("bob", "the old mill");
    const findsByIndex = async () => {
      await indexed(node);
      assert.deepEqual([await find(node, "mill"), await searches(node, "index")], [["the old mill"], 1]);
    };

    await node.killAndStartAgain();
    await findsByIndex();

    await node.end();
    await rm(folder(node), { recursive: true });
    await node.spawn();
    await findsByIndex();

    await node.end();
    node.env = { STOA_CHAT__SEARCH_INDEX_DISABLED: "true" };
    await node.spawn();
    assert.deepEqual([await find(node, "mill"), await searches(node, "scan")], [["the old mill"], 1]);
    assert.equal(existsSync(folder(node)), false);
  },
);

scenario("a node that is restored from a backup indexes what the backup has", {}, async ({ later }) => {
  const { node, ada } = await startWithAda(later);
  const backup = join(node.data, "backup");
  await ada.send("bob", "mill before");
  await stoa("backup", "--url", node.http, backup);
  await ada.send("bob", "mill after");

  const data = await mkdtemp(join(tmpdir(), "stoa-e2e-"));
  await stoa("restore", "--data", join(data, "data"), backup);
  const restored = await start(later, { data });
  await indexed(restored);
  assert.deepEqual([await find(restored, "mill"), await searches(restored, "index")], [["mill before"], 1]);
});

extended("the files of a recalled message are gone after a restart", {}, async ({ later }) => {
  const { node, ada } = await startWithAda(later);
  const { seq } = await ada.send("bob", "a secret");
  await ada.send("bob", "harmless");
  await node.killAndStartAgain();
  await indexed(node);
  const before = (await readdir(folder(node))).filter((name) => name.endsWith(".term"));
  assert.notEqual(before.length, 0);

  const again = later(await Chatter.connect(node, "ada"));
  await again.ask({ withdraw: { conversation: ADA_AND_BOB, seq } });
  await node.killAndStartAgain();
  await until("the files to be replaced", () => before.every((name) => !existsSync(join(folder(node), name))));
  assert.deepEqual(await find(node, "harm"), ["harmless"]);
  assert.equal(await metric(node, "stoa_im_search_index_messages"), 1);
});

extended("every node of a cluster finds a message as soon as one has acknowledged it", {}, async ({ later }) => {
  const cluster = later(await Cluster.start(3, () => ({ sections: "[chat.limits]\nsends_burst = 100" })));
  await enroll(cluster.all[0], ["ada", "bob"]);
  await Promise.all(cluster.all.map(indexed));

  const ada = later(await Chatter.connect(cluster.all[0], "ada"));
  for (let count = 0; count < 30; count += 1) {
    const said = `<${count}>`;
    await ada.send("bob", said);
    assert.deepEqual(await find(cluster.all[count % 3], said), [said]);
  }
  for (const node of cluster.all) assert.equal(await searches(node, "scan"), 0);
});
