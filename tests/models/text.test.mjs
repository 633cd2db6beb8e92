// Burnt-in subtitles and slides, read by PP-OCR.
// The videos are composed, with the fonts DejaVu, FreeFont and WenQuanYi Micro Hei.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { after, test } from "node:test";

import webvtt from "webvtt-parser";

import { EAGER, ffmpeg, scratch } from "../harness/library.mjs";
import { stage } from "../harness/scenario.mjs";
import { burntIn, edits, FOLDER, runStep, timed } from "./frames.mjs";
import { installEngines } from "./kit.mjs";

const ENGLISH = [
  "Where did you leave the keys?",
  "On the kitchen table, I think,\nnext to yesterday's newspaper.",
  "No.",
  "The ferry leaves at 7:45 from pier 3.",
  "The ferry leaves at 7:45 from pier 8.",
  "We'll never make it in time\nunless Quentin drives.",
];
const ACCENTED = [
  "Où est passé le garçon d'hôtel ?",
  "Die Brücke führt über den Fluss,\nund die Straße ist schön.",
  "Mañana será otro día.",
  "Não há razão para ter pressa.",
];
const CHINESE = [
  "今天晚上我们去哪里吃饭",
  "听说车站附近新开了一家面馆\n味道非常不错",
  "好的",
  "那就七点半在门口见面吧",
  "别忘了带上雨伞\nDon't forget your umbrella.",
];
const SHORT = ["Three tips for", "better coffee\nat home", "Grind the beans fresh", "and weigh the water"];
/** Each pair is shown without a pause. */
const PAIRS = [
  ["I can go with you tomorrow.", "I can't go with you tomorrow."],
  ["He is waiting at the door.", "She is waiting at the door."],
  ["We have 15 boats.", "We have 16 boats."],
  ["I said that you really can", "I said that you really can't"],
].flat();
const CHINESE_PAIRS = [
  "他明天早上会在车站门口等你",
  "她明天早上会在车站门口等你",
  "我们打算下个月把房子买了",
  "我们打算下个月把房子卖了",
];
const HEI = "WenQuanYi Micro Hei";
/** A channel's name, which is no subtitle. */
const LOGO = "drawtext=text=CHANNEL 9:font=FreeSans:fontsize=18:fontcolor=white:borderw=1:x=w-tw-16:y=14";
/** Nor is a sign in the scene, which passes through their place. */
const SIGN = "drawtext=text=Visitors must report here:font=FreeSans:fontsize=26:box=1:boxborderw=8:x=330:y=400";

const VIDEOS = {
  "white with an outline": [ENGLISH, { backdrop: "motorcycle", scene: SIGN, after: LOGO }],
  "yellow serifs": [
    ENGLISH,
    { backdrop: "gravel", style: { font: "FreeSerif", colour: "00FFFF", points: 26, bold: true } },
  ],
  "boxed, flush left": [
    ENGLISH,
    { backdrop: "rocket", style: { font: "DejaVu Sans Mono", boxed: true, outline: 3, points: 20, place: 1 } },
  ],
  "only a shadow": [ENGLISH, { backdrop: "motorcycle", style: { font: "FreeSans", outline: 0, shadow: 1 } }],
  "accents, 720p": [
    ACCENTED,
    { backdrop: "motorcycle", size: [1280, 720], style: { font: "DejaVu Serif", points: 42, outline: 2.5 } },
  ],
  Chinese: [CHINESE, { backdrop: "motorcycle", style: { font: HEI, points: 26 }, after: LOGO }],
  "Chinese, yellow, still camera": [CHINESE, { backdrop: "gravel", speed: 0, style: { font: HEI, colour: "00FFFF" } }],
  anamorphic: [ENGLISH, { backdrop: "rocket", after: "scale=480:360" }],
  "portrait, rotated": [
    SHORT,
    {
      backdrop: "motorcycle",
      size: [360, 640],
      style: { bold: true, points: 28, margin: 280 },
      after: "transpose=clock",
    },
  ],
  "similar cues": [PAIRS, { backdrop: "motorcycle" }],
  "similar cues, small and flush left": [
    PAIRS,
    { backdrop: "#406080", size: [480, 270], style: { points: 16, outline: 1, place: 1 } },
  ],
  "similar cues, Chinese": [CHINESE_PAIRS, { backdrop: "rocket", style: { font: HEI, points: 26 } }],
};

/** A language server that keeps what it is asked. */
const prompts = [];
const server = createServer(async (request, response) => {
  prompts.push(...JSON.parse(await textOf(request)).messages.map((message) => message.content));
  const content = JSON.stringify({
    title: "Bees",
    summary: "About bees.",
    keywords: [],
    chapters: [{ line: 1, title: "Bees", summary: "About bees." }],
  });
  response.setHeader("content-type", "application/json");
  response.end(JSON.stringify({ choices: [{ finish_reason: "stop", message: { content } }] }));
});
await once(server.listen(0, "127.0.0.1"), "listening");
after(() => server.close());

const language = `[media.language]\nserver_url = "http://127.0.0.1:${server.address().port}"\n`;
const shared = stage({
  node: async () => ({ dev: true, env: EAGER, config: (await installEngines("text")).config + language + FOLDER }),
});

const inOneLine = (cues) => cues.map((cue) => cue.text.replaceAll("\n", " ")).join(" ");
const perMinute = (cpuSeconds, seconds) => `${((60 * cpuSeconds) / seconds).toFixed(0)} s of a core a minute`;

async function read(path) {
  const result = await runStep(shared.node, path, "subtitles", { source: "picture" });
  const { cues, errors } = new webvtt.WebVTTParser().parse(readFileSync(result.path, "utf8"));
  assert.deepEqual(errors, []);
  return { cues, cpuSeconds: result.cpuSeconds };
}

async function markedAsRotated(path) {
  const rotated = join(scratch, "rotated.mp4");
  // FFmpeg 5.1 knows only the second way.
  await ffmpeg("-display_rotation", "90", "-i", path, "-c", "copy", rotated).catch(() =>
    ffmpeg("-i", path, "-c", "copy", "-metadata:s:v", "rotate=90", rotated),
  );
  return rotated;
}

for (const [index, [name, [texts, options]]] of Object.entries(VIDEOS).entries()) {
  test(`95 % of the characters of subtitles are read, at their times: ${name}`, async (t) => {
    const truth = timed(texts);
    const { path, seconds } = await burntIn(`subtitles${index}`, truth, options);

    const { cues, cpuSeconds } = await read(name.includes("rotated") ? await markedAsRotated(path) : path);

    const characters = [...inOneLine(truth)].length;
    const wrong = edits(inOneLine(cues), inOneLine(truth));
    const errors = truth.flatMap(({ start, end }, at) => [cues[at]?.startTime - start, cues[at]?.endTime - end]);
    const furthest = Math.max(...errors.map(Math.abs));
    t.diagnostic(
      `${wrong} of ${characters} characters wrong, times within ${furthest.toFixed(2)} s, ${perMinute(cpuSeconds, seconds)}`,
    );
    const shown = cues.map((cue) => `${cue.startTime} ${cue.endTime} ${cue.text}`).join("\n");
    assert.ok(wrong <= 0.05 * characters, shown);
    assert.equal(cues.length, truth.length, shown);
    assert.ok(furthest <= 0.2, shown);
    if (name.startsWith("similar")) assert.equal(inOneLine(cues), inOneLine(truth));
  });
}

test("Russian is refused, whether it is named or only seen, and it can be erased", async () => {
  const texts = ["Он сказал, что вернётся завтра.", "В ветвях сидит сова", "Где ты был вчера вечером?"];
  const { path } = await burntIn("russian", timed(texts), { backdrop: "coffee" });

  await assert.rejects(
    runStep(shared.node, path, "subtitles", { source: "picture", language: "ru" }),
    /Unsupported.*cannot read Russian/,
  );
  await assert.rejects(
    runStep(shared.node, path, "subtitles", { source: "picture" }),
    /Unsupported.*lines of subtitles could not be read/,
  );
  const { erased } = await runStep(shared.node, path, "transcode", {
    video: { speed: "fastest" },
    picture: { erase: [{ subtitles: true }] },
  });
  assert.equal(erased[0].count, texts.length);
});

test("the text of slides reaches the summary, without their footer", async (t) => {
  const slides = [
    [
      "Keeping bees in the city",
      "A hive needs 2 square metres",
      "Ask your neighbours first",
      "Register with the vet's office",
    ],
    [
      "The year of a colony",
      "April: the queen lays 1,500 eggs a day",
      "July: harvest about 25 kg of honey",
      "October: feed with syrup",
    ],
    ["常见问题", "蜜蜂冬天吃什么", "如何防止分蜂", "Varroa mites: treat twice a year"],
  ];
  // The last line of each comes later.
  const lines = slides.flatMap((slide, page) =>
    slide.map((text, row) => ({
      start: 10 * page + (row === 3 ? 4 : 0),
      end: 10 * page + 10,
      text,
      tags: `\\pos(90,${70 + 110 * row})\\fs${row === 0 ? 60 : 32}`,
    })),
  );
  const footer = { start: 0, end: 30, text: "Northside Beekeepers", tags: "\\pos(1000,680)\\fs22" };
  const style = { font: HEI, colour: "402020", outline: 0, place: 7 };
  const { path, seconds } = await burntIn("slides", [...lines, footer], {
    backdrop: "#f4f4ee",
    size: [1280, 720],
    style,
  });

  const { cpuSeconds } = await runStep(shared.node, path, "summary", { slides: true });

  const seen = [...new Set([...prompts.join("\n").matchAll(/Slide: (.+?)\.(?=$|\s)/gm)].map(([, text]) => text))].join(
    " ",
  );
  const truth = slides.map((slide) => slide.join("; ")).join(" ");
  const wrong = edits(seen, truth);
  t.diagnostic(`${wrong} of ${[...truth].length} characters wrong, ${perMinute(cpuSeconds, seconds)}`);
  assert.ok(wrong <= 0.05 * [...truth].length, seen);
});
