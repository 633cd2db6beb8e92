// Pebble, Let's Encrypt's ACME server for tests, on loopback. Every name resolves to a proxy here, so a test decides
// which node a validation reaches, and when.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";

import { DOMAIN, HttpsClient, selfSigned } from "./https.mjs";
import { freeBase } from "./ports.mjs";
import { until } from "./wait.mjs";

const HOST = "127.0.0.1";
const LOOPBACK_RECORD = Buffer.from("c00c000100010000000000047f000001", "hex");

/** The response to a DNS query over TCP: 127.0.0.1 for type A, else no record. */
function resolve(query) {
  const end = query.indexOf(0, 14) + 5;
  const records = query.readUInt16BE(end - 4) === 1 ? [LOOPBACK_RECORD] : [];
  const response = Buffer.concat([query.subarray(0, end), ...records]);
  response.writeUInt16BE(response.length - 2);
  response.set([0x81, 0x80, 0, 1, 0, records.length, 0, 0, 0, 0], 4);
  return response;
}

export class Pebble {
  script = "pebble";
  log = [];
  servers = [];
  /** The node's port for a validation by `http` or `tls`, or a promise of it; nothing closes the connection. */
  route = () => undefined;

  /** Takes its ports; the CA itself runs from `start` on. */
  static async prepare() {
    const pebble = new Pebble();
    const [base, folder] = [await freeBase(), mkdtempSync(join(tmpdir(), "stoa-pebble-"))];
    const own = selfSigned(folder, "pebble");
    Object.assign(pebble, { base, folder, own, management: new HttpsClient(base + 1, own.pem, { protocol: "http/1.1" }) });
    await pebble.listen(base + 2, (socket) => pebble.forward("http", socket));
    await pebble.listen(base + 3, (socket) => pebble.forward("tls", socket));
    await pebble.listen(base + 4, (socket) => socket.once("data", (query) => socket.end(resolve(query))));
    return pebble;
  }

  async start(validityPeriod = 90 * 86_400) {
    const { base, own } = this;
    const pebble = {
      listenAddress: `${HOST}:${base}`, managementListenAddress: `${HOST}:${base + 1}`, httpPort: base + 2, tlsPort: base + 3,
      certificate: own.certificate, privateKey: own.key, keyAlgorithm: "ecdsa", retryAfter: { authz: 1, order: 1 },
      profiles: { default: { description: "test", validityPeriod } },
    };
    const config = join(this.folder, "pebble.json");
    writeFileSync(config, JSON.stringify({ pebble }));
    const env = { PATH: process.env.PATH, PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "5", PEBBLE_AUTHZREUSE: "0" };
    this.child = spawn("pebble", ["-config", config, "-dnsserver", `${HOST}:${base + 4}`], { env });
    await once(this.child, "spawn");
    process.once("exit", () => this.child.kill("SIGKILL"));
    for (const input of [this.child.stdout, this.child.stderr]) createInterface({ input }).on("line", (line) => this.log.push(line));
    this.root = (await until("pebble's root certificate", () => this.management.ok("/roots/0"))).text;
  }

  /** The environment of a node that orders here, with ports of its own. */
  async environment() {
    const base = await freeBase();
    return {
      STOA_TLS__DIRECTORY: `https://${HOST}:${this.base}/dir`, STOA_TLS__DIRECTORY_CA: this.own.certificate, STOA_TLS__EMAIL: `ops@${DOMAIN}`,
      STOA_TLS__BIND: HOST, STOA_TLS__PORT: `${base}`, STOA_TLS__REDIRECT_PORT: `${base + 1}`, STOA_TLS__RETRY_S: "1",
    };
  }

  /** Sets the renewal information (ARI) of a certificate. */
  advise(certificate, information) {
    const body = JSON.stringify({ Certificate: certificate.toString(), ARIResponse: JSON.stringify(information) });
    return this.management.ok("/set-renewal-info/", { method: "POST", headers: { "user-agent": "stoa-tests" }, body });
  }

  /** What it has made so far. */
  get counts() {
    const count = (words) => this.log.filter((line) => line.includes(words)).length;
    return { accounts: count("accounts in memory"), orders: count("Added order"), certificates: count("Issued certificate serial") };
  }

  async listen(port, serve) {
    const server = createServer((socket) => serve(socket.unref().on("error", () => {})));
    this.servers.push(server);
    await once(server.listen(port, HOST), "listening");
  }

  async forward(kind, socket) {
    const port = await this.route(kind);
    if (port) pipeline(socket, connect(port, HOST), socket, () => {});
    else socket.destroy();
  }

  async close() {
    this.child?.kill("SIGKILL");
    for (const server of this.servers) server.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
