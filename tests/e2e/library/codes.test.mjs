// QR codes and barcodes in files and live streams. zint draws them.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { createReadStream, mkdirSync, symlinkSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

import { EAGER, LOCAL_URLS, LibraryClient, ffmpeg, run, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { MpsClient } from "./kit/mps.mjs";

const config = `[[library.sources.folders]]\nname = "films"\npath = "${scratch}"\n`;
const shared = stage({ node: { env: { ...EAGER, ...LOCAL_URLS }, config } });
const parameters = { onlyListed: true, checks: [{ name: "QRCode" }, { name: "BarCode" }] };
const request = { input: { object: { location: "films", path: "codes.flv" } }, output: { export: { location: "films", path: "/reports/" } }, steps: [{ kind: "inspect", parameters }] };

/** Name, zint's symbology and data, what is reported, start and end, and a point within the code. */
const CODES = [
  ["QRCode", "QRCODE", "https://example.com/win", "https://example.com/win", 1, 4, [80, 80]],
  ["QRCode", "QRCODE", "价\\nPosition: 1x1\\e", "价 Position: 1x1?", 2, 5, [520, 80]],
  ["BarCode", "EANX", "590123412345", "5901234123457", 3, 6, [320, 270]],
];

const images = await Promise.all(CODES.map(async ([, symbology, data], index) => {
  const [path, options] = [join(scratch, `code${index}.png`), symbology === "QRCODE" ? ["--scale=2", "--eci=26"] : []];
  await run("zint", ["-b", symbology, "--esc", "--quietzones", ...options, "-d", data, "-o", path]);
  return ["-i", path];
}));
const overlays = CODES.map(([, , , , start, end, [x, y]]) => `overlay=${x}-w/2:${y}-h/2:enable='gte(t,${start})*lt(t,${end})'`);
const path = join(scratch, "codes.flv");
await ffmpeg("-f", "lavfi", "-i", "testsrc2=s=640x360:r=10:d=7", ...images.flat(), "-filter_complex", overlays.join(","), "-c:v", "libx264", "-preset", "ultrafast", "-pix_fmt", "yuv420p", path);

/** `shift` is the time that the findings give to the film's start. */
function assertCodes(findings, shift = 0) {
  const seconds = (time) => Math.round((time - shift) * 10) / 10;
  const told = findings.map(({ name, text, start, end }) => [name, text, seconds(start), seconds(end)]);
  assert.deepEqual(told, CODES.map(([name, , , text, start, end]) => [name, text, start, end]));
  for (const [index, { area: [left, top, right, bottom] }] of findings.entries()) {
    const [x, y] = CODES[index].at(-1);
    assert.ok(Math.hypot((left + right) / 2 - x, (top + bottom) / 2 - y) < 15 && right - left > 80 && right - left < 220, JSON.stringify(findings[index]));
  }
}

/** Another server, which has the film as a stream. */
async function streamUrl(later) {
  const server = createServer((_, response) => createReadStream(path).pipe(response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  later({ close: async () => void server.close().closeAllConnections() });
  return `http://127.0.0.1:${server.address().port}/codes.flv`;
}

async function inspectLive(client, url) {
  const { id } = await client.ask("POST", "/v1/streams/codes/tasks", { url, inspect: { parameters } });
  return until("the task to end", async () => {
    const task = await client.ask("GET", `/v1/streams/codes/tasks/${id}`);
    return ["done", "failed"].includes(task.state) && task;
  }, 180_000);
}

scenario("each code of a file is found with its time, its place and its text", shared, async () => {
  const { steps: [step] } = await new LibraryClient(shared.node).task(request);
  assert.equal(step.state, "done", JSON.stringify(step.fault));
  assertCodes(step.report.findings);
  assert.equal(step.report.score, 100);
});

scenario("each code of a live stream is reported when it appears and when it has gone", shared, async ({ later }) => {
  const client = new LibraryClient(shared.node);
  const { state, fault, report } = await inspectLive(client, await streamUrl(later));
  assert.equal(state, "done", JSON.stringify(fault));
  assertCodes(report.findings, report.findings[0].start - 1);
  const reported = (await client.ask("GET", "/v1/events")).events.flatMap(({ inspection }) => inspection?.finding ?? []);
  for (const [, , , text] of CODES) assert.deepEqual(reported.filter((it) => it.text === text).map((it) => "end" in it), [false, true]);
});

extended("a client of MPS gets the times and areas of codes", shared, async ({ later }) => {
  const mps = later(new MpsClient(shared));
  const { Definition } = await mps.call("CreateQualityControlTemplate", { Name: "Codes", QualityControlItemSet: [{ Type: "QRCode" }, { Type: "BarCode" }] });
  const InputInfo = { Type: "VOD", VODInputInfo: { FileId: (await new LibraryClient(shared.node).upload(path)).id } };
  const { AiQualityControlTaskResult: { Output } } = await mps.run("ProcessMedia", { InputInfo, AiQualityControlTask: { Definition } });
  const told = Output.QualityControlResultSet.map(({ Type, QualityControlItems }) => [Type, ...QualityControlItems.map((it) => [it.StartTimeOffset, it.EndTimeOffset, it.AreaCoordSet.length])]);
  assert.deepEqual(told, [["BarCode", [3, 6, 4]], ["QRCode", [1, 4, 4], [2, 5, 4]]]);
});

extended("a node without the reader names the package", {}, async ({ later }) => {
  const PATH = join(scratch, "bin");
  mkdirSync(PATH);
  for (const program of ["ffmpeg", "ffprobe"]) symlinkSync((await run("which", [program])).stdout.trim(), join(PATH, program));
  const node = await StoaNode.start({ env: { ...EAGER, ...LOCAL_URLS, PATH }, config });
  later({ close: () => node.stop() });
  const client = new LibraryClient(node);
  for (const { fault } of [(await client.task(request)).steps[0], await inspectLive(client, await streamUrl(later))]) {
    assert.equal(fault.kind, "NotInstalled");
    assert.match(fault.message, /ZXingReader is not installed.*zxing-cpp-tools/);
  }
});
