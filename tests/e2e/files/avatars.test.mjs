// Uploads as avatars.

import { strict as assert } from "node:assert";

import { backendToken, ok } from "../../harness/chat.mjs";
import { describe, download, upload } from "../../harness/files.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { people } from "./kit/guarantees.mjs";

const shared = stage({});

const textAt = async (link) => (await download(shared.node, link)).bytes.toString();

/** How many messages and profiles hold a file. It expires if, and only if, none does. */
async function holders({ id }) {
  const { references = 0, expiresAt } = await describe(shared.node, backendToken(), id);
  assert.equal(expiresAt === undefined, references > 0);
  return references;
}

scenario("others get a fresh link to an uploaded avatar, which is kept until it is replaced", shared, async () => {
  const { node } = shared;
  const [ada, bob] = await people(node, "ada", "bob");
  const first = await upload(node, ada.token, "first");
  const second = await upload(node, ada.token, "second");
  const shownAfter = async (avatar) => {
    await ok(node, "PATCH", "/profile", { token: ada.token, body: { avatar } });
    return (await ok(node, "GET", `/profiles?users=${ada.name}`, { token: bob.token })).profiles[0].avatar;
  };

  assert.equal(await textAt(await shownAfter(`stoa:${first.id}`)), "first");
  assert.deepEqual([await holders(first), await holders(second)], [1, 0]);

  const expired = second.url.replace(/until=\d+/, "until=1");
  assert.equal(await textAt(await shownAfter(expired)), "second");
  assert.equal(await (await fetch(await shownAfter(node.http + expired))).text(), "second");
  assert.deepEqual([await holders(first), await holders(second)], [0, 1]);

  assert.equal(await shownAfter("https://example.org/ada.jpg"), "https://example.org/ada.jpg");
  assert.equal(await holders(second), 0);
});
