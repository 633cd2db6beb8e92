// A review by a real classifier, ResNet-18, with cats as the offence. The photos are scikit-image's samples.

import { strict as assert } from "node:assert";
import { existsSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import { daemon } from "../harness/daemon.mjs";
import { EAGER, ffmpeg, LibraryClient, run, scratch } from "../harness/library.mjs";
import { ROOT, StoaNode } from "../harness/node.mjs";
import { scenario } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";

const VENV = join(homedir(), ".cache/stoa/review/venv");
const PYTHON = join(VENV, "bin/python");
/** ImageNet's tabby, tiger cat, Persian, Siamese and Egyptian cat. */
const CATS = [281, 282, 283, 284, 285];
const HARMLESS = ["coffee.png", "astronaut.png", "rocket.jpg", "motorcycle_left.png"];
const PHOTO_S = 6;

async function install() {
  if (existsSync(join(VENV, "complete"))) return;
  await run("python3", ["-m", "venv", VENV]);
  await run(join(VENV, "bin/pip"), ["install", "-qr", join(ROOT, "tests/models/review-requirements.txt")]);
  writeFileSync(join(VENV, "complete"), "");
}

async function slideshow(name, photos) {
  const folder = (await run(PYTHON, ["-c", "import skimage.data; print(skimage.data.__path__[0])"])).stdout.trim();
  const inputs = photos.flatMap((photo) => [
    "-loop",
    "1",
    "-framerate",
    "5",
    "-t",
    `${PHOTO_S}`,
    "-i",
    join(folder, photo),
  ]);
  const scaled = photos.map((_, index) => `[${index}]scale=640:360,setsar=1,format=yuv420p[v${index}];`).join("");
  const joined = `${photos.map((_, index) => `[v${index}]`).join("")}concat=n=${photos.length}`;
  const path = join(scratch, name);
  await ffmpeg(...inputs, "-filter_complex", scaled + joined, "-preset", "ultrafast", path);
  return path;
}

scenario(
  "ResNet-18 finds the cat in a slideshow at its time, and passes the slideshow without it",
  {},
  async ({ later }) => {
    await install();
    const server = later(daemon([PYTHON, join(ROOT, "tests/python/resnet_server.py")]));
    const [, port] = await until("the classifier", () => /port (\d+)/.exec(server.output));
    const rules = CATS.map((cat) => `[[media.review.rules]]\nlabel = "LABEL_${cat}"\nmark = 0.1\nblock = 0.25\n`);
    const node = await StoaNode.start({
      dev: true,
      config: `[media.review]\nserver_url = "http://127.0.0.1:${port}/"\n${rules.join("")}`,
      env: EAGER,
    });
    later({ close: () => node.stop() });

    const api = new LibraryClient(node);
    const review = async (name, photos) => {
      const { id } = await api.upload(await slideshow(name, photos));
      const [step] = (await api.task({ input: { asset: id }, steps: [{ kind: "review" }] })).steps;
      console.log(name, JSON.stringify(step.review ?? step.fault));
      return step.review;
    };

    const without = await review("without.mp4", HARMLESS);
    assert.deepEqual([without.verdict, without.snapshots, without.offending], ["pass", 12, 0]);

    const { verdict, offending, findings } = await review("with.mp4", HARMLESS.toSpliced(2, 0, "chelsea.png"));
    assert.deepEqual([verdict, offending, findings[0].at, findings.at(-1).end], ["block", 3, 12, 16]);
  },
);
