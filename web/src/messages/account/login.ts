// Persisted login of this browser. Its refresh token is single-use, so tabs take turns.

import { codeInfo, logIn, logInByCode, logOut, platform, requestCode, signUp, tokensOf, type CodeInfo, type LogIn, type TokenSource } from "@stoa/im";
import { ownBase } from "../../core/base";
import { randomCode } from "../../core/random";
import { keptLogIn, LOGIN, LOGIN_EVENT } from "../../core/remember";
import { deviceName } from "./device_name";

export { keptLogIn };

const DEVICE = "stoa.device";

const host = platform();

/** Logs in, after making the account with its display `name` if it is `fresh`. */
export async function enter(user: string, password: string, fresh: boolean, name?: string): Promise<LogIn> {
  if (fresh) await signUp(host, ownBase(), user, password, name);
  const login = await logIn(host, ownBase(), { user, password, device: device(), name: deviceName(navigator.userAgent) });
  keep(login);
  return login;
}

/** Login by a code that comes by SMS. */
export interface Codes extends CodeInfo {
  /** Has a code sent; resolves with the milliseconds until another may be, and the channel if it comes in a call. */
  send(number: string, channel?: "voice"): Promise<{ resendAfterMs: number; channel?: "voice" }>;
  /** Logs in. Undefined: the number is new, and needs a `user`. */
  enter(number: string, code: string, user?: string): Promise<LogIn | undefined>;
}

/** Whether the server offers sign-up and login by code. Undefined if it does not answer. */
export async function offeredCodes(): Promise<Codes | undefined> {
  const info = await codeInfo(host, ownBase()).catch(() => undefined);
  if (info === undefined) return undefined;
  // A code works only on the device that asked, and without storage each call of `device` names another.
  const asker = device();
  return {
    ...info,
    send: (number, channel) => requestCode(host, ownBase(), { number, device: asker, language: navigator.language, ...(channel && { channel }) }),
    async enter(number, code, user) {
      const login = await logInByCode(host, ownBase(), { number, code, device: asker, name: deviceName(navigator.userAgent), ...(user === undefined ? {} : { user }) });
      if (login !== undefined) keep(login);
      return login;
    },
  };
}

/** Ends the login of `user`, on the server too if it is reached. Another one that has come since stays. */
export async function leave(user: string): Promise<void> {
  const login = keptLogIn();
  if (login?.user !== user) return;
  keep(undefined);
  await logOut(host, ownBase(), login).catch(() => {});
}

/** Access tokens out of the kept login, for as long as it is that of `user`. */
export function tokenSource(user: string): TokenSource {
  const get = () => {
    const kept = keptLogIn();
    return kept?.user === user ? kept : undefined;
  };
  return tokensOf(host, ownBase(), { get, set: keep, inTurn });
}

function inTurn<T>(work: () => Promise<T>): Promise<T> {
  return "locks" in navigator ? (navigator.locks.request(LOGIN, work) as Promise<T>) : work();
}

/** Stores the login, or forgets it. */
export function keep(login: LogIn | undefined): void {
  try {
    if (login === undefined) forgetUser();
    else localStorage.setItem(LOGIN, JSON.stringify(login));
  } catch {
    // Without storage a reload asks for the password again.
  }
  window.dispatchEvent(new Event(LOGIN_EVENT));
}

/** Forgets what would make the browser's next user pass for this one. `call.kept-out` stays, and with it a removal. */
function forgetUser(): void {
  for (const key of [LOGIN, "stoa.name", "stoa.call.links"]) localStorage.removeItem(key);
  for (const key of Object.keys(sessionStorage))
    if (/^stoa\.(token\.|invitation\.|guests)/.test(key)) sessionStorage.removeItem(key);
}

/** This browser's name, chosen once. */
export function device(): string {
  try {
    const kept = localStorage.getItem(DEVICE) ?? `web-${randomCode(12)}`;
    localStorage.setItem(DEVICE, kept);
    return kept;
  } catch {
    return `web-${randomCode(12)}`;
  }
}
