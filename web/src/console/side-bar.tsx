// The console's navigation: a side bar with the tabs in groups, which is a drawer on a phone.

import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { t as common } from "../words/common";
import { t } from "../words/console";
import { TAB_GROUPS, type Tab } from "./tabs";

/** The width at which console.css changes to the layout for phones. */
const PHONE_QUERY = "(max-width: 44rem)";

interface Props {
  /** Those that the operator is offered. */
  tabs: Tab[];
  current: Tab | undefined;
}

/** The links to `tabs`: beside the page, or behind a button where the window is narrow. */
export function SideBar(props: Props): JSX.Element {
  return useIsPhone() ? <TabDrawer {...props} /> : <TabLinks {...props} />;
}

function TabDrawer(props: Props): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const title = props.current?.title() ?? "";

  const open = (): void => {
    dialog.current?.showModal();
    dialog.current?.querySelector<HTMLElement>("[aria-current]")?.focus();
  };
  const close = (): void => dialog.current?.close();
  // The browser's Back button changes the tab too.
  useLayoutEffect(close, [props.current]);

  // The content fills the dialog, so only a press on the backdrop has the dialog itself as its target.
  const closeUnlessOnGround = ({ target, currentTarget }: MouseEvent): void => {
    if (target === currentTarget || (target as Element).closest("a, button")) close();
  };

  return (
    <nav class="tab-menu" aria-label={t("menu")}>
      <button type="button" class="quiet" aria-haspopup="dialog" aria-label={t("menuAt", { title })} onClick={open}>
        <svg viewBox="0 0 24 24" class="icon" aria-hidden="true">
          <path d="M4 6.5h16M4 12h16M4 17.5h16" />
        </svg>
        {title}
      </button>
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: Escape closes a dialog, and Enter on a link is a click */}
      <dialog ref={dialog} class="tab-drawer" aria-label={t("menu")} onClick={closeUnlessOnGround}>
        <div>
          <button type="button" class="quiet small">
            {common("close")}
          </button>
          <TabLinks {...props} />
        </div>
      </dialog>
    </nav>
  );
}

function TabLinks({ tabs, current }: Props): JSX.Element {
  const links = (group: Tab["group"]): JSX.Element[] =>
    tabs
      .filter((tab) => tab.group === group)
      .map((tab) => (
        <li key={tab.name}>
          <a class="tab" href={`#${tab.name}`} aria-current={tab === current ? "page" : undefined}>
            {tab.title()}
          </a>
        </li>
      ));
  const groups = TAB_GROUPS.filter((group) => tabs.some((tab) => tab.group === group));

  return (
    <nav class="tabs" aria-label={t("tabs")}>
      <ul>{links(undefined)}</ul>
      {groups.map((group) => (
        <div key={group}>
          <p id={group}>{t(group)}</p>
          <ul aria-labelledby={group}>{links(group)}</ul>
        </div>
      ))}
    </nav>
  );
}

function useIsPhone(): boolean {
  const [query] = useState(() => matchMedia(PHONE_QUERY));
  const [isPhone, setPhone] = useState(query.matches);

  useEffect(() => {
    const follow = (): void => setPhone(query.matches);
    follow();
    query.addEventListener("change", follow);
    return () => query.removeEventListener("change", follow);
  }, [query]);
  return isPhone;
}
