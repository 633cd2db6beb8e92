// What others need for a stream, live or not: the key for its encoder, and the links for its viewers and its host.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../core/api";
import { ownBase } from "../../core/base";
import type { Schemas } from "../../schemas";
import { t } from "../../words/console-share";
import { watchLink } from "../../watch/place";
import { Action, Field, Form, options } from "../kit/controls";
import { CopyField, Handout } from "../kit/copy-field";
import { LifetimeField } from "../kit/fields";
import { time } from "../kit/format";
import { Detail } from "../kit/parts";
import { hasRole } from "../operators/rights";
import { roomPath } from "../room/model";
import { isOffAir, type LiveStream, roomOfStream, signatureExpiry, streamPath } from "./model";
import type { StreamProps } from "./parts";

/** Texts to copy, and a note on what they open. */
interface Made {
  fields: { label: string; value: string; isPage?: boolean }[];
  note: string;
}

type Make = (api: Api, stream: string, validFor: number) => Promise<Made>;

const MAKERS = { encoderKey, viewerLink, streamHostLink } satisfies Record<string, Make>;

type Kind = keyof typeof MAKERS;

/** The server signs only for admins. The newest of each kind stays in sight, so that all can be sent. */
export function ShareStream({
  api,
  showProblem,
  stream,
  live,
}: StreamProps & { live?: LiveStream }): JSX.Element | null {
  const [made, setMade] = useState<Partial<Record<Kind, Made>>>({});
  const [isRevoked, setRevoked] = useState(false);
  if (!hasRole("moderator") || isOffAir(stream)) return null;

  // The stream of a call has no encoder, and is moderated in that call.
  const isOfCall = live?.room !== undefined;
  const kinds: Kind[] = isOfCall ? ["viewerLink"] : ["encoderKey", "viewerLink", "streamHostLink"];
  if (isOfCall && !hasRole("admin")) return null;

  const create = async (value: (name: string) => string): Promise<void> => {
    const kind = value("kind") as Kind;
    const newest = await MAKERS[kind](api, stream, Number(value("seconds")));
    setMade((shown) => ({ ...shown, [kind]: newest }));
    setRevoked(false);
  };
  const revoke = async (): Promise<void> => {
    await api.ask("DELETE", `${roomPath(roomOfStream(stream))}/invite-links/host`);
    setMade((shown) => ({ ...shown, streamHostLink: undefined }));
    setRevoked(true);
  };

  return (
    <Detail title={t("keyAndLinks")}>
      <Form action={t("create")} work={create} showProblem={showProblem} needs="admin">
        <Field label={t("whatToCreate")}>
          <select name="kind">{options(kinds.map((kind) => [kind, t(kind)]))}</select>
        </Field>
        <LifetimeField days={[1, 7, 30, 365]} />
      </Form>
      {kinds.map((kind) => {
        const { fields, note = "" } = made[kind] ?? {};
        return (
          fields && (
            <Handout key={fields.at(-1)?.value} note={note}>
              {fields.map((field) => (
                <CopyField key={field.label} {...field} />
              ))}
            </Handout>
          )
        );
      })}
      {!isOfCall && (
        <div class="pager">
          <Action text={t("hostRevoke")} question={t("reallyRevoke")} work={revoke} showProblem={showProblem} />
          <span class="about" role="status">
            {isRevoked && t("streamHostRevoked")}
          </span>
        </div>
      )}
    </Detail>
  );
}

function sign(api: Api, stream: string, validFor: number): Promise<Schemas["StreamLinks"]> {
  return api.ask("POST", `${streamPath(stream)}/links`, { validFor });
}

async function encoderKey(api: Api, stream: string, validFor: number): Promise<Made> {
  const { server = "", streamKey = "", expiresAt } = await sign(api, stream, validFor);
  const opens =
    streamKey === stream ? t("encoderKeyOpenNote") : t("encoderKeyNote", { time: time(Number(expiresAt) * 1_000) });
  const fields = [
    { label: t("server"), value: server },
    { label: t("streamKey"), value: streamKey },
  ];
  return { fields, note: `${t("obsSettings")} ${opens}` };
}

async function viewerLink(api: Api, stream: string, validFor: number): Promise<Made> {
  const { watchUrl = "" } = await sign(api, stream, validFor);
  // The answer's own URL lacks a path prefix that only a proxy knows.
  const value = watchLink(ownBase(), stream, watchUrl);
  return { fields: [{ label: t("viewerLink"), value, isPage: true }], note: viewingNote(value) };
}

async function streamHostLink(api: Api, stream: string, validFor: number): Promise<Made> {
  const path = `${streamPath(stream)}/host-links`;
  const { url = "", token, expiresAt } = await api.ask<Schemas["StreamHostLink"]>("POST", path, { validFor });
  const value = `${watchLink(ownBase(), stream, url)}#token=${token}`;

  // It contains the viewers' link, which cannot be revoked.
  const note = `${viewingNote(value)} ${t("streamHostLinkNote", { time: time(Number(expiresAt) * 1_000) })}`;
  return { fields: [{ label: t("streamHostLink"), value, isPage: true }], note };
}

function viewingNote(page: string): string {
  const expiry = signatureExpiry(page);
  return expiry === undefined ? t("viewerLinkOpenNote") : t("viewerLinkNote", { time: time(expiry) });
}
