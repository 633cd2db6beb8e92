// What everybody sees of breakout rooms: where they are, the timer and the hosts' message; and for hosts, who calls
// and who waits in the main room.

import type { JSX } from "preact";
import { useEffect, useReducer, useState } from "preact/hooks";
import { clock } from "../core/clock";
import { Icon } from "../core/preact";
import { t } from "../words/admission";
import { type AdmissionState, type BreakoutRoom, type Breakouts, nameOf, titleOf } from "./state";

/** More calls for help are in the dialog, so that they do not crowd out the tiles. */
const CALLS_SHOWN_MAX = 2;
/** For a guest in the main room, a host is offered this many rooms: those with the fewest people. */
const ROOMS_OFFERED_MAX = 3;

export function BreakoutNotices({ state }: { state: AdmissionState }): JSX.Element | null {
  const { call, breakouts } = state;
  if (breakouts === undefined) return null;

  // Somebody who was reconnecting when the rooms closed has been left behind. The address names the main room.
  if (state.isInBreakout() && breakouts.main.room === call.room.name) {
    return (
      <div class="banner">
        <span role="status">{t("breakoutsOver")}</span>
        <button type="button" class="primary" onClick={() => location.reload()}>
          {t("backToMain")}
        </button>
      </div>
    );
  }

  return (
    <>
      {state
        .roomsCalling()
        .slice(0, CALLS_SHOWN_MAX)
        .map((room) => (
          <CallForHelp key={room.room} state={state} room={room} />
        ))}
      {breakouts.message !== undefined && !state.isOwnMessage() && (
        <HostMessage key={breakouts.messageAt} text={breakouts.message} />
      )}
      <Whereabouts state={state} breakouts={breakouts} />
      <WaitingInMain state={state} rooms={breakouts.rooms ?? []} />
    </>
  );
}

/** The time that is left. It is no live region, which would be read out every second. */
export function Countdown({ closesAt }: { closesAt: number }): JSX.Element {
  const [, redraw] = useReducer<number, void>((count) => count + 1, 0);
  useEffect(() => {
    const timer = setInterval(() => redraw(), 1_000);
    return () => clearInterval(timer);
  }, []);

  const time = clock(Math.ceil((closesAt - performance.now()) / 1_000));
  return <span role="timer">{t("closesIn", { time })}</span>;
}

function Whereabouts({ state, breakouts }: { state: AdmissionState; breakouts: Breakouts }): JSX.Element | null {
  const own = state.isInBreakout() ? state.ownRoom() : undefined;
  const assigned = state.isInBreakout() ? undefined : breakouts.rooms?.find(({ room }) => room === breakouts.assigned);
  const lacksGroup = state.isInMainBesideGroups() && assigned === undefined && !state.call.isHost();
  if (own === undefined && assigned === undefined && state.closesAt === undefined && !lacksGroup) return null;

  const toggleHelp = async ({ room, needsHelp = false }: BreakoutRoom): Promise<void> => {
    await state.callForHelp(room, !needsHelp);
    if (!needsHelp) state.call.say(t("helpAsked"));
  };

  return (
    <div class="banner breakout-whereabouts">
      <p>
        {own !== undefined && <span role="status">{t("inBreakout", { room: titleOf(own) })}</span>}
        {lacksGroup && <span role="status">{t("groupsAtWork")}</span>}
        {state.closesAt !== undefined && <Countdown closesAt={state.closesAt} />}
        {state.closesAt !== undefined && own !== undefined && <span>{t("saveBoard")}</span>}
      </p>
      {own !== undefined && !state.call.isHost() && (
        <button type="button" class={own.needsHelp ? "primary" : "quiet"} onClick={() => state.report(toggleHelp(own))}>
          <Icon name="help" />
          <span>{t(own.needsHelp ? "cancelHelp" : "askForHelp")}</span>
        </button>
      )}
      {own !== undefined && (
        <button type="button" class="quiet" onClick={() => state.report(state.moveSelf(breakouts.main.room))}>
          <Icon name="out" />
          <span>{t("backToMain")}</span>
        </button>
      )}
      {assigned !== undefined && (
        <button type="button" class="primary" onClick={() => state.report(state.moveSelf(assigned.room))}>
          {t("backToOwn", { room: titleOf(assigned) })}
        </button>
      )}
    </div>
  );
}

function WaitingInMain({ state, rooms }: { state: AdmissionState; rooms: BreakoutRoom[] }): JSX.Element | null {
  const waiting = state.waitingInMain();
  const [guest] = waiting;
  if (guest === undefined) return null;

  const name = nameOf(guest);
  const size = ({ participants = [] }: BreakoutRoom): number => participants.length;
  const smallest = [...rooms].sort((a, b) => size(a) - size(b)).slice(0, ROOMS_OFFERED_MAX);

  return (
    <div class="banner breakout-waiting" key={guest.identity}>
      <span role="status">{t("waitsInMain", { name })}</span>
      {waiting.length > 1 && <span class="note">{t("moreInMain", { number: waiting.length - 1 })}</span>}
      {rooms
        .filter((room) => smallest.includes(room))
        .map((room) => (
          <button
            key={room.room}
            type="button"
            class="primary"
            aria-label={t("sendTo", { name, room: titleOf(room) })}
            onClick={() => state.report(state.move(guest.identity, room.room))}
          >
            {titleOf(room)}
          </button>
        ))}
      {waiting.length > 1 && (
        <button type="button" class="quiet" onClick={() => state.report(state.distributeWaiting())}>
          {t("distribute")}
        </button>
      )}
      <button type="button" class="quiet" onClick={() => state.leaveInMain(waiting)}>
        {t("dismiss")}
      </button>
    </div>
  );
}

function HostMessage({ text }: { text: string }): JSX.Element | null {
  const [isDismissed, setDismissed] = useState(false);
  if (isDismissed) return null;

  return (
    <div class="banner">
      <span role="alert">{t("fromHost", { text })}</span>
      <button type="button" class="quiet" onClick={() => setDismissed(true)}>
        {t("dismiss")}
      </button>
    </div>
  );
}

function CallForHelp({ state, room }: { state: AdmissionState; room: BreakoutRoom }): JSX.Element {
  return (
    <div class="banner">
      <span role="status">{t("needsHelp", { room: titleOf(room) })}</span>
      <button type="button" class="quiet" onClick={() => state.report(state.callForHelp(room.room, false))}>
        {t("dismiss")}
      </button>
      {room.room !== state.call.room.name && (
        <button
          type="button"
          class="primary"
          aria-label={t("visitNamed", { room: titleOf(room) })}
          onClick={() => state.report(state.moveSelf(room.room))}
        >
          {t("visit")}
        </button>
      )}
    </div>
  );
}
