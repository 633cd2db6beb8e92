// What each node can process media with, and the command that adds the rest.

import type { JSX } from "preact";
import { t } from "../words/console-nodes";
import { type EngineStatus, installCommand, type NodeState } from "./cluster";
import { Mark } from "./kit/controls";
import { type Column, Table } from "./kit/table";

const ENGINES = ["speech", "language", "translation", "faces", "text", "voice"] as const;

/** Nothing if no node has told its engines. */
export function Engines({ nodes }: { nodes: NodeState[] }): JSX.Element | null {
  if (!nodes.some(({ engines }) => engines)) return null;

  const columns: Column<NodeState>[] = [
    { title: t("node"), value: ({ node }) => node },
    engineColumn("ffmpeg", "FFmpeg", t("ffmpegHint")),
    ...ENGINES.map((name) => engineColumn(name, t(`${name}Engine`), t(`${name}EngineHint`))),
    {
      title: t("addEngines"),
      value: installCommand,
      cell: (node) => installCommand(node) && <code dir="ltr">{installCommand(node)}</code>,
    },
  ];
  return (
    <Table
      label={t("engines")}
      columns={columns}
      rows={nodes}
      rowKey={({ node }) => String(node)}
      empty={null}
      isTitled
      finds={false}
    />
  );
}

function engineColumn(name: string, title: string, hint: string): Column<NodeState> {
  const of = (node: NodeState) => node.engines?.find((engine) => engine.name === name);
  return { title, hint, value: (node) => of(node)?.state, cell: (node) => engineCell(of(node)) };
}

function engineCell(engine: EngineStatus | undefined): JSX.Element {
  switch (engine?.state) {
    case "installed":
      return (
        <>
          <Mark look="good">{t("engineInstalled")}</Mark> <bdi>{engine.detail}</bdi>
        </>
      );
    case "server":
      return <Mark look="good">{t("engineServer")}</Mark>;
    case "missing":
      return <Mark>{t("engineMissing")}</Mark>;
    case "unusable":
      return (
        <>
          <Mark look="bad">{t("engineUnusable")}</Mark> <bdi>{engine.detail}</bdi>
        </>
      );
    default:
      return <Mark>{t("engineUnknown")}</Mark>;
  }
}
