// A watched folder while the keys of its application come and go.

import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { BACKEND_GRANTS, SHOP } from "../../harness/applications.mjs";
import { chatToken } from "../../harness/chat.mjs";
import { EAGER, film, LibraryClient, LOCAL_URLS, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";

const FOLDER = join(scratch, "watched");
const OLD_SECRET = "the secret of the key that the shop gives up";
const WITHOUT_SHOP = `
  library.sources.settle_s = 1
  library.sources.folders = [{ name = "in", path = "${FOLDER}", keys = ["old", "shop-1"] }]`;
const WITH_NEW_KEY = `${WITHOUT_SHOP}\nkeys.shop-1 = "${SHOP.apiKey.secret}"`;
const BEFORE_ROTATION = `${WITH_NEW_KEY}\nkeys.old = "${OLD_SECRET}"\napplications.shop.keys = ["old", "shop-1"]`;
const AFTER_ROTATION = `${WITH_NEW_KEY}\n${SHOP.section}`;

scenario("a watch outlasts its key, and pauses while its application is removed", {}, async ({ later }) => {
  await mkdir(FOLDER);
  const video = await film("clip.mp4", { seconds: 1, size: "96x54" });
  const node = await StoaNode.start({ config: BEFORE_ROTATION, env: { ...EAGER, ...LOCAL_URLS } });
  later({ close: () => node.stop() });
  const receiver = await Webhooks.listen(SHOP.apiKey);
  later({ close: async () => receiver.close() });
  const operator = new LibraryClient(node, chatToken({ sub: "operator", im: undefined, nodeAdmin: true }));
  const reload = async (config) => {
    await writeFile(join(node.data, "stoa.toml"), config);
    await operator.ask("POST", "/v1/config/reload");
  };

  await SHOP.backend(node);
  const old = new LibraryClient(node, chatToken({ iss: "old", im: undefined, ...BACKEND_GRANTS }, OLD_SECRET));
  await old.ask("POST", "/v1/orchestrations", {
    name: "Probe",
    steps: [{ kind: "probe" }],
    trigger: { object: { location: "in", path: "/" } },
    callback: { url: receiver.url },
  });
  await reload(AFTER_ROTATION);
  await copyFile(video, join(FOLDER, "first.mp4"));
  await until("a callback signed by the new key", () => receiver.of("task_finished").length === 1);

  await reload(WITHOUT_SHOP);
  await copyFile(video, join(FOLDER, "second.mp4"));
  await until("the watch to pause", () => node.log.some((line) => line.includes("may no longer read its location")));
  await reload(AFTER_ROTATION);
  await until("the file that has waited", () => receiver.of("task_finished").length === 2);
});
