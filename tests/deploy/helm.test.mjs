// The life of one Helm release on a real control plane, whose pods are real nodes. Each test goes on from the last.

import { strict as assert } from "node:assert";
import { appendFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { RoomServiceClient } from "livekit-server-sdk";

import { tunnel } from "../harness/container.mjs";
import { DOMAIN, HttpsClient } from "../harness/https.mjs";
import { Kubelets, isReady, probe } from "../harness/kubelet.mjs";
import { ControlPlane } from "../harness/kubernetes.mjs";
import { Network } from "../harness/network.mjs";
import { ROOT } from "../harness/node.mjs";
import { Pebble } from "../harness/pebble.mjs";
import { until } from "../harness/wait.mjs";

const CHART = join(ROOT, "deploy/helm/stoa");
const API = "/api/v1/namespaces/calls";
const BUDGETS = "/apis/policy/v1/namespaces/calls/poddisruptionbudgets";
const plane = new ControlPlane();
let network, kubelets, keys, fewestRunning;

const helm = (...args) => plane.run("helm", "--namespace=calls", ...args);
const kubectl = (...args) => plane.run("kubectl", "--namespace=calls", ...args);
const rooms = (pod, port = 7880) => new RoomServiceClient(`http://${pod.status.podIP}:${port}`, ...keys);
const status = (pod) => kubelets.exec(pod, "stoa", "cluster", "status");
const idOf = async (pod) => parseInt((await status(pod)).split("\n").find((line) => line.includes(` ${pod.metadata.name}.`)));
const evict = (name) =>
  plane.request("POST", `${API}/pods/${name}/eviction`, { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } });

/** Waits for `count` ready pods, none of which is among `old`. */
function ready(count = 3, old = []) {
  const isNew = (pod) => old.every(({ metadata }) => metadata.uid !== pod.metadata.uid);
  return kubelets.until(`${count} ready pods`, (pods) => {
    fewestRunning = Math.min(fewestRunning, kubelets.containers.size);
    return pods.filter(isReady).filter(isNew).length === count && pods;
  });
}

/** Waits until the pods are the voters of one cluster, which has the first room and takes the first key. */
async function areOneCluster(pods) {
  for (const pod of pods) {
    await kubelets.until("every voter", async () => (await status(pod)).match(/ voter /g).length === pods.length);
    await kubelets.until("the room", async () => (await rooms(pod).listRooms(["kept"])).length === 1);
  }
}

before(async () => {
  network = await Network.create(5);
  await plane.start(network, 5);
  kubelets = new Kubelets(plane, network, "calls");
});

after(async () => {
  await kubelets?.close();
  await plane.close();
  await network?.close();
});

test("a typo or an impossible value is refused by name", async () => {
  await helm("lint", "--strict", CHART);
  for (const [value, named] of [
    ["replica=3", /'replica'/], ["image.tags=x", /'tags'/], ["resources.request.cpu=1", /'request'/], ["shards=9", /shards/],
    ["tls.port=443", /tls.port/], ["persistence.size=20GB", /persistence.size/], ["publicIPs.a=example.org", /publicIPs/],
    ["domain=https://example.org", /domain/],
    ["voters=2", /voters/], ["roundTripMs=301", /roundTripMs/], ["region.name=a b", /region.name/], ["region.latitude=50", /longitude/],
    ["edges.replica=2", /'replica'/], ["edges.upstreams={example.org}", /edges.upstreams/], ["replicas=0", /edges.upstreams/],
    ["edges.enabled=true,edges.autoscaling.maxReplicas=1", /maxReplicas/],
  ]) {
    await assert.rejects(helm("install", "stoa", CHART, "--set", value), ({ stderr }) => named.test(stderr), value);
  }
});

test("on two machines the third pod waits, and the others are alive and not ready", async () => {
  for (const id of [1, 2]) await kubelets.addMachine(id);
  await kubelets.addVolume();
  await helm("install", "stoa", CHART, "--create-namespace");
  await kubelets.until("a pod without a machine", (pods) => JSON.stringify(pods).includes("2 node(s) didn't have free ports"));
  const started = await kubelets.until("two live pods", async (pods) => {
    const started = pods.filter((pod) => pod.status.podIP);
    const probes = started.flatMap((pod) => [probe(pod, "startupProbe"), probe(pod, "livenessProbe")]);
    return (await Promise.all(probes)).filter(Boolean).length === 4 && started;
  });
  for (const pod of started) assert.equal(await probe(pod, "readinessProbe"), false);
});

test("on three machines they form one cluster, which takes the generated key", async () => {
  await kubelets.addMachine(3);
  const pods = await ready();
  assert.equal(new Set(pods.map((pod) => pod.spec.nodeName)).size, 3);
  keys = atob(await kubectl("get", "secret", "stoa", "-o", "jsonpath={.data.keys}")).trim().split(": ");
  await until("a room", () => rooms(pods[0]).createRoom({ name: "kept", emptyTimeout: 3600 }));
  await areOneCluster(pods);
});

test("a second eviction is refused, and the evicted node comes back on another machine", async () => {
  const [first] = await ready();
  await kubelets.addMachine(4);
  await kubectl("cordon", first.spec.nodeName);
  await kubelets.until("the first eviction", async () => (await evict("stoa-0")).status === 201);
  const second = await evict("stoa-1");
  assert.equal(second.status, 429);
  assert.match(second.body, /disruption budget/);
  const pods = await ready(3, [first]);
  assert.equal(pods[0].spec.nodeName, "machine-4");
  await areOneCluster(pods);
  await kubectl("uncordon", first.spec.nodeName);
});

test("an upgrade replaces one pod at a time, keeps key and data, and brings TLS, TURN, RTMPS, SRT and public addresses", async () => {
  const old = await ready();
  const subject = ["-subj", "/CN=stoa.test", "-addext", "subjectAltName=DNS:stoa.test"];
  await plane.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "tls.key", "-out", "tls.crt", ...subject);
  await kubectl("create", "secret", "tls", "certificate", "--cert=tls.crt", "--key=tls.key");
  const publicIPs = {};
  for (const [name, id] of kubelets.machines) {
    publicIPs[name] = network.host(100 + id);
    await network.inside(id, "ip", "address", "add", `${publicIPs[name]}/24`, "dev", "eth0");
  }
  await writeFile(join(plane.dir, "values.yaml"), JSON.stringify({
    publicIPs,
    minReadySeconds: 0,
    config: "[room]\r\nmax_participants = 7\r\n",
    tls: { secretName: "certificate" },
    turn: { udpPort: 3478, tcpPort: 3478 },
    live: { rtmpsPort: 1937, srtPort: 9001 },
    service: { type: "LoadBalancer" },
  }));
  await helm("upgrade", "stoa", CHART, "--values=values.yaml");
  fewestRunning = 3;
  const pods = await ready(3, old);
  assert.equal(fewestRunning, 2);
  await areOneCluster(pods);
  assert.equal((await until("a room", () => rooms(pods[0]).createRoom({ name: "new" }))).maxParticipants, 7);
  for (const { metadata, spec, status } of pods) {
    assert.ok(kubelets.containers.get(metadata.uid).output.includes(`addresses=[${publicIPs[spec.nodeName]}]`));
    assert.match(kubelets.containers.get(metadata.uid).output, /listening for RTMPS.*:1937/);
    assert.match(kubelets.containers.get(metadata.uid).output, /listening for SRT.*:9001/);
    await plane.run("curl", "--fail", "--cacert", "tls.crt", "--resolve", `stoa.test:7443:${status.podIP}`, "https://stoa.test:7443/healthz");
  }
  assert.deepEqual((await plane.ok("GET", `${API}/services/stoa`)).spec.ports.map(({ port }) => port).sort(), [1935, 1937, 443, 9001]);
  assert.deepEqual(kubelets.exits, [0, 0, 0, 0]);
});

test("a node that lost its volume replaces itself", async () => {
  const [first] = await ready();
  const lost = await idOf(first);
  await kubectl("delete", "--wait=false", "pvc/data-stoa-0", "pod/stoa-0");
  const pods = await ready(3, [first]);
  await kubelets.until("a new id", async () => (await idOf(pods[0])) > lost);
  await areOneCluster(pods);
});

test("a further replica joins, and is removed again", async () => {
  const old = await ready();
  await helm("upgrade", "stoa", CHART, "--reuse-values", "--set=replicas=4");
  const pods = await ready(4, old);
  await areOneCluster(pods);
  await kubelets.exec(pods[0], "stoa", "cluster", "remove", `--node=${await idOf(pods[3])}`);
  await helm("upgrade", "stoa", CHART, "--reuse-values", "--set=replicas=3");
  await areOneCluster(await ready(3, pods));
});

test("uninstalling leaves volumes and secret, and a new install finds them", async () => {
  await helm("uninstall", "stoa");
  await kubelets.until("no pod", (pods) => pods.length === 0);
  await until("no service", async () => (await plane.list(`${API}/services`)).length === 0);
  assert.deepEqual(await plane.list(BUDGETS), []);
  await helm("install", "stoa", CHART);
  await areOneCluster(await ready());
  await helm("uninstall", "stoa");
  await kubelets.until("no pod", (pods) => pods.length === 0);
});

test("one node runs with an existing secret and other ports, of which only media's are the host's", async () => {
  await kubelets.addVolume();
  await helm("install", "small", CHART, "--set=replicas=1,existingSecret=stoa,hostNetwork=false,shards=1,portBase=8880");
  const [pod] = await ready(1);
  assert.deepEqual(pod.spec.containers[0].ports.flatMap(({ hostPort }) => hostPort ?? []), [8881, 8882]);
  assert.deepEqual(await rooms(pod, 8880).listRooms(), []);
});

test("edges find the nodes with a key of their own, which an upgrade keeps", async () => {
  const old = await ready(1);
  await helm("upgrade", "small", CHART, "--reuse-values", "--set=edges.enabled=true,edges.replicas=1,edges.portBase=9880");
  const [node, edge] = await ready(2, old);
  assert.deepEqual(edge.spec.containers[0].ports.flatMap(({ hostPort }) => hostPort ?? []), [9881, 9882, 9883]);
  assert.deepEqual(edge.spec.volumes.map(({ name }) => name), ["config"]);

  for (const [service, pod] of [["small-stoa", node], ["small-stoa-edge", edge]]) {
    const { selector } = (await plane.ok("GET", `${API}/services/${service}`)).spec;
    const labels = Object.entries(selector).map((label) => label.join("="));
    assert.equal(await kubectl("get", "pods", `--selector=${labels}`, "--output=name"), `pod/${pod.metadata.name}\n`);
  }

  const secret = async () => (await plane.ok("GET", `${API}/secrets/small-stoa-edge`)).data;
  const earlier = await secret();
  assert.deepEqual(Object.keys(earlier), ["edge-key"]);
  await helm("upgrade", "small", CHART, "--reuse-values");
  assert.deepEqual(await secret(), earlier);
});

test("a release without nodes is a second tier, with TLS and an autoscaler", async () => {
  const old = await ready(2);
  const [node, upper] = old;
  const edges = {
    enabled: true,
    replicas: 1,
    autoscaling: { maxReplicas: 3 },
    upstreams: [`http://${upper.status.podIP}:9880`, `http://${node.status.podIP}:8880`],
    existingSecret: "small-stoa-edge",
    tls: { secretName: "certificate" },
  };
  await helm("install", "far", CHART, "--set=replicas=0", `--set-json=edges=${JSON.stringify(edges)}`);
  const [lower] = await ready(1, old);
  const kinds = (await helm("get", "manifest", "far")).match(/(?<=^kind: )\w+/gm);
  assert.deepEqual(kinds.sort(), ["ConfigMap", "Deployment", "HorizontalPodAutoscaler", "PodDisruptionBudget", "Service"]);
  await plane.run("curl", "--fail", "--cacert", "tls.crt", "--resolve", `stoa.test:8443:${lower.status.podIP}`, "https://stoa.test:8443/readyz");

  const token = await kubelets.exec(node, "stoa", "token", "--identity=me", "--grants=record");
  await until("the node to list the second tier", async () => {
    const answer = await fetch(`http://${node.status.podIP}:8880/v1/edges`, { headers: { authorization: `Bearer ${token.trim()}` } });
    return (await answer.json()).edges.some(({ name, tier }) => name === lower.metadata.name && tier === 2);
  });
});

test("only the networks that the values list may read the metrics and name clients", async () => {
  const trust = async (values) => (await helm("template", CHART, `--set=${values}`)).match(/STOA_(METRICS_ADDRESSES|TRUSTED_PROXIES)/g);
  const listed = "clusterNetworks={10.244.0.0/16}";
  assert.equal(await trust("edges.enabled=true"), null);
  assert.deepEqual(await trust(`${listed},edges.enabled=true`), ["STOA_METRICS_ADDRESSES", "STOA_METRICS_ADDRESSES"]);
  assert.deepEqual(await trust(`${listed},config=behind_proxy = true`), ["STOA_METRICS_ADDRESSES", "STOA_TRUSTED_PROXIES"]);
  await assert.rejects(trust("config=behind_proxy = true"), ({ stderr }) => /list them in clusterNetworks/.test(stderr));
});

test("with a domain name a node orders its certificate through the Service's HTTPS port, but not behind a proxy", async (t) => {
  const values = [`--set=domain=${DOMAIN},service.type=LoadBalancer`];
  const proxied = await helm("template", CHART, ...values, "--set=clusterNetworks={10.244.0.0/16},config=behind_proxy = true");
  assert.deepEqual([/STOA_DOMAIN/.test(proxied), /port: 7880/.test(proxied), /https/.test(proxied)], [true, true, false]);

  const pebble = await Pebble.prepare();
  t.after(() => pebble.close());
  await pebble.start();
  const bridge = `${network.subnet}.254`;
  const extraEnv = Object.entries({
    STOA_TLS__DIRECTORY: `https://${DOMAIN}:${await tunnel("127.0.0.1", pebble.base, bridge)}/dir`,
    STOA_TLS__DIRECTORY_CA: "/etc/stoa/secret/pebble",
    STOA_TLS__RETRY_S: "1",
  }).map(([name, value]) => ({ name, value }));
  await plane.ok("PATCH", `${API}/secrets/stoa`, { stringData: { pebble: pebble.own.pem } });
  const old = await ready(3);
  await helm("upgrade", "small", CHART, "--reuse-values", ...values, `--set-json=extraEnv=${JSON.stringify(extraEnv)}`);
  const pod = (await ready(1, old)).find(({ metadata }) => metadata.name === "small-stoa-0");

  const { targetPort } = (await plane.ok("GET", `${API}/services/small-stoa`)).spec.ports.find(({ port }) => port === 443);
  const { containerPort } = pod.spec.containers[0].ports.find(({ name }) => name === targetPort);
  const port = await tunnel(pod.status.podIP, containerPort);
  pebble.route = (kind) => kind === "tls" && port;
  await appendFile(kubelets.hosts, `${bridge} ${DOMAIN}\n`);
  await until("a valid certificate", () => new HttpsClient(port, pebble.root).certificate());
});
