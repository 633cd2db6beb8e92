// The token of an invitation link. It comes in the fragment, which browsers do not send to servers.

/** The token in a fragment such as `#token=JWT`. */
export function fragmentToken(hash: string): string | undefined {
  // A link that is copied out of a sentence brings its punctuation along.
  return new URLSearchParams(hash.replace(/^#/, "")).get("token")?.trim().replace(/[^\w-]+$/, "") || undefined;
}

/**
 * The token with which this tab was invited into `room`. It moves from the address bar, where screen shares show it,
 * to session storage, where it survives a reload. `stays` says whether it is left in the address too.
 */
export function invitationToken(room: string | undefined, stays: (token: string) => boolean): string | undefined {
  const key = `invitation.${room ?? ""}`;
  const token = fragmentToken(location.hash);
  if (token === undefined) return keptForTab(key);

  // Without storage, the token stays in the address.
  if (keepForTab(key, token) && !stays(token)) history.replaceState(history.state, "", location.pathname + location.search);
  return token;
}

/** What this tab has kept under a key, also before a reload. */
export function keptForTab(key: string): string | undefined {
  try {
    return sessionStorage.getItem(`stoa.${key}`) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Keeps a value until the tab is closed; false if the browser forbids that. */
export function keepForTab(key: string, value: string): boolean {
  try {
    sessionStorage.setItem(`stoa.${key}`, value);
    return true;
  } catch {
    return false;
  }
}
