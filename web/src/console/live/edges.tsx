// The cluster's edges, each below its upstream.

import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import type { Api } from "../../core/api";
import type { Schemas } from "../../schemas";
import { t as advice } from "../../words/console-advice";
import { t } from "../../words/console-tabs";
import { countColumn, Detail, listed, Short, shortColumn } from "../kit/parts";
import { stateColumn } from "../kit/states";
import { type ShowProblem, usePolled } from "../kit/tab";
import { type Column, Table } from "../kit/table";
import { type EdgeRow, edgeTree } from "./edge_tree";

type EdgeList = Schemas["EdgeList"];

/** The table of edges. It appears with the first one, and stays, so that the loss of all is seen. */
export function Edges({ api, showProblem }: { api: Api; showProblem: ShowProblem }): JSX.Element | null {
  const [list] = usePolled(() => api.get<EdgeList>("/v1/edges"), [], showProblem);
  const hasSeenEdges = useRef(false);
  hasSeenEdges.current ||= Boolean(list?.edges.length);
  if (list === undefined || !hasSeenEdges.current) return null;

  const columns: Column<EdgeRow>[] = [
    { title: t("name"), value: ({ name }) => name, cell: indentedName },
    shortColumn(
      t("upstream"),
      ({ upstreamName, upstream, node }) => upstreamName ?? upstream ?? t("upstreamNode", { node: String(node) }),
    ),
    stateColumn(t("state"), ({ draining }) => (draining ? "stopping" : "up")),
    countColumn(t("streams"), ({ streams }) => streams),
    countColumn(t("viewers"), ({ viewers }) => viewers),
    countColumn(t("withEdgesBehind"), ({ totalViewers }) => totalViewers),
    shortColumn(t("version"), ({ version }) => version),
  ];

  return (
    <Detail title={t("edges")}>
      {list.unreachedNodes.length > 0 && (
        <p class="about">{t("edgesMissing", { nodes: listed(list.unreachedNodes) })}</p>
      )}
      <Table
        label={t("edges")}
        columns={columns}
        rows={edgeTree(list.edges)}
        rowKey={({ id }) => id}
        empty={{ icon: "live", title: t("noEdges"), advice: advice("edges") }}
      />
    </Detail>
  );
}

function indentedName({ name, depth }: EdgeRow): JSX.Element {
  return (
    <div class={depth === 0 ? "edge-name" : "edge-name behind"} style={{ "--depth": String(depth) }}>
      <Short text={name} />
    </div>
  );
}
