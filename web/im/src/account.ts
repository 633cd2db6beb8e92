// REST calls for sign-up, login and token refresh.

import { ChatError } from "./chat_error.js";
import type { Host } from "./host.js";
import { claimsOf, type TokenSource } from "./tokens.js";
import { long, type Long } from "./wire.js";

/** A login of this device. Persist it to survive a reload. */
export interface LogIn {
  user: string;
  device: string;
  accessToken: string;
  /** In milliseconds since 1970. */
  accessExpiresAt: number;
  /** Good for one use. */
  refreshToken: string;
}

/** Where a login is kept between refreshes, and between visits if that is wanted. */
export interface Keeper {
  get(): LogIn | undefined;
  /** Undefined: the login is over. If it returns a promise, the new tokens are used only after that. */
  set(login: LogIn | undefined): unknown;
  /** Where several programs share what is kept: lets them refresh it in turn. */
  inTurn?<T>(work: () => Promise<T>): Promise<T>;
}

/** A token that ends sooner than this is not begun with. */
const SPARE_MS = 30_000;

/** A refusal of the REST API, in the server's words. */
export class ApiError extends ChatError {
  constructor(
    /** The HTTP status; 0 when the server was not reached. */
    readonly status: number,
    code: number | undefined,
    message: string,
    remedy: string,
    retryAfterMs?: number,
    name = status === 0 ? "Unreachable" : "HttpError",
  ) {
    super(name, code, message, remedy, retryAfterMs, name === "OutcomeUnknown");
  }
}

/** The error of a response that is no success. `fallback` is its message if it is not from Stoa, but from a proxy. */
export function refusalOf(status: number, text: string, fallback = `HTTP ${status}`): ApiError {
  const { code, name, detail, title, action, retry } = parse(text) as Problem;
  return new ApiError(status, code, detail ?? title ?? fallback, action ?? "", retry?.after_ms, name);
}

export function unreachable(): never {
  throw new ApiError(0, undefined, "The server cannot be reached.", "Check your connection, then try again.");
}

/** The body of a refusal (RFC 9457). */
interface Problem {
  code?: number;
  name?: string;
  detail?: string;
  title?: string;
  action?: string;
  retry?: { after_ms?: number } | null;
}

/** The server's answer to a login. */
export interface TokenPair {
  user: string;
  accessToken: string;
  accessExpiresAt: Long;
  refreshToken: string;
}

/** Makes an account, with a display `name` if there is one; refused where sign-up is closed. */
export async function signUp(host: Host, origin: string, user: string, password: string, name?: string): Promise<void> {
  await post(host, `${origin}/v1/accounts`, { user, password, profile: name ? { name } : undefined });
}

/** Logs a device in. */
export async function logIn(host: Host, origin: string, who: { user: string; password: string; device: string; platform?: string; name?: string }): Promise<LogIn> {
  const pair = await post<TokenPair>(host, `${origin}/v1/sessions`, { platform: "PLATFORM_WEB", ...who });
  return fromPair(pair, who.device);
}

/** What a server offers of login by a code that comes by SMS. */
export interface CodeInfo {
  available: boolean;
  /** Whether an unknown number gets an account. */
  signUp: boolean;
  /** The length of a code. */
  digits: number;
  /** Such as "+49", for numbers that are written without one; else empty. */
  defaultCallingCode: string;
  /** Nothing is sent; the console shows the code. */
  dev: boolean;
  /** True if a code can be requested with the channel `voice`. */
  voice?: boolean;
}

/** Asks whether codes can be requested. */
export async function codeInfo(host: Host, origin: string): Promise<CodeInfo> {
  const told = await ask<Partial<CodeInfo>>(host, "GET", `${origin}/v1/sms/codes`);
  return { available: false, signUp: false, digits: 6, defaultCallingCode: "", dev: false, ...told };
}

/**
 * Has a code sent that works only on `device`. The answer is the same whether or not the number has an account, and has
 * the `channel` if the code comes in a call.
 */
export async function requestCode(host: Host, origin: string, to: { number: string; device: string; language?: string; channel?: "sms" | "voice" }): Promise<{ expiresInMs: number; resendAfterMs: number; channel?: "voice" }> {
  return { expiresInMs: 0, resendAfterMs: 0, ...(await post<object>(host, `${origin}/v1/sms/codes`, to)) };
}

/**
 * Logs a device in by its code. Undefined: the code is right and the number has no account; call again with the `user`
 * to sign up as.
 */
export async function logInByCode(host: Host, origin: string, who: { number: string; code: string; device: string; user?: string; platform?: string; name?: string }): Promise<LogIn | undefined> {
  const { tokens } = await post<{ tokens?: TokenPair }>(host, `${origin}/v1/sessions/sms`, { platform: "PLATFORM_WEB", askForUser: true, ...who });
  return tokens && fromPair(tokens, who.device);
}

/** Changes the refresh token for new tokens. The old one must never be used again. */
export async function refresh(host: Host, origin: string, login: LogIn): Promise<LogIn> {
  const pair = await post<TokenPair>(host, `${origin}/v1/sessions/refresh`, { refreshToken: login.refreshToken });
  return fromPair(pair, login.device);
}

/** Access tokens from the stored login, refreshed when they expire. */
export function tokensOf(host: Host, origin: string, keeper: Keeper): TokenSource {
  let given = "";
  // Without it, a clock that is far ahead would have every token refreshed before its first use.
  let clockAheadMs = 0;
  const next = async (fresh: boolean) => {
    const login = keeper.get();
    if (login === undefined) return undefined;
    const stale = fresh && login.accessToken === given;
    const current = stale || login.accessExpiresAt < host.now() - clockAheadMs + SPARE_MS ? await renewed(host, origin, login, keeper) : login;
    if (current !== undefined && current !== login) clockAheadMs = host.now() - (claimsOf(current.accessToken).issuedAt ?? host.now());
    given = current?.accessToken ?? "";
    return current && { token: current.accessToken, device: current.device };
  };

  // The socket and a request may both want a token, but a refresh token works only once.
  let previous: Promise<unknown> = Promise.resolve();
  return (fresh) => {
    const access = previous.then(() => (keeper.inTurn === undefined ? next(fresh) : keeper.inTurn(() => next(fresh))));
    previous = access.catch(() => {});
    return access;
  };
}

async function renewed(host: Host, origin: string, login: LogIn, keeper: Keeper): Promise<LogIn | undefined> {
  try {
    const next = await refresh(host, origin, login);
    await keeper.set(next);
    return next;
  } catch (error) {
    if (!(error instanceof ApiError) || (error.status !== 401 && error.status !== 403)) throw error;
    await keeper.set(undefined);
    return undefined;
  }
}

/** Ends the login on the server. */
export async function logOut(host: Host, origin: string, login: LogIn): Promise<void> {
  await ask(host, "DELETE", `${origin}/v1/sessions/current`, undefined, login.accessToken);
}

/** The login of a device that has got these tokens. */
export function fromPair(pair: TokenPair, device: string): LogIn {
  const { user, accessToken, refreshToken } = pair;
  return { user, device, accessToken, refreshToken, accessExpiresAt: long(pair.accessExpiresAt) * 1_000 };
}

function post<T>(host: Host, url: string, body: unknown): Promise<T> {
  return ask<T>(host, "POST", url, body);
}

/** One request with a JSON body and a JSON response. Rejects with an `ApiError`. */
export async function ask<T>(host: Host, method: string, url: string, body?: unknown, token?: string): Promise<T> {
  const headers: Record<string, string> = { "content-type": "application/json" };
  if (token !== undefined) headers["authorization"] = `Bearer ${token}`;
  let status: number;
  let text: string;
  try {
    const answer = await host.fetch(url, { method, headers, ...(body === undefined ? {} : { body: JSON.stringify(body) }) });
    status = answer.status;
    text = await answer.text();
  } catch {
    unreachable();
  }
  if (status >= 200 && status < 300) return parse(text) as T;
  throw refusalOf(status, text);
}

function parse(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? value : {};
  } catch {
    return {};
  }
}
