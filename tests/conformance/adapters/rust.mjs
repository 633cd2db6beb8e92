// The Rust client, behind sdk/client/examples/conformance_adapter.

import { join } from "node:path";

import { ROOT } from "../../harness/node.mjs";
import { AdapterProcess } from "../adapter-process.mjs";

const PROGRAM = process.env.CONFORMANCE_RUST ?? join(ROOT, "target/debug/examples/conformance_adapter");

export const start = (context) => new AdapterProcess(PROGRAM, [], context);
