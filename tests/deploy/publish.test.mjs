// `cargo xtask publish` with tiny packages: to real registries of images, npm and Python, and to stand-ins for GitHub
// and a Maven repository. Each test goes on from the last.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { appendFileSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { after, before, test } from "node:test";

import { daemon } from "../harness/daemon.mjs";
import { ROOT } from "../harness/node.mjs";
import { output, scratch, TARGET, VERSION } from "../harness/package.mjs";
import { freeBase } from "../harness/ports.mjs";
import { certifyServer } from "../harness/private-authority.mjs";
import { until } from "../harness/wait.mjs";

const TAG = `v${VERSION}`;
const TOKEN = "correct-horse";
const folder = scratch();
const base = await freeBase();
const [FORGE, IMAGES, NPM, PYPI, MAVEN] = [0, 1, 2, 3, 4].map((offset) => `127.0.0.1:${base + offset}`);
const { authority, own } = await certifyServer(folder);
const env = { ...process.env, V: VERSION, ROOT, TOKEN, CARGO_TARGET_DIR: folder, GH_TOKEN: TOKEN };
Object.assign(env, { REGISTRY_USER: "ada", REGISTRY_TOKEN: TOKEN, MAVEN_USER: "ada", MAVEN_TOKEN: TOKEN });
const sh = (script) => output("sh", ["-ec", script], { cwd: folder, env });
const servers = [];

const PACKAGES = String.raw`
  mkdir -p package package-arm64 npm/package wheel/stoa_chat-$V.dist-info jar/META-INF/maven/stoa/stoa-chat
  tar -czf package/stoa-$V.tgz -C "$ROOT/deploy/helm" stoa && cp package/stoa-$V.tgz package-arm64
  echo deb > package/stoa_$V~1+debian12_amd64.deb
  image() {
    umoci init --layout $1-$2 && umoci new --image $1-$2:it && umoci insert --image $1-$2:it jar /jar
    umoci config --image $1-$2:it --architecture $2
    skopeo copy --quiet oci:$1-$2:it docker-archive:$3/$1-image-$V-$2.tar:localhost/$1:$V
  }
  image stoa amd64 package; image stoa arm64 package-arm64; image stoa-other amd64 package
  cp "$ROOT/web/im/package.json" npm/package && tar -czf package/stoa-im-$V.tgz -C npm package
  sed s/@VERSION@/$V/ "$ROOT/sdk/kotlin/pom.xml" > jar/META-INF/maven/stoa/stoa-chat/pom.xml
  jar --create --file package/stoa-chat-$V.jar -C jar .
  echo 'int getpid(); int chat() { return getpid(); }' | cc -shared -xc -o wheel/libstoa_chat.so -
  sed s/@VERSION@/$V/ "$ROOT/sdk/python/METADATA" > wheel/stoa_chat-$V.dist-info/METADATA
  printf 'Wheel-Version: 1.0\nTag: py3-none-linux_%s\n' $(uname -m) > wheel/stoa_chat-$V.dist-info/WHEEL
  venv/bin/wheel pack wheel --dest-dir package
  for it in package package-arm64; do (cd $it && sha256sum * > SHA256SUMS); done
  echo old > package/stoa_0.0.1_amd64.deb
  printf '# Changelog\n\n## %s\n\n- [New](docs/new.md).\n\n## 0.0.1\n\n- Old.\n' $V > CHANGELOG.md`;

const SERVERS = `
  npm install --prefix verdaccio --ignore-scripts --no-audit verdaccio@6.2.9
  python3 -m venv venv && venv/bin/pip install -q --no-compile pypiserver==2.4.3 passlib==1.7.4 wheel==0.48.0
  mkdir wheels && echo "__token__:$(openssl passwd -apr1 $TOKEN)" > python-users
  node -p 'let { hashSync } = require("./verdaccio/node_modules/bcryptjs"); "ada:" + hashSync("${TOKEN}")' > users`;

/** The releases on the forge, each with its `files` by name, and the Maven repository's files by path. */
const releases = [];
const maven = new Map();

/** What gh asks of GitHub's API. An asset's name is taken once, and loses a tilde. */
function answerAsGitHub({ method, headers }, { pathname, searchParams }, body) {
  if (headers.authorization !== `token ${TOKEN}`) return [401];
  const url = `https://${FORGE}/api/v3/repos/Ada/stoa/releases/1`;
  const [release] = releases;
  const assets = [...(release?.files.keys() ?? [])].map((name) => ({ name, url: `${url}/assets/${name}` }));
  const shown = () => ({ ...releases[0], id: 1, url, upload_url: `${url}/assets{?name,label}`, assets });
  const route = `${method} ${pathname.replace("/api/v3/repos/Ada/stoa/releases", "")}`;

  if (route === "POST /api/graphql") {
    const draft = { release: release ? { databaseId: 1, isDraft: release.draft } : null };
    return [200, { data: { repository: body.includes("FindRef") ? { ref: { id: TAG } } : draft } }];
  }
  if (route === "GET ") return [200, releases];
  if (route === "GET /1") return [200, shown()];
  if (route === "POST ") return releases.push({ ...JSON.parse(body), files: new Map() }) && [201, shown()];
  if (route === "PATCH /1") return Object.assign(release, JSON.parse(body)) && [200, shown()];
  if (method === "DELETE") return [release.files.delete(pathname.split("/").at(-1)) ? 204 : 404];
  if (route !== "POST /1/assets") return [404];
  const name = searchParams.get("name").replaceAll("~", ".");
  return release.files.has(name) ? [422] : release.files.set(name, body) && [201];
}

/** Like GitHub Packages, it takes each file of a version once. */
function answerAsMaven({ method, headers }, { pathname }, body) {
  if (headers.authorization !== `Basic ${btoa(`ada:${TOKEN}`)}`) return [401];
  if (method !== "PUT") return [maven.has(pathname) ? 200 : 404];
  return maven.has(pathname) ? [409] : maven.set(pathname, body) && [201];
}

function standIn(server, address, answer) {
  server.on("request", async (request, response) => {
    const [status, json] = answer(request, new URL(request.url, `http://${address}`), await buffer(request));
    response.writeHead(status, { "content-type": "application/json", "www-authenticate": 'Basic realm="it"' });
    response.end(JSON.stringify(json ?? {}));
  });
  servers.push(server.listen(address.split(":")[1], "127.0.0.1"));
}

function start(command, config) {
  if (config) writeFileSync(join(folder, command.at(-1)), JSON.stringify(config));
  servers.push(daemon(command, { cwd: folder }));
}

function publish(variables = {}, tag = TAG) {
  const places = `--forge=https://${FORGE}/Ada/stoa --registry=${IMAGES}/Ada --npm=http://${NPM}
    --pypi=http://${PYPI} --pypi-index=http://${PYPI}/simple --maven=http://${MAVEN}/m2`.split(/\s+/);
  const args = ["publish", tag, "--changelog=CHANGELOG.md", ...places];
  return output(join(TARGET, "debug/xtask"), args, { cwd: folder, env: { ...env, ...variables } });
}

before(async () => {
  await sh(SERVERS + PACKAGES);
  // A run without places installs the tools, while the system's authorities still count.
  await output(join(TARGET, "debug/xtask"), ["publish", TAG, "--changelog=CHANGELOG.md"], { cwd: folder, env });
  Object.assign(env, { SSL_CERT_FILE: authority.pem, NPM_TOKEN: "", PYPI_TOKEN: TOKEN });

  standIn(https.createServer({ key: readFileSync(own.key), cert: readFileSync(own.pem) }), FORGE, answerAsGitHub);
  standIn(http.createServer(), MAVEN, answerAsMaven);
  start(["docker-registry", "serve", "registry.yaml"], {
    version: 0.1,
    storage: { filesystem: { rootdirectory: join(folder, "images") } },
    auth: { htpasswd: { realm: "it", path: "users" } },
    http: { addr: IMAGES, tls: { certificate: own.pem, key: own.key } },
  });
  start(["verdaccio/node_modules/.bin/verdaccio", "--listen", NPM, "--config", "verdaccio.yaml"], {
    storage: "tarballs",
    auth: { htpasswd: { file: "npm-users" } },
    packages: { "**": { access: "$all", publish: "$authenticated" } },
  });
  start(`venv/bin/pypi-server run -i 127.0.0.1 -p ${base + 3} -P python-users --disable-fallback wheels`.split(" "));
  await until("the registries", () =>
    sh(`curl -s --fail-early --cacert authority.pem https://${IMAGES} http://${NPM} http://${PYPI}; echo up`),
  );
});

after(() => Promise.all(servers.map((server) => server.close())));

test("another version's tag and a damaged file are refused before anything is published", async () => {
  await assert.rejects(publish({}, "v0.0.1"), { stdout: /the tag is v0.0.1, but/ });

  const image = join(folder, `package-arm64/stoa-image-${VERSION}-arm64.tar`);
  const { length } = readFileSync(image);
  appendFileSync(image, "x");
  await assert.rejects(publish(), { stdout: /arm64.tar: FAILED/ });
  truncateSync(image, length);
  assert.deepEqual(releases, []);
});

test("a run that a registry refuses leaves a draft", async () => {
  await assert.rejects(publish({ PYPI_TOKEN: "wrong" }), { stdout: /error: uv publish/ });
  assert.equal(releases[0].draft, true);
  assert.ok(maven.has(`/m2/stoa/stoa-chat/${VERSION}/stoa-chat-${VERSION}.jar`));
});

test("the next run makes the release, and says what it has skipped", async () => {
  const printed = await publish();
  assert.match(printed, /^skipped stoa-im-.*: NPM_TOKEN is not set$/m);
  assert.match(printed, /^skipped .*stoa_0.0.1_amd64.deb: /m);
  assert.ok(!printed.includes(TOKEN));

  const [{ draft, prerelease, body, files }, ...others] = releases;
  const notes = `- [New](https://${FORGE}/Ada/stoa/blob/${TAG}/docs/new.md).\n`;
  assert.deepEqual([draft, prerelease, body, others, files.size], [false, false, notes, [], 9]);
  const sums = [...files].map(([name, bytes]) => `${createHash("sha256").update(bytes).digest("hex")}  ${name}`);
  const listed = files.get("SHA256SUMS").toString().trim().split("\n");
  assert.deepEqual(listed.sort(), sums.filter((line) => !line.endsWith("SHA256SUMS")).sort());
  assert.match(await sh("ls wheels"), /^stoa_chat-.*manylinux.*\.whl$/);
});

test("each image has one name for its processors, which the chart uses", async () => {
  for (const [name, processors] of Object.entries({ stoa: ["amd64", "arm64"], "stoa-other": ["amd64"] })) {
    for (const tag of [VERSION, "latest"]) {
      const index = JSON.parse(
        await sh(`skopeo inspect --raw --creds ada:$TOKEN docker://${IMAGES}/ada/${name}:${tag}`),
      );
      assert.deepEqual(index.manifests.map(({ platform }) => platform.architecture).sort(), processors);
    }
  }
  await sh(`skopeo copy --src-creds ada:$TOKEN --override-arch amd64 docker://${IMAGES}/ada/stoa:latest dir:pulled`);
  const { layers } = JSON.parse(readFileSync(join(folder, "pulled/manifest.json")));
  await sh(`gzip --test < pulled/${layers[0].digest.replace("sha256:", "")}`);

  const values = await sh(`helm show values oci://${IMAGES}/ada/charts/stoa --username ada --password $TOKEN`);
  assert.ok(values.includes(`repository: ${IMAGES}/ada/stoa`), values);
});

test("a public release stays as it is, and a repeated draft adds only what is missing", async () => {
  const user = { method: "PUT", headers: { "content-type": "application/json" } };
  user.body = JSON.stringify({ name: "ada", password: TOKEN });
  env.NPM_TOKEN = (await (await fetch(`http://${NPM}/-/user/org.couchdb.user:ada`, user)).json()).token;
  assert.equal(await publish(), `skipped everything: ${TAG} is released already`);

  for (const _ of ["npm lacks the package", "every registry has its package"]) {
    releases[0].draft = true;
    await publish();
  }
  assert.deepEqual((await (await fetch(`http://${NPM}/@stoa/im`)).json())["dist-tags"], { latest: VERSION });
});
