// Hooks of the dialogs of admission.

import { useEffect, useReducer, useState } from "preact/hooks";
import { problemOf } from "../core/api";
import type { Problem } from "../core/problem";
import type { AdmissionState } from "./state";

/** Draws a component again whenever the state changes. */
export function useAdmissionState(state: AdmissionState): void {
  const [, redraw] = useReducer<number, void>((count) => count + 1, 0);
  useEffect(() => state.subscribe(() => redraw()), [state]);
}

/** Why the last action failed, and a function that starts one. A notice of the call would lie behind the dialog. */
export function useAction(): [Problem | undefined, (action: Promise<unknown>) => void] {
  const [problem, setProblem] = useState<Problem>();
  const start = (action: Promise<unknown>): void => {
    setProblem(undefined);
    action.catch((error: unknown) => setProblem(problemOf(error)));
  };
  return [problem, start];
}
