// Tests of the console's editor of subtitles and chapters, of the tasks that it starts, and of publishing.

import assert from "node:assert/strict";
import { test } from "node:test";
import { addCue, type Cue, findFault, readSheet, writeSheet } from "../console/media/cues";
import { fits, type Job, type Material, requestOf } from "../console/media/jobs";
import { isSameLanguage, languageName, typedLanguage } from "../console/media/language_tags";
import type { Asset, AssetFile, Track } from "../console/media/model";
import { waitOf } from "../console/media/publication";
import { splitTags } from "../console/media/tags";

const WEBVTT = `WEBVTT

STYLE
::cue { color: red }

one
00:00:01.000 --> 00:00:02.250 line:0
<v Ada>Use <i>&lt;b&gt;</i>&nbsp;here

NOTE checked

01:00:10.000 --> 01:00:20.050
Q&amp;A
follows
`;

function sheetOf(webvtt: string) {
  const sheet = readSheet(webvtt);
  return { sheet, first: sheet.cues[0] as Cue, second: sheet.cues[1] as Cue };
}

test("a track that is opened and saved stays as it was", () => {
  const { sheet, second } = sheetOf(WEBVTT);
  assert.deepEqual([second.start, second.end, second.text], ["1:00:10", "1:00:20.05", "Q&A\nfollows"]);
  assert.equal(writeSheet(sheet, "subtitles", undefined), WEBVTT);
});

test("what is typed is text, and only a cue's own markup stays markup", () => {
  const { sheet, first, second } = sheetOf(WEBVTT);
  first.text += " &amp; <span>";
  second.text = "a --> b\n\n<i>c";

  const written = writeSheet(sheet, "subtitles", undefined);
  assert.match(written, /line:0\n<v Ada>Use <i>&lt;b&gt;<\/i>&nbsp;here &amp;amp; &lt;span&gt;\n/);
  assert.match(written, /20\.050\na --&gt; b\n&lt;i&gt;c\n$/);
});

test("cues are saved in the order of their times, without the empty ones", () => {
  const sheet = readSheet("");
  addCue(sheet, 4.5).text = "Second";
  addCue(sheet, 3).text = "First";
  addCue(sheet, 9);
  Object.assign(addCue(sheet, 0), { start: "1：00,5", end: "62", text: "Third" });

  const cues = ["00:00:03.000 --> 00:00:04.500\nFirst", "00:00:04.500 --> 00:00:07.500\nSecond"];
  const last = "00:01:00.500 --> 00:01:02.000\nThird\n";
  assert.equal(writeSheet(sheet, "subtitles", undefined), ["WEBVTT", ...cues, last].join("\n\n"));
});

test("a chapter lasts until the next, and a wrong time is named with its field", () => {
  const { sheet, second } = sheetOf(WEBVTT);
  const faultWith = (times: object, kind: "subtitles" | "chapters") => {
    Object.assign(second, times);
    const fault = findFault(sheet, kind, 90);
    return fault && `${fault.field} ${fault.cause}`;
  };

  assert.equal(faultWith({ start: "soon" }, "subtitles"), "start notTime");
  assert.equal(faultWith({ start: "0:30", end: "0:29" }, "subtitles"), "end endsEarly");
  assert.equal(faultWith({ start: "1:30" }, "chapters"), "start afterEnd");
  assert.equal(faultWith({ start: "1" }, "chapters"), "start sameStart");
  assert.equal(faultWith({ start: "0:30" }, "chapters"), undefined);
  assert.match(writeSheet(sheet, "chapters", 90), /01\.000 --> 00:00:30\.000.*00:00:30\.000 --> 00:01:30\.000/s);
});

test("a language is taken by its name or its tag, and is shown even if it is malformed", () => {
  assert.deepEqual([typedLanguage("german", ["de"], "en"), typedLanguage("gsw", ["de"], "en")], ["de", "gsw"]);
  assert.deepEqual([languageName("de-x-en", "en"), languageName("?", "en")], ["German + English", "?"]);
  assert.ok(isSameLanguage("eng", "EN") && isSameLanguage("pt_br", "pt-BR") && !isSameLanguage("pt", "pt-BR"));
});

const SILENT: Material = {
  info: { duration: 9, video: [], audio: [] },
  files: [],
  tracks: { subtitles: [], chapters: [], audio: [] },
};
const SUBTITLED: Material = {
  ...SILENT,
  tracks: { ...SILENT.tracks, subtitles: [{ language: "en", offered: true } as Track] },
};

function stepsOf(job: Job, fields: Record<string, string>, material: Material) {
  const request = requestOf(job, (name) => fields[name] ?? "", material);
  return (request as { steps: { kind: string; inputStep?: number }[] }).steps;
}

test("a job brings the steps that it needs, and no others", () => {
  const chain = (job: Job, language: string, material: Material) =>
    stepsOf(job, { language }, material).map(({ kind, inputStep }) => `${kind}${inputStep ?? ""}`);
  const streamed = { ...SILENT, files: [{ role: "rendition" } as AssetFile] };

  assert.deepEqual(chain("dub", "en", SUBTITLED), ["dub"]);
  assert.deepEqual(chain("dub", "de", SUBTITLED), ["translate", "dub0"]);
  assert.deepEqual(chain("dub", "de", SILENT), ["subtitles", "translate0", "dub1"]);
  assert.deepEqual(chain("hideFaces", "", SILENT), ["transcode"]);
  assert.deepEqual(chain("hideFaces", "", streamed), ["transcode", "adaptive0"]);
  assert.deepEqual(chain("watermark", "", streamed), ["adaptive"]);
  assert.deepEqual(chain("watermark", "", { ...SILENT, files: [{ role: "sprite" } as AssetFile] }), [
    "adaptive",
    "sprites",
  ]);
  assert.deepEqual([fits("translate", SILENT), fits("translate", SUBTITLED)], [false, true]);
});

test("an empty field leaves a template's parameter alone", () => {
  const steps = stepsOf("subtitles", { template: "200", vocabulary: " , " }, SILENT);
  assert.deepEqual(steps, [{ kind: "subtitles", parameters: {}, template: 200 }]);
  assert.deepEqual(stepsOf("snapshots", { at: "0:05, 50%" }, SILENT), [
    { kind: "snapshots", parameters: { at: ["0:05", "50%"] } },
  ]);
});

test("an admin is asked to publish only when the asset's tasks have ended", () => {
  const waitWith = (tasks: string[]) =>
    waitOf({ state: "ready", publication: { state: "pending", manual: true, tasks } } as Asset);

  assert.equal(waitWith(["TK_watermark"]), "waitsForTasks");
  assert.equal(waitWith([]), "waitsForRequest");
});

test("commas separate the tags in a form, but not those within a tag that the asset has", () => {
  assert.deepEqual(splitTags("sea, Doe, Jane,air, ", ["Doe, Jane"]), ["sea", "Doe, Jane", "air"]);
  assert.deepEqual(splitTags("Doe, Jane", []), ["Doe", "Jane"]);
});
