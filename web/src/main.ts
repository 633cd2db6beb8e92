// Entry point and router: the places, the join page, the call and its end page. The larger parts are loaded lazily.

import type { Room } from "livekit-client";
import { PREFIX } from "./core/base";
import { brandName } from "./core/brand";
import { allowSoundsAtFirstPress } from "./core/chime";
import { h } from "./core/dom";
import { parseOptions } from "./core/options";
import { brand, problemBox, showProblem } from "./core/parts";
import type { Problem } from "./core/problem";
import { keptLogIn, LOGIN_EVENT } from "./core/remember";
import { fitPageAboveKeyboard } from "./core/screen_keyboard";
import { startWords, withWords } from "./core/words";
import type { PlaceView } from "./home/place";
import type { Patience } from "./join/admission";
import { fragmentToken } from "./join/invitation";
import { codeInAddress, opened, roomTitle } from "./join/owned_room";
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
/** `place` is Meetings, Streams or Recordings. */
type ViewName = "place" | "messages" | "join" | "call" | "ended";
let shownView: ViewName | undefined;
let signedInUser = keptLogIn()?.user;
let hasShell = false;

/** Shows what the address says, unless there is a call. */
function showLobby(): void {
  const code = codeInAddress();
  const namesRoom = options.room !== undefined || options.join || location.hash === "#join" || fragmentToken(location.hash) !== undefined;
  const place = location.hash.slice(1);
  const recording = /^\/r\/([^/]+)$/.exec(location.pathname.slice(PREFIX.length))?.[1];
  if (isMessages()) void showMessages();
  else if (place === "sign-in") void showPart(async () => ({ element: await (await withWords(import("./home/sign_in"))).signInView() }), "join");
  else if (place === "streams" || place === "recordings") void showPart(async () => (await withWords(import("./home/own_places"))).ownPlaceView(place));
  else if (recording !== undefined && place === "") void showPart(async () => (await withWords(import("./recordings/shared"))).sharedRecordingView(recording));
  else if (code !== undefined) void showShortLink(code).catch(showNotLoaded);
  else if (namesRoom && location.hash !== "#meetings") showJoin();
  else void showStart();
}

/** A node of `--dev` lets everybody open any room, so it starts with the join form. So does the app offline. */
async function showStart(): Promise<void> {
  const hash = location.hash;
  const body = JSON.stringify({ room: "-", identity: "-" });
  const asked = hash === "#meetings" ? undefined : await fetch(`${PREFIX}/v1/token`, { method: "POST", body }).catch(() => Response.error());
  if (location.hash !== hash) showLobby();
  else if (asked === undefined || [404, 405].includes(asked.status)) await showPart(async () => (await withWords(import("./home/view"))).homeView());
  else showJoin();
}

/** Shows a lazy page, until the fragment of the address changes. */
async function showPart(load: () => Promise<PlaceView>, name: ViewName = "place"): Promise<void> {
  const hash = location.hash;
  const user = signedInUser;
  const part = await load().catch(() => undefined);
  if (part === undefined) return showNotLoaded();
  if (location.hash !== hash || signedInUser !== user) {
    part.close?.();
    return showLobby();
  }

  lobby?.close();
  window.addEventListener("hashchange", showLobby);
  lobby = {
    close: () => {
      window.removeEventListener("hashchange", showLobby);
      part.close?.();
    },
  };
  document.title = [part.title, brandName()].filter(Boolean).join(" · ");
  mount(part.element, name);
}

async function showShortLink(code: string): Promise<void> {
  const { openShortLink } = await withWords(import("./home/short_link"));
  const problem = await openShortLink(code);
  if (problem === undefined) showJoin();
  else showDeadEnd(problem);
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
  const route = () => (isMessages() ? view.route() : showLobby());
  window.addEventListener("hashchange", route);
  lobby = {
    close: () => {
      window.removeEventListener("hashchange", route);
      view.close();
    },
  };
  mount(view.element, "messages");
  if (location.search.startsWith("?ended=")) withWords(import("./messages/calls/end_notice")).then((part) => part.sayWhyCallEnded(), () => {});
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
  Promise.all([withWords(import("./join/view")), findKnocker()]).then(([part]) => draw(part), showNotLoaded);
}

/** A signed-in user who comes by a link knocks with the account. */
async function findKnocker(): Promise<void> {
  const part = signedInUser === undefined ? undefined : await withWords(import("./home/knocker")).catch(() => undefined);
  opened.knocker = await part?.signedInKnocker(options.room);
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
    else if (!joining && (opened.link !== undefined || options.room === undefined)) showLobby();
  };
  window.addEventListener("hashchange", route);
  lobby = {
    close: () => {
      window.removeEventListener("hashchange", route);
      view.discard();
    },
  };
  document.title = [opened.link && roomTitle(opened.link.room), brandName()].filter(Boolean).join(" · ");
  mount(view.element, "join");
  if (location.hash === "#join") view.askForToken();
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
  showDeadEnd(notLoaded());
}

function showDeadEnd(problem: Problem): void {
  const box = problemBox();
  showProblem(box, problem);
  const start = codeInAddress() && h("a", { class: "quiet", text: t("startPage"), attrs: { href: `${PREFIX}/` } });
  const again = h("button", { class: "primary", text: t("loadAgain"), attrs: { type: "button" }, on: { click: () => location.reload() } });
  lobby?.close();
  lobby = undefined;
  const actions = h("div", { class: "ended-actions" }, again, start || undefined);
  mount(h("main", { class: "ended-card" }, h("h1", {}, brand()), box, actions), "ended");
}

function mount(element: HTMLElement, name: ViewName): void {
  shownView = name;
  document.body.dataset["view"] = name;
  app.replaceChildren(element);
  updateShell();
}

/** Has the rail and the ringing follow the view and the login. Without a login they are never loaded. */
function updateShell(): void {
  const situation = () => ({
    user: signedInUser,
    hasRail: signedInUser !== undefined && (shownView === "place" || shownView === "messages"),
    // A conversation's call has its own tab, beside one that is rung.
    isOnStandby: shownView !== "messages" && shownView !== "call" && !/[?&]chat=/.test(location.search),
  });
  document.body.toggleAttribute("data-rail", situation().hasRail);
  hasShell ||= signedInUser !== undefined;
  if (hasShell) withWords(import("./shell/shell")).then(({ follow }) => follow(situation()), () => {});
}

/** Somebody may have signed in or out, here or in another tab. */
function followLogin(): void {
  const user = keptLogIn()?.user;
  if (user === signedInUser) return;
  signedInUser = user;
  if (shownView === "place") showLobby();
  if (shownView !== undefined) updateShell();
}

/** The identity provider sends the browser back with `state`, and with `code` or `error`. */
function begin(): void {
  if (!/[?&]state=/.test(location.search) || !/[?&](code|error)=/.test(location.search)) return showLobby();
  withWords(import("./messages/account/form")).then(({ finishAtProvider }) => finishAtProvider((page) => mount(page, "ended")), showNotLoaded);
}

window.addEventListener(LOGIN_EVENT, followLogin);
window.addEventListener("storage", followLogin);
allowSoundsAtFirstPress();
fitPageAboveKeyboard();
// It is loaded now, since an upgraded node no longer has it. The lobby is never reloaded, as it holds devices and a
// place in the waiting room, and neither is the end page, which could join again.
import("./core/reload/page").then(({ watchForUpgrade }) => watchForUpgrade(() => shownView === "place" || shownView === "messages"), () => {});
void startWords().then(begin);
