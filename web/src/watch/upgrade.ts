// What the watch page meets in a cluster that is being upgraded.

import { Refusal } from "../core/api";

const FEATURE_NOT_YET = "5011";

/** Whether a request failed because the cluster's level, or an older node, does not have its route yet. */
export function awaitsUpgrade(error: unknown): boolean {
  return error instanceof Refusal && (error.code === FEATURE_NOT_YET || error.status === 405);
}
