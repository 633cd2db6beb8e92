// A real Kubernetes control plane in a network namespace: etcd, API server, controller manager and scheduler.

import { execFile } from "node:child_process";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";

import { daemon } from "./daemon.mjs";
import { until } from "./wait.mjs";

const run = promisify(execFile);
const CONTROLLERS = [
  "statefulset", "disruption", "garbage-collector", "serviceaccount", "endpointslice", "persistentvolume-binder",
  "persistentvolumeclaim-protection", "deployment", "replicaset",
].map((name) => `${name}-controller`);
const START_MS = 180_000;

export class ControlPlane {
  daemons = [];
  token = randomUUID();

  /** Starts it in namespace `id` of a `Network`. */
  async start(network, id) {
    this.dir = await mkdtemp(join(tmpdir(), "stoa-kubernetes-"));
    this.server = `https://${network.host(id)}:6443`;
    await this.writeCredentials();
    const start = (...command) => this.daemons.push(daemon([...network.under(id), ...command], { cwd: this.dir }));
    start("etcd", "--data-dir=etcd");
    start(
      "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=.", "--token-auth-file=tokens.csv",
      `--bind-address=${network.host(id)}`, `--advertise-address=${network.host(id)}`,
      "--service-account-issuer=test", "--service-account-key-file=sa.key", "--service-account-signing-key-file=sa.key",
      "--service-cluster-ip-range=192.0.2.0/24", "--disable-admission-plugins=TaintNodesByCondition",
    );
    await until("the API server", async () => {
      const dead = this.daemons.find((child) => child.exitCode !== null);
      if (dead) throw Object.assign(new Error(dead.output), { fatal: true });
      this.ca = await readFile(join(this.dir, "apiserver.crt"));
      return (await this.request("GET", "/readyz")).status === 200;
    }, START_MS);
    const common = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"];
    start("kube-controller-manager", ...common, `--controllers=${CONTROLLERS}`, "--pvclaimbinder-sync-period=1s");
    start("kube-scheduler", ...common);
  }

  async writeCredentials() {
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    await writeFile(join(this.dir, "sa.key"), privateKey.export({ type: "pkcs1", format: "pem" }));
    await writeFile(join(this.dir, "tokens.csv"), `${this.token},admin,admin,system:masters\n`);
    await writeFile(join(this.dir, "kubeconfig"), JSON.stringify({
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name: "test", cluster: { server: this.server, "certificate-authority": "apiserver.crt" } }],
      users: [{ name: "test", user: { token: this.token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
      "current-context": "test",
    }), { mode: 0o600 });
  }

  /** One request to the API server: `{status, body}`. */
  async request(method, path, body) {
    const type = method === "PATCH" ? "application/strategic-merge-patch+json" : "application/json";
    const headers = { authorization: `Bearer ${this.token}`, "content-type": type };
    const sent = request(`${this.server}${path}`, { method, headers, ca: this.ca }).end(JSON.stringify(body));
    const [response] = await once(sent, "response");
    return { status: response.statusCode, body: await text(response) };
  }

  /** The object in the answer to a request that must succeed. */
  async ok(method, path, object) {
    const { status, body } = await this.request(method, path, object);
    if (status >= 300) throw new Error(`${method} ${path}: ${body}`);
    return JSON.parse(body);
  }

  async list(path) {
    return (await this.ok("GET", path)).items;
  }

  /** Runs `helm` or `kubectl`. None of the caller's variables can point it at another cluster. */
  async run(program, ...args) {
    const env = { PATH: process.env.PATH, HOME: this.dir, KUBECONFIG: join(this.dir, "kubeconfig") };
    return (await run(program, args, { env, cwd: this.dir })).stdout;
  }

  async close() {
    await Promise.all(this.daemons.map((child) => child.close()));
    if (this.dir) await rm(this.dir, { recursive: true, force: true });
  }
}
