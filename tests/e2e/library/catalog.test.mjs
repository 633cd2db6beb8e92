// Assets as a back end manages them: search, files, expiry and events.

import { strict as assert } from "node:assert";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import webvtt from "webvtt-parser";

import { assetOf, fill, importer, UNTHROTTLED } from "../../harness/catalog.mjs";
import { EAGER, ffmpeg, film, LibraryClient, run, scratch, THOROUGH } from "../../harness/library.mjs";
import { KEY, StoaNode } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";

const ASSETS = THOROUGH ? 100_000 : 120;

const shared = stage({
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    const config = `[webhook]\nurls = ["${shared.webhooks.url}"]\napi_key = "${KEY}"\n`;
    return { config, env: EAGER };
  },
});
const client = () => new LibraryClient(shared.node);
const talk = () => (shared.talk ??= film("talk.mp4", { seconds: 2, size: "160x90" }));
const refusal = ({ status, body }) => [status, body.code];

test("curl finds assets among many by word, tag, category and day, also after kill -9", async (context) => {
  const node = await StoaNode.start({ env: UNTHROTTLED });
  context.after(() => node.stop());
  const library = importer(node);
  await fill(library, ASSETS);
  const search = async (parameters) => {
    const query = Object.entries(parameters).flatMap((pair) => ["--data-urlencode", pair.join("=")]);
    return JSON.parse((await run("curl", ["-sSG", "--fail-with-body", "-H", `Authorization: Bearer ${library.token}`, ...query, library.url("/v1/assets")])).stdout);
  };
  const all = Array.from({ length: ASSETS }, (_, number) => assetOf(number));
  const [[oldest], [newest]] = [(await search({ sort: "createdAt" })).assets, (await search({})).assets];
  const dayBefore = new Date(Date.parse(oldest.createdAt) - 86_400_000).toISOString().slice(0, 10);
  for (const [parameters, matches] of [
    [{ query: "NO77X" }, ({ name }) => name.endsWith(" no77x")],
    [{ query: "cafe" }, ({ name }) => name.startsWith("Café")],
    [{ query: "世界 summer" }, ({ name }) => name.startsWith("动物世界")],
    [{ tag: "Shelf 1" }, ({ tags }) => tags.includes("shelf 1")],
    [{ category: "sport" }, ({ category }) => category !== "talks"],
    [{ category: "football", query: "STRASSE" }, ({ category, name }) => category === "football" && name.startsWith("Straße")],
    [{ from: oldest.createdAt.slice(0, 10), to: newest.createdAt.slice(0, 10) }, () => true],
    [{ day: dayBefore }, () => false],
  ]) {
    const { total, assets } = await search(parameters);
    assert.equal(total, all.filter(matches).length, JSON.stringify(parameters));
    assert.ok(assets.length === Math.min(50, total) && assets.every(matches), JSON.stringify(parameters));
  }
  const { id } = (await search({ query: "no77x" })).assets[0];
  await library.ask("PATCH", `/v1/assets/${id}`, { name: "renamed" });
  assert.deepEqual([(await search({ query: "no77x" })).total, (await search({ query: "renamed" })).total], [0, 1]);

  await node.killAndStartAgain();
  const [names, limit] = [[], THOROUGH ? 200 : 7];
  for (let after = ""; after !== undefined; ) {
    const page = await search({ query: "harbour", sort: "name", limit, after });
    names.push(...page.assets.map(({ name }) => name));
    after = page.next;
  }
  assert.deepEqual(names, all.map(({ name }) => name).filter((name) => name.startsWith("harbour")).sort());
});

scenario("a cover and subtitles are uploaded, replaced and deleted", shared, async () => {
  const library = client();
  const { id } = await library.upload(await talk());
  const path = `/v1/assets/${id}`;
  await ffmpeg("-f", "lavfi", "-i", "color=red:s=64x36", "-frames:v", "1", join(scratch, "cover.png"));
  const cover = await library.ask("PUT", `${path}/cover`, await readFile(join(scratch, "cover.png")));
  assert.equal((await library.ask("GET", path)).cover, cover.id);
  assert.equal((await fetch(library.url((await library.play(id)).cover))).headers.get("content-type"), "image/png");
  assert.equal((await library.send("PUT", `${path}/cover`, Buffer.from("<svg/>"))).status, 400);

  const srt = (text) => Buffer.from(`\ufeff1\r\n00:00:00,500 --> 00:00:01,500\r\n${text}\r\n`, "utf16le");
  await library.ask("PUT", `${path}/subtitles/pt_br`, srt("Ola"));
  const subtitles = await library.ask("PUT", `${path}/subtitles/pt-BR`, srt("Olá & <i>adeus</i>"));
  const served = await (await fetch(library.url((await library.play(id)).subtitles["pt-BR"]))).text();
  const { cues, errors } = new webvtt.WebVTTParser().parse(served);
  assert.deepEqual([errors, cues.map(({ startTime, text }) => [startTime, text])], [[], [[0.5, "Olá &amp; <i>adeus</i>"]]]);

  await library.ask("DELETE", `${path}/files/${subtitles.id}`);
  const { files } = await library.ask("GET", `${path}/files`);
  assert.deepEqual(files.map(({ role }) => role), ["original", "cover"]);
  assert.equal((await library.send("DELETE", `${path}/files/${files[0].id}`)).body.code, 8006);
  assert.equal((await library.ask("GET", path)).bytes, files[0].bytes + files[1].bytes);
  const lasting = async (query) => (await library.ask("GET", `/v1/assets?${query}`)).assets.some((asset) => asset.id === id);
  assert.deepEqual([await lasting("minDuration=1.5&maxDuration=3s"), await lasting("minDuration=1min")], [true, false]);
});

scenario("an expired asset is 404, no cache may keep it beyond an hour, and back ends are told", shared, async () => {
  const library = client();
  const { next } = await library.ask("GET", "/v1/events?after=latest");
  const waiting = library.ask("GET", `/v1/events?after=${next}&wait=25`);
  const asset = await library.upload(await talk(), { context: "order 7" });
  assert.equal((await waiting).events[0].sequence, next + 1);
  const { hls, mp4, cover } = await library.play(asset.id, "?seconds=86400");
  const fetchAll = () => Promise.all([hls, mp4, cover].map((path) => fetch(library.url(path))));
  for (const { status, headers } of await fetchAll()) {
    assert.ok(status === 200 && Number(/max-age=(\d+)/.exec(headers.get("cache-control"))?.[1] ?? 0) <= 3_600, headers.get("cache-control"));
  }
  // On a slow machine the time may have passed on the way.
  await until("the expiry to be set", async () => (await library.send("PATCH", `/v1/assets/${asset.id}`, { expiresAt: Date.now() + 1_000 })).status !== 400);
  const isOwn = (event) => event.asset?.id === asset.id;
  const told = () => shared.webhooks.raw.map(({ body }) => JSON.parse(body)).filter(isOwn);
  await until("asset_expired", () => told().some(({ event }) => event === "asset_expired"));
  await until("its URLs to be gone", async () => (await fetchAll()).every(({ status }) => status === 404));
  assert.deepEqual(refusal(await library.send("GET", `/v1/assets/${asset.id}`)), [404, 8001]);
  const fetched = (await library.ask("GET", `/v1/events?after=${next}`)).events.filter(isOwn);
  for (const events of [told(), fetched]) {
    assert.deepEqual([...new Set(events.map(({ event }) => event))], ["asset_created", "asset_ready", "asset_expired"]);
    assert.deepEqual(events.find(({ event }) => event === "asset_ready").asset, asset);
  }
  assert.equal(asset.context, "order 7");
});
