// Entry point and router: join page, call, end page or messages. The larger parts are loaded lazily.

import type { Room } from "livekit-client";
import { brandName } from "./core/brand";
import { h } from "./core/dom";
import { parseOptions } from "./core/options";
import { problemBox, showProblem } from "./core/parts";
import type { Problem } from "./core/problem";
import { startWords, withWords } from "./core/words";
import type { Patience } from "./join/admission";
import { fragmentToken } from "./join/invitation";
import type { JoinView } from "./join/view";
import { MESSAGES_HASH } from "./messages/route";
import { t } from "./words/lobby";

declare global {
  interface Window {
    /** For tests and for looking into a call from the browser's console. */
    stoa: { room: Room | undefined };
  }
}

window.stoa = { room: undefined };
const options = parseOptions(location.search);
const app = document.getElementById("app") ?? document.body;
const loadCalls = async () => {
  const { Calls } = await withWords(import("./calls"));
  return new Calls({ options, mount, join: showJoin, route: showLobby });
};

/** What is on the page while there is no call: the page before it, or messages. */
let lobby: { close: () => void } | undefined;

/** Shows what the address says, unless there is a call. */
function showLobby(): void {
  if (isMessages()) void showMessages();
  else showJoin();
}

function isMessages(): boolean {
  return location.hash.startsWith(MESSAGES_HASH);
}

async function showMessages(): Promise<void> {
  const before = lobby;
  const loaded = await withWords(import("./messages/view")).catch(() => undefined);
  // Something else was opened meanwhile.
  if (lobby !== before || !isMessages()) return;
  if (loaded === undefined) return showNotLoaded();
  lobby?.close();
  const view = new loaded.MessagesView();
  const route = () => (isMessages() ? view.route() : showJoin());
  window.addEventListener("hashchange", route);
  lobby = {
    close: () => {
      window.removeEventListener("hashchange", route);
      view.close();
    },
  };
  mount(view.element, "messages");
}

/** The form is a part of its own, so that the messages view does not load it. */
function showJoin(): void {
  const before = lobby;
  const hash = location.hash;
  const draw = ({ JoinView }: typeof import("./join/view")): void => {
    // Something else may have been opened meanwhile.
    if (lobby === before && (location.hash === hash || !isMessages())) drawJoin(JoinView);
    else if (lobby === before) showLobby();
  };
  withWords(import("./join/view")).then(draw, showNotLoaded);
}

function drawJoin(View: typeof JoinView): void {
  lobby?.close();
  let joining = false;
  // It loads while users type their name.
  let calls = loadCalls();
  calls.catch(() => {});
  const view: JoinView = new View(options, (request) => {
    if (joining) return;
    joining = true;
    view.setBusy(true);
    view.showProblem(undefined);
    const wait = new AbortController();
    const patience: Patience = { waiting: (reason) => view.showWaiting(wait, reason), signal: wait.signal };
    const joined = calls.then(async (loaded) => ({ loaded, result: await loaded.join(request, patience) }));
    void joined.then(
      ({ loaded, result }) => {
        joining = false;
        if ("room" in result) {
          window.removeEventListener("hashchange", route);
          lobby = undefined;
          view.unmount();
          loaded.begin(result, request);
          return;
        }
        view.showForm();
        if (result.kind === "token") view.askForToken();
        if (result.kind === "problem") view.showProblem(result.problem);
      },
      () => {
        joining = false;
        calls = loadCalls();
        calls.catch(() => {});
        view.showForm();
        view.showProblem(notLoaded());
      },
    );
  });
  const route = () => {
    if (!joining && isMessages()) void showMessages();
    else if (!joining && fragmentToken(location.hash) !== undefined) showJoin();
  };
  window.addEventListener("hashchange", route);
  lobby = {
    close: () => {
      window.removeEventListener("hashchange", route);
      view.discard();
    },
  };
  document.title = brandName();
  mount(view.element, "join");
  if (options.join) {
    options.join = false;
    void view.ready.then(() => view.submit());
  }
}

/** A part of the page could not be loaded: the network is gone, or the node has other pages by now. */
function notLoaded(): Problem {
  return { title: t("notLoaded"), advice: t("notLoadedAdvice") };
}

function showNotLoaded(): void {
  const box = problemBox();
  showProblem(box, notLoaded());
  const again = h("button", { class: "primary", text: t("loadAgain"), attrs: { type: "button" }, on: { click: () => location.reload() } });
  lobby?.close();
  lobby = undefined;
  mount(h("main", { class: "ended-card" }, box, again), "ended");
}

function mount(element: HTMLElement, name: "join" | "call" | "ended" | "messages"): void {
  document.body.dataset["view"] = name;
  app.replaceChildren(element);
}

/** The identity provider sends the browser back with `state`, and with `code` or `error`. */
function begin(): void {
  if (!/[?&]state=/.test(location.search) || !/[?&](code|error)=/.test(location.search)) return showLobby();
  withWords(import("./messages/account/form")).then(({ finishAtProvider }) => finishAtProvider((page) => mount(page, "ended")), showNotLoaded);
}

void startWords().then(begin);
