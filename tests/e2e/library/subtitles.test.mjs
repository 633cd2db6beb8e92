// Subtitles by a stand-in for a transcription server. `models/subtitles.test.mjs` has the real model.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { after } from "node:test";

import { EAGER, LibraryClient, ffprobe, film, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { cuesInHlsJs, readCues } from "./kit/subtitles.mjs";

const FIRST = "Good morning, and welcome to the harbour tour. Today we will see the old cranes & the <new> lighthouse, if the weather holds.";
const LAST = "That is all.";
const folder = join(scratch, "out");
const asked = [];

/** Hears 10 s and then 3 s of speech. Anything else that it serves is no model. */
const server = createServer(async (request, response) => {
  if (request.method !== "POST") return void response.end("{}");
  const form = await new Response(await buffer(request), { headers: request.headers }).formData();
  asked.push({ path: request.url, key: request.headers.authorization, ...Object.fromEntries(form) });
  if (form.get("language") === "zh") return void response.end(JSON.stringify({ segments: [{ start: 0, end: 3, text: "歡迎来到 Store A 碼頭" }] }));
  response.end(JSON.stringify({ language: "german", segments: [{ start: 0, end: 10.2, text: FIRST }, { start: 10.3, end: 13.4, text: LAST }] }));
});
await once(server.listen(0, "127.0.0.1"), "listening");
after(() => server.close().closeAllConnections());
const origin = `http://127.0.0.1:${server.address().port}`;

mkdirSync(folder);
const folders = `[[library.sources.folders]]\nname = "out"\npath = "${folder}"\n`;
const shared = stage({ chromium: true, node: { env: EAGER, config: `[media.speech]\nserver_url = "${origin}/v1"\nserver_key = "ada"\n${folders}` } });

const still = "color=gray:s=160x90:r=5";
const talk = await film("out/talk.mp4", { seconds: 43, video: still, audio: "sine=300:r=16000,volume=0:enable='between(t,10,40)'" });
const subtitles = (api, input, step = {}, more = {}) => api.task({ input, steps: [{ kind: "subtitles", ...step }], ...more });
const inFolder = (path) => ({ object: { location: "out", path } });

scenario("half a minute of silence reaches no engine and stays empty, and hls.js shows the track", shared, async ({ later }) => {
  const api = new LibraryClient(shared.node);
  const asset = await api.upload(talk);
  const task = await subtitles(api, { asset: asset.id }, { template: 200 });
  assert.equal(task.state, "done", JSON.stringify(task.steps));
  const { file, ...fields } = asked.at(-1);
  assert.ok(Math.abs(task.steps[0].found.speech - 13.5) < 0.3 && task.steps[0].found.cues > 1, JSON.stringify(task.steps[0].found));
  assert.deepEqual(fields, { path: "/v1/audio/transcriptions", key: "Bearer ada", model: "whisper-1", response_format: "verbose_json" });
  writeFileSync(join(scratch, "heard.wav"), Buffer.from(await file.arrayBuffer()));
  assert.ok(Math.abs((await ffprobe(join(scratch, "heard.wav"))).duration - 13.5) < 0.3);

  const urls = await api.play(asset.id);
  const cues = readCues(await (await fetch(api.url(urls.subtitles.de))).text());
  assert.deepEqual(cues.filter((cue) => cue.end > 10.6 && cue.start < 39.4), []);
  const shown = await cuesInHlsJs(shared.chromium, api.url(urls.hls), cues.length, later);
  assert.deepEqual([shown.language, shown.texts.join(" ").replaceAll("\n", " ")], ["de", `${FIRST} ${LAST}`]);
});

scenario("an export is SRT on request, and a translation is English", shared, async () => {
  const parameters = { format: "srt", translate: true, language: "de-AT", vocabulary: ["Stoa", "ada"] };
  const task = await subtitles(new LibraryClient(shared.node), inFolder("talk.mp4"), { parameters, names: { main: "{inputName}.{format}" } });
  assert.equal(task.state, "done", JSON.stringify(task.steps));
  assert.deepEqual([asked.at(-1).path, asked.at(-1).prompt], ["/v1/audio/translations", "Stoa, ada."]);
  assert.equal((await ffprobe(join(folder, "talk.srt"))).format.format_name, "srt");
  assert.match(readFileSync(join(folder, "talk.srt"), "utf8"), /\n00:00:39,\d+ --> 00:00:4\d,\d+\nThat is all\.\n\n$/);
});

scenario("Chinese comes in the script that is asked for, and a glossary corrects it", shared, async () => {
  const glossary = [{ term: "Stoa", heardAs: ["store a"] }];
  for (const [language, text] of [["zh-CN", "欢迎来到 Stoa 码头"], ["zh-TW", "歡迎來到 Stoa 碼頭"]]) {
    const step = { parameters: { language, glossary }, names: { main: `${language}.{format}` } };
    const [{ files }] = (await subtitles(new LibraryClient(shared.node), inFolder("talk.mp4"), step)).steps;
    const [cue] = readCues(readFileSync(join(folder, `${language}.vtt`), "utf8"));
    assert.deepEqual([files[0].language, cue.text, asked.at(-1).language, asked.at(-1).prompt], [language, text, "zh", "Stoa."]);
  }
});

scenario("an unknown language and a film without audio are refused with the reason", shared, async () => {
  const api = new LibraryClient(shared.node);
  const refused = await api.send("POST", "/v1/tasks", { input: inFolder("talk.mp4"), steps: [{ kind: "subtitles", parameters: { language: "elvish" } }] });
  assert.match(`${refused.status} ${refused.body.detail}`, /^400 .*language/);
  await film("out/mute.mp4", { seconds: 1, video: still, audio: null });
  assert.equal((await subtitles(api, inFolder("mute.mp4"))).steps[0].fault.kind, "NoAudio");
});

scenario("a source with other files than the makers' leaves no model, and the fault names file and folder", shared, async ({ later }) => {
  const models = join(scratch, "models");
  mkdirSync(models);
  const node = await StoaNode.start({ env: EAGER, config: `[media.speech]\nprogram = "false"\nsource = "${origin}"\nfolder = "${models}"\n${folders}` });
  later({ close: () => node.stop() });
  // A tone is music without a voice, for which no model is needed.
  await film("out/tone.mp4", { seconds: 10, video: still, audio: "sine=300:r=16000" });
  const { found, warnings } = (await subtitles(new LibraryClient(node), inFolder("tone.mp4"))).steps[0];
  assert.deepEqual([found.speech, found.cues, Math.round(found.music / 10), warnings[0]], [0, 0, 1, "the audio has music and no voice, so there are no cues"]);
  assert.match(warnings[1], /left out as music.*keepMusic/);

  const { fault } = (await subtitles(new LibraryClient(node), inFolder("talk.mp4"), { parameters: { keepMusic: true } })).steps[0];
  assert.equal(fault.kind, "NotInstalled");
  assert.match(fault.message, new RegExp(`wrong SHA-256.* ggml-base\\.bin into the folder ${models}$`));
  assert.deepEqual(readdirSync(models), []);
});
