// A real S3 server of its own: moto, from PyPI with the other tools of the tests.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, request } from "node:http";
import { join } from "node:path";

import { ROOT } from "../../../harness/node.mjs";
import { freeBase } from "../../../harness/ports.mjs";
import { until } from "../../../harness/wait.mjs";

const BUCKET = "lives";

export class Store {
  /** Says of a conditional write at the endpoint of `denyReadsOf` whether it fails. */
  failsWrite = () => false;
  /** Says of such a write whether its condition is ignored, as some stores do. */
  ignoresCondition = () => false;

  /** A store that nobody can reach yet. */
  static async plan() {
    return Object.assign(new Store(), { port: await freeBase() });
  }

  get url() {
    return `http://127.0.0.1:${this.port}`;
  }

  /** What a node is told of it. */
  get config() {
    const access = `access_key = "key"\nsecret_key = "secret"\nregion = "us-east-1"`;
    return `[live.store]\nendpoint = "${this.url}"\nbucket = "${BUCKET}"\nfolder = "calls"\n${access}\n`;
  }

  async start() {
    const program = join(ROOT, "tests/.venv/bin/moto_server");
    this.child = spawn(program, ["-H", "127.0.0.1", "-p", `${this.port}`], { stdio: "ignore" });
    await until("there to be a bucket", () => this.add(BUCKET));
  }

  /** Makes a bucket. One that is made without a signature is listed without one. */
  async add(bucket) {
    return (await fetch(`${this.url}/${bucket}`, { method: "PUT", headers: { "x-amz-acl": "public-read" } })).ok;
  }

  /** The answer for an object at `s3://bucket/key`. The store checks no signature. */
  get(location) {
    const authorization = "AWS4-HMAC-SHA256 Credential=key/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0";
    return fetch(location.replace("s3:/", this.url), { headers: { authorization } });
  }

  /** The names of everything in a bucket but the stamps of clusters. */
  async names(bucket = BUCKET) {
    const listed = await (await fetch(`${this.url}/${bucket}?list-type=2`)).text();
    return [...listed.matchAll(/<Key>([^<]*)<\/Key>/g)].map(([, name]) => name).filter((name) => !name.endsWith(".stoa-cluster"));
  }

  /** Returns another endpoint of the store, at which the keys may only write to these buckets. */
  async denyReadsOf(...buckets) {
    this.proxy = createServer((asked, answer) => {
      const { method, url, headers } = asked;
      const isDenied = buckets.some((bucket) => url.startsWith(`/${bucket}/`));
      if (isDenied && !["PUT", "POST"].includes(method)) return answer.writeHead(403).end();
      if (headers["if-none-match"] && this.failsWrite(url)) return answer.writeHead(400).end("<Code>RequestTimeout</Code>");
      if (this.ignoresCondition(url)) delete headers["if-none-match"];
      const passed = request(this.url + url, { method, headers }, (got) => got.pipe(answer.writeHead(got.statusCode, got.headers)));
      asked.pipe(passed.on("error", () => answer.destroy()));
    });
    await once(this.proxy.listen(0, "127.0.0.1").unref(), "listening");
    return `http://127.0.0.1:${this.proxy.address().port}`;
  }

  async close() {
    this.proxy?.close();
    this.child?.kill("SIGKILL");
  }
}
