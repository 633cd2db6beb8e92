// Subtitles translated by the engine `translation`, with T5-small in place of Opus-MT.

import { strict as assert } from "node:assert";
import { join } from "node:path";
import { test } from "node:test";

import { readCues } from "../e2e/library/kit/subtitles.mjs";
import { EAGER, film, LibraryClient, scratch } from "../harness/library.mjs";
import { stage } from "../harness/scenario.mjs";
import { install, installOptions } from "./kit.mjs";

const SLOW = { timeout: 1_800_000 };
const SAID = ["Good morning. The ﬁnal exam", "is on Friday in the library.", "♪", "Please bring a book and a pen."];
const SRT = SAID.map((text, at) => `${at + 1}\n00:00:0${2 * at},000 --> 00:00:0${2 * at + 1},900\n${text}\n`).join(
  "\n",
);

/** The folder that other tests share has a language model, which would take the language without a model. */
async function installInOwnFolder() {
  const folder = join(scratch, "models");
  await install("--folder", folder, ...(await installOptions(["translation"])), "translation");
  return `[media.speech]\nfolder = "${folder}"\n`;
}

const shared = stage({ node: async () => ({ env: EAGER, config: await installInOwnFolder() }) });

test("sentences are translated across their cues, and a language without a model costs no other", SLOW, async () => {
  const library = new LibraryClient(shared.node);
  const { id: asset } = await library.upload(await film("lecture.mp4", { seconds: 8 }));
  await library.ask("PUT", `/v1/assets/${asset}/subtitles/en`, Buffer.from(SRT));

  const steps = ["de", "fr", "ko"].map((targetLanguage) => ({ kind: "translate", parameters: { targetLanguage } }));
  const [german, french, korean] = (await library.task({ input: { asset }, steps })).steps;
  assert.deepEqual([german.found, french.state], [{ cues: 4, untranslatedCues: 0 }, "done"]);
  assert.match(korean.fault.message, /no installed model translates from en into ko, only en-de, en-fr, en-ro/);

  const { subtitles } = await library.play(asset);
  const textsOf = async (url) => readCues(await (await fetch(library.url(url))).text()).map(({ text }) => text);
  assert.match((await textsOf(subtitles.de)).join("|"), /^Guten Morgen\. .*prüfung.*\|.*Freitag.*\|♪\|.*Buch.*$/i);
  assert.match((await textsOf(subtitles.fr)).join("|"), /examen final.*\|.*vendredi.*\|♪\|.*livre.*$/);
});
