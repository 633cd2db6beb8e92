// What a node serves below /docs: the manual, the API page and the .proto files. And the page of configuration keys.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import protobuf from "protobufjs";

import { assertAccessible } from "../harness/accessibility.mjs";
import { codeBlocks } from "../harness/guide.mjs";
import { KEY, ROOT, SECRET, STOA } from "../harness/node.mjs";
import { PAGE_TYPES, pageTypes } from "../harness/page-types.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { WITHIN_MS, until } from "../harness/wait.mjs";

const PREFIX = "/apps/stoa";
const KEYS_PAGE = "docs/reference/keys.md";

const shared = stage({ node: { config: `path_prefix = "${PREFIX}"` }, chromium: true });

const url = (path) => shared.node.http + PREFIX + path;
const shownIds = (page) => page.$$eval(".entry:not([hidden])", (entries) => entries.map(({ id }) => id));

async function openReference(later, path = "/docs/api") {
  const page = await shared.chromium.open(url(path));
  later({ page, identity: path, close: () => page.close() });
  await page.waitForSelector(".entry");
  await page.waitForSelector("#proto-files a");
  return page;
}

/** The text of an entry, once it is open. */
async function openedText(page, id) {
  const body = await page.waitForSelector(`#${id}[open] > .body`, { visible: true });
  return body.evaluate((element) => element.textContent);
}

extended(
  "the page draws every operation and schema, and needs nothing outside the prefix",
  shared,
  async ({ later }) => {
    const { paths, components } = await (await fetch(url("/v1/openapi.json"))).json();
    const operations = Object.values(paths)
      .flatMap(Object.values)
      .map(({ operationId }) => operationId);
    const ids = [...operations, ...Object.keys(components.schemas).map((name) => `schema-${name}`)];

    const page = await openReference(later, "/docs/api/");
    assert.equal(page.url(), url("/docs/api"));
    assert.deepEqual((await shownIds(page)).sort(), ids.sort());

    await page.$$eval(".entry", (entries) => {
      for (const entry of entries) entry.open = true;
    });
    await until("every entry to be drawn", () =>
      page.evaluate(() => !document.querySelector(".entry:not(:has(> .body))")),
    );
    const fragments = await page.$$eval("main a[href^='#']", (links) => links.map(({ hash }) => hash.slice(1)));
    assert.deepEqual([...new Set(fragments)].sort(), ids);

    const loaded = await page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name));
    assert.deepEqual(
      loaded.filter((name) => !name.startsWith(url("/"))),
      [],
    );
    // Chromium reports there what the Content Security Policy has blocked.
    assert.deepEqual(page.lines, []);
    assert.match((await fetch(page.url())).headers.get("content-security-policy"), /default-src 'self'/);
  },
);

scenario("a link opens an operation with its parameters, its body and its responses", shared, async ({ later }) => {
  const page = await openReference(later, "/docs/api#createAsset");
  const text = await openedText(page, "createAsset");
  for (const expected of [
    `curl -X POST ${url("/v1/assets")}`,
    "Idempotency-Key",
    "AssetCreation",
    "category",
    "Response 201, 2XX",
    "Problem",
  ]) {
    assert.ok(text.includes(expected), `${expected} is not in:\n${text}`);
  }

  await page.click("#createAsset .row summary");
  await page.waitForSelector("#createAsset .row .schema", { visible: true });
});

extended("a search narrows the list, and a link leads out of it", shared, async ({ later }) => {
  const page = await openReference(later);
  await page.type("#search", "PATCH tus asset");
  assert.deepEqual(await shownIds(page), ["appendToAssetUpload"]);

  await page.click("#appendToAssetUpload > summary");
  assert.match(await openedText(page, "appendToAssetUpload"), /Upload-Offset/);
  await page.click("#appendToAssetUpload a[href='#schema-Problem']");
  assert.match(await openedText(page, "schema-Problem"), /request_id/);

  await page.type("#search", "no such thing");
  assert.match(await page.$eval("#status", (status) => status.textContent), /^No operation/);
});

scenario(
  "the .proto files that the page links to are the whole schema, and protobufjs loads them",
  shared,
  async ({ later }) => {
    const page = await openReference(later);
    const links = await page.$$eval("#proto-files a", (anchors) => anchors.map(({ href }) => href));
    const paths = readdirSync(join(ROOT, "proto/schema/stoa/im/v1"))
      .sort()
      .map((name) => `stoa/im/v1/${name}`);
    assert.deepEqual(
      links,
      paths.map((path) => url(`/docs/proto/${path}`)),
    );

    const folder = join(shared.node.data, "proto");
    for (const path of paths) {
      const response = await fetch(url(`/docs/proto/${path}`));
      assert.equal(response.headers.get("content-type"), "text/plain; charset=utf-8");
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), await response.text());
    }

    const root = new protobuf.Root();
    root.resolvePath = (_, path) => join(folder, path);
    root.loadSync(paths).resolveAll();
    assert.ok(root.lookupType("stoa.im.v1.Account").fields.user);

    assert.equal((await fetch(url("/docs/proto/stoa/im/v1/missing.proto"))).status, 404);
  },
);

scenario("the pages' types are those of the OpenAPI document", shared, async () => {
  const committed = readFileSync(join(ROOT, PAGE_TYPES), "utf8");
  const generated = await pageTypes(url("/v1/openapi.json"));
  assert.ok(committed === generated, `${PAGE_TYPES} is out of date: run \`cargo xtask types\``);
});

/** Types into the manual's search, and returns where the best result leads, below `/docs/`. */
async function bestResult(page, query) {
  await page.$eval("#book-results", (results) => results.replaceChildren());
  await page.$eval("#book-query", (input) => input.select());
  await page.keyboard.sendCharacter(query);
  const best = await page.waitForSelector("#book-results a", { visible: true });
  return (await best.evaluate(({ href }) => href)).replace(url("/docs/"), "");
}

scenario("the manual has contents, a next page and a search", shared, async ({ later }) => {
  const page = await shared.chromium.open(url("/docs"));
  later({ page, identity: "manual", close: () => page.close() });
  const follow = (action) => Promise.all([page.waitForNavigation(), action()]);
  const title = () => page.$eval("h1", ({ textContent }) => textContent);
  await page.setViewport({ width: 1280, height: 800 });
  await page.waitForSelector("#book-query", { visible: true });

  await page.click("#book-contents details:has([href='calls/rooms.html']) summary");
  await follow(() => page.click("#book-contents [href='calls/rooms.html']"));
  assert.equal(await title(), "Rooms");
  await follow(() => page.click("[rel=next]"));
  assert.equal(await title(), "The call page");

  await page.keyboard.press("/");
  assert.equal(await page.evaluate(() => document.activeElement.id), "book-query");
  const pasted = [
    ["waiting room", /^calls\/meetings\.html#/],
    ["STOA_ROOM__MAX_PARTICIPANTS=50", /^reference\/keys\.html#room\.max_participants$/],
    ['stoa_build_info{version="0.4.0"} 1', /^reference\/metrics\.html#stoa_build_info$/],
    [`POST ${url("/v1/assets")}?x=1`, /^api#createAsset$/],
    ["DELETE /v1/rooms/standup/egress", /^api#/],
    ['tls.certificate = "/etc/stoa/cert.pem"', /^reference\/keys\.html#tls\.certificate$/],
    ["stoa backup --to /backup/x", /^operating\/backup\.html/],
    ["getAuditLog", /^api#getAuditLog$/],
    ["use_external_ip: true", /^guides\/from-livekit\.html/],
    ["/stoa/whip/hall", /^api#/],
    ["Caddy", /^operating\/proxy\.html/],
    ["verify webhook signature", /^calls\/webhooks\.html#verifying-an-event$/],
    ["redis", /^concepts\.html#can-i-use-postgresql-mysql-or-redis$/],
    ["the room is full", /^reference\/errors\.html#RoomFull$/],
    ['{"code":2002,"name":"RoomFull"}', /^reference\/errors\.html#RoomFull$/],
  ];
  for (const [query, place] of pasted) assert.match(await bestResult(page, query), place, query);
  await assertAccessible(page);

  await page.keyboard.press("ArrowDown");
  await follow(() => page.keyboard.press("Enter"));
  assert.match(await page.$eval(":target", ({ textContent }) => textContent), /the room is full/);
  await page.setViewport({ width: 375, height: 700 });
  assert.equal(await page.$eval("table", (table) => table.scrollWidth - table.clientWidth), 0);
  // Chromium reports there what the Content Security Policy has blocked, and what was not found.
  assert.deepEqual(page.lines, []);

  assert.equal((await page.goto(url("/docs/calls/old/absent.html"))).status(), 404);
  assert.equal(await title(), "Page not found");
  assert.match(await bestResult(page, "waiting room"), /^calls\/meetings\.html#/);
});

/** Questions in a newcomer's words, each with the pages that answer it. */
const QUESTIONS = [
  ["getting started", "concepts", "index"],
  ["troubleshooting", "troubleshooting"],
  ["system requirements", "operating/install"],
  ["which ports to open", "operating/start"],
  ["how to upgrade", "operating/upgrade"],
  ["run in docker", "operating/docker"],
  ["create api key", "operating/api-keys"],
  ["multi tenant", "operating/applications"],
  ["How to set up SSL with Let's Encrypt", "operating/tls"],
  ["nginx reverse proxy websocket config", "operating/proxy"],
  ["ICE connection failed behind NAT on AWS EC2", "operating/start"],
  ["How many participants can one server handle?", "operating/sizing"],
  ["how to back up the data", "operating/backup"],
  ["logs in JSON", "operating/monitoring"],
  ["forgot admin password", "operating/operators"],
  ["Is there an admin web interface?", "operating/console"],
  ["generate token", "calls/tokens"],
  ["limit a room to 10 people", "calls/rooms"],
  ["kick participant", "calls/moderation"],
  ["record a call to S3", "calls/record-to-s3"],
  ["let guests wait until the host admits them", "calls/meetings"],
  ["Connect Twilio SIP trunk for inbound calls", "calls/telephone", "guides/telephone"],
  ["agent doesn't join the room", "calls/agents"],
  ["Is there a Flutter SDK?", "compatibility"],
  ["push notifications not arriving on iOS when app is killed", "chat/push"],
  ["filter bad words in chat messages", "chat/callbacks"],
  ["delete a user and all their data", "chat/personal-data"],
  ["log in with Google or Keycloak", "chat/oidc", "operating/sso"],
  ["make someone else the owner of a group", "chat/groups"],
  ["restream to youtube", "streaming/forwarding"],
  ["ip camera", "streaming/cameras"],
  ["HLS has a 10 second delay, how to get under 1 second?", "streaming/playback"],
  ["Does it support HEVC?", "streaming/codecs"],
  ["how to password protect publishing a stream", "streaming/signed-urls", "streaming/control"],
  ["get notified when a stream starts or stops", "streaming/events"],
  ["resumable upload of large videos", "library/uploads"],
  ["generate subtitles automatically with whisper", "library/subtitles"],
  ["preview images when hovering over the seek bar", "library/processing"],
  // Synonyms and stems that could lead to another subject.
  ["custom CSS", "operating/console"],
  ["archive a chat", "chat/rest"],
  ["password protected video", "library/playback"],
  ["typing indicator", "chat/protocol", "chat/sdk-typescript"],
  ["does it phone home", "operating/install"],
  // Typos, and a word that is still being typed.
  ["webhok signture", "calls/webhooks"],
  ["kuberentes", "operating/kubernetes"],
  ["whitebo", "calls/whiteboard"],
];

scenario("the manual's search answers ordinary questions within three results", shared, async () => {
  const script = await (await fetch(url("/docs/search.js"))).text();
  const { entriesOf, search } = await import(`data:text/javascript,${encodeURIComponent(script)}`);
  const entries = entriesOf(await (await fetch(url("/docs/search.json"))).json());

  const missed = QUESTIONS.flatMap(([question, ...answers]) => {
    const best = search(question, entries, []).slice(0, 3);
    const pages = best.map(({ entry }) => entry.href.split(".html")[0]);
    return pages.some((page) => answers.includes(page)) ? [] : [`${question}: ${pages.join(", ")}`];
  });
  assert.deepEqual(missed, [], "give the page a heading in these words, or add them to node/manual/synonyms.txt");
});

/** Runs `stoa check` on a file with this text. */
function check(text) {
  const file = join(shared.node.data, "checked.toml");
  writeFileSync(file, text);
  return spawnSync(STOA, ["check", "--config", file], { cwd: shared.node.data, encoding: "utf8", timeout: WITHIN_MS });
}

/** Values for the keys whose default is missing or not valid. */
const SAMPLES = {
  keys: `{ ${KEY} = "${SECRET}", shop = "${SECRET}-shop" }`,
  "applications.NAME.keys": '["shop"]',
  "rtc.bind": '"127.0.0.1"',
  "rtc.ice_servers.urls": '["stun:stun.example.org"]',
  "tls.bind": '"127.0.0.1"',
  "cluster.dead_voter_after_s": "600",
  "live.rtmps_port": "0",
  "sip.port": "23",
  "live.applications.name": '"studio"',
  "live.outputs.streams": '"cam-*"',
  "callbacks.before.url": '"https://backend.example.org"',
  "callbacks.before.kinds": '["message"]',
  "callbacks.after.url": '"https://backend.example.org"',
  "webhook.tencent.url": '"https://backend.example.org"',
  "webhook.tencent.key": `"${"0123456789abcdef".repeat(2)}"`,
  "sip.secret": `"${SECRET}-sip"`,
  "sip.tls_port": "0",
  "sip.registrations.uri": '"sip:1000@sip.example.org"',
  "sip.registrations.password": '"a password"',
  "sms.secret": `"${"0123456789abcdef".repeat(2)}"`,
  "sms.countries": '["DE"]',
  "sms.budgets.country": '"DE"',
  domain: '"meet.example.org"',
  "rtc.udp_port": "21",
  "rtc.tcp_port": "21",
  "live.rtmp_port": "22",
  "cluster.port": "31",
  "sms.carriers.name": '"main"',
  "sms.carriers.protocol": '"smpp"',
  "sms.carriers.url": '"smpp://smsc.example.org:2775"',
  "sms.carriers.username": '"stoa"',
  "sms.carriers.sender": '"Stoa"',
  "sms.routes.carrier": '"main"',
  "library.sources.folders.name": '"inbox"',
  "library.sources.folders.path": JSON.stringify(join(ROOT, "docs")),
  "library.sources.buckets.name": '"videos"',
  "media.review.rules.label": '"nsfw"',
  "media.renditions.ladder.height": "360",
  "media.renditions.ladder.bitrate_kbps": "700",
};

scenario("the program accepts every key of the reference, with the default that it names", shared, async () => {
  const page = readFileSync(join(ROOT, KEYS_PAGE), "utf8").replaceAll("\n  ", " ");
  const lines = page.split("\n").flatMap((line) => {
    const header = /^#+ `(\[.*\])`$/.exec(line);
    if (header) return [header[1].replace("NAME", "shop")];

    const [, key, facts] = /^- \*\*`(.*?)`\*\* \((.*?)\): /.exec(line) ?? [];
    if (!key) return [];
    return [`${key.split(".").at(-1)} = ${SAMPLES[key] ?? /default `(.*?)`/.exec(facts)?.[1] ?? 1}`];
  });
  assert.ok(lines.length > 300, `only ${lines.length} lines were understood`);

  const { status, stderr } = check(lines.join("\n"));
  assert.equal(status, 0, stderr);
});

scenario("the examples of the reference of keys are valid", shared, async () => {
  const [file] = codeBlocks(KEYS_PAGE, "toml");
  const checked = check(file);
  assert.equal(checked.status, 0, checked.stderr);

  const [commands] = codeBlocks(KEYS_PAGE, "sh");
  const env = { PATH: `${dirname(STOA)}:${process.env.PATH}` };
  const ran = spawnSync("bash", ["-ec", commands], {
    cwd: shared.node.data,
    env,
    encoding: "utf8",
    timeout: WITHIN_MS,
  });
  assert.match(ran.stdout, /is valid/, ran.stderr);
});
