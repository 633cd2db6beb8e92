// Shows a tab that draws itself by hand.

import type { ComponentType } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type { Api } from "../core/api";
import type { Say, TabProps } from "./kit/tab";

type View = new (api: Api, say: Say) => { element: HTMLElement; show: (on: boolean) => void };

export function legacy(View: View): ComponentType<TabProps> {
  return ({ api, say, path }) => {
    const place = useRef<HTMLDivElement>(null);
    useEffect(() => {
      const view = new View(api, say);
      place.current?.replaceChildren(view.element);
      view.show(true);
      return () => view.show(false);
    }, [api, say, path]);
    return <div ref={place} />;
  };
}
