// The token of an invitation link. It comes in the fragment, which browsers do not send to servers.

/** The token in a fragment such as `#token=JWT`. */
export function fragmentToken(hash: string): string | undefined {
  return new URLSearchParams(hash.replace(/^#/, "")).get("token")?.trim() || undefined;
}

/**
 * The token with which this tab was invited into `room`. It moves from the address bar, where screen shares show it,
 * to session storage, where it survives a reload.
 */
export function invitationToken(room: string | undefined): string | undefined {
  const key = `stoa.invitation.${room ?? ""}`;
  const token = fragmentToken(location.hash);
  try {
    if (token === undefined) return sessionStorage.getItem(key) ?? undefined;
    sessionStorage.setItem(key, token);
    history.replaceState(history.state, "", location.pathname + location.search);
  } catch {
    // Storage is disabled: the token stays in the address.
  }
  return token;
}
