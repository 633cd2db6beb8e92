// Outside readers and writers of PDUs: tshark for SMPP and CMPP 3.0, `pycmpp` for CMPP 2.0.

import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { ROOT } from "../node.mjs";
import { PYTHON } from "../puppet.mjs";

const run = promisify(execFile);
const PORT = 2775;
const RAW_IP = 101;

/** Debian 12's tshark prints a boolean as a digit, and Debian 13's as a word. */
const withNumericBoolean = (value) => ({ True: "1", False: "0" })[value] ?? value;

/**
 * Lets tshark read the bytes that a peer received, from a capture file with one PDU a packet. Returns an object of the
 * given fields for each PDU, and `fault` if tshark finds one.
 */
export async function dissect(protocol, chunks, fields) {
  const folder = await mkdtemp(join(tmpdir(), "stoa-tshark-"));
  try {
    const file = join(folder, "carrier.pcap");
    await writeFile(file, capture(pdusOf(Buffer.concat(chunks))));
    const asked = [...fields, "_ws.malformed", "_ws.expert.message"].flatMap((field) => ["-e", field]);
    const options = ["-n", "-r", file, "-d", `tcp.port==${PORT},${protocol}`, "-o", "smpp.decode_sms_over_smpp:GSM 7-bit", "-T", "json"];
    const { stdout } = await run("tshark", [...options, ...asked], { maxBuffer: 1 << 30, env: { ...process.env, HOME: folder } });
    return JSON.parse(stdout).map(({ _source: { layers } }) => ({
      ...Object.fromEntries(fields.map((field) => [field, layers[field]?.map(withNumericBoolean).join("")])),
      fault: layers["_ws.malformed"] ?? layers["_ws.expert.message"],
    }));
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** The PDUs that `pycmpp` makes: see `pycmpp_pdus.py`. */
export async function pycmpp(requests) {
  const running = run(PYTHON, [join(ROOT, "tests/harness/sms/pycmpp_pdus.py")]);
  running.child.stdin.end(JSON.stringify(requests));
  return (await running).stdout.trim().split("\n").map((hex) => Buffer.from(hex, "hex"));
}

function pdusOf(stream) {
  const pdus = [];
  for (let at = 0; at < stream.length; at += pdus.at(-1).length) pdus.push(stream.subarray(at, at + stream.readUInt32BE(at)));
  return pdus;
}

/** A pcap file of one direction of a TCP connection. */
function capture(payloads) {
  let sequence = 1;
  const packets = payloads.flatMap((payload, index) => {
    const length = 40 + payload.length;
    const ip = [0x4500_0000 + length, 0, 0x4006_0000, 0x7f00_0001, 0x7f00_0001];
    const tcp = [40_000 * 0x1_0000 + PORT, sequence, 1, 0x5018_ffff, 0];
    sequence += payload.length;
    return [words([index, 0, length, length, ...ip, ...tcp]), payload];
  });
  return Buffer.concat([words([0xa1b2_c3d4, 0x0002_0004, 0, 0, 0xffff, RAW_IP]), ...packets]);
}

function words(values) {
  const bytes = Buffer.alloc(4 * values.length);
  values.forEach((value, index) => bytes.writeUInt32BE(value, 4 * index));
  return bytes;
}
