// The requests of signing in, which carry no token: by password, by the setup link, and at the identity provider.

import { Refusal, refusal } from "../../core/api";
import { PREFIX } from "../../core/base";
import type { Schemas } from "../../schemas";
import { t as common } from "../../words/common";
import { t } from "../../words/signin";
import { SESSION_PATH, type Session } from "./model";

/** Longer than other requests: the node waits for the identity provider. */
const ANSWER_MS = 30_000;
const STARTED = "stoa.console.oidc";

/** How operators can sign in, besides with a token. */
export type Methods = Schemas["OperatorSignInMethods"];

/** What this tab remembers while the browser is at the provider. */
interface Started {
  ticket: string;
  /** The page's address, with its tab, range and language. */
  address: string;
}

/** A node that cannot tell may still take a token, and is not taken for a new one. */
export function signInMethods(): Promise<Methods> {
  return send<Methods>("/v1/console/sign-in").catch(() => ({ hadOperator: true }));
}

/** Returns the token of a new session. */
export async function signInByPassword(name: string, password: string): Promise<string> {
  return (await send<Session>(SESSION_PATH, { name, password })).token;
}

/** Fails unless a setup link still works. */
export async function checkSetupLink(secret: string): Promise<void> {
  await send("/v1/console/setup/check", { secret });
}

/** Makes the first operator, and returns the token of its session. */
export async function setUp(first: Required<Schemas["FirstOperator"]>): Promise<string> {
  return (await send<Session>("/v1/console/setup", first)).token;
}

/** Sends the browser to the identity provider. */
export async function startAtProvider(): Promise<void> {
  const { url, ticket } = await send<Schemas["OidcStarted"]>("/v1/console/oidc/start", {
    redirectUrl: redirectUrl(),
  });
  const started: Started = { ticket, address: location.href };
  sessionStorage.setItem(STARTED, JSON.stringify(started));
  location.assign(url);
}

/** Returns the token of a new session for the provider's answer, which it takes out of the page's address. */
export async function finishAtProvider(): Promise<string> {
  const answer = new URLSearchParams(location.search);
  const started = JSON.parse(sessionStorage.getItem(STARTED) ?? "null") as Started | null;
  sessionStorage.removeItem(STARTED);
  history.replaceState(null, "", started?.address ?? redirectUrl());

  // Anybody can make a link with such a query, so its texts count only in a tab that has started a sign-in.
  if (started === null) throw new Refusal(400, undefined, t("notStarted"), t("startAgain"));
  const error = answer.get("error");
  if (error !== null)
    throw new Refusal(403, error, t("providerRefused"), answer.get("error_description") ?? t("startAgain"));

  const body = {
    redirectUrl: redirectUrl(),
    ticket: started.ticket,
    code: answer.get("code"),
    state: answer.get("state"),
  };
  return (await send<Session>("/v1/console/oidc/finish", body)).token;
}

function redirectUrl(): string {
  return location.origin + location.pathname;
}

async function send<Answer>(path: string, body?: object): Promise<Answer> {
  const post = body && { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const answer = await fetch(PREFIX + path, {
    cache: "no-store",
    signal: AbortSignal.timeout(ANSWER_MS),
    ...post,
  }).catch(() => {
    throw new Refusal(0, undefined, common("noNode"), t("startAgain"));
  });

  if (!answer.ok) throw refusal(answer.status, await answer.text());
  return (await answer.json()) as Answer;
}
