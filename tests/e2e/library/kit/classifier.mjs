// A stand-in classifier that scores how red an image is, and a video that is red for a while.

import { buffer } from "node:stream/consumers";

import { film, run } from "../../../harness/library.mjs";
import { origin } from "./ingest.mjs";

export const CLASSIFIER_KEY = "key-of-the-classifier";

async function redness(jpeg) {
  const pixel = [
    "-v",
    "error",
    "-f",
    "jpeg_pipe",
    "-i",
    "-",
    "-vf",
    "scale=1:1",
    "-pix_fmt",
    "rgb24",
    "-f",
    "rawvideo",
    "-",
  ];
  const decoding = run("ffmpeg", pixel, { encoding: "buffer" });
  decoding.child.stdin.end(jpeg);
  return (await decoding).stdout[0] / 255;
}

async function classification(body) {
  const score = await redness(body);
  return [
    { label: "red", score },
    { label: "other", score: 1 - score },
  ];
}

async function moderation(body) {
  const [, base64] = JSON.parse(body).input[0].image_url.url.split("data:image/jpeg;base64,");
  const red = await redness(Buffer.from(base64, "base64"));
  return { results: [{ flagged: false, category_scores: { red }, category_applied_input_types: { red: ["image"] } }] };
}

/** Serves `/classify` and `/v1/moderations`. While `overrides` has any, they answer the next requests. */
export async function startClassifier() {
  const overrides = [];
  const serve = (answer) => async (request, response) => {
    const body = await buffer(request);
    if (request.headers.authorization !== `Bearer ${CLASSIFIER_KEY}`) response.writeHead(401).end();
    else if (overrides.length > 0) overrides.shift()(response);
    else response.end(JSON.stringify(await answer(body)));
  };
  const server = await origin({ "/classify": serve(classification), "/v1/moderations": serve(moderation) });

  /** The section `[media.review]`: half red marks, and all red blocks. */
  const config = (path, newAssets) =>
    [
      `[media.review]\nserver_url = "${server.url}${path}"\nserver_key = "${CLASSIFIER_KEY}"\nnew_assets = "${newAssets}"\ntimeout_s = 5`,
      '[[media.review.rules]]\nlabel = "red"\nmark = 0.4\nblock = 0.8\n',
    ].join("\n");
  return { ...server, overrides, config };
}

/** Five blue seconds, of which the last two have a colour. */
export function endingIn(colour) {
  return film(`${colour}.mp4`, {
    seconds: 5,
    video: `color=blue:s=160x90:r=5,drawbox=c=${colour}:t=fill:enable='gte(t,3)'`,
    more: ["-g", "5"],
  });
}

/** For `until`: the asset, once the classifier has given its verdict. */
export function isReviewed(api, id) {
  return async () => {
    const asset = await api.ask("GET", `/v1/assets/${id}`);
    return asset.review?.classifier && asset;
  };
}
