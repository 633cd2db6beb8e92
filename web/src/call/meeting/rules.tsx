// The dialog in which hosts set the rules of a room.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { askRoom } from "../../admission/hosts";
import { problemOf } from "../../core/api";
import { ProblemBox } from "../../core/preact";
import type { Problem } from "../../core/problem";
import type { Schemas } from "../../schemas";
import { t } from "../../words/hosting";
import type { CallContext } from "../features";

const RULES = ["onlyHostsShare", "onlyHostsWrite", "onlyHostsDraw", "mutedOnEntry", "waitForHost"] as const;

type Rule = (typeof RULES)[number];

/** Each box takes effect when it is ticked. */
export function RulesDialog({ call }: { call: CallContext }): JSX.Element {
  const [rules, setRules] = useState<Partial<Record<Rule, boolean>>>(call.meeting());
  // The board of one room has a switch of its own, which the box for drawing shows too.
  const [isBoardRestricted, setBoardRestricted] = useState(false);
  const [problem, setProblem] = useState<Problem>();

  useEffect(() => {
    askRoom<Schemas["BoardState"]>(call, "GET", "board").then(
      ({ board }) => setBoardRestricted(board.restricted === true),
      () => {},
    );
    return call.onMeetingChange(() => setRules(call.meeting()));
  }, [call]);

  const change = async (rule: Rule, isOn: boolean): Promise<void> => {
    setProblem(undefined);
    setRules((before) => ({ ...before, [rule]: isOn }));
    try {
      await askRoom(call, "PATCH", "admission", { [rule]: isOn });
      if (rule === "onlyHostsDraw" && !isOn && isBoardRestricted) {
        await askRoom(call, "PATCH", "board", { restricted: false });
        setBoardRestricted(false);
      }
    } catch (error) {
      setRules(call.meeting());
      setProblem(problemOf(error));
    }
  };

  return (
    <div class="rules">
      {RULES.map((rule) => (
        <label class="check" key={rule}>
          <input
            type="checkbox"
            name={rule}
            checked={rules[rule] === true || (rule === "onlyHostsDraw" && isBoardRestricted)}
            onChange={({ currentTarget }) => void change(rule, currentTarget.checked)}
          />
          {t(rule)}
        </label>
      ))}
      <p class="note">{t("rulesNote")}</p>
      <ProblemBox problem={problem} />
    </div>
  );
}
