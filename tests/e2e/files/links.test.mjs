// Files in messages and on the console, at one real node.

import { strict as assert } from "node:assert";
import { randomBytes } from "node:crypto";

import { Chatter, ok, privately, rest } from "../../harness/chat.mjs";
import { openConsole } from "../../harness/console.mjs";
import { describe, download, upload } from "../../harness/files.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { people } from "./kit/guarantees.mjs";

const shared = stage({ node: { env: { STOA_FILES__LIMITS__RESERVE_BYTES: "1000000" } }, chromium: true });

scenario("a message has a working link wherever it is shown, and a forwarded link holds the file", shared, async ({ later }) => {
  const { node } = shared;
  const [ada, bob] = await people(node, "ada", "bob");
  const conversation = privately(ada.name, bob.name);
  const [writer, reader] = [later(await Chatter.connect(node, ada.name)), later(await Chatter.connect(node, bob.name, { encoding: "pb" }))];
  const [first, second] = [await upload(node, ada.token, "first", "plan.txt"), await upload(node, ada.token, "second", "plan.txt")];
  await writer.send(bob.name, { file: { file: { id: first.id, name: "plan.txt" } } });
  await writer.ask({ edit: { conversation, seq: "1", content: second.content } });
  const shown = {
    push: [(await reader.push("message")).message, "first"],
    edits: [(await reader.ask({ editsGet: { conversation, seq: "1" } })).edits[0], "first"],
    changed: [(await reader.push("messageChanged")).message, "second"],
    pull: [(await reader.ask({ pull: { conversation } })).messages[0], "second"],
    revisions: [(await reader.ask({ revisionsGet: { conversation } })).messages[0], "second"],
    search: [(await reader.ask({ search: { words: "plan" } })).messages[0].message, "second"],
    sync: [(await reader.ask({ sync: {} })).conversations[0].last, "second"],
    list: [(await ok(node, "GET", "/conversations", { token: bob.token })).conversations[0].last, "second"],
  };
  for (const [where, [{ content }, text]] of Object.entries(shown)) assert.equal(`${(await download(node, content.file.file.url)).bytes}`, text, where);

  await reader.send(ada.name, { file: { file: { url: `${node.http}${second.url}`, name: "copy.txt" } } });
  await reader.send(ada.name, { file: { file: { url: "https://example.org/a.pdf" } } });
  const [, forwarded, external] = (await writer.has(conversation, 3)).map(({ content }) => content.file.file);
  assert.deepEqual([forwarded.id, external], [second.id, { url: "https://example.org/a.pdf" }]);
  const { references, expiresAt } = await describe(node, ada.token, second.id);
  assert.deepEqual([references, expiresAt], [2, undefined]);
  assert.match((await writer.refused({ send: { user: bob.name, cmid: randomBytes(16).toString("base64"), content: { file: { file: { id: "7" } } } } })).text, /file\.id/);

  await reader.ask({ liveJoin: { room: "hall" } });
  await reader.ask({ liveSend: { room: "hall", content: second.content } });
  assert.equal((await reader.push("live", ({ messages }) => messages?.length)).messages[0].content.file.file.url, second.url);
});

extended("the console shows files and failures, uploads a test, and deletes a file", shared, async ({ later }) => {
  const { node } = shared;
  const [ada] = await people(node, "ada");
  const { id } = await upload(node, ada.token, "minutes", "minutes.txt");
  await assert.rejects(upload(node, ada.token, Buffer.from("\xff\xd8\xff\xe1\x40\x00Exif", "latin1"), "broken.jpg"), { status: 422 });
  const page = await openConsole(shared.chromium, node, "#files");
  later({ page, identity: "operator", close: () => page.close() });
  const reads = (words, selector) => until(`the operator to read ${words}`, async () => (await page.$eval(selector, (element) => element.innerText)).includes(words));
  const press = (label, within = "") => page.locator(`${within} button::-p-text(${label})`).click();
  await reads("upload", 'table[aria-label="Failed files"] tbody');
  await press("Upload a test file");
  await reads("came back unchanged", "section[aria-label=Files]");
  await reads("console-test.txt", "table[aria-label=Files]");
  if (process.env.SCREENSHOT) await page.screenshot({ path: process.env.SCREENSHOT, fullPage: true });
  for (const label of ["Delete", "Really"]) await press(label, `tr[data-key="${id}"]`);
  await until("the file to be deleted", async () => (await rest(node, "GET", `/files/${id}`, { token: ada.token })).status === 404);
});
