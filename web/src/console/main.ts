// Entry point of the operators' console, at /console.

import { h as element } from "preact";
import { Api, keepServerWords, Refusal } from "../core/api";
import { startWords, withWords } from "../core/words";
import { devToken, isSession, keepToken, keptToken } from "./login";
import { AccountButton } from "./operators/account-button";
import { isOffered, SESSION_PATH, type Session } from "./operators/model";
import { setOwnRole } from "./operators/rights";
import { ConsoleView, type Options } from "./view";

keepServerWords();

/**
 * While the leader is frozen, a sound node waits two seconds for it to confirm the session, and then up to four for
 * what was asked: health, figures, nodes, history or trail.
 */
const ANSWER_MS = 8_000;

/** What the address of a setup link ends with, before its secret. */
const SETUP_HASH = "#setup=";

const app = document.getElementById("app") ?? document.body;
let view: ConsoleView | undefined;

/** Opens the console with a token that works; what it shows before is nothing. */
async function open(token: string): Promise<void> {
  const api = new Api(token, ANSWER_MS);
  const options = await optionsFor(api);
  keepToken(token);

  view = new ConsoleView(api, (problem) => void leave(api, problem), options);
  app.replaceChildren(view.element);
}

/** Tries the token, and finds out whose it is. */
async function optionsFor(api: Api): Promise<Options> {
  if (!isSession(api.token)) {
    await api.get("/v1/nodes");
    setOwnRole("admin");
    return {};
  }

  const { operator } = await api.get<Session>(SESSION_PATH);
  setOwnRole(operator.role);
  return { account: element(AccountButton, { api, operator }), offers: (tab) => isOffered(tab, operator.role) };
}

/** Closes the console because of a problem with its token, or because the operator logs out. */
async function leave(api: Api, problem: unknown): Promise<void> {
  if (view === undefined) return;
  view.close();
  view = undefined;
  keepToken(undefined);

  if (problem !== undefined || !isSession(api.token)) return ask(problem);
  // If no node could end the session, the operator should know.
  const failure = await api.ask("DELETE", SESSION_PATH).then(() => undefined, (error: unknown) => error);
  return ask(failure instanceof Refusal && failure.status === 401 ? undefined : failure);
}

async function ask(problem: unknown): Promise<void> {
  const { signInView } = await withWords(import("./operators/sign-in"));
  await signInView(app, open, problem);
}

async function firstToken(): Promise<string | undefined> {
  // The identity provider sends the browser back with these.
  const query = new URLSearchParams(location.search);
  if (query.has("state") && (query.has("code") || query.has("error"))) {
    return (await withWords(import("./operators/requests"))).finishAtProvider();
  }
  return keptToken() ?? (await devToken());
}

async function setUp(): Promise<void> {
  await startWords();
  const { setupView } = await withWords(import("./operators/setup"));
  await setupView(app, open, location.hash.slice(SETUP_HASH.length));
}

async function begin(): Promise<void> {
  try {
    if (location.hash.startsWith(SETUP_HASH)) return await setUp();
    const [token] = await Promise.all([firstToken(), startWords()]);
    await (token === undefined ? ask(undefined) : open(token));
  } catch (error) {
    // Without a majority nobody can sign in again, so a session must outlast a reload that fails for another cause.
    if (error instanceof Refusal && error.status === 401) keepToken(undefined);
    await ask(error);
  }
}

// A setup link may be pasted into a tab that shows the console, which loads no page.
window.addEventListener("hashchange", () => (location.hash.startsWith(SETUP_HASH) ? location.reload() : view?.route()));
void begin();
// It is loaded now, since an upgraded node no longer has it.
import("./reload").then(({ reloadAfterUpgrade }) => reloadAfterUpgrade(() => view !== undefined), () => {});
