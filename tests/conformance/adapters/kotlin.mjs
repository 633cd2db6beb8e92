// The Kotlin client, from the jar and the adapter that `cargo xtask adapters` has compiled.

import { join } from "node:path";

import { TARGET } from "../../harness/package.mjs";
import { AdapterProcess } from "../adapter-process.mjs";

const CLASSES = process.env.CONFORMANCE_KOTLIN ?? join(TARGET, "debug/sdk/kotlin");
/** Each JVM lives for seconds, and a killed one would leave its statistics in a file. */
const QUICK_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"];

/** The arguments of `java` before the name of a class. */
export const JVM_ARGS = [...QUICK_JVM, "--enable-native-access=ALL-UNNAMED", "-cp", `${CLASSES}:${CLASSES}/*`];

export const start = (context) => new AdapterProcess("java", [...JVM_ARGS, "AdapterKt"], context);
