// Promotion of an invited viewer to participant: preview, call, then back to watching.

import { Room, DisconnectReason } from "livekit-client";
import { joinCall, roomOptions, showCall, type Call } from "../call/call";
import { problemOf, Refusal } from "../core/api";
import { h, setText } from "../core/dom";
import { brand, problemBox, showProblem } from "../core/parts";
import type { Problem } from "../core/problem";
import { endProblem, joinProblem } from "../join/problem";
import { Preview } from "../join/preview";
import type { Invitation } from "./view";

/**
 * Leads the user into the call and out again. `mount` shows a page; resolves, with what there is to say, when they are
 * back.
 */
export async function goOnAir(invitation: Invitation, mount: (element: HTMLElement, name: string) => void): Promise<string> {
  const call = await enter(invitation, mount);
  if (call === undefined) return "";
  showCall(call, mount);
  const { reason } = await call.ended;
  if (reason === DisconnectReason.CLIENT_INITIATED) return "You left the room, and watch again.";
  return `${endProblem(reason).title} You watch again.`;
}

/** The page before the call. Undefined: they would rather watch. */
function enter(invitation: Invitation, mount: (element: HTMLElement, name: string) => void): Promise<Call | undefined> {
  return new Promise((resolve) => {
    const preview = new Preview({ camera: true, microphone: true });
    const problem = problemBox();
    const go = h("button", { class: "primary", text: "Go on air", attrs: { type: "button" } });
    const stay = h("button", { class: "quiet", text: "Keep watching", attrs: { type: "button" } });
    go.addEventListener("click", () => {
      go.disabled = true;
      stay.disabled = true;
      setText(go, "Joining…");
      void join(invitation, preview).then((result) => {
        if (!("title" in result)) return resolve(result);
        showProblem(problem, result);
        go.disabled = false;
        stay.disabled = false;
        setText(go, "Try again");
      });
    });
    stay.addEventListener("click", () => {
      preview.discard();
      resolve(undefined);
    });
    const words = h("div", { class: "onair-words" }, h("h1", { text: "You are invited in." }), h("p", { text: `Everybody who watches ${invitation.room} will see and hear you.` }));
    const form = h("section", { class: "join-form onair-form" }, words, preview.devices, problem, go, stay);
    mount(h("div", { class: "join" }, h("header", { class: "join-header" }, brand()), h("main", { class: "join-main" }, preview.element, form)), "join");
  });
}

async function join(invitation: Invitation, preview: Preview): Promise<Call | Problem> {
  try {
    const ticket = await invitation.ticket();
    const request = { ...preview.brought(), room: invitation.room, name: invitation.name, token: ticket.token };
    const room = new Room(roomOptions(request, undefined));
    window.stoa = { room };
    const call = await joinCall(room, ticket, request).catch((error: unknown) => joinProblem(error));
    if (!("title" in call)) preview.release();
    return call;
  } catch (error) {
    if (!(error instanceof Refusal) || error.status === 0) return problemOf(error);
    return { ...problemOf(error), title: "The invitation is not good any more.", advice: "Keep watching, and ask to join again." };
  }
}
