// Agents: the workers of all nodes, the jobs of open rooms, and why a job waits.

import type { Api } from "../core/api";
import { h } from "../core/dom";
import { mark, prose, row, type Say, table, time } from "./parts";
import { Poller } from "./poller";

/** What a worker serves, or a job asks for. */
interface Named {
  agentName?: string;
  deployment?: string;
}

interface Worker extends Named {
  id: string;
  node?: number;
  jobType: string;
  version?: string;
  load?: number;
  full?: boolean;
  jobs?: number;
  registeredAt?: string;
}

interface Job extends Named {
  id?: string;
  dispatchId: string;
  room: string;
  participant?: string;
  state: string;
  waitReason?: string;
  since?: string;
  worker?: string;
  restarts?: number;
  detail?: string;
}

interface Agents {
  workers?: Worker[];
  jobs?: Job[];
  jobCount?: number;
}

const WAIT_REASONS: Record<string, string> = {
  workers_full: "All workers of this agent are full.",
  backing_off: "It starts again after a pause.",
  not_accepted: "No worker has accepted it yet.",
};

export class AgentsView {
  readonly element: HTMLElement;
  private readonly poller: Poller;
  private readonly workers = table("Workers", ["Worker", "Agent", "Jobs for", "Node", "Load", "Jobs", "SDK", "Since"]);
  private readonly jobs = table("Jobs", ["Room", "Agent", "State", "Since", "Worker", "Restarts", "Details"]);
  private readonly jobsTitle = h("h2", { text: "Jobs" });

  constructor(
    private readonly api: Api,
    say: Say,
  ) {
    this.poller = new Poller(() => this.load(), say);
    const parts = [h("h2", { text: "Workers" }), this.workers.element, this.jobsTitle, this.jobs.element];
    this.element = h("section", { attrs: { "aria-label": "Agents" } }, ...parts);
  }

  show(on: boolean): void {
    this.poller.run(on);
  }

  private async load(): Promise<void> {
    const { workers = [], jobs = [], jobCount = 0 } = await this.api.get<Agents>("/v1/agents");
    const jobRows = jobs.map((job) => jobRow(job, workers));
    this.workers.fill(workers.map(workerRow), "No worker is registered.");
    this.jobs.fill(jobRows, "No open room has a job.");
    this.jobsTitle.textContent = jobs.length < jobCount ? `Jobs (${jobs.length} of ${jobCount})` : "Jobs";
  }
}

function workerRow(worker: Worker): HTMLElement {
  const percent = `${Math.round(100 * (worker.load ?? 0))} %`;
  return row(worker.id, [
    worker.id,
    nameOf(worker),
    `each ${worker.jobType}`,
    String(worker.node ?? 0),
    worker.full === true ? mark(`${percent}, full`, "bad") : percent,
    String(worker.jobs ?? 0),
    worker.version ?? "",
    time(worker.registeredAt),
  ]);
}

function jobRow(job: Job, workers: Worker[]): HTMLElement {
  const look = job.state === "running" ? "good" : job.state === "failed" ? "bad" : "neutral";
  return row(job.id ?? job.dispatchId, [
    job.participant === undefined ? job.room : `${job.room}, for ${job.participant}`,
    nameOf(job),
    mark(job.state, look),
    time(job.since),
    job.worker ?? "",
    String(job.restarts ?? 0),
    prose([whyItWaits(job, workers), job.detail].filter(Boolean).join(" ")),
  ]);
}

/** The usual cause of a missing worker is a name that differs, so those of the others are shown. */
function whyItWaits(job: Job, workers: Worker[]): string | undefined {
  if (job.waitReason !== "no_worker") return WAIT_REASONS[job.waitReason ?? ""];

  const others = [...new Set(workers.map(nameOf))];
  if (others.length === 0) return "No worker is registered.";
  return `No worker is registered for it. There are workers for: ${others.join(", ")}.`;
}

function nameOf({ agentName = "(unnamed)", deployment }: Named): string {
  return deployment === undefined ? agentName : `${agentName} in ${deployment}`;
}
