// A login at the organisation's identity provider: the way there, and the way back to the page where it began.

import { ApiError, platform } from "@stoa/im";
import { logInByOidc, oidcProvider, startOidc } from "@stoa/im/oidc";
import { ownBase, PREFIX } from "../../core/base";
import { h } from "../../core/dom";
import { brand, footer, problemBox, showProblem } from "../../core/parts";
import type { Problem } from "../../core/problem";
import { t } from "../../words/login";
import { deviceName } from "./device_name";
import { problemOf } from "./fields";
import { device, keep } from "./login";

const STARTED = "stoa.login.oidc";
/** Codes of docs/reference/errors.md. */
const SIGN_IN_REFUSED = 1022;
const PROVIDER_FAILED = 1023;
const NOT_ADMITTED = 3007;

/** What this tab remembers while the browser is at the provider. */
interface Started {
  ticket: string;
  /** The page's address, with its room, conversation and language. */
  address: string;
}

/** The provider's name. Undefined: there is none, or the server does not answer. */
export function offeredProvider(): Promise<string | undefined> {
  return oidcProvider(platform(), ownBase()).catch(() => undefined);
}

/** Sends the browser to the provider. */
export async function startAtProvider(): Promise<void> {
  const { url, ticket } = await startOidc(platform(), ownBase(), redirectUrl());
  const started: Started = { ticket, address: location.href };
  sessionStorage.setItem(STARTED, JSON.stringify(started));
  location.assign(url);
}

/**
 * Takes the provider's answer out of the page's address, logs in, and loads the page where the login began. Otherwise
 * `mount` gets a page that says why not.
 */
export async function finishAtProvider(mount: (page: HTMLElement) => void): Promise<void> {
  const answer = new URLSearchParams(location.search);
  const started = takeStarted();
  // The history takes no address of another origin.
  history.replaceState(null, "", started?.address ?? `${PREFIX}/`);

  const problem = await logIn(answer, started).catch(providerProblem);
  if (problem !== undefined) return mount(refusalPage(problem));

  // That fragment would show the form again, in place of the start page or the lobby of a short link.
  if (location.hash === "#sign-in") history.replaceState(null, "", location.pathname + location.search);
  location.reload();
}

/** A failed step of the login, for display. */
export function providerProblem(error: unknown): Problem {
  if (error instanceof DOMException) return { title: t("needsStorage"), advice: "" };
  const problem = problemOf(error);
  if (!(error instanceof ApiError)) return problem;

  const advice = t("tellAdmin", { detail: error.message });
  switch (error.code) {
    case SIGN_IN_REFUSED:
      return { ...problem, title: t("notStarted"), advice: "" };
    case PROVIDER_FAILED:
      return { ...problem, title: t("providerFailed"), advice };
    case NOT_ADMITTED:
      return { ...problem, title: t("notAdmitted"), advice };
    default:
      return problem;
  }
}

async function logIn(answer: URLSearchParams, started: Started | undefined): Promise<Problem | undefined> {
  // Anybody can make a link with such a query, so its texts count only in a tab that has started a login.
  if (started === undefined) return { title: t("notStarted"), advice: "" };
  const error = answer.get("error");
  if (error !== null) return { title: t("providerRefused"), advice: answer.get("error_description") ?? error };

  const login = await logInByOidc(platform(), ownBase(), {
    redirectUrl: redirectUrl(),
    ticket: started.ticket,
    code: answer.get("code") ?? "",
    state: answer.get("state") ?? "",
    device: device(),
    name: deviceName(navigator.userAgent),
  });
  keep(login);
  return undefined;
}

function takeStarted(): Started | undefined {
  try {
    const started = JSON.parse(sessionStorage.getItem(STARTED) ?? "null") as Started | null;
    sessionStorage.removeItem(STARTED);
    return started ?? undefined;
  } catch {
    return undefined;
  }
}

function refusalPage(problem: Problem): HTMLElement {
  const box = problemBox();
  showProblem(box, problem);
  const click = (): void => location.reload();
  const back = h("button", { class: "primary", text: t("back"), attrs: { type: "button" }, on: { click } });
  const main = h("main", { class: "ended-card" }, h("h1", { text: t("notLoggedIn") }), box, back);
  return h("div", { class: "enter" }, h("header", { class: "join-header" }, brand()), main, footer());
}

/** One address for all pages, because the provider must know it. */
function redirectUrl(): string {
  return `${ownBase()}/`;
}
