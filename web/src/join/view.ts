// Join page: name, room and device preview.

import type { Kept } from "../call/view";
import { PREFIX } from "../core/base";
import { h, setAttr, setText, show } from "../core/dom";
import { icon, setIcon } from "../core/icons";
import { NAME_BYTES_MAX, tidyName, type Options } from "../core/options";
import type { Problem } from "../core/problem";
import { randomRoomName } from "../core/random";
import { recall, remember } from "../core/remember";
import { brand, field, footer, problemBox, showProblem } from "../core/parts";
import { tokenClaims } from "../core/token";
import { withWords } from "../core/words";
import { emptyState } from "../design/empty_state";
import { t as common } from "../words/common";
import { t } from "../words/lobby";
import type { Guest } from "./guests";
import { staysInAddress } from "./guests_link";
import { invitationToken } from "./invitation";
import { noteTitle, opened, titles } from "./owned_room";
import { Preview, type Brought } from "./preview";
import { withKeptSwitches } from "./switches";
import { type WaitReason, waitingWords } from "./waiting";

/** Whom and what to bring into which room. */
export interface JoinRequest extends Brought {
  room: string;
  name: string;
  /** A token that was pasted or came with the link, when the node hands out none. */
  token: string | undefined;
  /** What the view of the same call before had. */
  kept?: Kept | undefined;
  /** Who the bearer of a link is, once they have been in the call. */
  guest?: Guest | undefined;
  /** Whether the same call before ended by nobody's choice; undefined for the page's first. */
  wasCutOff?: boolean;
  /** The number of the meeting, in an owned room. */
  meeting?: number | undefined;
}

/** The page. It keeps the devices open until they are handed over or it is unmounted. */
export class JoinView {
  readonly element: HTMLElement;
  /** Resolves when camera and microphone are open or will not open. */
  readonly ready: Promise<void>;
  readonly preview: Preview;
  private readonly parts: ReturnType<typeof joinParts>;

  /** `onJoin` gets the request when the user asks to join. */
  constructor(options: Options, private readonly onJoin: (request: JoinRequest) => void) {
    this.preview = new Preview(canCall() ? withKeptSwitches(options) : { camera: false, microphone: false });
    this.ready = this.preview.ready;
    this.parts = joinParts(options, this.preview);
    this.element = this.parts.element;
    this.parts.form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.submit();
    });
  }

  /** Presses the button. */
  submit(): void {
    if (!canCall()) return;
    const { name, room, form } = this.parts;
    const request = this.request();
    if (request.name === "" || request.room === "") {
      (request.name === "" ? name : room).focus();
      form.reportValidity();
      return;
    }
    remember("name", request.name);
    this.onJoin(request);
  }

  /** While joining, nothing can be changed. */
  setBusy(busy: boolean): void {
    this.parts.fields.disabled = busy;
    setText(this.parts.joinLabel, busy ? t("joining") : t("join"));
    setAttr(this.parts.join, "aria-busy", String(busy));
  }

  /** Shows why the user waits, in place of the form. Camera and microphone can still be switched. */
  showWaiting(wait: AbortController, reason: WaitReason): void {
    const words = waitingWords(reason);
    const title = h("h2", { text: words.title, attrs: { tabindex: "-1" } });
    const button = h("button", { class: "quiet", text: common("cancel"), attrs: { type: "button" }, on: { click: () => wait.abort() } });
    this.parts.waiting.replaceChildren(h("div", { class: "join-pulse" }, icon("door")), title, h("p", { class: "lead", text: words.advice }), button);
    show(this.parts.form, false);
    show(this.parts.waiting, true);
    title.focus();
  }

  /** Brings the form back after an attempt that led to no call. */
  showForm(): void {
    this.setBusy(false);
    show(this.parts.waiting, false);
    show(this.parts.form, true);
    this.parts.join.focus();
  }

  /** Shows why joining failed. */
  showProblem(problem: Problem | undefined): void {
    showProblem(this.parts.problem, problem);
    this.parts.problem.scrollIntoView({ block: "nearest" });
    // A token that the server refuses can be replaced. What the page has its own words for has no code.
    if (problem?.code !== undefined && this.parts.token.value !== "") show(this.parts.tokenField, true);
  }

  /** A guest needs a link. Only whoever came to paste a token gets its field unfolded. */
  askForToken(): void {
    const { token, tokenField } = this.parts;
    show(tokenField, true);
    if (location.hash !== "#join") return this.showProblem({ title: t("uninvited"), advice: t("uninvitedAdvice") });
    tokenField.open = true;
    token.required = true;
    token.focus();
  }

  /** Takes the page away. Its devices go on: they were handed over with the request. */
  unmount(): void {
    this.preview.release();
    this.element.remove();
  }

  /** Takes the page away for something other than a call. */
  discard(): void {
    this.preview.discard();
    this.element.remove();
  }

  private request(): JoinRequest {
    const token = this.parts.token.value.trim();
    return {
      ...this.preview.brought(),
      room: tidyName(this.parts.room.value),
      name: tidyName(this.parts.name.value),
      token: token === "" ? undefined : token,
    };
  }
}

function joinParts(options: Options, preview: Preview) {
  const name = h("input", {
    attrs: { type: "text", name: "name", dir: "auto", autocomplete: "name", required: "", placeholder: t("namePlaceholder") },
    on: { input: () => checkLength(name) },
  });
  const { link, knocker } = opened;
  name.readOnly = knocker !== undefined;
  name.value = knocker?.name ?? link?.ownerName ?? options.name ?? (recall("name") || (options.join ? t("guest") : ""));
  const room = h("input", {
    attrs: { type: "text", name: "room", dir: "auto", autocomplete: "off", autocapitalize: "none", spellcheck: "false", required: "" },
    on: { input: () => checkLength(room) },
  });
  room.value = link?.room ?? options.room ?? randomRoomName();
  const token = h("textarea", { attrs: { name: "token", dir: "ltr", rows: "3", spellcheck: "false", autocomplete: "off", placeholder: "eyJ…" } });
  const tokenField = h("details", { class: "join-token" }, h("summary", { text: t("forDevelopers") }), field(t("token"), token));
  tokenField.hidden = true;
  token.value = link === undefined ? (invitationToken(options.room, staysInAddress) ?? "") : "";
  noteTitle(tokenClaims(token.value));
  // A token opens one room.
  room.readOnly = token.value !== "";

  // The name of an owned room means nothing to people.
  const title = titles.get(room.value);
  const heading = h("h1", { class: title === undefined ? "join-title join-question" : "join-title" }, h("bdi", { text: title ?? t("joinRoom") }));

  const problem = problemBox();
  const joinLabel = h("span", { text: t("join") });
  const join = h("button", { class: "primary", attrs: { type: "submit" } }, joinLabel);
  const fields = h("fieldset", {}, h("legend", { class: "hidden", text: t("joinRoom") }), link?.note(), field(t("yourName"), name, knocker?.note), title === undefined ? field(t("room"), room) : undefined, problem, tokenField, join);
  const form = h("form", { class: "join-form", attrs: { novalidate: undefined } }, fields);
  const waiting = h("section", { class: "join-waiting" });
  waiting.hidden = true;

  const main = canCall()
    ? h("main", { class: "join-main" }, preview.element, h("div", { class: "join-side" }, heading, form, waiting), preview.devices)
    : h("main", { class: "ended-card" }, h("h1", { class: "hidden", text: title ?? t("join") }), emptyState({ icon: "cameraOff", title: t("noCalls"), advice: t("noCallsAdvice") }));
  const element = h(
    "div",
    { class: "join" },
    h("header", { class: "join-header" }, brand(), messagesLink()),
    main,
    footer(),
  );
  return { element, name, room, token, tokenField, problem, join, joinLabel, fields, form, waiting };
}

/** Privacy settings and extensions take WebRTC away, or leave a stub of it. */
export function canCall(): boolean {
  return typeof window.RTCPeerConnection?.prototype?.addTransceiver === "function";
}

/** The check loads with the first letter, because the first screen does not need it. */
function checkLength(input: HTMLInputElement): void {
  withWords(import("../core/length")).then(({ checkBytes }) => checkBytes(input, NAME_BYTES_MAX), () => {});
}

function messagesLink(): HTMLElement {
  const link = h("a", { class: "plain", attrs: { href: opened.link ? `${PREFIX}/#messages` : "#messages" } }, h("span", { text: t("messages") }));
  setIcon(link, "chat");
  return link;
}
