// Making and revoking the links by which hosts and guests come into a room.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { ownBase } from "../../core/base";
import { inviteLink } from "../../core/options";
import { tokenRoom } from "../../core/token";
import type { Schemas } from "../../schemas";
import { t } from "../../words/console-share";
import { Action, Field, Form, options } from "../kit/controls";
import { CopyField, Handout } from "../kit/copy-field";
import { LifetimeField } from "../kit/fields";
import { time } from "../kit/format";
import { Detail } from "../kit/parts";
import { type RoomProps, roomPath } from "./model";

const LINK_ROLES = ["host", "guest"] as const;

type LinkRole = (typeof LINK_ROLES)[number];
type InviteLink = Schemas["InviteLink"];

/** The newest link of each role stays in sight, so that both can be sent. */
export function InviteLinks({ api, showProblem, room }: RoomProps): JSX.Element {
  const path = `${roomPath(room)}/invite-links`;
  const [links, setLinks] = useState<Partial<Record<LinkRole, InviteLink>>>({});
  const [revokedRole, setRevokedRole] = useState<LinkRole>();

  const create = async (value: (name: string) => string): Promise<void> => {
    const role = value("role");
    const link = await api.ask<InviteLink>("POST", path, { role, validFor: Number(value("seconds")) });
    setLinks((shown) => ({ ...shown, [role]: link }));
    setRevokedRole(undefined);
  };
  const revoke = async (role: LinkRole): Promise<void> => {
    await api.ask("DELETE", `${path}/${role}`);
    setLinks((shown) => ({ ...shown, [role]: undefined }));
    setRevokedRole(role);
  };

  return (
    <Detail title={t("inviteLinks")}>
      <Form action={t("createLink")} work={create} showProblem={showProblem} needs="admin">
        <Field label={t("linkFor")}>
          <select name="role">
            {options(
              LINK_ROLES.map((role) => [role, t(`${role}s`)]),
              "guest",
            )}
          </select>
        </Field>
        <LifetimeField days={[1, 7, 30]} />
      </Form>
      {LINK_ROLES.map((role) => {
        const link = links[role];
        return link && <LinkHandout key={link.token} linkRole={role} link={link} />;
      })}
      <div class="pager">
        {LINK_ROLES.map((role) => (
          <Action
            key={role}
            text={t(`${role}Revoke`)}
            question={t("reallyRevoke")}
            work={() => revoke(role)}
            showProblem={showProblem}
          />
        ))}
        <span class="about" role="status">
          {revokedRole && [t(`${revokedRole}Revoked`), t("participantsStay")].join(" ")}
        </span>
      </div>
    </Detail>
  );
}

function LinkHandout({ linkRole, link }: { linkRole: LinkRole; link: InviteLink }): JSX.Element {
  // The answer's own URL lacks a path prefix that only a proxy knows.
  const address = `${inviteLink(ownBase(), tokenRoom(link.token) ?? "")}#token=${link.token}`;

  return (
    <Handout note={t(`${linkRole}LinkNote`, { time: time(Number(link.expiresAt) * 1_000) })}>
      <CopyField label={t(`${linkRole}Link`)} value={address} isPage />
    </Handout>
  );
}
