// The console after signing in: the side bar, the line of health, the tab, and the range of time that tabs share.

import { type ComponentChildren, type ComponentType, type JSX, render } from "preact";
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Api, problemOf, Refusal } from "../core/api";
import { PREFIX } from "../core/base";
import { brandName } from "../core/brand";
import { h, isTyping } from "../core/dom";
import { brand, footer } from "../core/parts";
import { ProblemBox } from "../core/preact";
import { withWords } from "../core/words";
import { t } from "../words/console";
import { HealthContext, HealthLine, useHealth } from "./health/line";
import { ConsoleIcon } from "./icons";
import { readAddress } from "./kit/address";
import type { TabProps } from "./kit/tab";
import { shownProblem } from "./problem";
import { RangePicker, useRange } from "./range-picker";
import { SideBar } from "./side-bar";
import { type Tab, TABS } from "./tabs";
import { useUnusedTabs } from "./unused-tabs";

/** What depends on who has signed in. */
export interface Options {
  /** Stands in the header, before the button that logs out. */
  account?: ComponentChildren;
  /** Whether the tab of this name is offered; by default all are. */
  offers?: (tab: string) => boolean;
}

/** Called with `undefined` when the operator logs out, and with the cause when the token is not good any more. */
type Gone = (problem: unknown) => void;

/** The page. */
export class ConsoleView {
  readonly element: HTMLElement = h("div", { class: "console" });

  constructor(
    private readonly api: Api,
    private readonly gone: Gone,
    private readonly options: Options = {},
  ) {
    this.route();
  }

  /** Shows the tab that the address names. */
  route(): void {
    render(
      <Console api={this.api} gone={this.gone} address={location.hash.slice(1)} {...this.options} />,
      this.element,
    );
  }

  close(): void {
    render(null, this.element);
  }
}

function Console({
  api,
  gone,
  address,
  account,
  offers,
}: Options & { api: Api; gone: Gone; address: string }): JSX.Element {
  const tabs = useMemo(() => TABS.filter(({ name }) => offers?.(name) ?? true), [offers]);
  const unused = useUnusedTabs(api, tabs);
  const { tab: name, application, path } = readAddress(address);
  const tab = tabs.find((one) => one.name === name) ?? tabs[0];

  // A problem belongs to the page on which it arose.
  const [lastProblem, setLastProblem] = useState<{ address: string; problem: unknown }>();
  useEffect(() => setLastProblem((last) => (last?.address === address ? last : undefined)), [address]);
  const showProblem = useCallback(
    (problem: unknown) => (isAboutToken(problem) ? gone(problem) : setLastProblem({ address, problem })),
    [gone, address],
  );
  const problem = lastProblem?.address === address ? lastProblem.problem : undefined;
  // A refused button may be far down the page. A poll that keeps failing scrolls only once.
  const problemTitle = problem === undefined ? undefined : problemOf(problem).title;
  useEffect(() => {
    if (problemTitle !== undefined) document.querySelector("main > .problem")?.scrollIntoView({ block: "nearest" });
  }, [problemTitle]);

  const [health, healthProblem] = useHealth(api);
  useEffect(() => {
    if (isAboutToken(healthProblem)) gone(healthProblem);
  }, [gone, healthProblem]);

  // The console outlives the node that served it, but its code cannot be fetched from the others.
  const hasOtherNodes = (health?.nodes.length ?? 0) > 1;
  useEffect(() => {
    if (hasOtherNodes) void Promise.allSettled(TABS.map(({ load }) => load()));
  }, [hasOtherNodes]);

  const [range, setRange] = useRange();
  useEffect(() => {
    document.title = [tab?.title(), t("console"), brandName()].join(" · ");
    // The side bar stays in sight while a long tab scrolls, and the next tab begins at its top.
    scrollTo(0, 0);
  }, [tab]);
  useEffect(() => {
    document.addEventListener("keydown", findOnSlash);
    return () => document.removeEventListener("keydown", findOnSlash);
  }, []);

  return (
    <HealthContext.Provider value={health}>
      <Header account={account} signOut={() => gone(undefined)} />
      <SideBar tabs={tabs} current={tab} unused={unused} />
      <main class="console-main">
        <header class="tab-head">
          <div>
            <h1 class="page-title">{tab?.title()}</h1>
            {path === "" && <p class="lead">{tab?.about()}</p>}
          </div>
          {(tab?.hasRange === "below" ? path !== "" : tab?.hasRange) && <RangePicker range={range} choose={setRange} />}
        </header>
        <HealthLine health={health} problem={healthProblem} isOpen={tab?.name === "overview"} />
        <ProblemBox problem={shownProblem(problem)} />
        {tab && (
          <LoadedTab
            key={tab.name}
            tab={tab}
            api={api}
            showProblem={showProblem}
            path={path}
            application={application}
            range={range}
          />
        )}
      </main>
      <Drawn make={footer} />
    </HealthContext.Provider>
  );
}

function Header({ account, signOut }: Pick<Options, "account"> & { signOut: () => void }): JSX.Element {
  return (
    <header class="console-head">
      <Drawn make={brand} />
      <span class="pill">{t("console")}</span>
      <a class="plain small" href={`${PREFIX}/`} target="_blank" rel="noopener">
        <ConsoleIcon name="external" />
        {t("openStartPage")}
      </a>
      {account}
      <button type="button" class="plain small" data-icon="out" onClick={signOut}>
        <ConsoleIcon name="out" />
        {t("logOut")}
      </button>
    </header>
  );
}

function LoadedTab({ tab, ...props }: TabProps & { tab: Tab }): JSX.Element | null {
  const [loaded, setLoaded] = useState<{ Content: ComponentType<TabProps> } | "failed">();
  useEffect(() => {
    withWords(tab.load()).then(
      (Content) => setLoaded({ Content }),
      () => setLoaded("failed"),
    );
  }, [tab]);

  if (loaded === "failed") return <ProblemBox problem={{ title: t("tabFailed"), advice: t("tabFailedAdvice") }} />;
  return loaded === undefined ? null : <loaded.Content {...props} />;
}

/** An element that the other pages share, and that is drawn once. */
function Drawn({ make }: { make: () => HTMLElement }): JSX.Element {
  const place = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => place.current?.replaceChildren(make()), [make]);
  return <div class="drawn" ref={place} />;
}

function findOnSlash(event: KeyboardEvent): void {
  const field = document.querySelector<HTMLElement>("main input[type=search]");
  if (event.key !== "/" || isTyping(event) || field === null) return;
  event.preventDefault();
  field.focus();
}

/** Whether the token itself is not good any more; a right that is missing is another matter. */
function isAboutToken(problem: unknown): boolean {
  if (!(problem instanceof Refusal) || problem.status !== 401) return false;
  const code = Number(problem.code);
  return (code >= 1001 && code <= 1005) || code === 1020;
}
