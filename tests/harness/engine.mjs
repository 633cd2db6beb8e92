// Podman with a store of its own, in the place of Docker. Needs root, and a network of its own for published ports.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { daemon } from "./daemon.mjs";
import { output, scratch } from "./package.mjs";
import { until } from "./wait.mjs";

const DOCKER = 'docker() { if [ "$1" = compose ]; then shift; docker-compose "$@"; else podman "$@"; fi; }';

export class Engine {
  static async start() {
    const folder = scratch();
    const env = {
      PATH: process.env.PATH,
      HOME: folder,
      CONTAINERS_CONF: join(folder, "containers.conf"),
      CONTAINERS_STORAGE_CONF: join(folder, "storage.conf"),
      DOCKER_HOST: `unix://${folder}/socket`,
    };

    // Podman would raise both limits, which takes CAP_SYS_RESOURCE. crun refuses cgroups of mixed versions.
    await writeFile(
      env.CONTAINERS_CONF,
      `containers.default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
      network.network_config_dir = "${folder}/networks"
      engine = { runtime = "runc", cgroup_manager = "cgroupfs", events_logger = "file", tmp_dir = "${folder}/tmp" }`,
    );
    await writeFile(
      env.CONTAINERS_STORAGE_CONF,
      `storage = { driver = "overlay", graphroot = "${folder}/store", runroot = "${folder}/run" }`,
    );

    const api = daemon(["podman", "system", "service", "--time=0", env.DOCKER_HOST], { env });
    const engine = Object.assign(new Engine(), { env, api });
    await until("Podman's API", () => engine.sh("docker compose ls"));
    return engine;
  }

  /** Runs commands of the manual, and resolves with their standard output. */
  sh(commands, cwd) {
    return output("sh", ["-ec", `${DOCKER}\n${commands}`], { env: this.env, cwd });
  }

  /** Removes all containers and volumes. */
  clear() {
    return this.sh("docker rm --all --force --time=0; docker volume rm --all");
  }

  async close() {
    await this.clear();
    await this.api.close();
    // This also unmounts the store.
    await this.sh("docker rmi --all --force; docker images");
  }
}
