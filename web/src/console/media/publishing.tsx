// Publishing an asset, and replacing its video.

import type { ComponentChildren, JSX } from "preact";
import { t } from "../../words/console-library";
import { t as tabs } from "../../words/console-tabs";
import { linkTo } from "../kit/address";
import { Action, Field } from "../kit/controls";
import { FormDialog } from "../kit/form-dialog";
import type { AssetProps } from "./asset_forms";
import type { AssetPage } from "./asset_page";
import type { Asset } from "./model";
import { Notice } from "./parts";
import { hasMoved, waitOf } from "./publication";
import { queueOf, UploadList } from "./uploads";

/** What viewers wait for, and how far a new video is. */
export function PublicationNotices(props: AssetProps & AssetPage): JSX.Element {
  const { api, showProblem, asset, replacement, changed } = props;
  const { id, replaces } = asset;
  const lost = (asset.publication?.lost ?? []).map(({ role, language }) => `${role} ${language}`.trim());

  return (
    <>
      {replaces !== undefined && (
        <Notice title={t(hasMoved(asset) ? "hasReplaced" : "isReplacement")}>
          <a href={linkTo("library", replaces)}>{t("openReplaced")}</a>
        </Notice>
      )}
      {lost.length > 0 && <Notice title={t("lostWithVideo")} detail={lost.join(", ")} isWarning />}
      <WaitNotice {...props} title={t("notPublished")} />
      {replacement && (
        <WaitNotice {...props} asset={replacement} title={t("beingReplaced")}>
          <a href={linkTo("library", replacement.id)}>{t("openReplacement")}</a>
          <Action
            text={t("cancelReplacement")}
            question={tabs("reallyCancel")}
            work={async () => {
              queueOf(api).cancelReplacement(id);
              await api.ask("DELETE", `/v1/assets/${replacement.id}`);
              await changed();
            }}
            showProblem={showProblem}
            needs="admin"
          />
        </WaitNotice>
      )}
      <UploadList api={api} showProblem={showProblem} replaces={id} />
    </>
  );
}

function WaitNotice(props: AssetProps & { title: string; children?: ComponentChildren }): JSX.Element | null {
  const { api, showProblem, asset, changed, title, children } = props;
  const wait = waitOf(asset);
  if (wait === undefined) return null;

  const fault = asset.fault ?? asset.publication?.fault;
  const [task] = asset.publication?.tasks ?? [];
  const text = asset.state === "failed" ? t("videoFailed") : t(wait);
  return (
    <Notice title={title} text={text} detail={fault?.message} isWarning={fault !== undefined}>
      {task !== undefined && <a href={linkTo("tasks", task)}>{t("openTask")}</a>}
      {children}
      {asset.state === "ready" && (
        <Action
          text={t("publishNow")}
          question={questionOf(asset)}
          work={() => api.ask("PUT", `/v1/assets/${asset.id}/publication`).then(changed)}
          showProblem={showProblem}
          needs="admin"
        />
      )}
    </Notice>
  );
}

function questionOf(asset: Asset): string | undefined {
  const isUnfinished = waitOf(asset) === "stopped" || (asset.publication?.tasks.length ?? 0) > 0;
  if (isUnfinished) return t("reallyPublish");
  return asset.replaces === undefined ? undefined : t("reallyReplace");
}

/** Only a file of the asset's kind replaces it unasked. Not every system knows the types of these extensions. */
function filesLike({ info }: Asset): string {
  if (info?.video.length === 0) return "audio/*";
  if (info?.duration === 0) return "image/*,.heic";
  return info?.video[0]?.codec.match(/^(gif|apng)$/) ? "image/*" : "video/*,.mkv,.flv,.ts,.mts,.mxf";
}

export function ReplaceVideo({ api, asset }: AssetProps): JSX.Element | null {
  if (asset.state !== "ready" || asset.replaces !== undefined || asset.replacement !== undefined) return null;

  const upload = (value: (name: string) => string, form: HTMLFormElement) => {
    const file = new FormData(form).get("file") as File;
    queueOf(api).add([file], { replaces: asset.id, ...(value("manual") !== "" && { publish: "manual" }) });
  };
  return (
    <FormDialog action={t("upload")} title={t("replaceVideo")} work={upload} needs="admin">
      <p>{t("replaceNote")}</p>
      <Field label={t("file")}>
        <input name="file" type="file" accept={filesLike(asset)} required />
      </Field>
      <label class="check">
        <input name="manual" type="checkbox" />
        {t("publishByHand")}
      </label>
    </FormDialog>
  );
}
