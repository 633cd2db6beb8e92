// SMS carriers' protocols, from the REST API of a real node to outside peers.
// THOROUGH=1 sends 10 000 texts to each SMSC.

import { strict as assert } from "node:assert";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";

import { backendToken, ok } from "../../harness/chat.mjs";
import { selfSigned } from "../../harness/https.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { SMS_SECRET, smsSection } from "../../harness/sms.mjs";
import { FLOW_CONTROL, startCmpp } from "../../harness/sms/cmpp.mjs";
import { dissect, pycmpp } from "../../harness/sms/judges.mjs";
import { startKannel } from "../../harness/sms/kannel.mjs";
import { carrierToml, listen } from "../../harness/sms/phones.mjs";
import { startSmpp34 } from "../../harness/sms/smpp34.mjs";
import { STATUS, startSmsc } from "../../harness/sms/smsc.mjs";
import { startTwilio } from "../../harness/sms/twilio.mjs";
import { until } from "../../harness/wait.mjs";

/** Texts for each way of sending long ones; 32 cover every alphabet and length. */
const TEXTS = process.env.THOROUGH ? 3_334 : 32;
const LONG_TEXTS = ["udh", "sar", "payload"];
const RATE = 40;
const TOKEN = "a-token-for-the-callbacks";

const folder = mkdtempSync(join(tmpdir(), "stoa-carriers-"));
const peers = {};
/** The node's public address, which must be known before its port is. */
const front = createServer((from, to) => {
  const { method, headers } = from;
  const forwarded = request(shared.node.http + from.url, { method, headers }, (answer) => answer.pipe(to.writeHead(answer.statusCode, answer.headers)));
  from.pipe(forwarded.on("error", () => to.destroy()));
});
const callbackUrl = (name) => `http://127.0.0.1:${front.address().port}/v1/sms/carriers/${name}/callback`;

async function carriers() {
  await listen(front);
  for (const name of [...LONG_TEXTS, "receipts", "throttling", "breaking", "silent", "refusing", "behindKannel"]) peers[name] = await startSmsc();
  const { certificate, key, pem } = selfSigned(folder, "smsc");
  peers.tls = await startSmsc({ tls: { cert: pem, key: readFileSync(key) } });
  [peers.smpp34, peers.cmpp2, peers.cmpp3, peers.twilio] = await Promise.all([startSmpp34(), startCmpp(2), startCmpp(3), startTwilio()]);
  peers.kannel = await startKannel(peers.behindKannel, `${callbackUrl("kannel")}?token=${TOKEN}`);
  return [
    ...LONG_TEXTS.map((way) => peers[way].carrier(way, { smpp: { long_texts: way } })),
    ...LONG_TEXTS.map((way) => peers.smpp34.carrier(`smpp34-${way}`, { smpp: { long_texts: way } })),
    peers.receipts.carrier("receipts"),
    peers.throttling.carrier("throttling", { rate: RATE }),
    peers.breaking.carrier("breaking"),
    peers.silent.carrier("silent", { timeout_s: 2 }),
    peers.refusing.carrier("refusing", { rebind_s: 1 }),
    peers.tls.carrier("tls", { ca_file: certificate, keepalive_s: 1, smpp: { alphabet: "latin1" } }),
    peers.tls.carrier("untrusted", { ca_file: selfSigned(folder, "other").certificate }),
    peers.cmpp2.carrier("cmpp2"),
    peers.cmpp3.carrier("cmpp3"),
    peers.cmpp3.carrier("wrong-secret", { password: "guessed" }),
    peers.kannel.carrier("kannel", { callback_url: callbackUrl("kannel"), callback_secret: TOKEN }),
    peers.twilio.carrier("twilio", { callback_url: callbackUrl("twilio") }),
  ];
}

const shared = stage({
  node: async () => ({ config: [smsSection({ secret: SMS_SECRET, countries: ["*"], daily_budget: 1_000_000 }), ...(await carriers()).map(carrierToml)].join("\n") }),
});

after(async () => {
  await Promise.all(Object.values(peers).map((peer) => peer.close()));
  front.close().closeAllConnections();
  rmSync(folder, { recursive: true });
});

const api = async (method, path, body) => ok(shared.node, method, `/sms${path}`, { token: await backendToken(), body });
const carrier = async (name) => (await api("GET", "/status")).carriers.find((one) => one.name === name);

let numbers = 0;
const newNumber = (prefix = "+491511") => `${prefix}${String((numbers += 1)).padStart(7, "0")}`;

/** Queues a text for a new number. */
async function send(carrier, text, to = newNumber()) {
  return { id: (await api("POST", "/test", { to, text, carrier })).id, to, text };
}

/** Waits until a message has a status, and returns it. */
function becomes(status, { id }) {
  return until(`message ${id} to be ${status}`, async () => {
    const message = await api("GET", `/messages/${id}`);
    return message.status === status ? message : assert.fail(JSON.stringify(message));
  });
}

/** Maps with sixteen calls at a time. */
async function inParallel(items, work) {
  const [entries, results] = [items.entries(), []];
  const worker = async () => {
    for (const [index, item] of entries) results[index] = await work(item, index);
  };
  await Promise.all(Array.from({ length: 16 }, worker));
  return results;
}

const sendAll = (carrier, texts, prefix) => inParallel(texts, (text) => send(carrier, text, newNumber(prefix)));

/** Every message is reported delivered, and its phone has it once and unchanged. */
async function arriveOnce(phones, messages) {
  await inParallel(messages, (message) => becomes("delivered", message));
  await until("the phones to have the texts", () => messages.every(({ to }) => phones.textsTo(to).length > 0));
  for (const { to, text } of messages) assert.deepEqual(phones.textsTo(to).map((got) => got.text), [text]);
}

function linkIs(link, name) {
  return until(`${name} to be ${link}`, async () => {
    const state = await carrier(name);
    return state.link === link && state;
  });
}

function optedOut(number) {
  return until(`${number} to be opted out`, async () => {
    const { optOuts = [] } = await api("GET", "/opt-outs");
    return optOuts.some((one) => one.number.endsWith(number.slice(-3)) && one.source === "reply");
  });
}

const ALPHABETS = [
  "@£$¥èéùìòÇØøÅåΔ_ΦΓΛΩΠΨΣΘΞÆæßÉ!\"#¤%&'()*+,-./09:;<=>?¡AZÄÖÑÜ§¿azäöñüà",
  "^{}\\[~]|€a",
  "短信验证码çЖשא",
  "😀👩‍👩‍👧x",
].map((alphabet) => [...alphabet]);

/** Texts of 1 to 500 UTF-16 code units, in turn of each alphabet and of each eighth of that range. */
function mixedTexts(count) {
  return Array.from({ length: count }, (_, index) => {
    const alphabet = ALPHABETS[index % 4];
    const length = 500 - 62 * (Math.floor(index / 4) % 8) - (Math.floor(index / 32) % 62);
    let text = "T";
    for (let at = index; text.length < length - 1; at += 1) text += alphabet[at % alphabet.length];
    return text;
  });
}

/** Sends the texts by UDH, SAR and payload, a few hundred at a time so that no wait is long. */
function sendEachWay(peerOf, carrierOf) {
  return inParallel(LONG_TEXTS, async (way) => {
    for (const texts = mixedTexts(TEXTS); texts.length > 0; ) {
      await arriveOnce(peerOf(way), await sendAll(carrierOf(way), texts.splice(0, 200)));
    }
  });
}

/** At full size, these take longer than a scenario may. */
const bulk = process.env.THOROUGH ? (sentence, _, work) => test(sentence, work) : scenario;

bulk("npm's SMSC gets GSM-7, UCS-2 and emoji of 1 to 8 parts unchanged, by UDH, SAR and payload", shared, async () => {
  await sendEachWay((way) => peers[way], (way) => way);
  const totals = (way) => [...new Set(peers[way].parts.map((part) => part.total))].sort();
  assert.deepEqual(LONG_TEXTS.map(totals), [[1, 2, 3, 4, 5, 6, 7, 8], [1, 2, 3, 4, 5, 6, 7, 8], [1]]);
  const codings = peers.udh.texts.map(({ text, parts }) => [/[^!-Ω€]/u.test(text), parts[0].pdu.data_coding].join());
  assert.deepEqual([...new Set(codings)].sort(), ["false,0", "true,8"]);
  const { source_addr, source_addr_ton, dest_addr_ton, dest_addr_npi } = peers.udh.parts[0].pdu;
  assert.deepEqual([source_addr, source_addr_ton, dest_addr_ton, dest_addr_npi], ["Stoa", 5, 1, 1]);
});

bulk("tshark finds no fault in that SMPP, reads the same texts, and joins their parts", shared, async () => {
  const fields = ["smpp.destination_addr", "smpp.message_text", "gsm_sms_ud.fragment.count"];
  const pdus = await dissect("smpp", LONG_TEXTS.flatMap((way) => peers[way].bytes), fields);
  assert.deepEqual(pdus.filter((pdu) => pdu.fault), []);
  const submits = pdus.filter((pdu) => pdu[fields[0]]);
  const parts = LONG_TEXTS.flatMap((way) => peers[way].parts);
  assert.ok(parts.length > TEXTS);
  // tshark reads UCS-2 strictly, so emoji are left to the SMSCs.
  const plain = (text) => text.replaceAll(/[\u{10000}-\u{10ffff}\ufffd]/gu, "");
  assert.deepEqual(submits.map((pdu) => [`+${pdu[fields[0]]}`, plain(pdu[fields[1]])]), parts.map(({ to, text }) => [to, plain(text)]));
  const joined = submits.slice(0, peers.udh.parts.length).flatMap((pdu) => pdu[fields[2]] ?? []);
  assert.deepEqual(joined, peers.udh.texts.flatMap(({ parts }) => (parts.length > 1 ? `${parts.length}` : [])));
});

bulk("a second SMSC, smpp34, gets them unchanged too", shared, async () => {
  await sendEachWay(() => peers.smpp34, (way) => `smpp34-${way}`);
});

scenario("receipts find their message in any notation of its id, by TLV or by text alone", shared, async () => {
  const smsc = peers.receipts;
  const uuid = "5f0c1c9e-8b1d-4c57-9a53-0e6f1d2b7a44";
  const cases = [
    { answer: "1a2b3c", receipt: { id: "1A2B3C" } },
    { answer: "2a2b3c", receipt: { id: `${0x2a2b3c}`, as: "text" } },
    { answer: `${0x3a2b3c}`, receipt: { id: "3a2b3c", as: "tlv" } },
    { answer: "4711", receipt: { id: "0000004711", as: "text" } },
    { answer: "00000abc", receipt: { id: "abc" } },
    { answer: uuid, receipt: { id: uuid, as: "tlv" } },
    { answer: "gone", receipt: { state: "UNDELIV", error: "034", as: "text" }, status: "failed" },
  ];
  smsc.onSubmit = ({ text }) => ({ id: cases[text].answer, receipt: false });
  const messages = await sendAll("receipts", Object.keys(cases));
  await inParallel(messages, (message) => becomes("accepted", message));
  for (const [index, { receipt, status = "delivered" }] of cases.entries()) {
    const [part] = (await smsc.textTo(messages[index].to)).parts;
    await smsc.receipt(part, { ...receipt, state: "ENROUTE" });
    await becomes("accepted", messages[index]);
    await smsc.receipt(part, receipt);
    await becomes(status, messages[index]);
  }
  assert.equal((await becomes("failed", messages.at(-1))).attempts[0].error, "UNDELIV 034");
});

scenario("a receipt before the answer finds its message; repeated and unknown ones are counted", shared, async () => {
  const smsc = peers.receipts;
  smsc.onSubmit = async (part) => smsc.receipt(part).then(() => ({ receipt: false }));
  await arriveOnce(smsc, [await send("receipts", "The receipt comes first.")]);
  await smsc.receipt(smsc.parts.at(-1));
  await smsc.receipt({ to: newNumber(), from: "Stoa", id: "nobody-knows" });
  await until("both to be counted", async () => {
    const { receiptsRepeated, receiptsUnmatched } = await carrier("receipts");
    return receiptsRepeated === 1 && receiptsUnmatched === 1;
  });
});

scenario("an unreadable PDU gets generic_nack, and STOP behind it still opts its number out", shared, async () => {
  const [smsc, number] = [peers.receipts, newNumber()];
  (await smsc.session()).socket.write(Buffer.from("00000012" + "00000005" + "00000000" + "7fff0000" + "0001", "hex"));
  await smsc.inbound(number, "Stop");
  await optedOut(number);
  assert.deepEqual([smsc.heard.includes("generic_nack"), smsc.binds.length], [true, 1]);
});

scenario("throttled and with a full queue, nothing is lost or doubled, and parts stay in order", shared, async () => {
  const smsc = peers.throttling;
  smsc.onSubmit = () => ({ status: { 5: STATUS.ESME_RTHROTTLED, 21: STATUS.ESME_RMSGQFUL }[smsc.submitted.length] });
  await arriveOnce(smsc, await sendAll("throttling", Array(20).fill("Three parts. ".repeat(30).trim())));
  for (const { to } of smsc.texts) assert.deepEqual(smsc.parts.filter((part) => part.to === to).map((part) => part.number), [1, 2, 3]);
  assert.equal(smsc.submitted.length, 62);
});

scenario("the rate is kept, counted in parts", shared, async () => {
  const smsc = peers.throttling;
  const before = smsc.parts.length;
  // A lower bound from before the first request: load can only lengthen it.
  const startedAt = performance.now();
  await arriveOnce(smsc, await sendAll("throttling", Array(12).fill("Four parts. ".repeat(41).trim())));
  const early = smsc.parts.slice(before).filter((part) => part.at < startedAt + 1_000);
  assert.equal(smsc.parts.length - before, 48);
  assert.ok(early.length <= RATE, `${early.length} parts in the first second`);
});

scenario("a connection lost with ten unanswered doubles no notice; their receipts settle them", shared, async () => {
  const smsc = peers.breaking;
  smsc.onSubmit = () => ({ silent: true, receipt: false });
  const messages = await sendAll("breaking", Array(15).fill("A notice."));
  await until("a full window", () => smsc.parts.length === 10);
  const unanswered = [...smsc.parts];
  smsc.disconnect();
  smsc.onSubmit = () => ({});
  await inParallel(unanswered, ({ to }) => becomes("unconfirmed", messages.find((message) => message.to === to)));
  await Promise.all(unanswered.map((part) => smsc.receipt(part)));
  await arriveOnce(smsc, messages);
  assert.equal(smsc.submitted.length, 15);
});

scenario("a silent SMSC is probed and bound again, and a long text that it cut short arrives once", shared, async () => {
  const smsc = peers.silent;
  await linkIs("up", "silent");
  const binds = smsc.binds.length;
  smsc.onSubmit = () => {
    smsc.isMute = true;
    return { receipt: false };
  };
  const message = await send("silent", "Three parts. ".repeat(30).trim());
  await until("enquire_link", () => smsc.isMute && smsc.heard.includes("enquire_link"));
  await until("the node to hang up", () => smsc.boundCount === 0);
  Object.assign(smsc, { isMute: false, onSubmit: () => ({}) });
  await arriveOnce(smsc, [message]);
  assert.ok(smsc.binds.length > binds);
});

scenario("while the bind is refused the cause is shown and texts wait; then they leave", shared, async () => {
  const smsc = peers.refusing;
  await linkIs("up", "refusing");
  smsc.onBind = () => STATUS.ESME_RINVPASWD;
  smsc.disconnect();
  await until("the cause", async () => /invalid password/.test((await carrier("refusing")).error));
  const message = await send("refusing", "Patience.");
  smsc.onBind = () => 0;
  await arriveOnce(smsc, [message]);
});

scenario("a refusal for the number fails the message with the SMSC's status", shared, async () => {
  peers.receipts.onSubmit = () => ({ status: STATUS.ESME_RINVDSTADR });
  const { cause, attempts } = await becomes("failed", await send("receipts", "To nobody."));
  assert.deepEqual([cause, attempts.map(({ error }) => error)], ["invalid_number", ["invalid recipient (SMPP 0x0b)"]]);
});

scenario("SMPP over TLS needs a trusted certificate, carries Latin-1, and is kept alive", shared, async () => {
  await arriveOnce(peers.tls, [await send("tls", "Grüße für 5 £ @ Café")]);
  assert.equal(peers.tls.parts[0].pdu.data_coding, 3);
  assert.match((await linkIs("down", "untrusted")).error, /certificate/);
  await until("enquire_link", () => peers.tls.heard.includes("enquire_link"));
});

const CHINA = "+861380";
const CHINESE = ["Plain ASCII, 100%.", "【示例】您的验证码是123456", `【示例】${"长短信".repeat(50)}`];

scenario("tshark finds no fault in CMPP 3.0, and reads every field as it was meant", shared, async () => {
  const gateway = peers.cmpp3;
  await arriveOnce(gateway, await sendAll("cmpp3", CHINESE, CHINA));
  const fields = ["Dest_terminal_Id", "submit.Pk_number", "submit.Pk_total", "TP_udhi", "Msg_Fmt", "Msg_Length", "submit.Src_Id", "submit.Msg_src", "Servicd_Id", "submit.Registered_Delivery"];
  const names = fields.map((field) => `cmpp.${field}`);
  const pdus = await dissect("cmpp", gateway.bytes, [...names, "cmpp.connect.Source_Addr"]);
  assert.deepEqual(pdus.filter((pdu) => pdu.fault), []);
  assert.equal(pdus[0]["cmpp.connect.Source_Addr"], gateway.username);
  const meant = gateway.parts.map(({ to, number, total, text }) => {
    const [format, length] = text === CHINESE[0] ? [0, text.length] : [8, 2 * text.length + (total > 1 ? 6 : 0)];
    return [to.slice(3), number, total, Number(total > 1), format, length, "10690001", gateway.username, "STOA", 1].join();
  });
  assert.deepEqual(pdus.filter((pdu) => pdu[names[0]]).map((pdu) => names.map((name) => pdu[name]).join()), meant);
});

scenario("CMPP 2.0 is byte for byte what pycmpp sends", shared, async () => {
  const gateway = peers.cmpp2;
  await arriveOnce(gateway, await sendAll("cmpp2", CHINESE.slice(1), CHINA));
  const connect = gateway.binds[0].pdu;
  const submits = gateway.parts.map(({ to, text, reference, total, number }) => ({
    ...{ msg_src: gateway.username, src_id: "10690001", service_id: "STOA", registered_delivery: 1 },
    ...{ dest_terminal_id: [to.slice(3)], msg_content: text, pk_total: total, pk_number: number, tp_udhi: Number(total > 1) },
    header: total > 1 ? Buffer.of(5, 0, 3, reference, total, number).toString("hex") : "",
  }));
  const stamp = `${connect.readUInt32BE(35)}`.padStart(10, "0");
  const theirs = await pycmpp([{ account: gateway.username, secret: gateway.password, stamp }, ...submits]);
  const withoutSequence = (pdu) => pdu.toString("hex", 0, 8) + pdu.toString("hex", 12);
  assert.deepEqual([connect, ...gateway.parts.map((part) => part.pdu)].map(withoutSequence), theirs.map(withoutSequence));
});

scenario("CMPP names a wrong secret, waits when throttled, and reads failures and replies", shared, async () => {
  assert.match((await linkIs("down", "wrong-secret")).error, /authentication failed/);
  await inParallel(["cmpp2", "cmpp3"], async (name) => {
    const gateway = peers[name];
    const answers = [{ status: FLOW_CONTROL }, {}, { receipt: "MK:0012" }];
    gateway.onSubmit = () => answers.shift();
    const message = await send(name, "请稍候", newNumber(CHINA));
    await arriveOnce(gateway, [message]);
    assert.equal((await becomes("failed", await send(name, "空号", newNumber(CHINA)))).attempts[0].error, "MK:0012");
    assert.equal(await gateway.inbound(message.to, "STOP"), 0);
    await optedOut(message.to);
  });
});

scenario("Kannel as an HTTP carrier passes texts to its SMSC, and receipts and replies back", shared, async () => {
  const smsc = peers.behindKannel;
  const messages = await sendAll("kannel", ["50% off & more: a+b=c? {€}", "Long. ".repeat(40).trim(), "你好".repeat(50)]);
  await arriveOnce(smsc, messages);
  smsc.onSubmit = () => ({ receipt: "UNDELIV" });
  assert.equal((await becomes("failed", await send("kannel", "To nobody."))).attempts[0].error, "undelivered");
  await smsc.inbound(messages[0].to, "STOP");
  await optedOut(messages[0].to);
  assert.equal((await fetch(`${callbackUrl("kannel")}?token=${TOKEN}x&from=${newNumber()}&text=STOP`)).status, 401);
  const reply = await fetch(`${callbackUrl("kannel")}?token=${TOKEN}&from=${newNumber()}&text=Hello`);
  assert.deepEqual([reply.headers.get("content-type"), await reply.text()], ["text/plain", ""]);
});

scenario("a Twilio-like carrier's signed receipts count, and a forged one is refused", shared, async () => {
  const { twilio } = peers;
  twilio.onSubmit = () => ({ receipt: "sent" });
  const message = await send("twilio", "50% off & more: a+b=c? 😀");
  await becomes("accepted", message);
  const [part] = (await twilio.textTo(message.to)).parts;
  assert.equal(await twilio.receipt(part, { state: "failed", token: "guessed" }), 401);
  assert.ok((await twilio.receipt(part)) < 300);
  await arriveOnce(twilio, [message]);
  assert.deepEqual(await twilio.inbound(callbackUrl("twilio"), message.to, "STOP"), { status: 200, type: "text/xml", body: "<Response/>" });
  await optedOut(message.to);
});

scenario("over HTTP, throttling waits, a bad number fails, and a lost response is settled by the receipt", shared, async () => {
  const { twilio } = peers;
  const answers = [{ status: 429, code: 20429 }, { silent: true }, { status: 400, code: 21211 }];
  twilio.onSubmit = () => answers.shift();
  await arriveOnce(twilio, [await send("twilio", "Once only.")]);
  const { cause, attempts } = await becomes("failed", await send("twilio", "To nobody."));
  assert.deepEqual([cause, attempts[0].error], ["invalid_number", "HTTP 400, error 21211"]);
});

scenario("the node has logged no password, token, number or text", shared, async () => {
  assert.doesNotMatch(shared.node.tail(20_000), /s3cret|p4ss|the-auth-token|a-secret-for|491511\d|1380\d{7}|To nobody/);
});
