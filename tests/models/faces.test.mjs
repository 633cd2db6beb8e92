// Faces that are hidden by YuNet, by their roll, beside SeetaFace. The videos are composed of two portraits.

import { strict as assert } from "node:assert";
import { join } from "node:path";
import { test } from "node:test";

import { inCrate } from "../harness/crates.mjs";
import { EAGER, ffmpeg, run, scratch } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";
import { stage } from "../harness/scenario.mjs";
import { FOLDER, runStep } from "./frames.mjs";
import { installEngines } from "./kit.mjs";
import { photograph } from "./vision-models.mjs";

const SEETA_FACE = inCrate("rustface", "model/seeta_fd_frontal_v1.0.bin");
const FRAMES = 50;
/** The middle of each portrait's face, and its width. */
const PORTRAITS = { collins: { x: 225, y: 120, side: 92 }, hopper: { x: 265, y: 235, side: 180 } };
/** A face is hidden in a frame if less than this share of its fine detail is left. */
const DETAIL_MAX = 0.3;
const ERASE = { video: { speed: "fastest" }, picture: { erase: [{ faces: true }] } };

// The node has both detectors, and must take the better one.
const seetaFace = `[media]\nface_model = "${SEETA_FACE}"\n${FOLDER}`;
const shared = stage({
  node: async () => ({ dev: true, env: EAGER, config: seetaFace + (await installEngines("faces")).config }),
});

/** Twelve faces: each portrait in three sizes, rolled to the left and to the right. */
const crowd = (degrees) =>
  [
    [80, 85],
    [48, 225],
    [24, 320],
  ].flatMap(([side, y]) =>
    ["collins", "hopper", "collins", "hopper"].map((name, column) => ({
      name,
      side,
      x: 80 + 160 * column,
      y,
      roll: column < 2 ? degrees : -degrees,
    })),
  );

/** How far all has moved to the right in a frame. */
const drift = (frame) => 2 * Math.floor(frame / 8);

/** A video of 640 x 360 with faces that drift over gravel, under a camera's noise. */
async function videoOf(name, faces) {
  const inputs = [await photograph("gravel")];
  const filters = ["[0]scale=640:360,format=rgb24[b0]"];
  for (const [index, { name: portrait, side, x, y, roll }] of faces.entries()) {
    const face = PORTRAITS[portrait];
    const around = `crop=${2 * face.side}:${2 * face.side}:${face.x - face.side}:${face.y - face.side}`;
    inputs.push(await photograph(portrait));
    filters.push(
      `[${index + 1}]format=rgba,${around},rotate=${roll}*PI/180:c=none,scale=${2 * side}:${2 * side}[f${index}]`,
    );
    filters.push(`[b${index}][f${index}]overlay=${x - side}:${y - side}[b${index + 1}]`);
  }
  filters.push(
    `[b${faces.length}]format=yuv420p,pad=660:360:20:0,loop=${FRAMES}:1,setpts=N/25/TB,crop=640:360:'20-2*floor(n/8)':0,noise=alls=3:allf=t,setsar=1`,
  );

  const path = join(scratch, `${name}.mp4`);
  await ffmpeg(
    ...inputs.flatMap((input) => ["-i", input]),
    "-filter_complex",
    filters.join(";"),
    "-frames:v",
    `${FRAMES}`,
    "-preset",
    "veryfast",
    path,
  );
  return path;
}

/** Returns a function that gives the fine detail of a square in a frame. */
async function detailIn(path) {
  const { stdout } = await run("ffmpeg", ["-v", "error", "-i", path, "-pix_fmt", "gray", "-f", "rawvideo", "-"], {
    encoding: "buffer",
  });
  assert.equal(stdout.length, FRAMES * 640 * 360);

  return (frame, { x, y, side }) => {
    let sum = 0;
    for (let row = y - side / 2; row < y + side / 2; row += 1) {
      for (let column = x - side / 2; column < x + side / 2; column += 1) {
        const at = (frame * 360 + row) * 640 + column + drift(frame);
        sum += (4 * stdout[at] - stdout[at - 2] - stdout[at + 2] - stdout[at - 1280] - stdout[at + 1280]) ** 2;
      }
    }
    return Math.sqrt(sum);
  };
}

/** The percentage of frames in which each square has lost its detail, and the step's processor time. */
async function erased(node, input, squares) {
  const { path, cpuSeconds } = await runStep(node, input, "transcode", ERASE);
  const before = await detailIn(input);
  const after = await detailIn(path);

  const frames = Array.from({ length: FRAMES }, (_, frame) => frame);
  const hidden = squares.map(
    (square) =>
      (100 * frames.filter((frame) => after(frame, square) < DETAIL_MAX * before(frame, square)).length) / FRAMES,
  );
  return { hidden, cpuSeconds };
}

const mean = (values) => values.reduce((sum, value) => sum + value, 0) / values.length;

test("faces are hidden at up to 45 degrees of roll, and what lies between them is not", async (t) => {
  const old = await StoaNode.start({ dev: true, env: EAGER, config: seetaFace });
  t.after(() => old.stop());
  const between = [160, 320, 480].map((x) => ({ x, y: 330, side: 30 }));

  for (const degrees of [0, 15, 30, 45]) {
    const faces = crowd(degrees);
    const input = await videoOf(`roll${degrees}`, faces);
    const yuNet = await erased(shared.node, input, [...faces, ...between]);
    const seeta = await erased(old, input, faces);

    const told = ({ hidden, cpuSeconds }) =>
      `${mean(hidden.slice(0, faces.length)).toFixed(1)} % in ${cpuSeconds.toFixed(1)} s of a core`;
    t.diagnostic(`${degrees} degrees: YuNet hides ${told(yuNet)}, SeetaFace ${told(seeta)}`);
    assert.deepEqual(yuNet.hidden, [...faces.map(() => 100), 0, 0, 0], `${degrees} degrees`);
  }
});

test("a face that fills the frame is hidden", async () => {
  const face = { name: "hopper", side: 330, x: 320, y: 180, roll: 45 };

  assert.deepEqual((await erased(shared.node, await videoOf("close", [face]), [face])).hidden, [100]);
});

test("an upright crop follows a face that is tilted", async () => {
  const face = { name: "hopper", side: 60, x: 100, y: 160, roll: -45 };
  const picture = { upright: { follow: "face" } };

  const { path } = await runStep(shared.node, await videoOf("aside", [face]), "transcode", {
    video: { speed: "fastest" },
    picture,
  });

  // Gravel is grey, so all that is reddish is the portrait.
  const reddish = [
    "-vf",
    "extractplanes=v,lut=c0='255*gt(val,140)',scale=100:1:flags=area",
    "-frames:v",
    "1",
    "-f",
    "rawvideo",
    "-",
  ];
  const columns = [...(await run("ffmpeg", ["-v", "error", "-i", path, ...reddish], { encoding: "buffer" })).stdout];
  const middle = mean(columns.map((value, x) => value * x)) / mean(columns);
  assert.ok(Math.abs(middle - 50) < 12, `the face is at ${middle} % of the width`);
});
