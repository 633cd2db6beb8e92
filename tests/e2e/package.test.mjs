// The Debian packages without installing them: one version, reproducible bytes, a valid and confined unit.

import { strict as assert } from "node:assert";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import { ROOT, STOA, StoaNode, WITH_KEY } from "../harness/node.mjs";
import { output, packaged, scratch, VERSION } from "../harness/package.mjs";
import { extended } from "../harness/scenario.mjs";

extended("packages are reproducible, and agree on the version with program, API, metric and chart", {}, async ({ later }) => {
  const { file, sums } = await packaged("deb,chart");
  assert.equal((await packaged("deb,chart", { umask: "077" })).sums, sums);
  const field = (name, key) => output("dpkg-deb", ["--field", file(name), key]);
  const version = VERSION.replaceAll("-", "~");
  const release = await output("sh", ["-c", '. /etc/os-release && echo "$ID${VERSION_ID:-$VERSION_CODENAME}"']);
  assert.equal(await field("stoa_", "Version"), version);
  assert.equal(await field(`stoa-mixer_${version}+${release}_`, "Version"), `${version}+${release}`);
  assert.ok((await field("stoa-mixer_", "Depends")).endsWith(`, stoa (= ${version})`));
  assert.doesNotMatch(await field("stoa_", "Depends"), /libav/, "only the mixer links GPL code");

  const root = scratch();
  await output("dpkg-deb", ["--extract", file("stoa_"), root]);
  const program = join(root, "usr/bin/stoa");
  const node = await StoaNode.start({ program });
  later({ close: () => node.stop() });
  const token = await output(program, ["token", "--identity", "me", "--grants", "nodes"], { env: WITH_KEY });
  const get = (path) => fetch(`${node.http}${path}`, { headers: { authorization: `Bearer ${token}` } });
  const versions = {
    program: (await output(program, ["--version"])).split(" ")[1],
    api: (await (await get("/v1/nodes")).json()).version,
    metric: /^stoa_build_info\{.*version="(.+?)"/m.exec(await (await get("/metrics")).text())[1],
    chart: /^appVersion: "?([^"\s]+)/m.exec(await output("tar", ["-xOf", file(`stoa-${VERSION}.tgz`), "stoa/Chart.yaml"]))[1],
  };
  for (const [where, version] of Object.entries(versions)) assert.equal(version.split("+")[0], VERSION, where);
  assert.match(await readFile(join(root, "usr/share/doc/stoa/copyright"), "utf8"), /^str0m \d/m);
});

test("programs that are missing or of another version are not packaged", async () => {
  const programs = scratch();
  await assert.rejects(packaged("deb", { programs }), { stdout: /has no stoa/ });
  for (const name of ["stoa", "stoa-mixer"]) await writeFile(join(programs, name), "#!/bin/sh\necho stoa 99.0.0\n", { mode: 0o755 });
  await assert.rejects(packaged("deb", { programs }), { stdout: /is stoa 99.0.0, but Cargo.toml says/ });
});

for (const name of ["stoa.service", "stoa-edge.service"]) {
  test(`systemd accepts ${name}, and rates its exposure below 2.0`, async (t) => {
    const unit = join(scratch(), name);
    await writeFile(unit, (await readFile(join(ROOT, "deploy/systemd", name), "utf8")).replaceAll("/usr/bin/stoa", `"${STOA}"`));
    // Without this option, an unknown key is only a warning.
    await output("systemd-analyze", ["verify", "--recursive-errors=no", unit]);
    t.diagnostic((await output("systemd-analyze", ["security", "--offline=true", "--threshold=19", unit])).split("\n").at(-1));
  });
}
