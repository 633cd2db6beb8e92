// Links, downloads, files in messages, the REST API and the console, at one real node.

import { strict as assert } from "node:assert";
import { createHmac, randomBytes } from "node:crypto";

import { backendToken, Chatter, ok, privately, rest } from "../../harness/chat.mjs";
import { openConsole } from "../../harness/console.mjs";
import { create, describe, download, patch, sha256, tus, upload } from "../../harness/files.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { people } from "./kit/guarantees.mjs";

const SECRET = "a secret for the links of this test";
const shared = stage({ node: { env: { STOA_CHAT__SECRET: SECRET, STOA_FILES__LIMITS__RESERVE_BYTES: "1000000" } }, chromium: true });

/** A link as the node signs it, with any expiry. */
function signed(id, name, until) {
  const mac = createHmac("sha256", SECRET);
  for (const part of ["file link", id, "original", name, `${until}`]) {
    const length = Buffer.alloc(8);
    length.writeBigUInt64BE(BigInt(part.length));
    mac.update(length).update(part);
  }
  return `/v1/files/${id}/${name}?until=${until}&sig=${mac.digest("base64url")}`;
}

scenario("links that are expired, changed by a character, or for another file or variant get 403", shared, async () => {
  const { node } = shared;
  const [{ token }] = await people(node, "ada");
  const [one, other] = [await upload(node, token, "one", "a.txt"), await upload(node, token, "other", "a.txt")];
  const now = Math.floor(Date.now() / 1000);
  const hours = (Number(new URL(one.url, node.http).searchParams.get("until")) - now) / 3600;
  assert.ok(hours > 23.9 && hours <= 48, `${hours}`);
  assert.equal((await download(node, signed(one.id, "a.txt", now + 600))).status, 200);
  const changed = [...one.url].flatMap((letter, place) => (place >= "/v1/files/".length && /\w/.test(letter) ? [`${one.url.slice(0, place)}${letter === "1" ? "2" : "1"}${one.url.slice(place + 1)}`] : []));
  for (const link of [signed(one.id, "a.txt", now - 5), one.url.replace(one.id, other.id), `${one.url}&variant=small`, one.url.split("?")[0], ...changed]) {
    const { status, bytes } = await download(node, link);
    assert.deepEqual([status, JSON.parse(bytes).name], [403, "LinkInvalid"], link);
  }
});

scenario("a video seeks as Safari does it, and conditional requests and HEAD save the transfer", shared, async () => {
  const { node } = shared;
  const bytes = randomBytes(300_000);
  const { url } = await upload(node, backendToken(), bytes, "film");
  const probe = await download(node, url, { range: "bytes=0-1" });
  const told = ["content-range", "content-length", "accept-ranges"].map((name) => probe.headers.get(name));
  assert.deepEqual([probe.status, ...told, probe.bytes], [206, "bytes 0-1/300000", "2", "bytes", bytes.subarray(0, 2)]);
  const etag = probe.headers.get("etag");
  for (const [headers, status, expected] of [
    [{ range: "bytes=0-299999" }, 206, bytes],
    [{ range: "bytes=-100" }, 206, bytes.subarray(-100)],
    [{ range: "bytes=200000-", "if-range": etag }, 206, bytes.subarray(200_000)],
    [{ range: "bytes=200000-", "if-range": '"other"' }, 200, bytes],
    [{ range: "bytes=300000-" }, 416, ""],
    [{ "if-none-match": etag }, 304, ""],
  ]) {
    const answer = await download(node, url, headers);
    assert.deepEqual([answer.status, sha256(answer.bytes), answer.headers.get("etag")], [status, sha256(expected), etag], JSON.stringify(headers));
  }
  const head = await download(node, url, {}, "HEAD");
  assert.deepEqual([head.status, head.headers.get("content-length"), head.bytes.length], [200, "300000", 0]);
});

scenario("HTML, SVG and PDF are attachments whatever their names, text is text, and all come with headers that run nothing", shared, async () => {
  const { node } = shared;
  const attachment = ["application/octet-stream", "attachment"];
  for (const [name, content, [type, disposition]] of [
    ["page.jpg", "<!DOCTYPE html><script>alert(1)</script>", attachment],
    ["a.svg", '<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>', attachment],
    ["a.pdf", "%PDF-1.7\n", attachment],
    ['Grüße "1"; x.html', "Only words.\n", ["text/plain; charset=utf-8", "inline"]],
  ]) {
    const { headers } = await download(node, (await upload(node, backendToken(), content, name)).url);
    const [, kind, encoded] = /^(\w+); filename\*=UTF-8''([\w.%-]+)$/.exec(headers.get("content-disposition"));
    assert.deepEqual([headers.get("content-type"), kind, decodeURIComponent(encoded)], [type, disposition, name]);
    const protections = ["x-content-type-options", "content-security-policy", "cross-origin-resource-policy", "referrer-policy"];
    assert.deepEqual(protections.map((header) => headers.get(header)), ["nosniff", "default-src 'none'; sandbox", "cross-origin", "no-referrer"]);
  }
});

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

scenario("a link to an incomplete upload works once it is complete, and terminating it then leaves the file", shared, async () => {
  const { node } = shared;
  const [ada, bob] = await people(node, "ada", "bob");
  const path = await create(node, ada.token, 4);
  await patch(node, ada.token, path, 0, "so");
  const messages = `/conversations/${privately(ada.name, bob.name)}/messages`;
  await ok(node, "POST", messages, { token: ada.token, body: { content: { file: { file: { id: path.split("/").pop() } } } } });
  const { url } = (await ok(node, "GET", messages, { token: bob.token })).messages[0].content.file.file;
  assert.equal((await download(node, url)).status, 404);
  await patch(node, ada.token, path, 2, "on");
  assert.equal((await tus(node, ada.token, "DELETE", path)).status, 204);
  assert.equal(`${(await download(node, url)).bytes}`, "soon");
});

scenario("users list and delete their own files only, and back ends everybody's", shared, async () => {
  const { node } = shared;
  const [ada, bob] = await people(node, "ada", "bob");
  const ids = [];
  for (const text of ["a", "bb", "ccc"]) ids.unshift((await upload(node, ada.token, text)).id);
  const first = await ok(node, "GET", "/files?limit=2", { token: ada.token });
  const second = await ok(node, "GET", `/files?user=${ada.name}&after=${first.next}`, { token: backendToken() });
  assert.deepEqual([[...first.files, ...second.files].map(({ id }) => id), second.next], [ids, undefined]);
  assert.deepEqual(await ok(node, "GET", "/files", { token: bob.token }), {});
  const seen = await describe(node, bob.token, ids[0]);
  assert.deepEqual([seen.owner, (await download(node, seen.url)).status], [undefined, 200]);
  for (const [method, path] of [["GET", `/files?user=${ada.name}`], ["GET", `/files/usage?user=${ada.name}`], ["GET", "/files/status"], ["DELETE", `/files/${ids[0]}`]]) {
    assert.equal((await rest(node, method, path, { token: bob.token })).status, 403, path);
  }
  assert.match((await rest(node, "GET", "/files?after=7", { token: ada.token })).body.detail, /after/);
  await ok(node, "DELETE", `/files/${ids[0]}`, { token: backendToken() });
  assert.equal((await download(node, seen.url)).status, 404);
  const { bytes, files, quotaBytes } = await ok(node, "GET", "/files/usage", { token: ada.token });
  assert.deepEqual([bytes, files, quotaBytes], ["3", "2", `${5 * 2 ** 30}`]);
  assert.ok((await ok(node, "GET", "/openapi.json")).paths["/v1/uploads/{file}"].patch.responses["2XX"]);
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
