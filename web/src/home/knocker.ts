// Has a signed-in user knock with their account, so that the server vouches for their name.

import { tokenClaims } from "../core/token";
import type { Answer } from "../join/admission";
import { fragmentToken, keptForTab } from "../join/invitation";
import { keptLink } from "../join/kept_links";
import { type Knocker, opened } from "../join/owned_room";
import { t } from "../words/short-link";
import { Account, isLoginOver } from "./account";

/** The codes of a login that is disabled or deleted. */
const ACCOUNT_ENDED = [3001, 3003];
/** The room is another application's. */
const NOT_VERIFIABLE = 1071;

/** Undefined unless somebody is signed in, and comes by a link. `room` is the one that the address names. */
export async function signedInKnocker(room: string | undefined): Promise<Knocker | undefined> {
  const account = Account.kept();
  if (account === undefined || !comesByLink(room ?? "")) return undefined;

  try {
    return new AccountKnocker(account, (await account.rooms()).displayName ?? account.user);
  } catch (error) {
    // The knock says what else is wrong, and the server knows the name.
    return isLoginOver(error) ? undefined : new AccountKnocker(account, account.user);
  }
}

/** A room's owner does not knock, and a room token names its bearer already. */
function comesByLink(room: string): boolean {
  if (opened.link !== undefined) return opened.link.ownerName === undefined;
  const token = fragmentToken(location.hash) ?? keptForTab(`invitation.${room}`) ?? keptLink(room);
  return token !== undefined && tokenClaims(token).inviteLink !== undefined;
}

class AccountKnocker implements Knocker {
  readonly note = t("verifiedName");
  /** The last one that was used. A withdrawal must leave before the page does, and cannot wait for another. */
  private token: string | undefined;

  constructor(
    private readonly account: Account,
    readonly name: string,
  ) {}

  async knock(send: (token: string) => Promise<Answer>): Promise<Answer | undefined> {
    if (Account.kept()?.user !== this.account.user) return signedOut();

    let answer = this.token === undefined ? undefined : await send(this.token);
    if (answer === undefined || (answer.state === "failed" && answer.status === 401)) {
      try {
        this.token = await this.account.accessToken(answer !== undefined);
      } catch (error) {
        return isLoginOver(error) ? signedOut() : { state: "failed", status: 0, body: "" };
      }
      // If this token is refused too, the fault is the link's.
      answer = await send(this.token);
    }
    if (answer.state !== "failed") return answer;

    const code = Number(/"code":\s*(\d+)/.exec(answer.body)?.[1]);
    if (ACCOUNT_ENDED.includes(code)) return signedOut();
    return code === NOT_VERIFIABLE ? undefined : answer;
  }
}

function signedOut(): Answer {
  return { state: "signedOut", problem: { title: t("loginEnded"), advice: t("signedOutInLobby") } };
}
