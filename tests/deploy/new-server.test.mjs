// The installation that is told a domain name, on a booted system with a pebble of its own. Each test goes on where the
// previous one ended.

import { strict as assert } from "node:assert";
import { copyFile, writeFile } from "node:fs/promises";
import { after, before, test } from "node:test";

import { bootServer } from "../harness/container.mjs";
import { setupRequest } from "../harness/first-call.mjs";
import { HttpsClient, selfSigned } from "../harness/https.mjs";
import { documented, output } from "../harness/package.mjs";
import { until } from "../harness/wait.mjs";

const DOMAIN = "meet.example.org";
const [INSTALL] = documented("docs/operating/install.md", "A new server with a domain name");

let network;
let server;
let root;

before(async () => {
  ({ network, server } = await bootServer("server"));
  const folder = `/proc/${server.pid}/root/opt`;
  const pebble = {
    listenAddress: "127.0.0.1:14000",
    managementListenAddress: "0.0.0.0:15000",
    httpPort: 80,
    tlsPort: 443,
    certificate: "/opt/pebble.crt",
    privateKey: "/opt/pebble.key",
    profiles: { default: { description: "test", validityPeriod: 86_400 } },
  };
  const own = selfSigned(folder, "pebble");
  await writeFile(`${folder}/pebble.json`, JSON.stringify({ pebble }));
  await copyFile(await output("sh", ["-c", "command -v pebble"]), `${folder}/pebble`);
  await server.sh(`echo "127.0.0.1 ${DOMAIN}" >> /etc/hosts
    systemd-run --setenv PEBBLE_VA_NOSLEEP=1 --setenv PEBBLE_WFE_NONCEREJECT=0 /opt/pebble -config /opt/pebble.json
    mkdir /etc/systemd/system/stoa.service.d
    cat > /etc/systemd/system/stoa.service.d/test.conf <<END
[Service]
Environment=STOA_DRAIN_S=0 STOA_TLS__RETRY_S=1
Environment=STOA_TLS__DIRECTORY=https://127.0.0.1:14000/dir STOA_TLS__DIRECTORY_CA=/opt/pebble.crt
END`);
  // The node's network leads nowhere, so what the package depends on and recommends is installed beforehand.
  const wanted = ["Depends", "Recommends"].map((field) => `"$(dpkg-deb -f /mnt/stoa-full_*.deb ${field})"`).join(" ");
  await server.sh(`apt-get update -qq; apt-get satisfy -qq --no-install-recommends ${wanted}`, { online: true });
  const management = new HttpsClient(15_000, own.pem, { protocol: "http/1.1", host: network.host(1) });
  root = (await until("pebble's root certificate", () => management.ok("/roots/0"))).text;
});

after(async () => {
  await server?.close();
  await network?.close();
});

const property = (name) => server.sh(`systemctl show --value -p ${name} stoa`);
const settings = () => server.sh("grep -v -e '^#' -e '^$' /etc/stoa/stoa.toml");
// After a failed installation, apt asks before it goes on.
const run = (command) => server.sh(`cd /mnt; ${command} --yes 2>&1`);
const install = (variables) => run(INSTALL.replace(/STOA_DOMAIN=\S+/, variables));

/** Makes the first operator by the link in `printed`, at once and with a certificate that is valid for the name. */
async function assertLinkWorks(printed) {
  assert.match(printed, /^Open this link in a browser:/m);
  const { origin, request } = setupRequest(printed);
  assert.equal(origin, `https://${DOMAIN}`);
  const client = new HttpsClient(443, root, { protocol: "http/1.1", servername: DOMAIN, host: network.host(1) });
  const session = await client.ok("/v1/console/setup", request);
  assert.equal(JSON.parse(session.text).operator.role, "admin");
}

test("a wrong name or address fails the installation, and neither writes nor starts anything", async () => {
  for (const [variables, cause] of [
    [`STOA_DOMAIN=${DOMAIN}:8443`, /must be one DNS name/],
    [`STOA_DOMAIN='a.test", "b.test'`, /must be one DNS name/],
    ["STOA_DOMAIN=192.0.2.11", /must be one DNS name/],
    [`STOA_DOMAIN=${DOMAIN} STOA_PUBLIC_IP=192.0.2`, /must be an IP address/],
  ]) {
    await assert.rejects(install(variables), ({ stdout }) => cause.test(stdout), variables);
    assert.doesNotMatch(await settings(), /domain|node_ips/);
    assert.equal(await property("ActiveState"), "inactive");
  }
});

test("the manual's command starts the node, and prints an HTTPS link that works", async () => {
  await assertLinkWorks(await run(INSTALL));
  assert.equal(await property("UnitFileState"), "enabled");
  assert.match(await server.sh("stoa invite standup"), /^https:\/\/meet\.example\.org\//);
});

test("an upgrade ignores the name, and so does a node that has run", async () => {
  const state = async () => [await property("MainPID"), await server.sh("sha256sum /etc/stoa/*")];
  const earlier = await state();
  for (const command of ["dpkg -i /mnt/stoa-full_*.deb", "dpkg-reconfigure stoa-full"]) {
    const printed = await server.sh(`STOA_DOMAIN=other.example.org ${command}`);
    assert.match(printed, /STOA_DOMAIN is ignored/);
    assert.doesNotMatch(printed, /link/);
    assert.deepEqual(await state(), earlier);
  }
});

test("without a name nothing starts, also in an upgrade with one, and the printed command does the rest", async () => {
  await server.sh("apt-get purge -qq stoa-full");
  const [command] = /sudo STOA_DOMAIN=.*stoa-full/.exec(await install(""));
  await server.sh(`STOA_DOMAIN=${DOMAIN} dpkg -i /mnt/stoa-full_*.deb`);
  assert.deepEqual([await property("ActiveState"), await property("UnitFileState")], ["inactive", "disabled"]);

  await server.sh("sed -i '1i # An edit, as for a node that is to join.' /etc/stoa/stoa.toml");
  assert.match(await server.sh(command), /STOA_DOMAIN is ignored/);
  await server.sh("sed -i 1d /etc/stoa/stoa.toml");

  await assertLinkWorks(await server.sh(command.replace(DOMAIN, `${DOMAIN} STOA_PUBLIC_IP=192.0.2.11`)));
  assert.match(await settings(), /^node_ips = \["192\.0\.2\.11"\]$/m);
});
