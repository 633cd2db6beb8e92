// Links to a stream's watch page, for its viewers and for its host.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Api } from "../../core/api";
import type { Schemas } from "../../schemas";
import { t } from "../../words/console-share";
import { Action } from "../kit/controls";
import { CopyField, Handout } from "../kit/copy-field";
import { time } from "../kit/format";
import { Detail } from "../kit/parts";
import { randomPassword } from "../kit/password";
import { hasRole } from "../operators/rights";
import { roomPath } from "../room/model";
import { isOffAir, type LiveStream, signatureExpiry } from "./model";
import { type StreamProps, watchPageOf } from "./parts";

/** The hosts of a stream are those of the room with this before its name. */
const STREAM_ROOM_PREFIX = "stoa.stream.";
/** As long as the room token lasts that an invite link gives. */
const HOST_LINK_S = 6 * 3_600;

interface WatchLink {
  label: string;
  address: string;
  note: string;
  isForHost: boolean;
}

/** The server signs a stream's URLs only for admins, and only while it knows the stream. */
export function ShareStream({
  api,
  showProblem,
  stream,
  live,
}: StreamProps & { live?: LiveStream }): JSX.Element | null {
  // Each poll brings another signature, so the link is kept as it was when it was asked for.
  const [link, setLink] = useState<WatchLink>();
  const [isRevoked, setRevoked] = useState(false);
  if (!hasRole("admin") || isOffAir(stream)) return null;

  const room = STREAM_ROOM_PREFIX + stream;
  const page = live && watchPageOf(live);
  const show = (made: WatchLink): void => {
    setLink(made);
    setRevoked(false);
  };
  const revoke = async (): Promise<void> => {
    await api.ask("DELETE", `${roomPath(room)}/invite-links/host`);
    setLink((shown) => (shown?.isForHost ? undefined : shown));
    setRevoked(true);
  };
  // The stream of a call is moderated in that call.
  const hasOwnHosts = live?.room === undefined;

  return (
    <Detail title={t("watchPage")}>
      {page === undefined && <p class="about">{t("linksOnceLive")}</p>}
      <div class="pager">
        {page && <Action text={t("viewerLink")} work={() => show(viewerLink(page))} showProblem={showProblem} />}
        {page && hasOwnHosts && (
          <Action
            text={t("streamHostLink")}
            work={async () => show(await hostLink(api, room, page))}
            showProblem={showProblem}
          />
        )}
        {hasOwnHosts && (
          <Action text={t("hostRevoke")} question={t("reallyRevoke")} work={revoke} showProblem={showProblem} />
        )}
        <span class="about" role="status">
          {isRevoked && t("streamHostRevoked", { room })}
        </span>
      </div>
      {link && (
        <Handout key={link.address} note={link.note}>
          <CopyField label={link.label} value={link.address} isPage />
        </Handout>
      )}
    </Detail>
  );
}

function viewerLink(page: string): WatchLink {
  const expiry = signatureExpiry(page);
  const note = expiry === undefined ? t("viewerLinkOpenNote") : t("viewerLinkNote", { time: time(expiry) });
  return { label: t("viewerLink"), address: page, note, isForHost: false };
}

/** The watch page takes a room token and no invite link, so this redeems a hosts' link as a call page would. */
async function hostLink(api: Api, room: string, page: string): Promise<WatchLink> {
  const path = roomPath(room);
  const spec = { role: "host", validFor: HOST_LINK_S };
  const invite = await api.ask<Schemas["InviteLink"]>("POST", `${path}/invite-links`, spec);

  // The node that served this page may be gone, but the one that made the link has just answered.
  const bearer = new Api(invite.token);
  bearer.know([api.url("")]);
  const knock = { device: randomPassword() };
  const { token } = await bearer.ask<{ token: string }>("POST", `${path}/knock`, knock);

  // It contains the viewers' link, which lasts longer and cannot be revoked.
  const asHost = t("streamHostLinkNote", { time: time(Number(invite.expiresAt) * 1_000), room });
  const note = `${viewerLink(page).note} ${asHost}`;
  return { label: t("streamHostLink"), address: `${page}#token=${token}`, note, isForHost: true };
}
