// What an asset's page knows, and how it is read.

import type { Api } from "../../core/api";
import { find } from "../kit/pages";
import { isOffAir } from "../live/model";
import { hasRole } from "../operators/rights";
import type { Asset, AssetFile, Encryption, Task, TrackList } from "./model";
import { type Links, sign } from "./player";
import { hasMoved, isPublished, isWithheld } from "./publication";

/** What changes only with the asset's version. */
interface Contents {
  files: AssetFile[];
  tracks: TrackList;
  encryption: Encryption | undefined;
}

export interface AssetPage extends Contents {
  asset: Asset;
  tasks: Task[];
  /** The asset whose video is to replace this one's. */
  replacement: Asset | undefined;
  /** Absent: it does not play, or not for this operator. */
  links: Links | undefined;
}

export async function readAssetPage(api: Api, id: string, before: AssetPage | undefined): Promise<AssetPage> {
  const path = `/v1/assets/${encodeURIComponent(id)}`;
  const asset = await api.get<Asset>(path);
  const [{ files, tracks, encryption }, { tasks }, replacement] = await Promise.all([
    before?.asset.version === asset.version ? before : readContents(api, path),
    api.get<{ tasks: Task[] }>(`/v1/tasks?asset=${asset.id}`),
    asset.replacement === undefined ? undefined : find<Asset>(api, `/v1/assets/${asset.replacement}`),
  ]);

  const hasEvidence = files.some(({ role }) => role === "evidence");
  const isForReview = isWithheld(asset) || hasEvidence || (!isPublished(asset) && mayHear(asset));
  const isPreview = hasRole("moderator") && isForReview;
  const plays = asset.state === "ready" && !hasMoved(asset) && (isPreview || mayPlay(asset));
  const playable = { version: asset.version, files, settings: [encryption, tracks] };
  const links = plays
    ? await sign(api, `${path}${isPreview ? "/review" : ""}/play`, playable, before?.links)
    : undefined;
  return { asset, files, tracks, encryption, tasks, replacement, links };
}

/** Whether the server signs viewers' URLs for this operator. */
export function mayPlay(asset: Asset): boolean {
  return hasRole("moderator") && isPublished(asset) && !isWithheld(asset) && mayHear(asset);
}

/** Only admins hear calls, and a task may have had one. */
function mayHear({ source, stream }: Asset): boolean {
  return hasRole("admin") || !(source === "call" || source === "task" || isOffAir(stream ?? ""));
}

async function readContents(api: Api, path: string): Promise<Contents> {
  const [{ files }, tracks, encryption] = await Promise.all([
    api.get<{ files: AssetFile[] }>(`${path}/files`),
    api.get<TrackList>(`${path}/tracks`),
    find<Encryption>(api, `${path}/encryption`),
  ]);
  return { files, tracks, encryption };
}
