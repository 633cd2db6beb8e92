// One asset: its player, details, tracks, protection, tasks and files.

import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { readClock } from "../../core/clock";
import { bytes } from "../../core/size";
import { t } from "../../words/console-tabs";
import { linkTo } from "../kit/address";
import { Action } from "../kit/controls";
import { Detail, Drawer, facts } from "../kit/parts";
import { word } from "../kit/states";
import { type TabProps, usePolled } from "../kit/tab";
import { type AssetProps, DetailsForm } from "./asset_forms";
import { hasRole } from "../operators/rights";
import { type AssetPage, mayPlay, readAssetPage } from "./asset_page";
import { CueEditor } from "./cue_editor";
import { type Draft, drafts } from "./drafts";
import { Files } from "./files";
import { content, when } from "./parts";
import { Player, PlayerControl } from "./player";
import { Protection } from "./protection";
import { hasMoved } from "./publication";
import { PublicationNotices, ReplaceVideo } from "./publishing";
import { ReportView } from "./report";
import { ReviewView } from "./review";
import { ShareAsset } from "./share";
import { Statistics } from "./statistics";
import { TaskForm } from "./task_form";
import { TaskTable } from "./task_table";
import { OutdatedNotice, Tracks } from "./tracks";

interface Props extends Pick<TabProps, "api" | "showProblem"> {
  id: string;
  /** The time from which it plays at once, such as `90` or `1:30`; empty: it waits. */
  start: string;
}

export function AssetView({ api, showProblem, id, start }: Props): JSX.Element {
  const last = useRef<AssetPage | undefined>(undefined);
  const load = async () => {
    last.current = await readAssetPage(api, id, last.current);
    return last.current;
  };
  const [page, changed] = usePolled(load, [id], showProblem);
  const [player] = useState(() => new PlayerControl());
  const [draft, setDraft] = useState(drafts.get(id));
  const back = <a href={linkTo("library")}>{t("allAssets")}</a>;
  if (page === undefined) return <div class="stack">{back}</div>;

  const { asset, files, tasks, links } = page;
  const shared = { api, showProblem, changed, ...page };
  const report = tasks.flatMap(({ steps }) => steps).find((step) => step.report)?.report;
  const edit = (next: Draft | undefined) => {
    if (next === undefined) drafts.delete(id);
    else drafts.set(id, next);
    setDraft(next);
  };

  const head = (
    <>
      {back}
      <Heading {...shared} />
      <PublicationNotices {...shared} />
    </>
  );
  if (hasMoved(asset)) return <div class="stack">{head}</div>;

  return (
    <div class="stack">
      {head}
      <OutdatedNotice {...shared} />
      <div class="columns">
        {links && <Player asset={id} links={links} control={player} start={readClock(start)} />}
        {draft && (
          <CueEditor key={draft.sheet} {...shared} draft={draft} player={player} close={() => edit(undefined)} />
        )}
        <div hidden={draft !== undefined}>
          <DetailsForm {...shared} />
        </div>
      </div>
      <Tracks {...shared} edit={edit} />
      <Protection {...shared} />
      {links && hasRole("admin") && mayPlay(asset) && <ShareAsset {...shared} />}
      {report && <ReportView report={report} duration={asset.info?.duration ?? 0} seek={player.seek} />}
      <ReviewView {...shared} files={files} urls={links?.urls} seek={player.seek} />
      <Drawer title={t("plays")}>
        <Statistics api={api} showProblem={showProblem} asset={id} />
      </Drawer>
      <Detail title={t("tasks")} buttons={links && <TaskForm {...shared} />}>
        <TaskTable api={api} showProblem={showProblem} tasks={tasks} changed={changed} />
      </Detail>
      <Files {...shared} />
    </div>
  );
}

function Heading(props: AssetProps): JSX.Element {
  const { api, showProblem, asset } = props;
  const { id, name, state, source, info, fault } = asset;
  const remove = async () => {
    await api.ask("DELETE", `/v1/assets/${id}`);
    drafts.delete(id);
    location.assign(linkTo("library"));
  };

  return (
    <>
      <header class="detail-head">
        <h2 dir="auto">{name || id}</h2>
        <div class="actions">
          <ReplaceVideo {...props} />
          <Action
            text={t("delete")}
            question={t("reallyDelete")}
            work={remove}
            showProblem={showProblem}
            needs="admin"
          />
        </div>
      </header>
      <p class="about">{facts(id, word(state), source, content(info), bytes(asset.bytes), when(asset.createdAt))}</p>
      {fault && (
        <p class="callout warning">
          {fault.kind}: {fault.message}
        </p>
      )}
    </>
  );
}
