// What a reload would lose although the document does not show it, such as an upload or a recording.

const guards = new Set<() => boolean>();

/** Keeps the page from reloading itself whenever `isBusy` says so. */
export function postponeReloadWhile(isBusy: () => boolean): void {
  guards.add(isBusy);
}

export function isReloadPostponed(): boolean {
  return [...guards].some((isBusy) => isBusy());
}
