// The host's picture, which the screen shows before and after the stream.

import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { PREFIX } from "../core/base";
import { addStyle } from "../core/style";
import { type Place, signed } from "./place";
import css from "./poster.css" with { type: "text" };

/** Viewers behind one address share a rate limit, so a picture that did not come is asked for again. */
const AGAIN_AFTER_MS = 15_000;

/** The path at which a host sets and removes a stream's poster. */
export function posterPath(place: Place): string {
  return `/v1/streams/${encodeURIComponent(place.stream)}/poster`;
}

export function posterUrl(place: Place, id: string): string {
  return signed(`${PREFIX}${posterPath(place)}/${encodeURIComponent(id)}`, place.signature);
}

export function Poster({ place, id }: { place: Place; id: string }): JSX.Element | null {
  const [stage, setStage] = useState<"asked" | "loaded" | "failed">("asked");
  useLayoutEffect(() => addStyle(css), []);
  useEffect(() => {
    if (stage !== "failed") return undefined;
    const timer = setTimeout(() => setStage("asked"), AGAIN_AFTER_MS * (1 + Math.random()));
    return () => clearTimeout(timer);
  }, [stage]);

  if (stage === "failed") return null;
  return (
    <img
      class="screen-poster"
      alt=""
      src={posterUrl(place, id)}
      hidden={stage !== "loaded"}
      onLoad={() => setStage("loaded")}
      onError={() => setStage("failed")}
    />
  );
}
