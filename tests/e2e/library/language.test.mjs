// Translations, summaries and chapters, by stand-ins for a chat server and a transcription server.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after } from "node:test";

import { EAGER, LibraryClient, ffmpeg, ffprobe, film, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Store } from "../live/kit/store.mjs";
import { MpsClient } from "./kit/mps.mjs";
import { cuesInHlsJs, readCues } from "./kit/subtitles.mjs";
import { VOICE_HZ, onsets, toneFor } from "./kit/voices.mjs";

const KEY = "ada-lovelace";
const SAID = ["Welcome to the harbour.", "Ships & <cranes> wait.", "Now the lighthouse.", "That is all."];
const SRT = SAID.map((line, index) => `${index + 1}\n00:00:${10 + index * 2},000 --> 00:00:${11 + index * 2},500\n${line.replace("<cranes>", "<i>cranes</i>")}\n`).join("\n");
const HOSTILE = "<img src=x> & co\n\n00:00:01.000 --> 00:00:02.000\nLight";
/** moto shows an object to whoever has any signature. */
const SIGNED = "AWS4-HMAC-SHA256 Credential=key/20270101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0";
const folder = join(scratch, "out");

/** What the stand-in has been asked, and answers to give before its usual ones. */
const [asked, scripted] = [[], []];
let recognitions = 0;
/** What the stand-in for a voice has been asked. */
const spoken = [];

/** Translates by shouting, and loses a cue of every batch of more than two. */
function usualAnswer({ messages: [{ content: instruction }, { content: material }] }) {
  if (instruction.startsWith("You describe")) return { title: "Harbour tour", summary: "A walk.", keywords: ["ships", "Ships", 7] };
  if (instruction.startsWith("You divide")) {
    return { chapters: [{ line: 3, title: HOSTILE, summary: "Its lamp." }, { line: 99, title: "Invented" }, { line: 1, title: "Ships", summary: "They wait." }] };
  }
  const [cues, [, language]] = [Object.entries(JSON.parse(material).cues), /into \w+ \((.+?)\)/.exec(instruction)];
  return Object.fromEntries(cues.slice(cues.length > 2 ? 1 : 0).map(([key, cue]) => [key, `${language}: ${cue.toUpperCase()}`]));
}

const server = createServer(async (request, response) => {
  const body = await text(request);
  if (request.url === "/v1/audio/speech") {
    spoken.push({ key: request.headers.authorization, ...JSON.parse(body) });
    return void response.end(await toneFor(spoken.at(-1).input));
  }
  if (request.url === "/v1/audio/transcriptions") {
    recognitions += 1;
    return void response.end(JSON.stringify({ language: "english", segments: SAID.map((line, index) => ({ start: index * 5, end: index * 5 + 4, text: line })) }));
  }
  asked.push({ path: request.url, key: request.headers.authorization, ...JSON.parse(body) });
  const [status, answer] = scripted.shift() ?? [200];
  const content = `<think>{}</think>\`\`\`json\n${JSON.stringify(usualAnswer(asked.at(-1)))}\n\`\`\``;
  response.writeHead(status, { "retry-after": "0" }).end(answer ?? JSON.stringify({ choices: [{ message: { role: "assistant", content } }] }));
});
await once(server.listen(0, "127.0.0.1"), "listening");
const origin = `http://127.0.0.1:${server.address().port}`;

mkdirSync(folder);
writeFileSync(join(folder, "said.srt"), SRT);
const config = `[media.speech]\nserver_url = "${origin}"\n[media.language]\nserver_url = "${origin}"\nserver_key = "${KEY}"\nserver_model = "small"
[media.voice]\nserver_url = "${origin}"\nserver_key = "${KEY}"
[[library.sources.folders]]\nname = "out"\npath = "${folder}"\n`;
const shared = stage({ chromium: true, node: { env: EAGER, config } });
after(() => server.close().closeAllConnections());

const tour = await film("out/tour.mp4", { seconds: 20, video: "color=gray:s=160x90:r=2", audio: "sine=300:r=8000" });
const library = () => new LibraryClient(shared.node);
const inFolder = (path) => ({ object: { location: "out", path } });
const exported = (path) => readFileSync(join(folder, path), "utf8");
const get = async (url) => (await fetch(library().url(url))).text();

async function done(input, ...steps) {
  const task = await library().task({ input, steps });
  assert.equal(task.state, "done", JSON.stringify(task.steps));
  return task;
}

/** An asset with uploaded English subtitles. */
async function subtitled() {
  const { id } = await library().upload(tour);
  await library().ask("PUT", `/v1/assets/${id}/subtitles/en`, Buffer.from(SRT));
  return id;
}

scenario("uploaded subtitles become tracks in two more languages with their times, and no speech is recognised", shared, async ({ later }) => {
  const [asset, before] = [await subtitled(), recognitions];
  const { steps } = await done({ asset }, { kind: "subtitles", parameters: { source: "subtitles", translateTo: ["German", "pt_br", "en"] } });
  assert.match(String(steps[0].warnings), /the subtitles are in en, so they are not translated/);
  const { path, key, model, response_format: format } = asked.at(-1);
  assert.deepEqual([path, key, model, format.type, recognitions], ["/v1/chat/completions", `Bearer ${KEY}`, "small", "json_schema", before]);
  const urls = await library().play(asset);
  assert.deepEqual(Object.keys(urls.subtitles), ["de", "en", "pt-BR"]);
  const times = async (language) => readCues(await get(urls.subtitles[language])).map(({ start, end }) => [start, end]);
  assert.deepEqual(await times("pt-BR"), await times("en"));
  assert.match(await get(urls.dash), /lang="pt-BR"/);
  const shown = await cuesInHlsJs(shared.chromium, library().url(urls.hls), SAID.length, later);
  assert.deepEqual(shown, { language: "de", texts: SAID.map((line) => `de: ${line.replace(/[<>]/g, "").toUpperCase()}`) });
});

scenario("speech is recognised once for an export in two languages and for its summary", shared, async () => {
  const before = recognitions;
  const subtitles = { kind: "subtitles", template: 212, parameters: { format: "srt" }, names: { main: "both" } };
  const { steps } = await done(inFolder("tour.mp4"), subtitles, { kind: "summary", inputStep: 0, names: { main: "about" } });
  const files = steps.flatMap((step) => step.files.map(({ object, language }) => `${object.path} ${language}`));
  assert.deepEqual([recognitions - before, files.sort()], [1, ["about.json en", "about.vtt en", "both.srt en", "both_zh-x-en.srt zh-x-en"]]);
  assert.equal((await ffprobe(join(folder, "both_zh-x-en.srt"), "-count_packets")).streams[0].nb_read_packets, "4");
  assert.match(exported("both_zh-x-en.srt"), /\nThat is all\.\nzh: THAT IS ALL\.\n\n$/);
  assert.deepEqual(JSON.parse(exported("about.json")), steps[1].summary);
  const { packets } = await ffprobe(join(folder, "about.vtt"), "-show_packets");
  assert.deepEqual(packets.map((packet) => [Math.round(packet.pts_time), Math.round(packet.duration_time)]), [[0, 10], [10, 10]]);
});

scenario("the player shows a summary's chapters, whatever the model calls them", shared, async ({ later }) => {
  const asset = await subtitled();
  const parameters = { targetLanguage: "fr", instruction: "For children" };
  await done({ asset }, { kind: "summary", parameters }, { kind: "subtitles", parameters: { source: "subtitles", translateTo: ["de"], bilingual: true } });
  const { summary } = (await done({ asset }, { kind: "summary", parameters })).steps[0];
  assert.match(asked.at(-1).messages[0].content, /French \(fr\).*For children/);
  const title = HOSTILE.replace(/\s+/g, " ");
  const chapters = [{ start: 0, end: 14, title: "Ships", summary: "They wait." }, { start: 14, end: 20, title, summary: "Its lamp." }];
  assert.deepEqual(summary, { language: "fr", title: "Harbour tour", summary: "A walk.", keywords: ["ships"], chapters });
  const { files } = await library().ask("GET", `/v1/assets/${asset}/files`);
  assert.deepEqual(files.filter(({ language }) => language === "fr").map(({ role }) => role), ["report", "chapters"]);

  const page = later(await shared.chromium.open(library().url((await library().play(asset)).embed), { width: 700, height: 400 }));
  const read = (selector, look) => page.$eval(`stoa-player >>> ${selector}`, look);
  const box = async (selector) => (await page.waitForSelector(`stoa-player >>> ${selector}`, { visible: true })).boundingBox();
  const [mark, line] = [await box(".marks i"), await box("[aria-label=Position]")];
  assert.equal(Math.round((20 * (mark.x - line.x)) / line.width), 14);
  await page.mouse.move(mark.x + 20, line.y + line.height / 2);
  assert.deepEqual([await read(".preview .title", (one) => one.innerText), await read(".chapter", (one) => one.innerText)], [title, "Ships"]);
  await page.click("stoa-player >>> [aria-label=Settings]");
  assert.equal(await read("[aria-label=Subtitles]", ({ options }) => options[1].text), "Deutsch + English (automatic)");
  await page.select("stoa-player >>> [aria-label='Chapter (automatic)']", "1");
  await until("the second chapter to be named", async () => (await read(".chapter", (one) => one.innerText)) === title);
  assert.equal(await page.$eval("stoa-player", (player) => Math.round(player.currentTime)), 14);
});

/** Checks that the stand-in's voice begins at these seconds, and nowhere else. */
async function assertVoiceAt(seconds, input, stream = 0) {
  const began = await onsets(input, { stream, filter: `bandpass=${VOICE_HZ}:w=4` });
  assert.deepEqual(began.map((time) => Math.round(time * 4) / 4), seconds, String(began));
}

scenario("a dub is a track that the player offers, that is encrypted like its video, and that a correction outdates", shared, async ({ later }) => {
  const asset = await subtitled();
  const dub = async () => (await done({ asset }, { kind: "dub", parameters: { voice: "ada" } })).steps[0];
  const tracks = async () => (await library().ask("GET", `/v1/assets/${asset}/tracks`)).audio;
  const { found, files: [{ file }] } = await dub();
  assert.deepEqual(found, { sentences: 4, lateSentences: 0 });
  assert.deepEqual(spoken.at(-3), { key: `Bearer ${KEY}`, model: "tts-1", voice: "ada", input: "Ships & cranes wait.", response_format: "wav" });

  const clear = await library().play(asset);
  await assertVoiceAt([10, 12, 14, 16], library().url(clear.files[file]));
  assert.deepEqual(await onsets(library().url(clear.files[file]), { noise: "-55dB" }), [], "the original is heard between the sentences");
  assert.match(await get(clear.dash), /<Label>en \(automatic\)<\/Label>\s*<Role [^>]*value="dub"/);

  await library().ask("PUT", `/v1/assets/${asset}/encryption`, { scheme: "aes128" });
  assert.equal((await fetch(library().url(clear.files[file]))).status, 403);
  const page = later(await shared.chromium.open(library().url((await library().play(asset)).embed), { width: 700, height: 400 }));
  await until("both audio tracks", () => page.$eval("stoa-player", (player) => player.audioTracks?.length === 2));
  await page.click("stoa-player >>> [aria-label=Settings]");
  assert.deepEqual(await page.$eval("stoa-player >>> [aria-label=Audio]", ({ options }) => [...options].map(({ text }) => text)), ["Original", "English (automatic)"]);
  await page.select("stoa-player >>> [aria-label=Audio]", "1");
  const segmentsOf = (id) => performance.getEntriesByType("resource").map(({ name }) => name).find((name) => name.includes(id) && name.includes(".m4s"));
  assert.doesNotMatch(await until("a segment of the dub", () => page.evaluate(segmentsOf, file)), /-clear\//);
  await page.$eval("stoa-player", (player) => Object.assign(player, { muted: true, currentTime: 10 }).play());
  await until("the dub to play", () => page.$eval("stoa-player", (player) => player.currentTime > 10.3 && player.audioTrack === 1));

  await library().ask("PUT", `/v1/assets/${asset}/subtitles/en`, Buffer.from(SRT.replace("That is all.", "Goodbye.")));
  assert.deepEqual((await tracks()).map(({ origin, offered, outdated }) => [origin, offered, outdated]), [["machine", true, true]]);
  await library().ended((await library().ask("POST", `/v1/assets/${asset}/refresh`)).id);
  assert.deepEqual([spoken.at(-1).input, spoken.at(-1).voice, (await tracks()).map(({ outdated }) => outdated)], ["Goodbye.", "ada", [undefined]]);
});

scenario("one task translates, dubs and exports a video, and a transcode takes an asset's dub by its language", shared, async () => {
  const asset = await subtitled();
  const output = inFolder("dubbed/").object;
  const dubbed = { audio: { track: "de" }, picture: { subtitles: { track: "de" } } };
  const { steps } = await done(
    { asset },
    { kind: "translate", parameters: { targetLanguage: "de" } },
    { kind: "dub", inputStep: 0, parameters: { original: "removed" } },
    { kind: "transcode", inputStep: 1, parameters: dubbed, output: { export: output } },
  );
  const video = join(folder, steps[2].files[0].object.path);
  assert.deepEqual((await onsets(video, { noise: "-55dB" })).map(Math.round), [10, 12, 14, 16]);
  const { stderr } = await ffmpeg("-v", "info", "-i", video, "-vf", "freezedetect=d=5", "-f", "null", "-");
  assert.match(stderr, /freeze_end: 10\b/, "the first subtitle is drawn");

  const excerpt = { kind: "transcode", parameters: { start: 11.75, audio: { track: "ger" } }, names: { main: "end" }, output: { export: output } };
  await assertVoiceAt([0.25, 2.25, 4.25], join(folder, (await done({ asset }, excerpt)).steps[0].files[0].object.path));
  const [{ fault }] = (await library().task({ input: { asset }, steps: [{ kind: "transcode", parameters: { audio: { track: "fr" } } }] })).steps;
  assert.match(fault.message, /^audio\.track: the video has no dub in fr/);

  const key = { key: "00".repeat(16), keyUrl: "key" };
  const stream = (main, parameters) => ({ kind: "adaptive", parameters, names: { main }, output: { export: output } });
  const streams = await done({ asset }, stream("hls", {}), stream("dash", { format: "dash" }), stream("aes", { encryption: key }));
  assert.deepEqual(streams.steps.map(({ warnings, files }) => [/dubs/.test(warnings), Math.round(files[0].info.duration)]), Array(3).fill([false, 20]));
  assert.match(exported("dubbed/dash.mpd"), /lang="de"[^>]*>\s*<Label>de \(automatic\)/);
  const dubOf = (main) => /TYPE=AUDIO.*LANGUAGE="de".*URI="(.*)"/.exec(exported(`dubbed/${main}.m3u8`))[1];
  await assertVoiceAt([10, 12, 14, 16], join(folder, "dubbed", dubOf("hls")));
  assert.match(exported(`dubbed/${dubOf("aes")}`), /METHOD=AES-128,URI="key"/);
});

scenario("a busy or simple chat server is asked again, and one that refuses fails the step without its key", shared, async () => {
  const translate = async (...answers) => {
    scripted.splice(0, Infinity, ...answers);
    const steps = [{ kind: "subtitles", parameters: { source: "subtitles", translateTo: ["de"] } }];
    return (await library().task({ input: inFolder("said.srt"), steps })).steps[0];
  };
  const { state, attempts } = await translate([429, "slow down"], [400, "no response_format here"], [503, "loading"]);
  assert.deepEqual([state, attempts, asked.at(-1).response_format], ["done", 1, undefined]);
  assert.equal(readCues(exported("said_smartSubtitle_0_de.vtt"))[3].text, "de: THAT IS ALL.");
  const chatter = [200, JSON.stringify({ choices: [{ message: { content: "I would rather not." } }] })];
  for (const [answers, expected] of [
    [[[401, KEY]], /^NotInstalled .*refuses media\.language\.server_key$/],
    [[[404, `no model for ${KEY}`]], /^NotInstalled .*404 Not Found: no model for …$/],
    [[[200, "x".repeat(2 << 20)]], /^TooLarge /],
    [Array(11).fill(chatter), /^UnusableAnswer .*into de lacks more than half of the text/],
  ]) {
    const { fault } = await translate(...answers);
    assert.match(`${fault.kind} ${fault.message}`, expected);
  }
});

const tracksOf = async (asset) => (await library().ask("GET", `/v1/assets/${asset}/tracks`)).subtitles;
const correct = (asset, text) => library().ask("PUT", `/v1/assets/${asset}/subtitles/en`, Buffer.from(SRT.replace(SAID[0], text)));
const firstCue = async (asset, language) => / --> .*\n(.*)/.exec(await get((await library().play(asset)).subtitles[language]))?.[1] ?? "";
const translation = (targetLanguage, more) => ({ kind: "translate", parameters: { targetLanguage }, ...more });

scenario("a correction outdates translations and summaries, and one request makes them again as they were made", shared, async () => {
  const asset = await subtitled();
  const glossary = [{ term: "quay", translations: { de: "Kai" } }];
  const german = { kind: "translate", inputStep: 0, parameters: { targetLanguage: "de", glossary } };
  await done({ asset }, translation("en"), german, { kind: "summary" });
  const outdated = async () => (await library().ask("GET", `/v1/assets/${asset}/files`)).files.filter((file) => file.outdated).map(({ name }) => name).sort();
  const refresh = () => library().send("POST", `/v1/assets/${asset}/refresh`);
  assert.deepEqual([await outdated(), (await refresh()).status], [[], 204]);

  const { id: corrected } = await correct(asset, "Welcome to the quay.");
  assert.deepEqual(await outdated(), ["chapters-en.vtt", "summary-en.json", "translation-de.vtt"]);
  assert.equal((await tracksOf(asset)).find(({ language }) => language === "de").outdated, true);

  const before = asked.length;
  assert.equal((await library().ended((await refresh()).body.id)).state, "done");
  assert.deepEqual([await outdated(), await firstCue(asset, "de")], [[], "de: WELCOME TO THE QUAY."]);
  assert.deepEqual((await tracksOf(asset)).map(({ sources }) => sources), [undefined, [corrected]]);
  assert.ok(asked.slice(before).some(({ messages }) => messages[0].content.includes('"quay" as "Kai"')));

  await library().ask("PUT", `/v1/assets/${asset}/subtitles/de`, Buffer.from(SRT));
  await correct(asset, "Welcome to the pier.");
  assert.ok((await outdated()).includes("de.vtt"));

  await library().ask("PUT", `/v1/assets/${asset}/subtitles/de`, Buffer.from(SRT));
  assert.ok(!(await outdated()).includes("de.vtt"));
  await correct(asset, "Welcome to the harbour.");
  assert.ok((await outdated()).includes("de.vtt"));
});

scenario("an orchestration makes its translations again after each correction, and no others", shared, async () => {
  const steps = [{ kind: "subtitles", parameters: { translateTo: ["de"] } }];
  const { number } = await library().ask("POST", "/v1/orchestrations", { name: "German", steps });
  const { id: asset } = await library().upload(tour);
  await library().task({ input: { asset }, orchestration: number });
  await done({ asset }, translation("fr"));

  const before = recognitions;
  for (const day of ["Monday", "Friday"]) {
    await correct(asset, `See you on ${day}.`);
    await until(`German to say ${day}`, async () => (await firstCue(asset, "de")).includes(day.toUpperCase()));
  }
  const outdated = (await tracksOf(asset)).filter((track) => track.outdated);
  assert.deepEqual([outdated.map(({ language }) => language), recognitions], [["fr"], before]);
});

scenario("a translation that fails costs neither the transcript nor the other languages", shared, async () => {
  const { id: asset } = await library().upload(tour);
  scripted.splice(0, Infinity, [404, "no such model"]);
  const { steps: [step] } = await done({ asset }, { kind: "subtitles", parameters: { translateTo: ["de", "fr"] } });
  assert.deepEqual(Object.keys((await library().play(asset)).subtitles), ["en", "fr"]);
  assert.match(String(step.warnings), /there is no translation into de: .*no such model/);
});

extended("a step that lacks its subtitles or its engine says so, and one whose server is down waits", shared, async ({ later }) => {
  const { id: asset } = await library().upload(tour);
  const steps = [{ kind: "summary", parameters: { source: "subtitles" } }];
  assert.match((await library().task({ input: { asset }, steps })).steps[0].fault.message, /no subtitles/);
  const before = recognitions;
  scripted.push(...Array(3).fill([503, "loading"]));
  const [{ attempts, summary }] = (await done({ asset }, { kind: "summary" })).steps;
  assert.deepEqual([attempts, summary.chapters.length, recognitions - before], [2, 2, 2]);

  const node = await StoaNode.start({ env: EAGER });
  later({ close: () => node.stop() });
  const bare = new LibraryClient(node);
  const refused = await bare.send("POST", "/v1/tasks", { input: { asset: (await bare.upload(tour)).id }, steps });
  assert.match(`${refused.body.name} ${refused.body.detail}`, /^ProcessingUnavailable .*media\.language\.server_url/);
});

extended("the MPS client translates by presets and its own template, and gets a summary", shared, async ({ later }) => {
  const store = later(await Store.plan());
  await store.start();
  const inBucket = (path, options) => fetch(`${store.url}/lives${path}`, options);
  const exported = async (path) => (await inBucket(path, { headers: { authorization: SIGNED } })).text();
  for (const path of ["/tour.mp4", "/said.srt"]) await inBucket(path, { method: "PUT", body: readFileSync(join(folder, path)) });
  const bucket = `name = "films"\nbucket = "lives"\nendpoint = "${store.url}"\nregion = "us-east-1"\naccess_key = "key"\nsecret_key = "secret"`;
  const node = await StoaNode.start({ env: EAGER, config: `${config}[[library.sources.buckets]]\n${bucket}\n` });
  later({ close: () => node.stop() });
  const mps = later(new MpsClient({ node }));
  const input = (Object) => ({ InputInfo: { Type: "COS", CosInputInfo: { Bucket: "lives", Region: "us-east-1", Object } }, OutputDir: "/mps/" });
  const AiAnalysisTask = { Definition: 22, ExtendedParameter: JSON.stringify({ des: { split: { method: "llm" }, text_requirement: "Brief", dstlang: "zh" } }) };
  const task = await mps.run("ProcessMedia", { ...input("/tour.mp4"), SmartSubtitlesTask: { Definition: 211 }, AiAnalysisTask });
  const { Path, SubtitleResults } = task.SmartSubtitlesTaskResult[0].TransTextTask.Output;
  assert.deepEqual(SubtitleResults, [{ Status: "Success", TransSrc: "en", TransDst: "zh", Path }]);
  assert.equal(readCues(await exported(Path))[0].text, "zh: WELCOME TO THE HARBOUR.");
  const { Input, Output } = task.AiAnalysisResultSet[0].DescriptionTask;
  assert.deepEqual(JSON.parse(Input.ExtendedParameter), { des: { text_requirement: "Brief", dstlang: "zh" } });
  const [{ Title, Paragraphs }] = Output.DescriptionSet;
  assert.deepEqual([Title, Paragraphs.map(({ EndTimeOffset }) => Math.round(EndTimeOffset))], ["Harbour tour", [10, 20]]);

  const delogo = { CustomerAppId: "audio_clone_asr", subtitle_param: { translate_dst_language: "zh" } };
  const dubbing = await mps.run("ProcessMedia", { ...input("/tour.mp4"), AiAnalysisTask: { Definition: 24, ExtendedParameter: JSON.stringify({ delogo }) } });
  const [{ DeLogoTask: dubbed }] = dubbing.AiAnalysisResultSet;
  assert.deepEqual([dubbed.Message, dubbing.SmartSubtitlesTaskResult, dubbing.MediaProcessResultSet], ["SUCCESS", [], []]);
  assert.equal(readCues(await exported(dubbed.Output.OriginSubtitlePath))[0].text, SAID[0]);
  // The stand-in's "zh:" looks like a speaker's name, which a dub leaves out.
  assert.equal(readCues(await exported(dubbed.Output.TranslateSubtitlePath)).at(-1).text, `zh: ${spoken.at(-1).input}`);
  writeFileSync(join(folder, "zh.mp4"), await (await inBucket(dubbed.Output.VoiceClonedVideo, { headers: { authorization: SIGNED } })).bytes());
  assert.deepEqual((await onsets(join(folder, "zh.mp4"))).map(Math.round), [5, 10, 15]);

  const template = { Name: "Files", VideoSrcLanguage: "en", SubtitleType: 1, SubtitleFormat: "srt", TranslateDstLanguage: "de", ProcessType: 1 };
  const { Definition } = await mps.call("CreateSmartSubtitleTemplate", template);
  await mps.call("ModifySmartSubtitleTemplate", { Definition, TranslateDstLanguage: "ja/ko", SubtitleType: 2 });
  const [described, ...others] = (await mps.call("DescribeSmartSubtitleTemplates", { ProcessType: 1 })).SmartSubtitleTemplateSet;
  assert.deepEqual([described, others], [{ ...described, ...template, TranslateSwitch: "ON", TranslateDstLanguage: "ja/ko", SubtitleType: 2 }, []]);
  const { SmartSubtitlesTaskResult: [{ PureSubtitleTransTask }] } = await mps.run("ProcessMedia", { ...input("/said.srt"), SmartSubtitlesTask: { Definition } });
  const results = PureSubtitleTransTask.Output.SubtitleResults;
  assert.deepEqual(results.map(({ TransDst }) => TransDst), ["ja", "ko"]);
  assert.match(await exported(results[1].Path), /\nThat is all\.\nko: THAT IS ALL\.\n/);
  await mps.call("DeleteSmartSubtitleTemplate", { Definition });
  assert.equal((await mps.call("DescribeSmartSubtitleTemplates", { Type: "Custom" })).TotalCount, 0);
});
