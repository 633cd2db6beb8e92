// The browsers of sdk/simulation. Each line of the input is a command in JSON, and gets one line as its response.
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { runInThisContext } from "node:vm";
import { buildSync, stop } from "esbuild";

const entry = fileURLToPath(new URL("browser.ts", import.meta.url));
const { outputFiles } = buildSync({
  entryPoints: [entry],
  bundle: true,
  write: false,
  format: "iife",
  globalName: "bundle",
  target: "es2022",
});
await stop();
const { respond } = runInThisContext(`${outputFiles[0].text}; bundle`, { filename: "simulated.js" });

for await (const line of createInterface({ input: process.stdin })) {
  process.stdout.write(`${JSON.stringify(await respond(JSON.parse(line)))}\n`);
}
