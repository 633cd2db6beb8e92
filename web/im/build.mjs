// Builds the package into dist/. It checks no types, because the peers that they need are not installed here.

import { execFileSync } from "node:child_process";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";

import { bundleNative, bundleWechat } from "./bundles.mjs";
import { bundleReactUi } from "./react_ui.mjs";

const at = (path) => fileURLToPath(new URL(path, import.meta.url));

const TSC = at("../node_modules/@typescript/native/bin/tsc");
const compile = (project) => execFileSync(process.execPath, [TSC, "-p", at(project)], { stdio: "inherit" });

await rm(at("dist"), { recursive: true, force: true });
compile("tsconfig.json");

// WeChat's tools ignore `exports`. They copy the folder that `miniprogram` names, and load it as CommonJS.
await rm(at("dist/wechat"), { recursive: true });
await mkdir(at("dist/miniprogram"));
await writeFile(at("dist/wechat.js"), await bundleWechat("esm"));
await writeFile(at("dist/miniprogram/wechat.js"), await bundleWechat("cjs"));

compile("src/native/tsconfig.json");
await writeFile(at("dist/native.js"), await bundleNative());

compile("src/react_ui/tsconfig.json");
await bundleReactUi();
