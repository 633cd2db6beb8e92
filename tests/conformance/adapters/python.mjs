// The Python client, from the wheel that `cargo xtask adapters` has unpacked.

import { join } from "node:path";

import { ROOT } from "../../harness/node.mjs";
import { TARGET } from "../../harness/package.mjs";
import { AdapterProcess } from "../adapter-process.mjs";

export const PACKAGES = process.env.CONFORMANCE_PYTHON ?? join(TARGET, "debug/sdk/python");
const SCRIPT = join(ROOT, "tests/conformance/adapters/python_adapter.py");

export const start = (context) => new AdapterProcess("python3", [SCRIPT], context, { PYTHONPATH: PACKAGES });
