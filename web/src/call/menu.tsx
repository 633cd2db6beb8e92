// A menu that opens at a button.

import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Icon } from "../core/preact";
import type { MenuItem } from "./features";

/** The space to the button, and to the edges of the window. */
const MARGIN_PX = 8;
const STEPS: Record<string, number> = { ArrowDown: 1, ArrowUp: -1, ArrowRight: 1, ArrowLeft: -1 };

/** A menu to open. */
export interface MenuRequest {
  button: HTMLElement;
  label: string;
  /** Asked at each drawing, so that an open menu stays true. */
  items(): MenuItem[];
  /** Whether the items stand side by side. */
  row?: boolean;
}

interface MenuProps {
  menu: MenuRequest;
  close(): void;
  choose(item: MenuItem): void;
}

/** The open menu. It takes the focus; `close` is to give it back. */
export function Menu({ menu, close, choose }: MenuProps): JSX.Element {
  const element = useRef<HTMLDivElement>(null);

  useLayoutEffect(() => {
    if (element.current !== null) place(element.current, menu.button);
  });

  useLayoutEffect(() => {
    element.current?.querySelector("button")?.focus();
    menu.button.setAttribute("aria-expanded", "true");

    const onPress = ({ target }: Event) => {
      if (target instanceof Node && !element.current?.contains(target) && !menu.button.contains(target)) close();
    };
    document.addEventListener("pointerdown", onPress);
    return () => {
      document.removeEventListener("pointerdown", onPress);
      menu.button.setAttribute("aria-expanded", "false");
    };
  }, [menu]);

  const onKey = (event: KeyboardEvent) => {
    event.stopPropagation();
    if (event.key === "Escape" || event.key === "Tab") return close();

    const lines = [...(element.current?.querySelectorAll("button") ?? [])];
    const next = nextIndex(
      event.key,
      lines.indexOf(event.target as HTMLButtonElement),
      menu.row === true && document.dir === "rtl",
    );
    if (next === undefined) return;
    event.preventDefault();
    lines.at(next % lines.length)?.focus();
  };

  return (
    <div
      ref={element}
      class={menu.row ? "call-menu row" : "call-menu"}
      role="menu"
      tabIndex={0}
      aria-label={menu.label}
      onKeyDown={onKey}
    >
      {menu.items().map((item) => (
        <Line item={item} choose={choose} />
      ))}
    </div>
  );
}

function Line({ item, choose }: { item: MenuItem; choose(item: MenuItem): void }): JSX.Element {
  const state =
    item.checked === undefined
      ? ({ role: "menuitem" } as const)
      : ({ role: item.radio ? "menuitemradio" : "menuitemcheckbox", "aria-checked": item.checked } as const);

  return (
    <button
      type="button"
      tabIndex={-1}
      class={item.danger ? "danger" : undefined}
      aria-keyshortcuts={item.key}
      onClick={() => choose(item)}
      {...state}
    >
      {item.icon !== undefined && <Icon name={item.icon} />}
      <span>{item.label}</span>
      {item.checked === true && <Icon name="check" />}
    </button>
  );
}

/** The index of the line that a key leads to; -1 is the last. */
function nextIndex(key: string, index: number, isReversed: boolean): number | undefined {
  if (key === "Home") return 0;
  if (key === "End") return -1;

  const step = STEPS[key];
  return step === undefined ? undefined : index + (isReversed ? -step : step);
}

/** Puts the menu below its button or above it, wherever there is more room. */
function place(menu: HTMLElement, button: HTMLElement): void {
  if (button.offsetWidth === 0) return;

  const at = button.getBoundingClientRect();
  const isAbove = at.top > innerHeight - at.bottom;
  menu.style.maxHeight = `${(isAbove ? at.top : innerHeight - at.bottom) - 2 * MARGIN_PX}px`;
  menu.style.top = `${isAbove ? at.top - menu.offsetHeight - MARGIN_PX : at.bottom + MARGIN_PX}px`;

  const centred = at.left + (at.width - menu.offsetWidth) / 2;
  menu.style.left = `${Math.max(MARGIN_PX, Math.min(centred, innerWidth - menu.offsetWidth - MARGIN_PX))}px`;
}
