// A recent picture of the stream, in the place of a video that has yet to begin.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ownBase } from "../core/base";
import { fileUrl, type Place } from "./place";

/** Most videos begin sooner, and their viewers need not load a picture as well. */
const ASK_AFTER_MS = 1_000;

export function Still({ place }: { place: Place }): JSX.Element | null {
  const [stage, setStage] = useState<"early" | "asked" | "loaded">("early");

  useEffect(() => {
    const timer = setTimeout(() => setStage("asked"), ASK_AFTER_MS);
    return () => clearTimeout(timer);
  }, []);

  if (stage === "early") return null;
  return (
    <img
      class="screen-still"
      alt=""
      src={fileUrl(ownBase(), place, "still.jpg")}
      hidden={stage !== "loaded"}
      onLoad={() => setStage("loaded")}
    />
  );
}
