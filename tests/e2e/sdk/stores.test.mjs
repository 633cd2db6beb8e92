// The stores that released chat clients left in SQLite and IndexedDB open whole, and their outboxes are sent.
// `stores/record.mjs` records those of a release.

import { strict as assert } from "node:assert";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { App } from "../../conformance/app.mjs";
import { FaultProxy } from "../../conformance/fault-proxy.mjs";
import { loadClient } from "../../conformance/suite.mjs";
import { chatToken, enroll, ok } from "../../harness/chat.mjs";
import { download } from "../../harness/files.mjs";
import { ROOT } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { observed, TRANSFERS } from "./stores/transfer.mjs";

const RELEASES = ["0.5.0"];
/** An app that is offline only reads its store, so a difference that lasts this long is final. */
const SHOWN_WITHIN_MS = 10_000;

const shared = stage();

for (const release of RELEASES) {
  for (const [name, transfer] of Object.entries(TRANSFERS)) {
    scenario(`${name}: the store of ${release} opens whole, and its outbox is sent`, shared, async ({ later }) => {
      const recorded = join(ROOT, "tests/e2e/sdk/stores", release);
      const { ada, bob, chat, file, watched, state } = JSON.parse(await readFile(join(recorded, `${name}.json`)));
      const proxy = await FaultProxy.start(shared.node, () => {});
      proxy.goOffline();

      const folder = await mkdtemp(join(tmpdir(), "stoa-store-"));
      const restore = (adapter) => transfer.load(adapter, folder, join(recorded, transfer.file));
      const app = new App(observed(await loadClient(name), restore), { folder, url: proxy.url, log: () => {} });
      later({
        async close() {
          await app.kill();
          proxy.close();
          await rm(folder, { recursive: true, force: true, maxRetries: 5 });
        },
      });

      await app.open({ user: ada });
      for (const target of watched) await app.watch(target);
      const showsRecordedState = async () => {
        assert.deepEqual(JSON.parse(JSON.stringify(await app.state())), state);
        return true;
      };
      await until("the app to show what the release showed", showsRecordedState, SHOWN_WITHIN_MS);

      await enroll(shared.node, [ada, bob]);
      proxy.heal();
      await app.command("networkChanged");
      const token = chatToken({ sub: bob });
      const [first, second, third] = await until("the outbox to arrive", async () => {
        const { messages } = await ok(shared.node, "GET", `/conversations/${chat}/messages`, { token });
        return messages.length === 3 && messages.sort((a, b) => a.seq - b.seq);
      });
      assert.deepEqual([first.content.text.text, second.content.text.text], ["offline 1", "offline 2"]);
      const { bytes } = await download(shared.node, third.content.file.file.url);
      assert.equal(bytes.toString("base64"), file);
    });
  }
}
