// Tracks that are open in the editor. They outlast a visit to another tab of the console.

import { type Api, Refusal } from "../../core/api";
import { postponeReloadWhile } from "../../core/reload/guards";
import { t } from "../../words/console-library";
import { withQuery } from "../kit/pages";
import { type CueSheet, type EditedKind, readSheet, writeSheet } from "./cues";
import { isSameLanguage } from "./language_tags";
import type { Asset, Track, TrackList } from "./model";

export interface Draft {
  kind: EditedKind;
  language: string;
  label: string;
  sheet: CueSheet;
  /** The ids of the tracks that saving takes the place of, as the operator last saw them. */
  basis: string;
  isChanged: boolean;
}

/** By the asset's id. */
export const drafts = new Map<string, Draft>();

const hasChanges = (): boolean => [...drafts.values()].some(({ isChanged }) => isChanged);
postponeReloadWhile(hasChanges);
addEventListener("beforeunload", (event) => {
  if (hasChanges()) event.preventDefault();
});

/** Opens what viewers get of a kind and language, or an empty track if they get none. */
export async function openDraft(api: Api, asset: Asset, kind: EditedKind, language: string): Promise<Draft> {
  const track = await offeredTrack(api, asset, kind, language);
  const file = track && (await api.raw("GET", `/v1/assets/${asset.id}/files/${track.file}/content`));
  const sheet = readSheet((await file?.text()) ?? "");
  const basis = track?.file ?? "";
  return { kind, language: track?.language ?? language, label: track?.label ?? "", sheet, basis, isChanged: false };
}

/** Returns the server's warnings. A track that has changed meanwhile is overwritten only at the second try. */
export async function saveDraft(api: Api, asset: Asset, draft: Draft): Promise<string[]> {
  const { kind, language, label, sheet } = draft;
  const present = (await offeredTrack(api, asset, kind, language))?.file ?? "";
  if (present !== draft.basis) {
    draft.basis = present;
    throw new Refusal(412, undefined, t("changedMeanwhile"), t("changedMeanwhileAdvice"));
  }

  const webvtt = writeSheet(sheet, kind, asset.info?.duration);
  const path =
    kind === "subtitles"
      ? withQuery(`subtitles/${encodeURIComponent(language)}`, { label })
      : withQuery("chapters", { label, language: language === "und" ? "" : language });
  const { id, warnings } = await putFile(api, asset, path, new Blob([webvtt], { type: "text/vtt;charset=utf-8" }));

  draft.basis = id;
  // Typing may have gone on during the request.
  draft.isChanged = writeSheet(sheet, kind, asset.info?.duration) !== webvtt;
  return warnings;
}

/** Uploads a cover or a track to a `path` below the asset. */
export async function putFile(
  api: Api,
  asset: Asset,
  path: string,
  content: Blob,
): Promise<{ id: string; warnings: string[] }> {
  const answer = await api.raw("PUT", `/v1/assets/${asset.id}/${path}`, {}, content);
  const { id, warnings = [] } = (await answer.json()) as { id: string; warnings?: string[] };
  return { id, warnings };
}

async function offeredTrack(api: Api, asset: Asset, kind: EditedKind, language: string): Promise<Track | undefined> {
  const tracks = (await api.get<TrackList>(`/v1/assets/${asset.id}/tracks`))[kind];
  return tracks?.find((track) => track.offered && (kind === "chapters" || isSameLanguage(track.language, language)));
}
