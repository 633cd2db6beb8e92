// Photos as phones store them, and the images that are taken from videos.

import { strict as assert } from "node:assert";
import { readFile } from "node:fs/promises";
import { after } from "node:test";

import { EAGER, LibraryClient } from "../../harness/library.mjs";
import { QUADRANTS, quadrants, run, Samples } from "../../harness/samples.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { box, heifGrid, u32 } from "../files/kit/heif.mjs";

const shared = stage({ node: { env: EAGER } });
const library = () => new LibraryClient(shared.node);
const samples = new Samples();
after(() => samples.close());

/** The names of the colours in the corners of an asset's image, row after row. */
async function corners(asset, file) {
  const url = library().url(`/v1/assets/${asset}/files/${file}/content`);
  const response = await fetch(url, { headers: { authorization: `Bearer ${library().token}` } });
  const path = await samples.write(`${file}.jpg`, Buffer.from(await response.arrayBuffer()));
  const options = "-v error -vf scale=8:8:flags=area -pix_fmt rgb24 -f rawvideo".split(" ");
  await run("ffmpeg", "-i", path, ...options, `${path}.raw`);

  const pixels = await readFile(`${path}.raw`);
  const names = { "+--": "red", "-+-": "lime", "--+": "blue", "++-": "yellow" };
  const level = (value) => (value > 235 ? "+" : value < 20 ? "-" : `(${value})`);
  const levels = [0, 7, 56, 63].map((at) => [...pixels.subarray(3 * at, 3 * at + 3)].map(level).join(""));
  return levels.map((colour) => names[colour] ?? colour);
}

/** Uploads a grid of 160 by 96 pixels, and returns what the asset says and its cover shows. */
async function photo(name, options) {
  const file = await heifGrid(samples, name, { source: quadrants(160, 96), ...options });
  const { id, state, fault, info, cover } = await library().upload(await samples.write(name, file));
  assert.equal(state, "ready", JSON.stringify(fault));
  assert.deepEqual([info.container, info.bytes, info.duration], ["mov", file.length, 0]);
  const { codec, width, height, rotation } = info.video[0];
  return [codec, width, height, rotation, ...(await corners(id, cover))];
}

scenario("a HEIC or AVIF of tiles is joined, cropped and turned", shared, async () => {
  const properties = [box("irot", [3])];
  const upright = [96, 160, 90, "blue", "red", "yellow", "lime"];
  assert.deepEqual(await photo("turned-heic", { properties }), ["hevc", ...upright]);
  assert.deepEqual(await photo("turned-avif", { codec: "av01", properties }), ["av1", ...upright]);

  // The right 64 columns, mirrored from top to bottom.
  const cropped = [box("clap", u32(64, 1, 96, 1, 48, 1, 0, 1)), box("imir", [0])];
  const right = ["hevc", 64, 96, 0, "yellow", "yellow", "lime", "lime"];
  assert.deepEqual(await photo("cropped", { properties: cropped }), right);
});

scenario("a photo has the matrix and the range that its container states", shared, async () => {
  const format = "scale=out_color_matrix=bt709:out_range=pc,format=yuv420p,setparams=range=tv:colorspace=unknown";
  const properties = [box("colr", "nclx", [0, 1, 0, 13, 0, 1, 0x80])];
  assert.deepEqual((await photo("full", { format, properties })).slice(4), QUADRANTS);
});

scenario("a snapshot of MPEG-TS whose video starts late shows the frame of its time", shared, async () => {
  const colours = "color=red:s=64x36:r=10:d=4,drawbox=c=blue:t=fill:enable='gte(t,2)'";
  const inputs = ["-itsoffset", "2", "-f", "lavfi", "-i", colours];
  const path = await samples.make("late.ts", "sine=d=6", ...inputs, "-c:v", "libx264", "-c:a", "aac");
  const { id } = await library().upload(path);

  const { files } = await library().ask("GET", `/v1/assets/${id}/files`);
  const input = { file: files.find(({ role }) => role === "original").id };
  const { steps } = await library().task({ input, steps: [{ kind: "snapshots", parameters: { at: [3, 5] } }] });
  const shown = await Promise.all(steps[0].files.map(async ({ file }) => (await corners(id, file))[0]));
  assert.deepEqual(shown, ["red", "blue"]);
});
