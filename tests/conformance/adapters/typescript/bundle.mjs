// Bundles an adapter with the client's sources.

import { execFile } from "node:child_process";
import { rename } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { ROOT } from "../../../harness/node.mjs";

const ESBUILD = join(ROOT, "web/node_modules/.bin/esbuild");
const SOURCES = join(ROOT, "web/im/src");

/** Where the bundle of `node` or `browser` lies. */
export const bundlePath = (platform) => join(ROOT, `tests/out/conformance/in-${platform}.mjs`);

export async function bundle(platform) {
  // Another run may be reading the bundle.
  const temporary = `${bundlePath(platform)}.${process.pid}`;
  await promisify(execFile)(ESBUILD, [
    join(ROOT, `tests/conformance/adapters/typescript/in-${platform}.mjs`),
    "--bundle",
    "--format=esm",
    "--external:ws",
    `--platform=${platform}`,
    `--alias:@stoa/im=${SOURCES}/index.ts`,
    `--alias:@stoa/im/node=${SOURCES}/node.ts`,
    `--outfile=${temporary}`,
  ]);
  await rename(temporary, bundlePath(platform));
}
