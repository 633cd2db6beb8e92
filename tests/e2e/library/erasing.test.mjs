// Erasing logos that no box was given for. Subtitles need the text engine, and are in tests/models/erasing.test.mjs.

import { strict as assert } from "node:assert";
import { readFileSync, writeFileSync } from "node:fs";

import { EAGER, ffmpeg, ffprobe, LibraryClient, run } from "../../harness/library.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { compare, compose, EXACT, FOLDER, runStep, shots } from "./kit/footage.mjs";

const shared = stage({ node: { env: EAGER, config: FOLDER } });
const LONG = { timeoutMs: 900_000 };
const SMALL = { width: 320, height: 180 };

const erase = (input, item = {}, more = {}) =>
  runStep(shared.node, input, "transcode", { video: EXACT, picture: { erase: [{ logos: true, ...item }] }, ...more });

/** A frame around a bar, which fills its box exactly. */
function logo({ x, y, width, height }, { opacity = 1, when = "1" } = {}) {
  const style = `c=white@${opacity}:enable='${when}'`;
  return `drawbox=${x}:${y}:${width}:${height}:t=3:${style},drawbox=${x + 8}:${y + 7}:${width - 16}:${height - 14}:t=fill:${style}`;
}

const crop = ({ x, y, width, height }) => `crop=${width}:${height}:${x}:${y}`;
const cover = ({ x, y, width, height }) => `drawbox=${x - 4}:${y - 4}:${width + 8}:${height + 8}:t=fill`;

/** Whether an area holds a box, with a margin of a few pixels at most. */
function encloses(area, box) {
  const margins = [
    box.x - area.x,
    box.y - area.y,
    area.x + area.width - box.x - box.width,
    area.y + area.height - box.y - box.height,
  ];
  return margins.every((margin) => margin >= 0 && margin <= 12);
}

const CORNER = { x: 256, y: 12, width: 48, height: 24 };

scenario("a logo is found and filled, and the rest of the picture stays", shared, async () => {
  const clean = await compose("clean.mp4", shots(SMALL), 6);
  const marked = await compose("marked.mp4", `${shots(SMALL)},${logo(CORNER)}`, 6);

  const { path, erased, warnings, parameters } = await erase(marked);

  assert.deepEqual(
    [erased.length, erased[0].kind, erased[0].start, erased[0].end, warnings],
    [1, "logo", 0, 6, undefined],
  );
  assert.ok(encloses(erased[0], CORNER), JSON.stringify(erased));
  assert.equal(parameters.picture.erase[0].method, "fill");
  assert.equal((await ffprobe(path)).video.nb_frames, "60");

  const before = await compare("psnr", marked, clean, crop(CORNER));
  const after = await compare("psnr", path, clean, crop(CORNER));
  const outside = await compare("ssim", path, marked, cover(erased[0]));
  console.log(`the logo's box: ${before} dB before, ${after} dB after; SSIM outside it: ${outside}`);
  assert.ok(after > before + 6 && outside > 0.99);
});

scenario("a still picture is left alone, and the step says why", shared, async () => {
  const still = await compose("still.mp4", `${shots({ ...SMALL, shot: 10, pan: 0 })},${logo(CORNER)}`, 4);

  const { path, erased, warnings } = await erase(still);

  assert.equal(erased, undefined);
  assert.match(warnings.join(), /^picture\.erase\[0\]: the picture changes too little/);
  assert.ok((await compare("ssim", path, still, crop(CORNER))) > 0.99);
});

extended("a logo is erased only while it is shown, also in a cut and in upright renditions", shared, async () => {
  const middle = { ...CORNER, x: 136 };
  const clean = await compose("long-clean.mp4", shots(SMALL), 24);
  const marked = await compose("long.mp4", `${shots(SMALL)},${logo(middle, { when: "between(t,6,19)" })}`, 24);
  const between = (start, end) => `trim=${start}:${end},${crop(middle)}`;

  const whole = await erase(marked);
  assert.deepEqual(
    whole.erased.map(({ start, end }) => [start, end]),
    [[5.8, 19.2]],
  );
  for (const [start, end] of [
    [0, 5.7],
    [19.3, 24],
  ])
    assert.ok((await compare("ssim", whole.path, marked, between(start, end))) > 0.99);
  for (const frame of [between(6, 6.05), between(19, 19.05)]) {
    assert.ok(
      (await compare("psnr", whole.path, clean, frame)) > (await compare("psnr", marked, clean, frame)) + 4,
      frame,
    );
  }

  // Two seconds are too few to tell a logo, so what is around them is searched too.
  const cut = await erase(marked, { end: 13 }, { start: 12, end: 14 });
  assert.deepEqual(
    cut.erased.map(({ start, end }) => [start, end]),
    [[12, 13]],
  );
  assert.ok((await compare("psnr", cut.path, clean, between(0, 1), "trim=12,setpts=PTS-STARTPTS")) > 17);
  assert.ok((await compare("ssim", cut.path, marked, between(1, 2), "trim=12,setpts=PTS-STARTPTS")) > 0.99);

  const upright = { upright: { crop: true }, erase: [{ logos: true }] };
  const ladder = await runStep(shared.node, marked, "adaptive", { renditions: [{ quality: 10 }], picture: upright });
  assert.equal(ladder.erased.length, 1);
  assert.ok((await compare("psnr", ladder.path, clean, crop({ ...middle, x: 28 }), "crop=102:180")) > 17);
});

extended(
  "a logo is erased in every frame of a broadcast whose video starts late, also at one frame a second",
  shared,
  async () => {
    const marked = await compose("early.mp4", `${shots(SMALL)},${logo(CORNER, { when: "between(t,4.3,16)" })}`, 20);
    const late = marked.replace("early.mp4", "late.ts");
    await ffmpeg(
      "-itsoffset",
      "2",
      "-i",
      marked,
      "-f",
      "lavfi",
      "-i",
      "sine=d=22",
      "-c:v",
      "copy",
      "-c:a",
      "aac",
      late,
    );

    // The logo's bar is white, and the texture never is.
    const bar = `${crop({ x: CORNER.x + 10, y: CORNER.y + 8, width: 28, height: 8 })},format=gray,scale=1:1:flags=area`;
    const framesWithLogo = async (path) => {
      const { stdout } = await run("ffmpeg", ["-v", "error", "-i", path, "-vf", bar, "-f", "rawvideo", "-"], {
        encoding: "buffer",
      });
      return stdout.filter((level) => level > 245).length;
    };

    assert.equal(await framesWithLogo(marked), 118);
    for (const more of [{}, { removeAudio: true }, { video: { ...EXACT, frameRate: 1 } }]) {
      assert.equal(await framesWithLogo((await erase(late, {}, more)).path), 0, JSON.stringify(more));
    }
  },
);

extended(
  "the boxes of a rotated video are those of its upright frame, and each method hides the logo",
  shared,
  async () => {
    const stored = await compose("rotated.mp4", `${shots(SMALL)},${logo(CORNER)},transpose=cclock`, 6);
    const bytes = readFileSync(stored);
    const matrix = bytes.indexOf("tkhd") + 44;
    for (const [index, value] of [0, 1, 0, -1, 0].entries()) bytes.writeInt32BE(value << 16, matrix + 4 * index);
    writeFileSync(stored, bytes);

    for (const method of ["fill", "blur", "mosaic"]) {
      const { path, erased } = await erase(stored, { method, x: "50%", width: "50%", height: "50%" });
      assert.ok(encloses(erased[0], CORNER), JSON.stringify(erased));
      assert.ok((await compare("ssim", path, stored, `${crop(CORNER)},format=gray`)) < 0.3, method);
    }

    const elsewhere = await erase(stored, { width: "50%", height: "50%" });
    assert.deepEqual(
      [elsewhere.erased, elsewhere.warnings],
      [undefined, ["picture.erase[0]: no logo was found, so nothing was erased"]],
    );
  },
);

extended("without the text engine, erasing subtitles is refused", shared, async () => {
  const steps = [{ kind: "transcode", parameters: { picture: { erase: [{ subtitles: true }] } } }];
  const request = {
    input: { object: { location: "files", path: "marked.mp4" } },
    output: { export: { location: "files", path: "/none/" } },
    steps,
  };

  const { status, body } = await new LibraryClient(shared.node).send("POST", "/v1/tasks", request);

  assert.ok(status >= 400, JSON.stringify(body));
  assert.match(JSON.stringify(body), /stoa models install/);
});

extended(
  "logos of many kinds are found, and nothing else is",
  shared,
  async () => {
    const LETTERBOX = "crop=640:272,pad=640:360:0:44";
    const word = (x, y, colour) => `drawtext=text='Stoa TV':fontsize=24:x=${x}:y=${y}:fontcolor=${colour}`;
    // The word is 88 to 96 pixels wide in the usual fonts, and 18 high.
    const isAt = (x, y) => (area) => encloses(area, { x: x + 2, y: y + 1, width: 86, height: 16 });
    const box = { x: 540, y: 300, width: 72, height: 40 };
    const moving = (seed, more) => shots({ seed, rate: 5, ...more });
    const slides =
      "color=white:s=640x360:r=5,drawbox=0:0:640:50:navy:fill,drawtext=text='Slide %{eif\\:t/2\\:d}':fontsize=90:x=60+40*mod(floor(t/2)\\,5):y=140";
    const presenter = `${moving(20, { shot: 30, pan: 0 })}[room];color=brown:s=200x300:r=5[person];[room][person]overlay='220+200*sin(t)':60`;
    const cues =
      "drawtext=text='%{eif\\:pow(7\\,5+floor(t/4))\\:d}':fontsize=28:fontcolor=white:borderw=2:x=(w-tw)/2:y=310";

    // Each video, and a check for each logo that it has.
    const videos = [
      [`${moving(11)},${logo(box)}`, (area) => encloses(area, box)],
      [`${moving(12)},${logo(box, { opacity: 0.3 })}`, (area) => encloses(area, box)],
      [`${moving(13)},${word(20, 20, "white")}`, isAt(20, 20)],
      [`${moving(14)},${word(20, 320, "white@0.4")}`, isAt(20, 320)],
      [`${moving(15, { shot: 16, pan: 20 })},${word(520, 20, "black@0.5")}`, isAt(520, 20)],
      [
        `${moving(16)},${LETTERBOX},${word(20, 10, "white")},${word(520, 60, "yellow@0.6")}`,
        isAt(20, 10),
        isAt(520, 60),
      ],
      [
        `${moving(17)},${word(20, 20, "red")},${logo(box, { when: "gte(t,4)" })}`,
        isAt(20, 20),
        (area) => encloses(area, box),
      ],
      [`${moving(18)},crop=202:360,pad=640:360:220:0,${word(520, 320, "white")}`, isAt(520, 320)],
      [moving(19)],
      [moving(21, { shot: 16, pan: 20 })],
      [`${moving(22)},${LETTERBOX}`],
      [`${moving(23)},drawbox=318:0:4:360:white:fill`],
      [`${moving(24)},${cues}`],
      [`${moving(25, { shot: 30, pan: 0 })},noise=alls=12:allf=t,eq=brightness='0.1*sin(3*t)':eval=frame`],
      [slides],
      [presenter],
    ];

    const counts = { logos: 0, found: 0, others: 0 };
    for (const [index, [graph, ...logos]] of videos.entries()) {
      const { erased = [] } = await erase(await compose(`kind${index}.mp4`, graph, 16));
      const others = erased.filter((area) => !logos.some((isIt) => isIt(area)));
      const found = logos.filter((isIt) => erased.some(isIt));
      if (others.length > 0 || found.length < logos.length) console.log(`video ${index}: ${JSON.stringify(erased)}`);

      counts.logos += logos.length;
      counts.found += found.length;
      counts.others += others.length;
    }

    console.log(
      `${counts.found} of ${counts.logos} logos found, and ${counts.others} false finds in ${videos.length} videos`,
    );
    assert.ok(counts.found >= 0.9 * counts.logos && counts.others === 0);
  },
  LONG,
);
