// Hooks and small components that the parts of the watch page share.

import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useReducer, useRef, useState } from "preact/hooks";
import type { IconName } from "../core/icons";
import { Icon } from "../core/preact";
import { withWords } from "../core/words";

/** A part that did not load is asked for again after this. */
const LOAD_AGAIN_MS = 5_000;

/** A function that draws the component again. */
export function useRedraw(): () => void {
  const [, redraw] = useReducer((count: number, _: undefined) => count + 1, 0);
  return () => redraw(undefined);
}

/** A lazy part with its texts, once it has been wanted and has come. */
export function usePart<Part>(load: () => Promise<Part>, isWanted: boolean): Part | undefined {
  const [part, setPart] = useState<Part>();

  useEffect(() => {
    if (!isWanted) return undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const ask = (): void => {
      withWords(load()).then(setPart, () => {
        timer = setTimeout(ask, LOAD_AGAIN_MS);
      });
    };
    ask();
    return () => clearTimeout(timer);
  }, [isWanted]);

  return part;
}

/** The place of an element that is not drawn by Preact. `make` is called once. */
export function Slot({ make }: { make: () => HTMLElement }): JSX.Element {
  const holder = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => holder.current?.append(make()), []);
  return <div class="watch-slot" ref={holder} />;
}

interface RoundButtonProps {
  icon: IconName;
  label: string;
  /** The key that does the same. */
  shortcut?: string;
  pressed?: boolean;
  class?: string;
  onClick: () => void;
}

/** A button that shows only an icon. */
export function RoundButton({
  icon,
  label,
  shortcut,
  pressed,
  class: extra = "",
  onClick,
}: RoundButtonProps): JSX.Element {
  const title = shortcut === undefined ? label : `${label} (${shortcut})`;
  return (
    <button
      type="button"
      class={`round ${extra}`}
      aria-label={label}
      title={title}
      aria-pressed={pressed}
      onClick={onClick}
    >
      <Icon name={icon} />
    </button>
  );
}
