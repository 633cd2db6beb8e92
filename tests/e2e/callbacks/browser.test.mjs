// Callbacks in a real browser: corrected captions of a call, and the console's page.

import { strict as assert } from "node:assert";

import { Backend, configure, subscription } from "../../harness/callbacks.mjs";
import { Chatter, enroll } from "../../harness/chat.mjs";
import { openConsole } from "../../harness/console.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const BASE = "chat.sign_up = true\n";
const shared = stage({ node: { config: BASE }, chromium: true });

/** Keeps every text of each segment, from both forms of captions. */
function listen() {
  window.captions = {};
  const note = (segment, text, speaker) => (window.captions[segment] ??= []).push(`${speaker}: ${text}`);
  // Only older SDKs make an event of a `Transcription` packet.
  window.room.engine.on("dataPacketReceived", ({ value: { case: kind, value } }) => {
    if (kind !== "transcription") return;
    for (const { id, text } of value.segments) note(id, text, value.transcribedParticipantIdentity);
  });
  window.room.registerTextStreamHandler("lk.transcription", async (reader, who) =>
    note(reader.info.attributes["lk.segment_id"], await reader.readAll(), who.identity));
}

/** Sends a caption as an agent does. The SDK has no call for `Transcription`, so it gets the packet as bytes. */
async function caption(form, id, text, isFinal) {
  if (form === "stream") {
    const attributes = { "lk.segment_id": id, "lk.transcription_final": `${isFinal}` };
    const writer = await window.room.localParticipant.streamText({ topic: "lk.transcription", attributes });
    for (const part of [text.slice(0, 2), text.slice(2)]) await writer.write(part);
    return writer.close();
  }
  const field = (tag, bytes) => [(tag << 3) | 2, bytes.length, ...bytes];
  const string = (tag, words) => field(tag, new TextEncoder().encode(words));
  const segment = [...string(1, id), ...string(2, text), 5 << 3, Number(isFinal)];
  const bytes = new Uint8Array(field(7, [...string(2, "scribe"), ...field(4, segment)]));
  await window.room.engine.sendDataPacket({ toBinary: () => bytes }, 0);
}

scenario("a browser shows a final caption rewritten or withdrawn, and withdrawn too while the back end fails", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const moderate = ({ text }) => (text === "spam" ? { allow: false } : { text: text.replace("darn", "****") });
  const backend = later(await Backend.start(moderate));
  await configure(node, BASE, { before: [{ url: backend.url, kinds: ["caption"], timeout_ms: 5000 }] });
  const ada = later(await chromium.join(node, room, "ada"));
  const agent = later(await chromium.join(node, room, "scribe", { grants: { agent: true } }));
  await ada.run(listen);
  await until("ada to know the agent", () => ada.run(() => window.room.remoteParticipants.has("scribe")));
  await agent.run(() => window.room.localParticipant.publishData(new Uint8Array(1), { reliable: true }));
  await ada.event("dataReceived");
  const shows = async (id, texts) => {
    const seen = () => ada.run((id) => window.captions[id] ?? [], id);
    await until(`the captions ${texts}`, async () => (await seen()).length >= texts.length);
    assert.deepEqual(await seen(), texts.map((text) => `scribe: ${text}`));
  };

  for (const form of ["transcription", "stream"]) {
    backend.answer = moderate;
    const asked = backend.calls.length;
    await agent.run(caption, form, `${form}-clean`, "fine day", true);
    await agent.run(caption, form, `${form}-rude`, "darn", false);
    await agent.run(caption, form, `${form}-rude`, "darn rain", true);
    await agent.run(caption, form, `${form}-spam`, "spam", true);
    await shows(`${form}-rude`, ["darn", "darn rain", "**** rain"]);
    await shows(`${form}-spam`, ["spam", ""]);
    await shows(`${form}-clean`, ["fine day"]);
    assert.deepEqual(backend.calls.slice(asked).map(({ text }) => text).sort(), ["darn rain", "fine day", "spam"]);

    backend.answer = () => 503;
    await agent.run(caption, form, `${form}-away`, "darn snow", true);
    await shows(`${form}-away`, ["darn snow", ""]);
  }
  assert.deepEqual([backend.calls[0].room, backend.calls[0].user], [{ name: room }, "scribe"]);
});

extended("the console shows backlogs and the causes of failures, sends a test and resumes an address", shared, async ({ later }) => {
  const { node, chromium } = shared;
  const backend = later(await Backend.start(({ events }) => (events ? 410 : 500)));
  const [before, after] = [{ name: "moderation", kinds: ["message", "edit"], timeout_ms: 5000, on_failure: "open" }, { name: "archive" }];
  await configure(node, BASE, { before: [{ ...before, url: backend.url }], after: [{ ...after, url: backend.url }] });
  await enroll(node, ["ada", "bob"]);
  await later(await Chatter.connect(node, "ada")).send("bob", "hello");
  await subscription(node, "archive", ({ paused }) => paused);

  const page = await openConsole(chromium, node, "#callbacks", { width: 1280, height: 860 });
  later({ page, identity: "operator", close: () => page.close() });
  const press = (label, within = "body") => until(`${label} to be pressed`, () => page.$$eval(`${within} button`, (buttons, label) => {
    const button = buttons.find((one) => one.innerText === label && !one.disabled);
    button?.click();
    return Boolean(button);
  }, label));
  const table = (label) => `table[aria-label="${label}"]`;
  const reads = (selector, pattern) => until(`${selector} to match ${pattern}`, async () => pattern.test(await page.$eval(selector, (one) => one.innerText)));
  await reads(table("After-callbacks"), /archive[^]*paused/);
  await reads(table("Failed calls"), /before_message[^]*status 500/);

  backend.answer = () => {};
  await press("Send a test", table("Before-callbacks"));
  await reads('section[aria-label="Callbacks"] [role=status]', /moderation.*allowed/);
  await press("Resume", table("After-callbacks"));
  await backend.event("message_sent");
  await reads(table("Answered calls"), /archive[^]*delivered/);
  assert.deepEqual(page.lines.filter((line) => line.startsWith("page error")), []);
});
