// Whether viewers get an asset, and what it waits for. Pure.

import type { Asset } from "./model";

/** Why viewers do not get an asset yet. */
export type Wait = "stopped" | "waitsForVideo" | "waitsForTasks" | "waitsForRequest" | "waitsForReview";

export function isWithheld({ review }: Asset): boolean {
  return review?.state === "held" || review?.state === "blocked";
}

/** A replacement is never published under its own id. */
export function isPublished({ publication, replaces }: Asset): boolean {
  return replaces === undefined && (publication?.state ?? "published") === "published";
}

/** Whether it is a replacement that has given its files away. */
export function hasMoved({ publication, replaces }: Asset): boolean {
  return replaces !== undefined && publication?.state === "published";
}

/** Undefined: it waits for nothing. */
export function waitOf(asset: Asset): Wait | undefined {
  const { publication, state } = asset;
  if (publication === undefined || publication.state === "published") return undefined;
  if (publication.state === "stopped") return "stopped";
  if (state !== "ready") return "waitsForVideo";
  // Tasks come before the request, because an admin who published now would skip a watermark that they draw.
  if (publication.tasks.length > 0) return "waitsForTasks";
  if (publication.manual) return "waitsForRequest";
  return isWithheld(asset) ? "waitsForReview" : "waitsForTasks";
}
