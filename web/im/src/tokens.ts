// Access tokens: where they come from, and what the client reads of them.

/** A token, and the device that it is used for. */
export interface Access {
  token: string;
  device: string;
}

/**
 * Provides access tokens. `fresh`: the last one was refused. Undefined: the login ended. Rejects on a temporary
 * failure.
 */
export type TokenSource = (fresh: boolean) => Promise<Access | undefined>;

/** What a JWT says of itself. Times are the server's, in milliseconds since 1970. */
export interface Claims {
  user?: string;
  issuedAt?: number;
  expiresAt?: number;
}

/** Reads a token without checking it. One that is no JWT has no claims. */
export function claimsOf(token: string): Claims {
  const time = (seconds: unknown): number | undefined => (typeof seconds === "number" ? seconds * 1_000 : undefined);
  try {
    const payload = (token.split(".")[1] ?? "").replace(/-/g, "+").replace(/_/g, "/");
    const { sub, jti, iat, exp } = JSON.parse(atob(payload)) as Record<string, unknown>;
    // As on the server, `jti` stands in for an empty `sub`, and an id may be a number.
    const name = (sub ?? "") === "" ? jti : sub;
    const user = Number.isSafeInteger(name) ? String(name) : name;
    return { user: typeof user === "string" ? user : undefined, issuedAt: time(iat), expiresAt: time(exp) };
  } catch {
    return {};
  }
}
