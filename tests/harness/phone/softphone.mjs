// Debian's baresip: a softphone that plays a tone, and records what it hears.

import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { daemon } from "../daemon.mjs";
import { freeBase } from "../ports.mjs";
import { until } from "../wait.mjs";
import { amplitude, tone } from "./sound.mjs";

const CODECS = { PCMU: "PCMU/8000/1", PCMA: "PCMA/8000/1", G722: "G722/16000/1", opus: "opus/48000/1" };
const MODULES = ["g711", "g722", "opus", "srtp", "aufile", "aubridge", "sndfile"];
const WAV_HEADER_BYTES = 44;
/** baresip hangs up when its file ends. */
const TONE_SECONDS = 150;

/** A WAV file of one channel that repeats a second of samples. */
function wav(second) {
  const data = Buffer.concat(Array.from({ length: TONE_SECONDS }, () => Buffer.from(second.buffer)));
  const header = Buffer.alloc(WAV_HEADER_BYTES);
  header.write("RIFF....WAVEfmt ");
  header.writeUInt32LE(data.length + 36, 4);
  for (const [index, word] of [16, 0x10001, second.length, second.length * 2, 0x100002].entries()) {
    header.writeUInt32LE(word, 16 + 4 * index);
  }
  header.write("data", 36);
  header.writeUInt32LE(data.length, 40);
  return Buffer.concat([header, data]);
}

export class Softphone {
  script = "baresip";
  events = [];

  /** `account` has further parameters of its account, such as `auth_pass=x`. It answers every call. */
  static async start({ user, codec = "PCMU", hertz = 1000, account = [], settings = [] }) {
    const phone = new Softphone();
    phone.folder = mkdtempSync(join(tmpdir(), "stoa-baresip-"));
    phone.port = await freeBase();
    const control = phone.port + 5;
    const rate = Number(CODECS[codec].split("/")[1]);
    const config = [
      `sip_listen 127.0.0.1:${phone.port}`,
      "net_interface 127.0.0.1",
      // By default it takes any port, also those of nodes that are about to start.
      "rtp_ports 11000-19999",
      `audio_source aufile,${join(phone.folder, "tone.wav")}`,
      "audio_player aubridge,nothing",
      "audio_alert aubridge,alert",
      "module_path /usr/lib/baresip/modules",
      "opus_stereo no",
      "opus_sprop_stereo no",
      ...MODULES.map((name) => `module ${name}.so`),
      "module_tmp account.so",
      "module_app menu.so",
      "module_app ctrl_tcp.so",
      `ctrl_tcp_listen 127.0.0.1:${control}`,
      `snd_path ${phone.folder}`,
      ...settings,
    ];
    const parameters = ["regint=0", "answermode=auto", `audio_codecs=${CODECS[codec]}`, ...account];
    writeFileSync(join(phone.folder, "config"), `${config.join("\n")}\n`);
    writeFileSync(join(phone.folder, "accounts"), `<sip:${user}@127.0.0.1>;${parameters.join(";")}\n`);
    writeFileSync(join(phone.folder, "tone.wav"), wav(tone(hertz, rate, rate)));

    phone.child = daemon(["baresip", "-f", phone.folder], { stdio: ["ignore", "pipe", "pipe"] });
    phone.child.stdout.on("data", (part) => {
      phone.child.output += part;
    });
    await until("baresip to be ready", () => {
      if (phone.child.exitCode !== null) throw Object.assign(new Error(phone.child.output), { fatal: true });
      return phone.child.output.includes("baresip is ready");
    });
    phone.#control(control);
    return phone;
  }

  /** Its control socket speaks JSON in netstrings. */
  #control(port) {
    let unread = "";
    this.socket = connect(port, "127.0.0.1").setEncoding("latin1");
    this.socket.on("error", () => {});
    this.socket.on("data", (part) => {
      unread += part;
      for (;;) {
        const start = unread.indexOf(":") + 1;
        const end = start + Number.parseInt(unread, 10);
        if (start === 0 || unread.length <= end) return;
        this.events.push(JSON.parse(unread.slice(start, end)));
        unread = unread.slice(end + 1);
      }
    });
  }

  get log() {
    return [this.child.output, ...this.events.map((event) => JSON.stringify(event))];
  }

  /** Gives it a command, such as `dial`, `hangup`, `hold` or `resume`. */
  do(command, params = "") {
    const json = JSON.stringify({ command, params });
    this.socket.write(`${json.length}:${json},`);
  }

  /** Waits for an event, such as `CALL_ESTABLISHED`. */
  told(type) {
    return until(`baresip to report ${type}`, () => this.events.find((event) => event.type === type));
  }

  /** `{samples, rate}` of all that it has heard in its last call. */
  recording() {
    const names = readdirSync(this.folder).filter((name) => name.endsWith("-dec.wav"));
    const file = readFileSync(join(this.folder, names.sort().at(-1)));
    const data = Uint8Array.from(file.subarray(WAV_HEADER_BYTES, file.length & ~1));
    return { samples: new Int16Array(data.buffer), rate: file.readUInt32LE(24) };
  }

  /** The amplitude of a frequency in the last 100 ms that it has heard. */
  level(hertz) {
    const { samples, rate } = this.recording();
    return amplitude(samples.subarray(-rate / 10), hertz, rate);
  }

  hears(hertz) {
    return until(`baresip to hear ${hertz} Hz`, () => this.level(hertz) > 0.5);
  }

  /** Waits for 100 ms that have one tone and lack another. A gap in the sound has some of every frequency. */
  hearsWithout(hertz, absentHertz) {
    return until(`baresip to hear ${hertz} Hz without ${absentHertz} Hz`, () => {
      const { samples, rate } = this.recording();
      const last = samples.subarray(-rate / 10);
      return amplitude(last, hertz, rate) > 0.5 && amplitude(last, absentHertz, rate) < 0.05;
    });
  }

  async close() {
    this.socket?.destroy();
    await this.child.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
