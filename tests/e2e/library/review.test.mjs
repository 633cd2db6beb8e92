// Reviews by a stand-in classifier, what viewers get of the assets, and the events in a folder or bucket.

import { strict as assert } from "node:assert";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { after } from "node:test";

import { operatorToken } from "../../harness/agents.mjs";
import { Browser } from "../../harness/browser.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { openConsole } from "../../harness/console.mjs";
import { EAGER, ffmpeg, film, LibraryClient, libraryToken, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { Seaweed } from "../../harness/seaweed.mjs";
import { until } from "../../harness/wait.mjs";
import { CLASSIFIER_KEY, endingIn, isReviewed, startClassifier } from "./kit/classifier.mjs";
import { origin } from "./kit/ingest.mjs";
import { MpsClient } from "./kit/mps.mjs";

const ARCHIVE = '[webhook.archive]\nlocation = "logs"\ninterval_s = 1\n';
const LOGS = join(scratch, "logs");
const REVIEW = [{ kind: "review" }];

let classifier;
let blue;
let red;
const shared = stage({
  node: async () => {
    [classifier, blue, red] = await Promise.all([startClassifier(), endingIn("blue"), endingIn("red")]);
    mkdirSync(LOGS);
    const logs = `[[library.sources.folders]]\nname = "logs"\npath = "${LOGS}"\n`;
    const config = `${classifier.config("/classify", "hold")}${ARCHIVE}${logs}`;
    return { config, env: EAGER };
  },
});
after(() => classifier?.close());

async function client(node = shared.node) {
  const api = new LibraryClient(node);
  await until("the library", async () => (await api.send("GET", "/v1/tasks")).status === 200);
  return api;
}

async function reviewedUpload(api, path, metadata) {
  const { id } = await api.upload(path, metadata);
  return until("the verdict", isReviewed(api, id));
}

const decide = (api, id, verdict) => api.ask("PUT", `/v1/assets/${id}/review`, { verdict, note: "seen" });
const statusOf = async (api, path) => (await fetch(api.url(path))).status;
const found = async (api, review) => (await api.ask("GET", `/v1/assets?review=${review}`)).assets.map(({ id }) => id);
const linesOf = (text) => `${text}`.trimEnd().split("\n").map(JSON.parse);

/** A URL of every kind that a viewer gets. */
async function viewersUrls(api, id) {
  const { hls, dash, mp4, cover, token } = await api.play(id);
  const lastUrl = async (playlist) =>
    new URL(
      (await (await fetch(playlist)).text())
        .trim()
        .split("\n")
        .findLast((line) => !line.startsWith("#")),
      playlist,
    ).href;
  const variant = await lastUrl(api.url(hls));
  return [hls, dash, mp4, cover, variant, await lastUrl(variant), `/library/${id}/play.json?${token}`].filter(Boolean);
}

scenario(
  "new assets play once they have passed, a blocked one only for its owner, and a person has the last word",
  shared,
  async () => {
    const api = await client();
    const harmless = await reviewedUpload(api, blue);
    assert.equal(harmless.review.state, "passed");
    assert.equal(await statusOf(api, (await api.play(harmless.id)).mp4), 200);

    const { id, review } = await reviewedUpload(api, red);
    const [finding] = review.classifier.findings;
    assert.deepEqual([review.state, review.classifier.snapshots, finding.at, finding.label], ["blocked", 3, 4, "red"]);
    assert.deepEqual(await found(api, "held,blocked"), [id]);
    const refused = await api.send("GET", `/v1/assets/${id}/play`);
    assert.deepEqual([refused.status, refused.body.code], [403, 8008]);

    const reader = new LibraryClient(shared.node, libraryToken("read"));
    assert.equal((await reader.send("GET", `/v1/assets/${id}/review/play`)).status, 403);
    assert.equal((await reader.send("PUT", `/v1/assets/${id}/review`, { verdict: "pass" })).status, 403);
    const preview = await api.ask("GET", `/v1/assets/${id}/review/play`);
    const evidence = (await api.ask("GET", `/v1/assets/${id}/files`)).files.find(
      ({ name }) => name === finding.evidence,
    );
    for (const path of [preview.hls, preview.files[evidence.id]]) {
      const { status, headers } = await fetch(api.url(path));
      assert.deepEqual([status, headers.get("cache-control")], [200, "no-store"]);
    }

    await decide(api, id, "pass");
    assert.equal((await api.task({ input: { asset: id }, steps: REVIEW })).steps[0].review.verdict, "block");
    const { token, files } = await api.play(id);
    assert.equal(files[evidence.id], undefined);
    assert.equal(await statusOf(api, `/library/${id}/${evidence.id}/${evidence.name}?${token}`), 404);

    const signed = await viewersUrls(api, id);
    for (const url of signed) assert.equal(await statusOf(api, url), 200, url);
    assert.equal((await api.ask("DELETE", `/v1/assets/${id}/review`)).review.state, "blocked");
    for (const url of signed) assert.equal(await statusOf(api, url), 403, url);
    await api.ask("DELETE", `/v1/assets/${id}`);

    const events = await until("the deletion in the archive", () => {
      const names = readdirSync(LOGS, { recursive: true }).filter((name) =>
        /^events\/\d{4}-\d\d-\d\d\/\d{6}-\w+\.jsonl$/.test(name),
      );
      const all = names
        .flatMap((name) => linesOf(readFileSync(join(LOGS, name))))
        .filter(({ asset }) => asset?.id === id);
      return (
        all.some(({ event }) => event === "asset_deleted") &&
        all.sort((one, other) => one.asset.version - other.asset.version)
      );
    });
    const reviews = events.filter(({ event }) => event === "asset_reviewed");
    assert.deepEqual(
      reviews.map(({ asset }) => asset.review.state),
      ["blocked", "passed", "passed", "blocked"],
    );
  },
);

extended(
  "a classifier that answers nonsense passes nothing, and one that is busy or silent is asked again",
  shared,
  async () => {
    const api = await client();
    const image = join(scratch, "blue.png");
    await ffmpeg("-i", blue, "-frames:v", "1", image);
    const unknown = JSON.stringify([{ label: CLASSIFIER_KEY, score: 1 }]);
    let id;
    for (const [answer, cause] of [
      ["<html>OK</html>", /neither a list/],
      [unknown, /no label that media.review.rules names/],
      [" ".repeat(3 << 20), /more than 2 MiB/],
    ]) {
      classifier.overrides.push((response) => response.end(answer));
      ({ id } = await api.upload(image));
      const { id: task } = await until(
        "its review",
        async () => (await api.ask("GET", `/v1/tasks?asset=${id}`)).tasks[0],
      );
      const { fault } = (await api.ended(task)).steps[0];
      assert.match(fault.message, cause);
      assert.ok(!fault.message.includes(CLASSIFIER_KEY));
      assert.deepEqual((await api.ask("GET", `/v1/assets/${id}`)).review, { state: "held" });
      assert.equal((await api.send("GET", `/v1/assets/${id}/play`)).status, 403);
    }

    classifier.overrides.push(
      (response) => response.writeHead(503).end(),
      () => {},
    );
    const [step] = (await api.task({ input: { asset: id }, steps: REVIEW })).steps;
    assert.deepEqual([step.attempts, step.review.verdict, step.review.snapshots], [1, "pass", 1]);
    assert.equal((await api.ask("GET", `/v1/assets/${id}`)).review.state, "passed");
    assert.ok(!shared.node.log.some((line) => line.includes(CLASSIFIER_KEY)));
  },
);

extended(
  "by the moderations API assets are marked or blocked, and no edit, key or other API gives a blocked one out",
  shared,
  async ({ later }) => {
    const config = classifier.config("/v1/moderations", "ignore");
    const node = await StoaNode.start({ config, env: EAGER });
    later({ close: () => node.stop() });
    const api = await client(node);
    const [marked, blocked] = [await api.upload(await endingIn("maroon")), await api.upload(red)];
    assert.deepEqual((await found(api, "none")).sort(), [marked.id, blocked.id].sort());
    await api.ask("PUT", `/v1/assets/${blocked.id}/encryption`, { systems: ["clearKey"] });
    const { token } = await api.play(blocked.id);
    const key = `/library/${blocked.id}/key?${token}`;
    assert.equal(await statusOf(api, key), 200);

    for (const { id } of [marked, blocked])
      await api.task({ input: { asset: id }, steps: [{ kind: "review", parameters: { interval: 1 } }] });
    assert.deepEqual([await found(api, "marked"), await found(api, "blocked")], [[marked.id], [blocked.id]]);
    assert.equal(await statusOf(api, (await api.play(marked.id)).hls), 200);
    assert.equal(await statusOf(api, key), 403);
    assert.equal(
      (await fetch(api.url(`/library/${blocked.id}/licence?${token}`), { method: "POST", body: '{"kids":[]}' })).status,
      403,
    );

    const vod = later(new MpsClient({ node }, "vod"));
    const { MediaInfoSet } = await vod.call("SearchMedia", {});
    assert.equal(MediaInfoSet.length, 2);
    assert.ok(JSON.stringify(MediaInfoSet).includes(`/library/${marked.id}/`));
    assert.ok(!JSON.stringify(MediaInfoSet).includes(`/library/${blocked.id}/`));

    const cover = { file: blocked.cover };
    const overlaid = await api.task({
      input: { asset: marked.id },
      steps: [{ kind: "snapshots", parameters: { at: [0], watermarks: [{ image: cover }] } }],
    });
    assert.equal(overlaid.steps[0].fault.kind, "SourceRefused");
    await api.task({ input: cover, steps: REVIEW });
    assert.deepEqual(await found(api, "blocked"), [blocked.id]);

    const edit = async (clip) =>
      (await api.task({ input: { asset: blocked.id }, steps: [{ kind: "edit", parameters: { clips: [clip] } }] }))
        .steps[0].files[0].asset;
    const stateOfEdit = async (clip) =>
      (await until("the edit's verdict", isReviewed(api, await edit(clip)))).review.state;
    assert.deepEqual([await stateOfEdit({ end: 2 }), await stateOfEdit({ start: 3 })], ["passed", "blocked"]);
    await decide(api, blocked.id, "block");
    const { review } = await api.prepared(await edit({ end: 2 }));
    assert.deepEqual([review.state, review.decision.note], ["blocked", "seen"]);
  },
);

extended(
  "a file from outside stays blocked after a coarser review, and so does what its task makes of it later",
  shared,
  async () => {
    const api = await client();
    const inLogs = (path) => ({ object: { location: "logs", path } });
    const video = "color=blue:s=160x90:r=5,drawbox=c=red:t=fill:enable='between(t,2.7,3.3)'";
    copyFileSync(await film("flash.mp4", { seconds: 5, video }), join(LOGS, "flash.mp4"));

    // The edit fails for its second clip, until that is a video.
    writeFileSync(join(LOGS, "tail.mp4"), "no video");
    const edit = { kind: "edit", parameters: { clips: [{ end: 1 }, { input: inLogs("tail.mp4"), end: 1 }] } };
    const task = await api.task({
      input: inLogs("flash.mp4"),
      output: "library",
      steps: [{ kind: "review", parameters: { interval: 1 } }, edit],
    });
    assert.deepEqual([task.steps[0].review.verdict, task.steps[1].state], ["block", "failed"]);

    const automatic = await until("the review of the new asset", async () =>
      (await api.ask("GET", `/v1/tasks?asset=${task.asset}`)).tasks.find(({ id }) => id !== task.id),
    );
    assert.equal((await api.ended(automatic.id)).steps[0].review.verdict, "pass");
    assert.equal((await api.ask("GET", `/v1/assets/${task.asset}`)).review.state, "blocked");

    await decide(api, task.asset, "block");
    copyFileSync(blue, join(LOGS, "tail.mp4"));
    await api.ask("POST", `/v1/tasks/${task.id}/restart`);
    const edited = (await api.ended(task.id)).steps[1].files[0].asset;
    assert.equal((await api.prepared(edited)).review.decision.verdict, "block");

    const copy = { kind: "transcode", output: { export: { location: "logs", path: "copies/" } } };
    const adopted = await api.task({
      input: { asset: task.asset },
      steps: [copy, { kind: "snapshots", inputStep: 0, parameters: { at: [0] } }],
    });
    assert.notEqual(adopted.asset, task.asset);
    assert.equal((await api.prepared(adopted.asset)).review.decision.verdict, "block");
  },
);

/** A server in front of the store that refuses everything while it `isAway`. */
async function frontOf(store) {
  const front = await origin({
    "*": (incoming, response) => {
      if (front.isAway) return response.writeHead(403).end();
      const onward = request(store.url + incoming.url, { method: incoming.method, headers: incoming.headers });
      onward.on("response", (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers)));
      return incoming.pipe(onward.on("error", () => response.destroy()));
    },
  });
  return front;
}

scenario(
  "three nodes all refuse a blocked asset, and the bucket gets every event though it is away and its writer dies",
  {},
  async ({ later }) => {
    const store = later(await Seaweed.start());
    const front = later(await frontOf(store));
    const bucket = `[[library.sources.buckets]]\n${store.config({ name: "logs", endpoint: front.url })}`;
    const sections = `${classifier.config("/classify", "review")}${ARCHIVE}${bucket}`;
    const cluster = later(await Cluster.start(3, () => ({ env: EAGER, sections })));
    const api = await client(cluster.all[0]);

    const { id } = await reviewedUpload(api, red);
    await decide(api, id, "pass");
    const { mp4 } = await api.play(id);
    const allAnswer = (status) =>
      until(`${status} from all nodes`, async () =>
        (await Promise.all(cluster.all.map(({ http }) => fetch(http + mp4)))).every(
          (answer) => answer.status === status,
        ),
      );
    await allAnswer(200);
    await decide(api, id, "block");
    await allAnswer(403);

    const operator = (node) => new LibraryClient(node, operatorToken());
    const writer = () =>
      until(
        "a writer",
        async () =>
          (await operator(cluster.all[0]).ask("GET", "/v1/jobs")).jobs.find(({ kind }) => kind === "webhook").node,
      );
    const victim = await writer();
    const survivor = cluster.nodes.get((victim % 3) + 1);
    const other = new LibraryClient(survivor);
    const created = [];
    const create = async (count) => {
      for (let made = 0; made < count; made += 1)
        created.push((await until("an asset", () => other.ask("POST", "/v1/assets", {}))).id);
    };
    await create(20);
    front.isAway = true;
    await create(1);
    await cluster.nodes.get(victim).end();
    await create(40);
    await until("the warning", async () => /events cannot be archived: logs:/.test(await cluster.status(survivor)));

    front.isAway = false;
    const archived = async () =>
      (await Promise.all((await store.keys("events/")).map((key) => store.get(key)))).flatMap(linesOf);
    const events = await until("every event in the bucket", async () => {
      const all = (await archived()).filter(
        ({ event, asset }) => event === "asset_created" && created.includes(asset.id),
      );
      return new Set(all.map(({ asset }) => asset.id)).size === created.length && all;
    });
    assert.equal(new Set(events.map((event) => event.id)).size, created.length);
    await until("the warning to go", async () => !/cannot be archived/.test(await cluster.status(survivor)));
  },
);

extended("an operator finds a blocked asset in the console, sees why, and overrules it", shared, async ({ later }) => {
  const node = await StoaNode.start({ config: classifier.config("/classify", "review"), env: EAGER });
  later({ close: () => node.stop() });
  const api = await client(node);
  const { id } = await reviewedUpload(api, red, { name: "Sunset" });
  await reviewedUpload(api, blue);

  const browser = later(await Browser.lightChromium());
  const page = await openConsole(browser, node, "#library", { width: 360, height: 740 });
  const reads = (words) =>
    until(`the operator to read ${words}`, () =>
      page.evaluate((words) => document.body.textContent.includes(words), words),
    );
  await reads("2 assets");
  await page.locator("button::-p-text(More filters)").click();
  await (await page.waitForSelector('select[name="review"]')).select("blocked");
  await reads("1 asset");
  await page.$eval(`a[href="#library/${id}"]`, (link) => link.click());
  await reads("Offending snapshots: 1 of 3.");
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  const evidence = await page.$eval('section[aria-label="Review"] a', ({ href }) => href);
  assert.equal((await fetch(evidence)).headers.get("content-type"), "image/jpeg");
  await (await page.waitForSelector("stoa-player >>> .start")).click();
  await until("the preview to play", () => page.$eval("stoa-player", (player) => player.currentTime > 0));

  await page.type('input[name="note"]', "Only the sky");
  await page.$eval('form[aria-label="Decide"]', (form) => form.requestSubmit());
  await reads("A person's decision: passed");
  const { state, decision } = (await api.ask("GET", `/v1/assets/${id}`)).review;
  assert.deepEqual([state, decision.note], ["passed", "Only the sky"]);
});
