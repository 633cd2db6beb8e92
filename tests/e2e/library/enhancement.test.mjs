// Noise reduction, upscaling and loudness, measured against the clean material that the inputs were made of.

import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";

import { EAGER, ffprobe } from "../../harness/library.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import {
  compare,
  compose,
  EXACT,
  FOLDER,
  loudnessOf,
  runStep,
  samplesOf,
  shots,
  snr,
  syllables,
} from "./kit/footage.mjs";

const shared = stage({ node: { env: EAGER, config: FOLDER } });
const LONG = { timeoutMs: 600_000 };
const SMALL = { width: 320, height: 180 };
const STRENGTHS = ["weak", "medium", "strong"];

/** Soft areas and hard edges. A texture that is itself like noise would be smoothed with the noise. */
const scene = (options) => `${shots({ rate: 25, pan: 25, ...options })},gblur=2,drawgrid=w=50:h=50:t=4:c=white`;
const transcode = (input, parameters) => runStep(shared.node, input, "transcode", parameters);
const withNoise = (audio, colour, level) =>
  `${audio}[voice];anoisesrc=c=${colour}:a=${level}:seed=7[noise];[voice][noise]amix=normalize=0`;
const assertNear = (value, expected, tolerance) =>
  assert.ok(Math.abs(value - expected) <= tolerance, `${value} instead of ${expected}`);

scenario("one step denoises, enlarges and normalises a video", shared, async () => {
  const tiny = scene({ width: 160, height: 90, rate: 10 });
  const clean = await compose("tiny-clean.mp4", tiny, 2);
  const noisy = await compose(
    "tiny.mp4",
    `${tiny},noise=alls=18:allf=t;${withNoise(syllables(0.03), "white", 0.005)}`,
    2,
  );

  const { path, warnings } = await transcode(noisy, {
    video: EXACT,
    picture: { enhance: { denoise: true, denoiseStrength: "strong", upscale: {} } },
    audio: { denoise: true, loudness: { lufs: -18 } },
  });

  const { video, audio } = await ffprobe(path);
  assert.deepEqual(
    [video.width, video.height, video.nb_frames, audio.sample_rate, audio.channels, warnings],
    [320, 180, "20", "48000", 1, undefined],
  );
  assert.ok((await compare("psnr", path, clean, "scale=160:90")) > (await compare("psnr", noisy, clean)) + 3);
  assertNear((await loudnessOf(path)).lufs, -18, 0.5);
});

extended(
  "each strength of video denoising gains on the noise that it is for",
  shared,
  async () => {
    const clean = await compose("clean.mp4", scene({ ...SMALL, seed: 2 }), 2, "-crf", "0");
    for (const [index, level] of [5, 12, 25].entries()) {
      const noisy = await compose(
        `noisy${level}.mp4`,
        `${scene({ ...SMALL, seed: 2 })},noise=alls=${level}:allf=t`,
        2,
        "-crf",
        "0",
      );
      const before = await compare("psnr", noisy, clean);

      const gains = [];
      for (const denoiseStrength of STRENGTHS) {
        const { path } = await transcode(noisy, {
          video: { ...EXACT, quality: 1 },
          picture: { enhance: { denoise: true, denoiseStrength } },
        });
        gains.push((await compare("psnr", path, clean)) - before);
      }
      console.log(`PSNR ${before.toFixed(1)} dB: gains of ${gains.map((gain) => gain.toFixed(1)).join(", ")} dB`);
      assert.ok(gains[index] > [1, 4, 6][index]);
    }
  },
  LONG,
);

extended("renditions are larger than the input only with upscale, which sharpens them", shared, async () => {
  const drawing = `${shots({ rate: 5 })},drawgrid=w=50:h=50:t=4:c=white,drawtext=text=Stoa:fontsize=120:x=40:y=40`;
  const small = await compose("small.mp4", `${drawing},scale=320:180`, 2);
  const heights = async (picture) => {
    const { path } = await runStep(shared.node, small, "adaptive", { picture });
    return readFileSync(path, "utf8")
      .match(/(?<=RESOLUTION=\d+x)\d+/g)
      .map(Number)
      .sort((one, other) => one - other);
  };

  assert.deepEqual(
    [await heights({}), await heights({ enhance: { upscale: { height: 480 } } })],
    [[180], [240, 360, 480]],
  );

  const plain = await transcode(small, { video: { ...EXACT, height: 360 } });
  const upscaled = await transcode(small, { video: EXACT, picture: { enhance: { upscale: { factor: 2 } } } });

  // The more a blur changes a video, the sharper it was.
  const softness = ({ path }) => compare("psnr", path, path, "null", "gblur=1");
  assert.ok((await softness(upscaled)) < (await softness(plain)) - 0.5);
  assert.ok((await compare("ssim", upscaled.path, plain.path)) > 0.95);
});

extended(
  "audio denoising gains on hiss and on rumble, and neither delays nor shortens the audio",
  shared,
  async () => {
    const clean = await samplesOf(await compose("voice.wav", syllables(), 8));
    for (const [colour, level] of [
      ["white", 0.04],
      ["pink", 0.12],
    ]) {
      const noisy = await compose(`${colour}.wav`, withNoise(syllables(), colour, level), 8);
      const before = snr(clean, await samplesOf(noisy));

      const gains = [];
      for (const denoiseStrength of STRENGTHS) {
        const samples = await samplesOf(
          (await transcode(noisy, { container: "wav", audio: { denoise: true, denoiseStrength } })).path,
        );
        assert.equal(samples.length, clean.length);
        gains.push(snr(clean, samples) - before);
      }
      console.log(
        `${colour} noise at an SNR of ${before.toFixed(1)} dB: gains of ${gains.map((gain) => gain.toFixed(1)).join(", ")} dB`,
      );
      assert.ok(gains.every((gain) => gain > 2));
    }
  },
  LONG,
);

extended(
  "loudness is reached by a constant gain, or under the ceiling by a limiter",
  shared,
  async () => {
    const quiet = await compose("quiet.wav", `${syllables(0.02, 44_100)},aformat=cl=stereo`, 8);
    const linear = await transcode(quiet, { container: "flac", audio: { loudness: { lufs: -23 } } });
    const { audio } = await ffprobe(linear.path);
    assert.deepEqual([audio.sample_rate, audio.channels], ["44100", 2]);

    const input = await samplesOf(quiet);
    const output = await samplesOf(linear.path);
    const gain = Math.sqrt(output.reduce((sum, it) => sum + it ** 2, 0) / input.reduce((sum, it) => sum + it ** 2, 0));
    assert.ok(
      snr(
        input.map((sample) => sample * gain),
        output,
      ) > 60,
      "the gain is not constant",
    );

    const knocks = `${syllables(0.04)}[voice];aevalsrc='0.7*sin(5000*t)*exp(-300*mod(t,1))':s=48000[knocks];[voice][knocks]amix=normalize=0`;
    const peaky = await compose("peaky.wav", knocks, 8);
    const limited = await transcode(peaky, { container: "wav", audio: { loudness: { lufs: -14, truePeak: -2 } } });
    const lossy = await transcode(peaky, { container: "m4a", audio: { loudness: {} } });
    assert.equal((await samplesOf(limited.path)).length, 8 * 48_000);

    for (const [name, { path }, target, ceiling] of [
      ["linear", linear, -23, -1.5],
      ["limited", limited, -14, -2],
      ["limited, as AAC", lossy, -16, 0],
    ]) {
      const { lufs, peak } = await loudnessOf(path);
      console.log(`${name}: ${lufs} LUFS for ${target}, true peak ${peak} dBTP`);
      assertNear(lufs, target, 0.5);
      assert.ok(peak <= ceiling, `${peak} dBTP`);
    }
  },
  LONG,
);

extended("silence stays silent, with a warning for each correction", shared, async () => {
  const { path, warnings } = await transcode(await compose("silence.wav", "anullsrc", 3), {
    container: "wav",
    audio: { denoise: true, loudness: {} },
  });

  assert.deepEqual(
    warnings.map((warning) => warning.split(":")[0]),
    ["audio.denoise", "audio.loudness"],
  );
  const samples = await samplesOf(path);
  assert.ok(samples.length === 3 * 44_100 && samples.every((sample) => sample === 0));
});

extended(
  "each audio track of renditions is normalised, and a cut by its own loudness",
  shared,
  async () => {
    const swelling = `${syllables(0.01)},volume='if(lt(t,4),1,20)':eval=frame`;
    const dubbed = await compose(
      "dubbed.mp4",
      `${shots(SMALL)};${swelling};${withNoise(syllables(0.3), "white", 0.01)}`,
      8,
    );
    const audio = { loudness: { lufs: -20 } };

    const ladder = await runStep(shared.node, dubbed, "adaptive", {
      audio: { ...audio, denoise: true },
      format: "dash",
    });
    for (const track of [0, 1]) assertNear((await loudnessOf(ladder.path, track)).lufs, -20, 0.5);

    const cut = await transcode(dubbed, { audio, start: 0.5, end: 3.5 });
    assertNear((await loudnessOf(cut.path)).lufs, -20, 0.5);

    // A tail keeps its level, which is below the gate here.
    await compose("credits.mp4", `${shots(SMALL)};${syllables(0.005)}`, 2);
    const joined = await transcode(dubbed, {
      audio,
      end: 3,
      tail: [{ object: { location: "files", path: "credits.mp4" } }],
    });
    assertNear((await loudnessOf(joined.path)).lufs, -20, 0.7);
    assertNear((await ffprobe(joined.path)).duration, 5, 0.05);
  },
  LONG,
);
