// A row for each participant of a call: bars for its time on each node, and marks for its findings.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../core/api";
import { t } from "../../words/history";
import type { ShowProblem } from "../kit/tab";
import { hueOf } from "../kit/trace";
import { clock, reason, sentence } from "./describe";
import { Details } from "./details";
import { type Participant, type Span, staysOf } from "./model";

interface Props {
  api: Api;
  showProblem: ShowProblem;
  /** The call in the API. */
  url: string;
  span: Span;
}

export function Timeline({ participants, ...props }: Props & { participants: Participant[] }): JSX.Element {
  return (
    <div class="calls-card">
      <h3>{t("participants")}</h3>
      <div class="calls-row calls-axis" aria-hidden="true">
        <span />
        <span class="calls-times">
          <bdi>{clock(props.span.from)}</bdi>
          <bdi>{clock(props.span.to)}</bdi>
        </span>
      </div>
      <ul>
        {participants.map((participant) => (
          <Row key={participant.identity} participant={participant} {...props} />
        ))}
      </ul>
    </div>
  );
}

function Row({ participant, ...props }: Props & { participant: Participant }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const latest = participant.sessions.at(-1);

  return (
    <li data-identity={participant.identity}>
      <button type="button" class="calls-row" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <span class="calls-name">
          <bdi>{participant.name}</bdi>
        </span>
        <Track participant={participant} span={props.span} />
        <span class="calls-reason">{latest && reason(latest)}</span>
      </button>
      {isOpen && <Details participant={participant} {...props} />}
    </li>
  );
}

/** A picture of what the findings and the table of sessions say in words. */
function Track({ participant: { name, sessions }, span }: { participant: Participant; span: Span }): JSX.Element {
  const stays = sessions.flatMap((session) => staysOf(session, span.to));
  const findings = sessions.flatMap((session) => session.findings ?? []);

  return (
    <span class="calls-track" aria-hidden="true">
      {stays.map((stay) => (
        <span key={stay.from} class="calls-stay" style={{ ...place(stay, span), "--hue": hueOf(stay.node) }}>
          {t("node", { node: String(stay.node) })}
        </span>
      ))}
      {findings.map((finding) => (
        <span
          key={finding.kind + finding.from}
          class="calls-finding"
          title={sentence({ ...finding, names: [name] })}
          style={place({ from: Number(finding.from), to: Number(finding.until ?? finding.from) }, span)}
        />
      ))}
    </span>
  );
}

/** Time runs from left to right in every language, as in the charts. */
function place(part: Span, whole: Span): { left: string; width: string } {
  const share = (at: number): number =>
    Math.min(1, Math.max(0, (at - whole.from) / Math.max(1, whole.to - whole.from)));
  return { left: `${share(part.from) * 100}%`, width: `${(share(part.to) - share(part.from)) * 100}%` };
}
