// The library's assets that a form offers. Any other can be named by its id.

import { useState } from "preact/hooks";
import type { Asset } from "../media/model";
import type { StreamProps } from "./parts";

/** The newest videos and images as the choices of a `datalist`, and the function that loads them. */
export function useAssetChoices({ api, showProblem }: StreamProps): [[id: string, name: string][], () => void] {
  const [assets, setAssets] = useState<Asset[]>([]);
  const load = async () => {
    const newest = await api.get<{ assets: Asset[] }>("/v1/assets?limit=100");
    setAssets(newest.assets.filter(({ state, info }) => state === "ready" && info?.video.length !== 0));
  };
  return [assets.map(({ id, name }) => [id, name]), () => void load().catch(showProblem)];
}
