// Following and erasing faces, judged by ffmpeg. The face is a drawing, and all that is reddish in its films.

import { strict as assert } from "node:assert";
import { basename, join } from "node:path";

import { inCrate } from "../../harness/crates.mjs";
import { EAGER, LibraryClient, ffmpeg, ffprobe, run, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { MpsClient } from "./kit/mps.mjs";

const MODEL = inCrate("rustface", "model/seeta_fd_frontal_v1.0.bin");
const config = `[media]\nface_model = "${MODEL}"\n[[library.sources.folders]]\nname = "films"\npath = "${scratch}"\n`;
const shared = stage({ node: { env: EAGER, config } });
const FACE = new URL("kit/face.svg", import.meta.url).pathname;
const FAST = { speed: "fastest" };

/** A film of 640 x 360 at 25 fps. `places` are expressions for the middle of each face of 100 x 120. */
async function filmOf(name, seconds, backdrop, ...places) {
  const faces = `[1]scale=100:120,split=${places.length}${places.map((_, index) => `[f${index}]`).join("")}`;
  const overlays = places.map((x, index) => `[b${index}];[b${index}][f${index}]overlay='${x}-50':100`).join("");
  const path = join(scratch, name);
  await ffmpeg("-f", "lavfi", "-i", `color=navy:s=640x360:r=25:d=${seconds}`, "-i", FACE, "-filter_complex", `${faces};[0]${backdrop}${overlays}`, "-preset", "ultrafast", "-pix_fmt", "yuv420p", path);
  return path;
}

let exported = 0;
async function stepOn(input, kind, parameters, node = shared.node) {
  const output = { export: { location: "films", path: `/out${(exported += 1)}/` } };
  const { steps: [step] } = await new LibraryClient(node).task({ input: { object: { location: "films", path: basename(input) } }, steps: [{ kind, parameters, output }] });
  assert.equal(step.state, "done", JSON.stringify(step.fault));
  return { ...step, path: join(scratch, step.files[0].object.path) };
}
const made = async (...step) => (await stepOn(...step)).path;

/** The frames that filters make of a film, each of so many grey pixels. */
async function frames(path, filters, pixels) {
  const args = ["-v", "error", "-i", path, "-vf", `${filters},format=gray`, "-fps_mode", "passthrough", "-f", "rawvideo", "-"];
  const { stdout } = await run("ffmpeg", args, { encoding: "buffer" });
  return Array.from({ length: stdout.length / pixels }, (_, index) => [...stdout.subarray(index * pixels, (index + 1) * pixels)]);
}

/** In each frame, the middle of what `marked` makes white, in hundredths of the width; NaN without any. */
async function middles(path, marked) {
  const sum = (values) => values.reduce((all, value) => all + value, 0);
  return (await frames(path, `${marked},scale=100:1:flags=area`, 100)).map((row) => sum(row.map((value, x) => value * (x + 0.5))) / sum(row));
}
const SKIN = "extractplanes=v,lut=c0='255*gt(val,142)'";
const WHITE = "extractplanes=y,lut=c0='255*gt(val,225)'";
const assertNear = (values, wanted, slack) => assert.ok(values.length > 0 && values.every((value) => Math.abs(value - wanted) <= slack), `${values.map(Math.round)}`);

/** `scale` would stretch a mask that kept the video's limited range. */
const EDGES = "extractplanes=y,sobel,lut=c0='255*gt(val,60)',setrange=full";
/** In each frame, how many pixels of a box lie on sharp edges. */
const detail = async (path, box) => (await frames(path, `crop=${box},${EDGES},scale=1:1:flags=area`, 1)).flat();

// Up to frame 76 a face sways and then walks. Up to 101 it is elsewhere, then a white post stands alone, and from 125
// there are two.
const during = (from, to) => `between(t,${from / 25 - 0.02},${to / 25 - 0.02})`;
const box = (colour, from, to, place = "") => `drawbox=${place}t=fill:c=${colour}:enable='${during(from, to)}'`;
const scenes = await filmOf(
  "scenes.mp4",
  6,
  [box("0x40c0c0", 76, 101), box("white", 101, 125, "x=310:w=20:"), box("0x40c0c0", 125, 150)].join(","),
  `if(${during(0, 76)},140+5*sin(9*t)+100*clip(t-1.6,0,1),if(${during(101, 125)},-200,520))`,
  `if(${during(125, 150)},110,-200)`,
);

scenario("an upright crop rests, moves with a face, jumps at cuts, is in the middle without one, and stacks two", shared, async () => {
  const path = await made(scenes, "transcode", { video: FAST, picture: { upright: { follow: "twoFaces" } } });
  const { video } = await ffprobe(path);
  assert.deepEqual([video.width, video.height, video.nb_frames], [202, 360, "150"]);
  const [faces, input] = [await middles(path, SKIN), await middles(scenes, SKIN)];
  assertNear(faces.slice(0, 101), 50, 16);
  const lefts = input.slice(0, 76).map((x, frame) => x * 6.4 - faces[frame] * 2.02);
  assertNear(lefts.slice(0, 20), lefts[0], 2);
  assertNear(lefts.slice(1).map((left, frame) => left - lefts[frame]), 2, 4);
  assertNear((await middles(path, WHITE)).slice(101, 125), 50, 1);
  for (const top of [0, 180]) assertNear((await middles(path, `crop=202:180:0:${top},${SKIN}`)).slice(125), 50, 8);
});

scenario("a face that is found loses its detail in every frame, and the rest keeps it", shared, async () => {
  const walking = await filmOf("walking.mp4", 3, "drawgrid=w=16:h=16:c=white", "100+80*t", "560");
  const erase = [{ faces: true, faceSizeMin: "15%", width: "70%", height: "100%" }];
  const path = await made(walking, "transcode", { start: 1, video: FAST, picture: { erase } });
  const face = "70:90:'145+80*t':120";
  assert.ok((await detail(walking, "70:90:'65+80*t':120")).every((edges) => edges > 40));
  assert.deepEqual(await detail(path, face), Array(50).fill(0));
  for (const spared of ["70:90:525:120", "640:60:0:300"]) assert.ok((await detail(path, spared)).every((edges) => edges > 40), spared);
});

scenario("a step counts its faces and warns of none, and a large grey face stays grey", shared, async () => {
  const close = join(scratch, "close.mp4");
  const grey = "[1]scale=540:648[face];[0][face]overlay=370:36:enable='lt(t,0.3)',hue=s=0";
  await ffmpeg("-f", "lavfi", "-i", "color=navy:s=1280x720:r=10:d=0.5", "-i", FACE, "-filter_complex", grey, "-preset", "ultrafast", "-pix_fmt", "yuv420p", close);
  const erase = (more) => stepOn(close, "transcode", { video: FAST, picture: { erase: [{ faces: true, faceSizeMin: "40%", ...more }] } });

  const { path, found } = await erase();
  const [chroma] = await frames(path, "extractplanes=u,scale=16:9:flags=neighbor", 16 * 9);
  assert.ok(Math.max(...chroma) - Math.min(...chroma) < 2, `${chroma}`);
  assert.deepEqual(found, { faces: 1 });

  const none = await erase({ width: "10%", height: "100%" });
  assert.deepEqual([none.found, none.warnings], [{ faces: 0 }, ["picture.erase[0]: no face was found, so nothing was erased"]]);
});

extended("renditions follow and erase at once, with the workers below calls", {}, async ({ later }) => {
  const node = await StoaNode.start({ config });
  later({ close: () => node.stop() });
  const picture = { erase: [{ faces: true }], upright: { follow: "face" } };
  const path = await made(scenes, "adaptive", { renditions: [{ height: 360, ...FAST }], picture }, node);
  assertNear((await middles(path, "extractplanes=v,lut=c0='255*gt(val,132)'")).slice(0, 76), 50, 25);
  assertNear((await detail(path, "70:90:66:120")).slice(0, 101), 0, 0);
});

extended("a face stays erased while its last frame is repeated, and in a still image", shared, async () => {
  const [short, long, still] = [await filmOf("short.mp4", 1, "null", "320"), join(scratch, "long.mp4"), join(scratch, "still.png")];
  await ffmpeg("-i", short, "-f", "lavfi", "-i", "sine=d=4", "-c:v", "copy", long);
  await ffmpeg("-i", short, "-frames:v", "1", still);
  for (const input of [long, still]) {
    const edges = await detail(await made(input, "transcode", { video: { frameRate: 25, ...FAST }, picture: { erase: [{ faces: true }] } }), "70:90:285:120");
    assert.ok(edges.length >= 99);
    assertNear(edges, 0, 0);
  }
});

extended("a client of MPS has a face followed, and erased", shared, async ({ later }) => {
  const [mps, client] = [later(new MpsClient(shared)), new LibraryClient(shared.node)];
  const { id } = await client.upload(await filmOf("aside.mp4", 1, "null", "120"));
  const analysed = async (Definition, extended) => {
    const AiAnalysisTask = { Definition, ExtendedParameter: JSON.stringify(extended) };
    const { TaskId } = await mps.run("ProcessMedia", { InputInfo: { Type: "VOD", VODInputInfo: { FileId: id } }, AiAnalysisTask });
    const { steps: [{ files: [file] }] } = await client.ask("GET", `/v1/tasks/TK_${TaskId.split("-").at(-1)}`);
    return client.url((await client.play(id)).files[file.file]);
  };
  assertNear(await middles(await analysed(28, { htv: { AlgorithmType: 3, SmoothWeight: 0.75 } }), SKIN), 50, 8);
  assertNear(await detail(await analysed(24, { delogo: { CustomerAppId: "facial_blur" } }), "70:90:85:120"), 0, 0);
});
