// When the console may reload itself after an upgrade.

import { watchForUpgrade } from "../core/reload/page";

/** Starts to watch for an upgrade. `isOpen` says whether an operator is signed in. */
export function reloadAfterUpgrade(isOpen: () => boolean): void {
  // A tab in which a button was pressed may show a secret or a result that is shown only once.
  let usedTab: string | undefined;
  const noteUse = ({ type, target }: Event): void => {
    const isUse = type !== "click" || (target instanceof Element && target.closest("button") !== null);
    if (isUse && isOpen()) usedTab = shownTab();
  };

  for (const type of ["click", "submit", "drop"]) addEventListener(type, noteUse, { capture: true });
  watchForUpgrade(() => isOpen() && usedTab !== shownTab());
}

function shownTab(): string {
  return location.hash.replace(/[/@].*/, "");
}
