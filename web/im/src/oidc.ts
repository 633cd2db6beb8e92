// REST calls for a login at the organisation's OpenID Connect provider.

import { ask, fromPair, type LogIn, type TokenPair } from "./account.js";
import type { Host } from "./host.js";

/** The end of a login: what its start was given and has returned, and what the provider has added to `redirectUrl`. */
export interface OidcReturn {
  redirectUrl: string;
  ticket: string;
  code: string;
  state: string;
  device: string;
  platform?: string;
  /** The device's name. */
  name?: string;
}

/** The provider's name for a button. Undefined: the server has none. */
export async function oidcProvider(host: Host, origin: string): Promise<string | undefined> {
  return (await ask<{ provider?: string }>(host, "GET", `${origin}/v1/sessions/oidc`)).provider;
}

/** Returns where to send the browser, and a ticket to keep until it is back at `redirectUrl`. */
export function startOidc(host: Host, origin: string, redirectUrl: string): Promise<{ url: string; ticket: string }> {
  return ask(host, "POST", `${origin}/v1/sessions/oidc/start`, { redirectUrl });
}

/** Logs a device in that is back from the provider. The first login makes the account. */
export async function logInByOidc(host: Host, origin: string, back: OidcReturn): Promise<LogIn> {
  const body = { platform: "PLATFORM_WEB", ...back };
  const { tokens } = await ask<{ tokens: TokenPair }>(host, "POST", `${origin}/v1/sessions/oidc/finish`, body);
  return fromPair(tokens, back.device);
}
