// Giving an asset a cover and subtitles.

import type { ComponentChildren, JSX, TargetedEvent } from "preact";
import { useRef, useState } from "preact/hooks";
import { t as share } from "../../words/console-share";
import { t } from "../../words/console-tabs";
import { Field, Form } from "../kit/controls";
import type { AssetProps } from "./asset_forms";

interface UploadProps extends AssetProps {
  /** The button's text. */
  action: string;
  /** The kinds of file that the browser offers. */
  accept: string;
  /** Stands beside the button until a file is chosen. */
  hint?: string;
  /** Where below the asset the file goes, from the form's other fields. */
  target: (fields: FormData) => string;
  children?: ComponentChildren;
}

export function FileForms(props: AssetProps): JSX.Element {
  return (
    <>
      <UploadForm {...props} action={t("setCover")} accept="image/*" target={() => "cover"} />
      <UploadForm
        {...props}
        action={t("addSubtitles")}
        accept=".vtt,.srt,.ass,.ssa,.ttml,.dfxp,.xml"
        hint={t("subtitleFormats")}
        target={(fields) => `subtitles/${encodeURIComponent(String(fields.get("language")).trim())}`}
      >
        <Field label={t("language")}>
          <input name="language" defaultValue="en" required autocapitalize="none" />
        </Field>
      </UploadForm>
    </>
  );
}

/** Its button asks for a file, and sends it at once. */
function UploadForm(props: UploadProps): JSX.Element {
  const { api, showProblem, asset, changed, action, accept, hint, target, children } = props;
  const chooser = useRef<HTMLInputElement>(null);
  const [progress, setProgress] = useState<string>();

  const upload = async ({ currentTarget: field }: TargetedEvent<HTMLInputElement>): Promise<void> => {
    const file = field.files?.[0];
    if (file === undefined) return;
    const path = `/v1/assets/${asset.id}/${target(new FormData(field.form ?? undefined))}`;
    // Otherwise the same file could not be chosen again.
    field.value = "";

    setProgress(share("uploading", { name: file.name }));
    try {
      await api.raw("PUT", path, {}, file);
      await changed();
      setProgress(share("uploaded", { name: file.name }));
    } catch (error) {
      // The problem stands at the top of the page, which may be out of sight.
      setProgress(share("notUploaded", { name: file.name }));
      showProblem(error);
    }
  };

  return (
    <Form
      action={action}
      work={() => chooser.current?.click()}
      showProblem={showProblem}
      needs="admin"
      after={
        <span class="about" role="status">
          {progress ?? hint}
        </span>
      }
    >
      {children}
      <input ref={chooser} name="file" type="file" accept={accept} hidden onChange={(event) => void upload(event)} />
    </Form>
  );
}
