// The state of what a user has started.

import { useRef, useState } from "preact/hooks";
import type { Problem } from "../core/problem";
import { problemOf } from "./problems";

export interface Work {
  isBusy: boolean;
  /** Why the last piece of work has failed. */
  problem: Problem | undefined;
  /** Does a piece of work, unless another is under way. */
  run(work: () => Promise<unknown>): void;
}

export function useWork(): Work {
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Problem>();
  // The second press of a double click may come before the page is drawn again.
  const isRunning = useRef(false);

  const run = async (work: () => Promise<unknown>): Promise<void> => {
    if (isRunning.current) return;
    isRunning.current = true;
    setBusy(true);
    setProblem(undefined);
    await work().catch((error: unknown) => setProblem(problemOf(error)));
    isRunning.current = false;
    setBusy(false);
  };
  return { isBusy, problem, run: (work) => void run(work) };
}
