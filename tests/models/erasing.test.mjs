// Erasing burnt-in subtitles with the real text engine. Another engine, Debian's tesseract, judges the results.

import { strict as assert } from "node:assert";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { compare, compose, EXACT, FOLDER, runStep, shots } from "../e2e/library/kit/footage.mjs";
import { EAGER, ffmpeg, ffprobe, run, scratch } from "../harness/library.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { installEngines } from "./kit.mjs";

const { config } = await installEngines("text");
const shared = stage({ node: { dev: true, env: EAGER, config: `${config}${FOLDER}` } });
const LONG = { timeoutMs: 900_000 };
const RATE = 25;

const TEXTS = [
  "The harbour opens before sunrise",
  "Nobody expected the ferry\nto leave without them",
  "Wait here",
  "Bring seven lanterns and some rope",
  "Every window faces north",
  "She counted the boats twice\nand found another missing",
  "Tomorrow will be calmer",
  "Then follow the yellow markers",
];
const STYLES = {
  outlined: "FontSize=20",
  yellow: "FontSize=17,PrimaryColour=&H00FFFF,Bold=1",
  boxed: "FontSize=18,BorderStyle=3,Outline=2",
};

/** Whole frames that lie between the samples of the search. Every other cue follows the one before without a gap. */
const CUES = TEXTS.map((text, index) => {
  const first = 13 + Math.floor(index / 2) * 91 + (index % 2) * 34;
  return { text, first, last: first + 33 };
});
const SECONDS = 15;

const clock = (frame) => new Date(((frame - 0.5) / RATE) * 1000).toISOString().slice(11, 23).replace(".", ",");
const SRT = join(scratch, "cues.srt");
writeFileSync(
  SRT,
  CUES.map(({ text, first, last }, index) => `${index + 1}\n${clock(first)} --> ${clock(last + 1)}\n${text}\n\n`).join(
    "",
  ),
);

const burnt = (name, seed, style) =>
  compose(`${name}.mp4`, `${shots({ seed, rate: RATE })},subtitles=${SRT}:force_style='${style}'`, SECONDS);
const erase = (input, item = {}, more = {}) =>
  runStep(shared.node, input, "transcode", {
    video: EXACT,
    picture: { erase: [{ subtitles: true, ...item }] },
    ...more,
  });

/** The share of characters in words that tesseract reads, in each cue's first, middle and last frame. */
async function legible(path, cues = CUES) {
  const frames = cues.flatMap(({ text, first, last }) => [first, first + 16, last].map((frame) => ({ text, frame })));
  const selected = `select='${frames.map(({ frame }) => `eq(n,${frame})`).join("+")}',crop=iw:ih/4:0:ih*3/4,scale=iw*2:-1,format=gray`;
  // Tesseract wants black on white. Letters are what is bright beside something dark.
  const grown = "erosion,".repeat(3);
  const pages = `${selected},split[frame][copy];[copy]${grown}null[darkest];[frame][darkest]lut2='255-255*gt(x,185)*gt(x-y,130)'`;
  await ffmpeg("-i", path, "-lavfi", pages, "-fps_mode", "passthrough", join(scratch, "page%d.png"));
  writeFileSync(
    join(scratch, "pages"),
    frames.map((_, index) => `${join(scratch, `page${index + 1}.png`)}\n`).join(""),
  );
  const { stdout } = await run("tesseract", [join(scratch, "pages"), "-", "--psm", "6"], {
    env: { ...process.env, OMP_THREAD_LIMIT: "1" },
  });

  const read = stdout.toLowerCase().split("\f");
  const words = frames.flatMap(({ text }, index) =>
    text
      .toLowerCase()
      .split(/\s/)
      .map((word) => ({ word, page: read[index] })),
  );
  const length = (some) => some.reduce((sum, { word }) => sum + word.length, 0);
  return length(words.filter(({ word, page }) => page.split(/\W+/).includes(word))) / length(words);
}

for (const [index, [name, style]] of Object.entries(STYLES).entries()) {
  scenario(
    `${name} subtitles cannot be read after erasing, and the rest of the picture stays`,
    shared,
    async () => {
      const input = await burnt(name, 31 + index, style);
      const clean = await compose(`${name}-clean.mp4`, shots({ seed: 31 + index, rate: RATE }), SECONDS);

      const { path, erased, warnings } = await erase(input);

      const before = await legible(input);
      const after = await legible(path);
      const [{ x, y, width, height }] = erased;
      const outside = await compare("ssim", path, input, `drawbox=${x - 4}:${y - 4}:${width + 8}:${height + 8}:t=fill`);
      const band = `crop=${width}:${height}:${x}:${y}`;
      const between = await compare("ssim", path, input, `select='between(mod(n-13,91),74,84)',${band}`);
      const psnr = [await compare("psnr", input, clean, band), await compare("psnr", path, clean, band)];
      console.log(name, JSON.stringify({ before, after, outside, between, psnr, erased }));

      assert.deepEqual(
        [erased[0].kind, warnings, (await ffprobe(path)).video.nb_frames],
        ["subtitles", undefined, `${SECONDS * RATE}`],
      );
      assert.ok(before > 0.7, "the judge cannot read the subtitles");
      assert.ok(after < 0.05 * before && outside > 0.99 && between > 0.99);
    },
    LONG,
  );
}

scenario(
  "subtitles are erased in a cut, until the item's end, and in renditions",
  shared,
  async () => {
    const input = await burnt("cut", 41, STYLES.outlined);
    const shifted = CUES.slice(2, 6).map((cue) => ({ ...cue, first: cue.first - 100, last: cue.last - 100 }));

    const cut = await erase(input, { end: 7.4, y: "70%", width: "100%", height: "30%" }, { start: 4, end: 11 });
    assert.ok((await legible(cut.path, shifted.slice(0, 2))) < 0.05);
    assert.ok((await legible(cut.path, shifted.slice(2))) > 0.5);

    const picture = { erase: [{ subtitles: true, method: "mosaic" }] };
    const ladder = await runStep(shared.node, input, "adaptive", { renditions: [{ speed: "fastest" }], picture });
    assert.ok((await legible(ladder.path)) < 0.05);
  },
  LONG,
);

scenario(
  "a video without subtitles is left alone, and the step says so",
  shared,
  async () => {
    const { erased, warnings } = await erase(await compose("none.mp4", shots({ seed: 42 }), 4));
    assert.deepEqual(
      [erased, warnings],
      [undefined, ["picture.erase[0]: no subtitles were found, so nothing was erased"]],
    );
  },
  LONG,
);
