// The start page: a new meeting, a field for a link or a code, and the rooms that the user owns.

import { type JSX, render, type TargetedSubmitEvent } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Dialog } from "../call/dialog";
import { ownBase } from "../core/base";
import { h } from "../core/dom";
import { brand, footer } from "../core/parts";
import { Icon, ProblemBox } from "../core/preact";
import type { Problem } from "../core/problem";
import { randomCode } from "../core/random";
import { addStyle } from "../core/style";
import { locale } from "../core/words";
import { RecordingList } from "../recordings/list";
import { t } from "../words/home";
import { t as lobby } from "../words/lobby";
import { t as link } from "../words/short-link";
import { Account, isLoginOver, type OwnedRoom, type OwnedRoomList, ROOMS_PATH } from "./account";
import { addressOf } from "./code";
import css from "./home.css" with { type: "text" };
import { problemOf } from "./problems";
import { RoomCard, type RoomPart } from "./room_card";
import { RoomSettings } from "./settings";
import { useWork } from "./work";

/** The page, and what takes it away. */
export function homeView(): { element: HTMLElement; close(): void } {
  addStyle(css);
  const messages = h("a", { class: "quiet", text: lobby("messages"), attrs: { href: "#messages" } });
  const main = h("main", { class: "home-main" });
  render(<Home />, main);

  const element = h("div", { class: "join" }, h("header", { class: "join-header" }, brand(), messages), main, footer());
  return { element, close: () => render(null, main) };
}

function Home(): JSX.Element {
  const [account, setAccount] = useState(Account.kept);
  const [list, setList] = useState<OwnedRoomList>();
  const [problem, setProblem] = useState<Problem>();

  const forget = (): void => {
    setAccount(undefined);
    setList(undefined);
    setProblem(undefined);
  };
  const reload = async (): Promise<void> => {
    try {
      setList(await account?.rooms());
      setProblem(undefined);
    } catch (error) {
      if (!isLoginOver(error)) return setProblem(problemOf(error));
      forget();
    }
  };
  useEffect(() => {
    const refresh = (): void => {
      if (document.hidden) return;
      // Another tab may have signed in or out.
      const kept = Account.kept();
      if (kept?.user === account?.user) return void reload();
      setList(undefined);
      setAccount(kept);
    };
    void reload();
    document.addEventListener("visibilitychange", refresh);
    return () => document.removeEventListener("visibilitychange", refresh);
  }, [account]);

  return (
    <>
      <h1>{t("heading")}</h1>
      <div class="home-ways">
        <section class="home-card">
          <h2>{t("startHeading")}</h2>
          {account === undefined ? <SignIn /> : list && <NewMeeting account={account} list={list} />}
          <ProblemBox problem={problem} />
          {account && <SignOut account={account} done={forget} />}
        </section>
        <JoinByCode />
      </div>
      {account && list && list.rooms.length > 0 && <Rooms account={account} rooms={list.rooms} reload={reload} />}
      <a class="note home-token" href="#join">
        {t("withToken")}
      </a>
    </>
  );
}

function SignIn(): JSX.Element {
  return (
    <>
      <p class="note">{t("signInNote")}</p>
      <a class="primary" href="#sign-in">
        {t("signIn")}
      </a>
    </>
  );
}

function SignOut({ account, done }: { account: Account; done(): void }): JSX.Element {
  const { problem, isBusy, run } = useWork();
  const signOut = async (): Promise<void> => {
    await account.signOut();
    if (Account.kept()?.user !== account.user) done();
  };
  return (
    <div class="home-sign-out">
      <button type="button" class="quiet small" aria-busy={isBusy} onClick={() => run(signOut)}>
        {t("signOut")}
      </button>
      <ProblemBox problem={problem} />
    </div>
  );
}

function NewMeeting({ account, list }: { account: Account; list: OwnedRoomList }): JSX.Element {
  const { problem, isBusy, run } = useWork();
  // A press after a lost response makes no second room.
  const key = useRef(randomCode(20));

  if (!list.mayOwn) return <p class="hint">{link("mayNotOwn")}</p>;
  if (list.rooms.length >= list.roomsMax) return <p class="hint">{t("allRoomsUsed", { max: list.roomsMax })}</p>;

  const create = async (): Promise<void> => {
    const title = t("newTitle", {
      time: new Date().toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" }),
    });
    const body = new Blob([JSON.stringify({ title })], { type: "application/json" });
    const response = await account.request((api) =>
      api.raw("POST", ROOMS_PATH, { "idempotency-key": key.current }, body),
    );
    const { code } = (await response.json()) as OwnedRoom;
    key.current = randomCode(20);
    location.assign(`${ownBase()}/m/${code}`);
  };
  return (
    <>
      <p class="note">{t("newNote", { user: list.displayName ?? account.user })}</p>
      <button type="button" class="primary" aria-busy={isBusy} onClick={() => run(create)}>
        <Icon name="camera" />
        {t("newMeeting")}
      </button>
      <ProblemBox problem={problem} />
    </>
  );
}

function JoinByCode(): JSX.Element {
  const [isWrong, setWrong] = useState(false);
  const submit = (event: TargetedSubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const address = addressOf(String(new FormData(event.currentTarget).get("code")), ownBase());
    setWrong(address === undefined);
    if (address !== undefined) location.assign(address);
  };

  return (
    <form class="home-card" onSubmit={submit}>
      <h2>{t("joinHeading")}</h2>
      <label class="field">
        <span class="label">{t("linkOrCode")}</span>
        <input
          name="code"
          dir="ltr"
          required
          autocapitalize="none"
          autocomplete="off"
          spellcheck={false}
          placeholder="abc-defg-hjk"
          aria-invalid={isWrong}
        />
      </label>
      <ProblemBox problem={isWrong ? { title: t("noCode"), advice: t("noCodeAdvice") } : undefined} />
      <button type="submit" class="quiet">
        {t("join")}
      </button>
    </form>
  );
}

interface RoomsProps {
  account: Account;
  rooms: OwnedRoom[];
  reload(): Promise<void>;
}

function Rooms({ account, rooms, reload }: RoomsProps): JSX.Element {
  const [open, setOpen] = useState<{ room: OwnedRoom; part: RoomPart }>();

  return (
    <section class="home-rooms">
      <h2>{t("yourRooms")}</h2>
      <ul>
        {rooms.map((room) => (
          <RoomCard key={room.room} account={account} room={room} open={(part) => setOpen({ room, part })} />
        ))}
      </ul>
      {open && (
        <Dialog
          title={t(open.part)}
          closed={() => setOpen(undefined)}
          content={(close) =>
            open.part === "settings" ? (
              <RoomSettings account={account} room={open.room} reload={reload} close={close} />
            ) : (
              <OwnRecordings account={account} room={open.room.room} />
            )
          }
        />
      )}
    </section>
  );
}

function OwnRecordings({ account, room }: { account: Account; room: string }): JSX.Element {
  const ask = useMemo(
    () =>
      <Answer,>(method: string, rest: string) =>
        account.ask<Answer>(method, room, `/recordings${rest}`),
    [account, room],
  );
  return <RecordingList ask={ask} mayDelete />;
}
