// Files on their way into the library, by tus.

import { ApiError } from "@stoa/im/account";
import { platformTransport, type Transport } from "@stoa/im/files/transport";
import { Uploads } from "@stoa/im/files/uploads";
import { platform } from "@stoa/im/host";
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Api, problemOf, Refusal } from "../../core/api";
import { acceptFiles } from "../../core/drop";
import { ProblemBox } from "../../core/preact";
import type { Problem } from "../../core/problem";
import { postponeReloadWhile } from "../../core/reload/guards";
import { bytes } from "../../core/size";
import { t } from "../../words/console-tabs";
import { LibraryApi } from "../applications/choice";
import { Action, Field } from "../kit/controls";
import { FormDialog } from "../kit/form-dialog";
import { Short } from "../kit/parts";
import type { ShowProblem } from "../kit/tab";

const PATH = "/v1/assets/uploads";

interface Upload {
  number: number;
  file: File;
  /** Fields of the new asset, such as `replaces`. */
  metadata: Record<string, string>;
  stop: AbortController;
  sent: number;
  state: string;
  /** Why it failed. It stays in the list, since the operator may be at another tab. */
  problem?: Problem;
}

/** The uploads of one login. They run one after the other, and go on while other tabs are shown. */
class Queue {
  uploads: Upload[] = [];
  changed: () => void = () => {};
  private last = Promise.resolve();
  private count = 0;

  constructor(private readonly api: Api) {
    const isUploading = (): boolean => this.uploads.some(({ problem }) => problem === undefined);
    postponeReloadWhile(isUploading);
    addEventListener("beforeunload", (event) => isUploading() && event.preventDefault());
  }

  add(files: File[], metadata: Record<string, string> = {}): void {
    for (const file of files) {
      const upload: Upload = {
        number: ++this.count,
        file,
        metadata,
        stop: new AbortController(),
        sent: 0,
        state: t("uploadWaiting"),
      };
      this.uploads.push(upload);
      this.last = this.last.then(() => this.send(upload));
    }
    this.changed();
  }

  remove(upload: Upload): void {
    upload.stop.abort();
    this.uploads = this.uploads.filter((other) => other !== upload);
    this.changed();
  }

  cancelReplacement(asset: string): void {
    for (const upload of this.uploads.filter(({ metadata }) => metadata.replaces === asset)) this.remove(upload);
  }

  private async send(upload: Upload): Promise<void> {
    const { file, metadata, stop } = upload;
    const update = (news: Partial<Upload>) => {
      Object.assign(upload, news);
      this.changed();
    };
    const progress = (sent: number) =>
      update({ sent, state: t("someOf", { some: bytes(sent), all: bytes(file.size) }) });
    const interrupted = () => update({ state: t("uploadInterrupted") });

    const tokens = async () => ({ token: this.api.token, device: "" });
    const client = new Uploads(platform(), this.api.url(""), PATH, tokens, transportOf(this.api, metadata));
    let id: string | undefined;
    const created = (given: string) => {
      id = given;
    };
    try {
      await client.transfer(
        file,
        { name: file.name, created, progress, interrupted, signal: stop.signal },
        async () => {},
      );
      this.remove(upload);
    } catch (error) {
      // What stays expires.
      if (id !== undefined) await client.cancel(id).catch(() => {});
      update({
        problem: problemOf(
          error instanceof ApiError
            ? new Refusal(error.status, error.code?.toString(), error.message, error.remedy)
            : error,
        ),
      });
    }
  }
}

/**
 * Adds the metadata, which the client lacks. The client also makes an upload's URL of the id at the end of `Location`,
 * so a library's parameter is put back on it.
 */
function transportOf(api: Api, metadata: Record<string, string>): Transport {
  const pairs = Object.entries(metadata).map(([name, value]) => `,${name} ${btoa(value)}`);

  return async (request) => {
    const headers = { ...request.headers };
    if (headers["upload-metadata"] !== undefined) headers["upload-metadata"] += pairs.join("");

    const url = api instanceof LibraryApi ? api.inLibrary(request.url) : request.url;
    const response = await platformTransport({ ...request, url, headers });
    const header = (name: string) => response.header(name)?.replace(/\?.*/, "") ?? null;
    return { ...response, header };
  };
}

const queues = new WeakMap<Api, Queue>();

export function queueOf(api: Api): Queue {
  const queue = queues.get(api) ?? new Queue(api);
  queues.set(api, queue);
  return queue;
}

interface ListProps {
  api: Api;
  showProblem: ShowProblem;
  /** Only the new videos of this asset are listed. */
  replaces?: string;
}

/** The uploads that are under way or have failed. A page has one such list. */
export function UploadList({ api, showProblem, replaces }: ListProps): JSX.Element {
  const queue = queueOf(api);
  const [, setTurn] = useState(0);
  useLayoutEffect(() => {
    queue.changed = () => setTurn((turn) => turn + 1);
  }, [queue]);

  const item = (upload: Upload) => (
    <li key={upload.number}>
      <Short text={upload.file.name} />
      {upload.problem === undefined && (
        <progress max={upload.file.size} value={upload.sent} aria-label={upload.file.name} />
      )}
      {upload.problem === undefined ? (
        <span class="about">{upload.state}</span>
      ) : (
        <ProblemBox problem={upload.problem} />
      )}
      <Action
        text={t(upload.problem === undefined ? "cancel" : "close")}
        about={upload.file.name}
        work={() => queue.remove(upload)}
        showProblem={showProblem}
      />
    </li>
  );

  return (
    <ul class="uploads" aria-label={t("uploads")}>
      {queue.uploads.filter(({ metadata }) => replaces === undefined || metadata.replaces === replaces).map(item)}
    </ul>
  );
}

/** The place where files are dropped or chosen, and URLs given. `fetched` is called after a URL was accepted. */
export function Intake({
  api,
  showProblem,
  fetched,
}: {
  api: Api;
  showProblem: ShowProblem;
  fetched: () => Promise<void>;
}): JSX.Element {
  const queue = queueOf(api);
  const area = useRef<HTMLDivElement>(null);
  const chooser = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (area.current !== null) acceptFiles(area.current, (files) => queue.add(files));
  }, [queue]);

  const take = (input: HTMLInputElement) => {
    queue.add([...(input.files ?? [])]);
    input.value = "";
  };
  const fetchUrl = async (value: (name: string) => string) => {
    await api.ask("POST", "/v1/assets", { source: { url: value("url") } });
    await fetched();
  };

  return (
    <div class="detail drop" ref={area}>
      <div class="detail-head">
        <h2>{t("dropFiles")}</h2>
        <div class="actions">
          <FormDialog action={t("fetch")} title={t("addFromUrl")} work={fetchUrl}>
            <Field label={t("address")}>
              <input name="url" type="url" required placeholder="https://…" dir="auto" />
            </Field>
          </FormDialog>
          <button type="button" class="primary small" onClick={() => chooser.current?.click()}>
            {t("chooseFiles")}
          </button>
        </div>
      </div>
      <input
        ref={chooser}
        type="file"
        multiple
        hidden
        aria-label={t("filesToUpload")}
        onChange={(event) => take(event.currentTarget)}
      />
      <UploadList api={api} showProblem={showProblem} />
    </div>
  );
}
