// The keys of a call: letters, and Space held to speak.

import { isTyping } from "../core/dom";
import { letterOf } from "../core/keys";
import { meansText, watchTyping } from "./typing";

/** A shorter press of Space on the microphone's button is a press of that button. */
const TAP_MS = 300;

/** What the keys need of the page. */
export interface KeyPage {
  /** By the letter in lower case, or the sign. */
  shortcuts: Record<string, () => void>;
  escape(): void;
  isMuted(): boolean;
  setMicrophone(on: boolean): void;
}

/** Listens to the whole document until `close`. */
export class Keys {
  private readonly listening = new AbortController();
  /** The press of Space that opened the microphone. */
  private held: { since: number; isOnButton: boolean } | undefined;
  /** From a click until Tab is pressed: a button that has the focus by chance does not take Space. */
  private isPointing = false;

  constructor(private readonly page: KeyPage) {
    watchTyping();
    const options = { signal: this.listening.signal };
    document.addEventListener("keydown", (event) => this.onDown(event), options);
    document.addEventListener("keyup", (event) => this.onUp(event), { ...options, capture: true });
    document.addEventListener("pointerdown", () => (this.isPointing = true), options);
    // The release of a key does not reach a window that has lost the focus.
    window.addEventListener("blur", () => this.release(), options);
  }

  close(): void {
    this.listening.abort();
  }

  private onDown(event: KeyboardEvent): void {
    if (event.key === "Tab") this.isPointing = false;
    if (event.defaultPrevented || document.querySelector("dialog[open]") !== null) return;
    if (event.key === "Escape") this.page.escape();

    const isEditing = isTyping(event) || (event.target instanceof HTMLElement && event.target.isContentEditable);
    if (event.ctrlKey || event.metaKey || event.altKey || isEditing || meansText()) return;

    if (event.key === " ") this.hold(event);
    else this.press(event);
  }

  private press(event: KeyboardEvent): void {
    const action = this.page.shortcuts[event.key === "?" ? "?" : letterOf(event)];
    if (action === undefined || event.repeat) return;
    event.preventDefault();
    action();
  }

  private hold(event: KeyboardEvent): void {
    if (this.held !== undefined) {
      event.preventDefault();
      return;
    }

    const control =
      event.target instanceof Element && !this.isPointing ? event.target.closest("button, summary") : null;
    const isOnButton = control?.getAttribute("aria-keyshortcuts") === "M";
    if (event.repeat || !this.page.isMuted() || (control !== null && !isOnButton)) return;

    event.preventDefault();
    this.held = { since: event.timeStamp, isOnButton };
    this.page.setMicrophone(true);
  }

  private onUp(event: KeyboardEvent): void {
    if (event.key !== " " || this.held === undefined) return;

    event.preventDefault();
    if (this.held.isOnButton && event.timeStamp - this.held.since < TAP_MS) this.held = undefined;
    else this.release();
  }

  private release(): void {
    if (this.held !== undefined) this.page.setMicrophone(false);
    this.held = undefined;
  }
}
