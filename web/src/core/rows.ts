// List reconciliation: unchanged rows stay in the DOM, with their focus and expanded state.

import { setAttr } from "./dom";

/** How an element was drawn, whatever has become of it since. */
interface Drawn {
  whole: string;
  /** What says how it looks; changes of it are carried over. */
  looks: Map<string, string>;
  /** Its name and what else it says of itself. Where that differs, it is another element. */
  self: string;
}

const LOOKS = /^(class|style|title|aria-.*)$/;

const drawn = new WeakMap<Element, Drawn>();

/** Puts `elements` into `parent` in order, moving as few as possible. */
export function arrange(parent: HTMLElement, elements: HTMLElement[]): void {
  const wanted = new Set<Element>(elements);
  for (const child of [...parent.children]) if (!wanted.has(child)) child.remove();
  elements.forEach((element, index) => {
    const there = parent.children[index];
    if (there !== element) parent.insertBefore(element, there ?? null);
  });
}

/**
 * Makes `rows` the rows of `parent`. One that is there already, by its `data-key`, stays, and only those of its parts
 * are replaced that are drawn otherwise now. Buttons that do different things must therefore be drawn differently.
 */
export function fillRows(parent: HTMLElement, rows: HTMLElement[]): void {
  const focused = document.activeElement;
  const known = new Map([...parent.children].map((row) => [row.getAttribute("data-key"), row as HTMLElement]));
  arrange(parent, rows.map((fresh) => redraw(known.get(fresh.dataset["key"] ?? ""), fresh)));
  // Moving an element takes the focus from it.
  if (focused instanceof HTMLElement && focused !== document.activeElement && parent.contains(focused)) focused.focus({ preventScroll: true });
}

/** Makes `old` look as `fresh` does, and returns what is to stand on the page: `old` as far as it can stay. */
export function redraw(old: HTMLElement | undefined, fresh: HTMLElement): HTMLElement {
  const before = old && drawn.get(old);
  if (old === undefined || before === undefined) return remember(fresh);
  const now = look(fresh);
  if (before.whole === now.whole) return old;
  const [parts, freshParts] = [[...old.children], [...fresh.children]] as [HTMLElement[], HTMLElement[]];
  const isSame = before.self === now.self && parts.length === freshParts.length;
  if (!isSame || hasText(fresh)) {
    const hadFocus = old === document.activeElement;
    old.replaceWith(remember(fresh));
    if (hadFocus) fresh.focus({ preventScroll: true });
    return fresh;
  }
  for (const name of new Set([...before.looks.keys(), ...now.looks.keys()])) {
    if (before.looks.get(name) !== now.looks.get(name)) setAttr(old, name, now.looks.get(name));
  }
  parts.forEach((part, index) => {
    const freshPart = freshParts[index];
    if (freshPart !== undefined) redraw(part, freshPart);
  });
  drawn.set(old, now);
  return old;
}

function remember(element: HTMLElement): HTMLElement {
  for (const one of [element, ...element.querySelectorAll("*")]) drawn.set(one, look(one));
  return element;
}

function look(element: Element): Drawn {
  const attributes = [...element.attributes].map(({ name, value }): [string, string] => [name, value]);
  const others = attributes.filter(([name]) => !LOOKS.test(name));
  return { whole: element.outerHTML, looks: new Map(attributes.filter(([name]) => LOOKS.test(name))), self: JSON.stringify([element.tagName, others]) };
}

/** Whether it is more than a holder of elements: what has text is drawn again with it. */
function hasText(element: Element): boolean {
  return element.childElementCount === 0 || [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE);
}
