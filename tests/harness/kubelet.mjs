// A stand-in for kubelets and cluster DNS, which need a container engine. It runs each scheduled pod's command in its
// machine's network namespace, with the pod's variables, volumes and user in a root it cannot write, and probes it.

import { execFile } from "node:child_process";
import { chmod, chown, mkdir, mkdtemp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { daemon } from "./daemon.mjs";
import { STOA } from "./node.mjs";
import { until } from "./wait.mjs";

const run = promisify(execFile);
/** Makes the working directory a root like the image's, in a private mount namespace. $1: the program; $2: hosts. */
const IMAGE = `
  mkdir -p usr/bin usr/lib usr/lib64 etc/ssl proc dev
  ln -s usr/bin usr/lib usr/lib64 .
  cp /bin/sh usr/bin/sh
  touch usr/bin/stoa etc/hosts dev/null dev/urandom
  echo "hosts: files" > etc/nsswitch.conf
  for path in usr/lib usr/lib64 etc/ssl dev/null dev/urandom; do
    if [ -e /$path ]; then mount -o bind,ro /$path $path; fi
  done
  mount --rbind /proc proc
  mount -o bind,ro "$1" usr/bin/stoa
  mount -o bind,ro "$2" etc/hosts
  shift 2`;

export const isReady = (pod) =>
  !pod.metadata.deletionTimestamp && pod.status.conditions?.some(({ type, status }) => type === "Ready" && status === "True");

export class Kubelets {
  /** Namespaces of the `Network`, by machine name. */
  machines = new Map();
  /** Processes, by the uid of their pod. */
  containers = new Map();
  /** Exit codes of the pods that were deleted. */
  exits = [];

  constructor(plane, network, namespace) {
    Object.assign(this, { plane, network, namespace, api: `/api/v1/namespaces/${namespace}`, hosts: join(plane.dir, "hosts") });
  }

  async addMachine(id) {
    const name = `machine-${id}`;
    const capacity = { cpu: "8", memory: "16Gi", pods: "10" };
    this.machines.set(name, id);
    await this.plane.ok("POST", "/api/v1/nodes", { metadata: { name }, status: { capacity } });
    await this.addVolume();
  }

  async addVolume() {
    const hostPath = { path: await mkdtemp(join(this.plane.dir, "volume-")) };
    const spec = { capacity: { storage: "20Gi" }, accessModes: ["ReadWriteOnce"], hostPath };
    await this.plane.ok("POST", "/api/v1/persistentvolumes", { metadata: { generateName: "volume-" }, spec });
  }

  /** Runs pods until `look` is content with them. Between such waits no pod starts, stops or changes its status. */
  until(what, look) {
    return until(what, async () => {
      await this.publishNames();
      const pods = await this.plane.list(`${this.api}/pods`);
      for (const pod of pods.filter((pod) => pod.spec.nodeName)) await this.sync(pod);
      return look(pods);
    }, 180_000).catch((error) => {
      throw new Error([error.message, ...[...this.containers.values()].map((child) => child.output)].join("\n\n"));
    });
  }

  async publishNames() {
    const slices = await this.plane.list(`/apis/discovery.k8s.io/v1/namespaces/${this.namespace}/endpointslices`);
    const names = slices.flatMap(({ metadata, endpoints }) => {
      const domain = `${metadata.labels["kubernetes.io/service-name"]}.${this.namespace}.svc`;
      const published = (endpoints ?? []).filter(({ conditions }) => conditions.ready);
      // Nothing routes cluster IPs here, so a Service's own name leads straight to its pods.
      return published.map(({ hostname, addresses }) => `${addresses[0]} ${hostname ? `${hostname}.` : ""}${domain}\n`);
    }).join("");
    if (names !== this.names) await writeFile(this.hosts, (this.names = names));
  }

  async sync(pod) {
    const { name, uid, deletionTimestamp } = pod.metadata;
    const path = `${this.api}/pods/${name}`;
    const ip = this.network.host(this.machines.get(pod.spec.nodeName));
    const child = this.containers.get(uid);
    if (deletionTimestamp) {
      child?.kill("SIGTERM");
      if (this.containers.delete(uid)) this.exits.push(await child.ended);
      await this.plane.ok("DELETE", `${path}?gracePeriodSeconds=0`);
    } else if (!child) {
      const status = { phase: "Running", hostIP: ip, podIP: ip };
      this.containers.set(uid, await this.start(await this.plane.ok("PATCH", `${path}/status`, { status })));
    } else if (child.exitCode !== null) {
      throw Object.assign(new Error(`${name} ended by itself`), { fatal: true });
    } else {
      const ready = await probe(pod, "readinessProbe");
      const conditions = [{ type: "Ready", status: ready ? "True" : "False", lastTransitionTime: new Date() }];
      if (ready !== isReady(pod)) await this.plane.ok("PATCH", `${path}/status`, { status: { conditions } });
    }
  }

  async start(pod) {
    const { containers: [container], volumes, securityContext, nodeName } = pod.spec;
    const root = join(this.plane.dir, pod.metadata.uid);
    const script = [IMAGE];
    for (const { name, mountPath, readOnly } of container.volumeMounts) {
      const source = await this.volume(volumes.find((volume) => volume.name === name), securityContext);
      await mkdir(join(root, mountPath), { recursive: true });
      script.push(`mount -o bind,${readOnly ? "ro" : "rw"} '${source}' .${mountPath}`);
    }
    script.push(`exec chroot --userspec=${securityContext.runAsUser}:${securityContext.runAsGroup} . "$@"`);
    const shell = ["unshare", "--mount", "sh", "-ec", script.join("\n"), "sh", STOA, this.hosts];
    const command = [...this.network.under(this.machines.get(nodeName)), ...shell, ...container.command];
    return daemon(command, { cwd: root, env: await this.environment(pod) });
  }

  /** The variables of the image, and of the pod. */
  async environment(pod) {
    const env = { PATH: "/usr/sbin:/usr/bin", STOA_DATA: "/data" };
    for (const { name, value, valueFrom: { fieldRef, secretKeyRef } = {} } of pod.spec.containers[0].env) {
      if (fieldRef) env[name] = fieldRef.fieldPath.split(".").reduce((object, key) => object[key], pod);
      else if (secretKeyRef) env[name] = atob((await this.plane.ok("GET", `${this.api}/secrets/${secretKeyRef.name}`)).data[secretKeyRef.key]);
      else env[name] = value.replaceAll(/\$\((\w+)\)/g, (whole, earlier) => env[earlier] ?? whole);
    }
    return env;
  }

  /** The folder with a volume's content. */
  async volume({ persistentVolumeClaim, configMap, secret }, { fsGroup }) {
    const read = (path) => this.plane.ok("GET", path);
    let dir = await mkdtemp(join(this.plane.dir, "volume-"));
    if (persistentVolumeClaim) {
      const claim = await read(`${this.api}/persistentvolumeclaims/${persistentVolumeClaim.claimName}`);
      dir = (await read(`/api/v1/persistentvolumes/${claim.spec.volumeName}`)).spec.hostPath.path;
      await mkdir(join(dir, "lost+found"), { recursive: true, mode: 0o700 });
    } else if (configMap || secret) {
      const { data } = await read(secret ? `${this.api}/secrets/${secret.secretName}` : `${this.api}/configmaps/${configMap.name}`);
      for (const [name, content] of Object.entries(data)) {
        await writeFile(join(dir, name), content, { encoding: secret ? "base64" : "utf8", mode: (secret ?? configMap).defaultMode });
        await chown(join(dir, name), 0, fsGroup);
      }
    }
    await chown(dir, 0, fsGroup);
    await chmod(dir, 0o2770);
    return dir;
  }

  /** What a command prints in a pod, as by `kubectl exec`. */
  async exec(pod, ...command) {
    const { pid } = this.containers.get(pod.metadata.uid);
    const enter = [`--target=${pid}`, "--net", "--mount", "--root", "--wd"];
    return (await run("nsenter", [...enter, ...command], { env: await this.environment(pod) })).stdout;
  }

  async close() {
    await Promise.all([...this.containers.values()].map((child) => child.close()));
  }
}

/** Whether a pod passes one of its probes now. */
export function probe(pod, kind) {
  const [container] = pod.spec.containers;
  const { path, port } = container[kind].httpGet;
  const { containerPort } = container.ports.find(({ name }) => name === port);
  return fetch(`http://${pod.status.podIP}:${containerPort}${path}`).then(({ ok }) => ok, () => false);
}
