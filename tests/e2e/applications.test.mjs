// Two applications on one node, with public SDKs and real media.

import { strict as assert } from "node:assert";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after } from "node:test";

import { RoomServiceClient } from "livekit-server-sdk";
import jwt from "jsonwebtoken";

import { agentStatus, enter, Worker } from "../harness/agents.mjs";
import { APPLICATION_KEYS, BACKEND_GRANTS, BLOG, SHOP } from "../harness/applications.mjs";
import { chatToken } from "../harness/chat.mjs";
import { shell } from "../harness/guide.mjs";
import { EAGER, film, LibraryClient, libraryToken } from "../harness/library.mjs";
import { KEY, SECRET, StoaNode } from "../harness/node.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { FRAMEWORKS, startWorker } from "../harness/voice-agents.mjs";
import { until } from "../harness/wait.mjs";
import { Webhooks } from "../harness/webhook.mjs";
import { MpsClient } from "./library/kit/mps.mjs";
import { decode } from "./live/kit/stream.mjs";

/** @typedef {import("../harness/applications.mjs").Application} Application */
/** @typedef {import("../harness/library.mjs").LibraryClient} Client */

const BOTH = [SHOP, BLOG];
const SUB_APP_IDS = { shop: 1_500_000_001, blog: 1_500_000_002 };

/** @type {Record<string, Webhooks>} */
const receivers = {};
const shared = stage({
  async node(shared) {
    shared.video = await film("clip.mp4", { seconds: 1, size: "96x54" });
    for (const { name, apiKey } of BOTH) receivers[name] = await Webhooks.listen(apiKey);
    const sections = BOTH.map(
      ({ name, section }) => `${section}\nwebhook_urls = ["${receivers[name].url}"]\nsub_app_id = ${SUB_APP_IDS[name]}`,
    );
    return {
      config: sections.join("\n"),
      env: { ...APPLICATION_KEYS, ...EAGER },
    };
  },
});
after(() => {
  for (const receiver of Object.values(receivers)) receiver.close();
});

/** @type {() => Promise<Client[]>} */
const backends = () => Promise.all(BOTH.map((application) => application.backend(shared.node)));
/** @type {<Sdk>(Service: new (...args: string[]) => Sdk, application: Application) => Sdk} */
const sdk = (Service, { apiKey }) => new Service(shared.node.http, apiKey.key, apiKey.secret);

/** Fails if a receiver could not verify an event with its own key, or heard of the other application. */
function assertOwnEvents() {
  assert.deepEqual([...receivers.shop.refused, ...receivers.blog.refused], []);
  assert.doesNotMatch(JSON.stringify(receivers.shop.raw), /blog--/);
  assert.doesNotMatch(JSON.stringify(receivers.blog.raw), /shop--/);
}

scenario("workers, webhook receivers and lists have only their own rooms", shared, async ({ room, later }) => {
  const { node } = shared;
  await backends();
  const outsider = later(await Worker.register(node));
  const workers = {};
  for (const { name, apiKey } of BOTH) workers[name] = later(await Worker.register(node, { apiKey }));

  for (const application of BOTH) {
    const own = `${application.name}--${room}`;
    later(await enter(node, application.joinToken(own, "ada")));
    later(await enter(node, (await workers[application.name].assignment(own)).token));
    await until("the job's webhook", () => receivers[application.name].of("agent_job_started", own)[0]);
  }

  for (const application of BOTH) {
    const own = `${application.name}--${room}`;
    const offered = workers[application.name].all("availability").map(({ job }) => job.room.name);
    const listed = (await sdk(RoomServiceClient, application).listRooms()).map(({ name }) => name);
    assert.deepEqual({ offered, listed }, { offered: [own], listed: [own] });
  }
  assert.deepEqual(outsider.all("availability"), []);
  assertOwnEvents();
  for (const application of BOTH) await sdk(RoomServiceClient, application).deleteRoom(`${application.name}--${room}`);
});

extended("the same agent of LiveKit's framework serves each in its own rooms", shared, async ({ room, later }) => {
  const { node } = shared;
  await backends();
  const workers = {};
  for (const { name, apiKey } of BOTH) workers[name] = await startWorker(FRAMEWORKS.Python, node, "", later, apiKey);

  for (const application of BOTH) {
    const own = `${application.name}--${room}`;
    later(await enter(node, application.joinToken(own, "ada")));
    await until("the agent's microphone", () => receivers[application.name].of("track_published", own)[0]);
  }

  assert.equal((await agentStatus(node)).jobs.filter((job) => job.room.endsWith(room)).length, 2);
  for (const { name } of BOTH) {
    assert.deepEqual([...new Set(workers[name].printed.match(/(shop|blog)--room-[\d-]+/g))], [`${name}--${room}`]);
  }
  assertOwnEvents();
});

scenario("the URL of an asset ends with a suspension, and with the key that asked for it", shared, async () => {
  const operator = new LibraryClient(
    shared.node,
    jwt.sign({ nodeAdmin: true }, SECRET, { issuer: KEY, expiresIn: "1h" }),
  );
  const { key } = await operator.ask("POST", "/v1/applications", { name: "cafe" });
  const cafe = new LibraryClient(shared.node, libraryToken("admin", { key: key.name, secret: key.secret }));
  const { id } = await cafe.upload(shared.video);
  const urls = [await cafe.play(id), await operator.play(id, "?application=cafe")];
  const statuses = () => Promise.all(urls.map(async ({ hls }) => (await fetch(cafe.url(hls))).status));

  await operator.ask("PATCH", "/v1/applications/cafe", { suspended: true });
  assert.deepEqual(await statuses(), [403, 403]);
  await operator.ask("PATCH", "/v1/applications/cafe", { suspended: false });
  assert.deepEqual(await statuses(), [200, 200]);
  await operator.ask("DELETE", `/v1/keys/${key.name}`);
  assert.deepEqual(await statuses(), [403, 200]);
});

extended("the commands pass over a revoked key of the files, or warn of it", shared, async ({ later }) => {
  const env = { STOA_KEYS: `${KEY}: ${SECRET}\nspare: ${SECRET}-spare` };
  const node = await StoaNode.start({ config: "[chat]", env });
  later({ close: () => node.stop() });
  const stoa = async (line) => (await shell(`sudo stoa ${line}`, node)).trim();
  const signerOf = async (line) => jwt.decode((await stoa(line)).split("#token=").at(-1)).iss;

  const revoked = await signerOf("token --identity ada --room hall");
  await stoa(`key revoke ${revoked}`);
  for (const line of ["token --identity ada --room hall", "invite hall", "invite hall --hosts"]) {
    assert.equal(await signerOf(line), revoked === KEY ? "spare" : KEY, line);
  }
  assert.match(await stoa(`token --identity ada --room hall --key ${revoked} 2>&1`), /The node refuses the API key/);
});

scenario("an upload is in the application's library, which SubAppId chooses", shared, async ({ later }) => {
  const [shop, blog] = await backends();
  const { id, state } = await shop.upload(shared.video, { name: "Catalogue" });
  assert.equal(state, "ready");
  assert.equal((await fetch(shop.url((await shop.play(id)).hls))).status, 200);
  assert.equal((await blog.send("GET", `/v1/assets/${id}/play`)).status, 404);

  const vod = later(new MpsClient(shared, "vod"));
  const finds = async (SubAppId, apiKey) => {
    const { answer, error } = await vod.send("SearchMedia", { SubAppId, Filters: ["basicInfo"] }, apiKey);
    return error?.code ?? answer.MediaInfoSet.some(({ BasicInfo }) => BasicInfo.Name === "Catalogue");
  };
  const choices = [undefined, SUB_APP_IDS.shop, SUB_APP_IDS.blog, 7];
  const refused = "InvalidParameterValue.SubAppId";
  const findings = (apiKey) => Promise.all(choices.map((choice) => finds(choice, apiKey)));
  assert.deepEqual(await findings(), [false, true, false, refused]);
  assert.deepEqual(await findings(SHOP.apiKey), [true, true, refused, refused]);
  assert.deepEqual(await findings(BLOG.apiKey), [false, refused, false, refused]);
});

scenario("a limit that refuses new tasks refuses a restart too", shared, async () => {
  const [shop] = await backends();
  const { id: asset } = await shop.upload(shared.video, { name: "Trailer" });
  const { id } = await shop.ask("POST", "/v1/tasks", { input: { asset }, steps: [{ kind: "adaptive" }] });
  await shop.send("DELETE", `/v1/tasks/${id}`);

  const file = join(shared.node.data, "stoa.toml");
  const line = `sub_app_id = ${SUB_APP_IDS.shop}`;
  const config = await readFile(file, "utf8");
  await writeFile(file, config.replace(line, `${line}\nlimits.transcoding_minutes_a_month = 0`));
  const operator = new LibraryClient(shared.node, chatToken({ sub: "operator", im: undefined, nodeAdmin: true }));
  await operator.ask("POST", "/v1/config/reload");
  assert.equal((await shop.send("POST", `/v1/tasks/${id}/restart`)).body.code, 1073);
});

extended(
  "a recording that ends with the removal of its key is kept, and is billed once with its asset",
  {},
  async ({ later }) => {
    const secret = "the secret of the key that the shop gives up";
    const usual = 'library.recordings.enabled = true\napplications.blog.keys = ["blog-1"]\n';
    const config = `${usual}keys.old = "${secret}"\napplications.shop.keys = ["old", "shop-1"]`;
    const node = await StoaNode.start({ config, env: { ...APPLICATION_KEYS, ...EAGER } });
    later({ close: () => node.stop() });
    const shop = await SHOP.backend(node);
    const old = new LibraryClient(node, chatToken({ iss: "old", im: undefined, ...BACKEND_GRANTS }, secret));
    const operator = new LibraryClient(node, chatToken({ sub: "operator", im: undefined, nodeAdmin: true }));

    const egress = "/v1/rooms/shop--studio/egress";
    await old.ask("POST", "/twirp/livekit.RoomService/CreateRoom", { name: "shop--studio" });
    const { playback } = await old.ask("POST", egress, { video: { width: 160, height: 90 }, recording: {} });
    await until("the egress to be live", async () => (await shop.ask("GET", egress)).state === "live");
    await decode("ffmpeg", playback.flv, 2);
    await writeFile(join(node.data, "stoa.toml"), usual + SHOP.section);
    await operator.ask("POST", "/v1/config/reload");

    const asset = await until("the asset", async () =>
      (await shop.ask("GET", "/v1/assets")).assets.find(({ state }) => state === "ready"),
    );
    assert.deepEqual((await operator.ask("GET", "/v1/assets")).assets, []);
    assert.equal((await shop.ask("GET", "/v1/recordings")).recordings.length, 1);

    const { files } = await shop.ask("GET", `/v1/assets/${asset.id}/files`);
    const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
    const stored = async () => (await shop.ask("GET", "/v1/usage")).rows.at(-1).storedBytes;
    await until("the stored bytes to be those of the asset", async () => (await stored()) === bytes, 90_000);
  },
);
