// SeaweedFS: an S3 server that checks signatures, and serves buckets by path and by host name.

import { strict as assert } from "node:assert";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { condaProgram } from "./conda.mjs";
import { daemon } from "./daemon.mjs";
import { freeBase } from "./ports.mjs";
import { until } from "./wait.mjs";

/** Buckets are also served at `BUCKET.s3.test`. The name never resolves: a node has the server as its proxy. */
export const DOMAIN = "s3.test";
export const BUCKET = "films";
/** Each has a port for HTTP, and the next one for gRPC. */
const PARTS = ["s3", "master", "volume", "filer"];
const IDENTITIES = [
  { name: "node", credentials: [{ accessKey: "key", secretKey: "secret" }], actions: ["Admin", "Read", "Write", "List"] },
  { name: "writer", credentials: [{ accessKey: "writer", secretKey: "secret" }], actions: ["Write"] },
  // For the tests' own requests. A wrong signature is refused all the same.
  { name: "anonymous", actions: ["Admin", "Read", "Write", "List"] },
];

export class Seaweed {
  /** Starts it on loopback, with an empty bucket. */
  static async start() {
    const folder = await mkdtemp(join(tmpdir(), "stoa-seaweed-"));
    await writeFile(join(folder, "s3.json"), JSON.stringify({ identities: IDENTITIES }));
    const base = await freeBase();
    const ports = PARTS.flatMap((part, index) => [`-${part}.port=${base + 2 * index}`, `-${part}.port.grpc=${base + 2 * index + 1}`]);
    const args = [
      ...["server", "-s3", `-dir=${folder}`, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", ...ports],
      ...["-s3.port.iceberg=0", `-s3.localSocket=${folder}/s3.sock`, `-filer.localSocket=${folder}/filer.sock`],
      ...[`-s3.config=${folder}/s3.json`, `-s3.domainName=${DOMAIN}`],
      ...["-master.peers=none", "-master.volumeSizeLimitMB=64", "-volume.max=32", "-volume.minFreeSpace=0"],
    ];
    // Without the environment, whose AWS keys it would take as an identity.
    const server = daemon([condaProgram("seaweedfs", "weed"), ...args], { cwd: folder, env: {} });
    const store = Object.assign(new Seaweed(), { folder, server, base, url: `http://127.0.0.1:${base}` });

    const isWritable = async () => {
      await fetch(`${store.url}/${BUCKET}`, { method: "PUT" });
      await store.put(".ready", "1");
      return true;
    };
    await until("SeaweedFS to take a file", isWritable, 120_000).catch(async (error) => {
      await store.close();
      throw new Error(`${error.message}\n${server.output}`);
    });
    return store;
  }

  /** A node's environment. */
  get env() {
    return { AWS_PROXY_URL: this.url };
  }

  /** The keys of a configuration's section for the bucket. */
  config(keys = {}) {
    const all = { endpoint: this.url, bucket: BUCKET, region: "us-east-1", access_key: "key", secret_key: "secret", ...keys };
    return Object.entries(all).map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`).join("");
  }

  #object(key) {
    return `${this.url}/${BUCKET}/${key.split("/").map(encodeURIComponent).join("/")}`;
  }

  async put(key, body) {
    const response = await fetch(this.#object(key), { method: "PUT", body });
    assert.ok(response.ok, await response.text());
  }

  /** The bytes of an object, which must be there. */
  async get(key) {
    const response = await fetch(this.#object(key));
    assert.equal(response.status, 200, key);
    return Buffer.from(await response.arrayBuffer());
  }

  /** The keys of the files below a folder, as XML has them. */
  async keys(prefix) {
    const response = await fetch(`${this.url}/${BUCKET}?list-type=2&prefix=${encodeURIComponent(prefix)}`);
    assert.equal(response.status, 200);
    const keys = [...(await response.text()).matchAll(/<Key>([^<]*)<\/Key>/g)].map(([, key]) => key);
    return keys.filter((key) => !key.endsWith("/") && !key.endsWith(".stoa-cluster"));
  }

  async close() {
    await this.server.close();
    // No option moves these sockets.
    const sockets = PARTS.map((part, index) => `/tmp/seaweedfs-${part}-grpc-${this.base + 2 * index + 1}.sock`);
    for (const path of [this.folder, ...sockets]) await rm(path, { recursive: true, force: true });
  }
}
