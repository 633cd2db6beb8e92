// Films move from an old server into the library when they are first asked for.

import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after } from "node:test";

import { EAGER, ffmpeg, ffprobe, film, LibraryClient, scratch } from "../../harness/library.mjs";
import { bytesOf } from "../../harness/playback.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { origin, sendFile } from "./kit/ingest.mjs";

let old, talk;
const shared = stage({
  node: async () => {
    talk = await film("talk.mp4", { seconds: 2, size: "160x90" });
    await ffmpeg("-i", talk, "-c", "copy", "-hls_playlist_type", "vod", "-hls_time", "9", join(scratch, "show.m3u8"));
    const file = (name) => (request, response) => sendFile(request, response, readFileSync(join(scratch, name)));
    old = await origin({
      "/vod/2026/My%20talk.mp4": file("talk.mp4"),
      "/vod/show.m3u8": file("show.m3u8"),
      "/vod/show0.ts": file("show0.ts"),
      "/vod/private.mp4": (request, response) => (request.url.endsWith("?sign=ok") ? file("talk.mp4")(request, response) : response.writeHead(403).end()),
      "*": (_, response) => response.writeHead(200, { "content-type": "text/html" }).end("<h1>Not here</h1>"),
    });
    const config = `[library]\nprivate_networks = true\n[library.mirror]\nurl = "${old.url}/vod/"\n`;
    return { config, env: EAGER };
  },
});
after(() => old?.close());

const mirrored = (path) => `${shared.node.http}/mirror/${path}`;
const leadsTo = async (path) => (await fetch(mirrored(path), { redirect: "manual" })).headers.get("location");

scenario("public films play from the old server at first and from the library without it, and nothing else moves", shared, async () => {
  const films = ["2026/My%20talk.mp4", "show.m3u8"];
  const others = ["private.mp4?sign=ok", "missing.mp4", "show0.ts"];
  for (const path of [...others, ...films]) assert.equal(await leadsTo(path), `${old.url}/vod/${path}`);
  assert.deepEqual(await bytesOf(mirrored(others[0])), readFileSync(talk));
  assert.equal((await fetch(mirrored("2026/..%2F..%2Fsecret.mp4"), { redirect: "manual" })).status, 404);
  await until("the old server to be asked about each", () => ["private", "missing"].every((name) => old.requests.some(({ url }) => url === `/vod/${name}.mp4`)));
  for (const path of films) await until(`${path} to move`, async () => (await leadsTo(path)).startsWith("/library/AS_"));

  const idOf = async (path) => /^\/library\/(AS_[^/]+)/.exec(await leadsTo(path))?.[1];
  const deleted = await idOf(films[0]);
  await new LibraryClient(shared.node).ask("DELETE", `/v1/assets/${deleted}`);
  assert.notEqual(await until("the deleted film to move again", () => idOf(films[0])), deleted);

  await old.close();
  assert.deepEqual(await bytesOf(mirrored("2026/%4Dy talk.mp4")), readFileSync(talk));
  assert.equal(Math.round((await ffprobe(mirrored("show.m3u8"))).duration), 2);
  const { assets } = await new LibraryClient(shared.node).ask("GET", "/v1/assets?sort=name");
  assert.deepEqual(assets.map(({ name, description }) => [name, description]), [["My talk.mp4", "2026/My talk.mp4"], ["show.m3u8", "show.m3u8"]]);

  await new LibraryClient(shared.node).ask("PUT", `/v1/assets/${assets[0].id}/encryption`, {});
  assert.match(await leadsTo(films[0]), /^\/library\/AS_[^/]+\/index\.m3u8/);

  await new LibraryClient(shared.node).ask("DELETE", `/v1/assets/${assets[1].id}/publication`);
  assert.equal((await fetch(mirrored(films[1]), { redirect: "manual" })).status, 409);

  await new LibraryClient(shared.node).ask("PUT", `/v1/assets/${assets[0].id}/review`, { verdict: "block" });
  assert.equal((await fetch(mirrored(films[0]), { redirect: "manual" })).status, 403);
});
