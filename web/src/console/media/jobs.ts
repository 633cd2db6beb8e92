// What an operator can have done to an asset, and the tasks that do it. Pure.

import { isSameLanguage } from "./language_tags";
import type { AssetFile, MediaInfo, TrackList } from "./model";

/** The jobs, in the groups in which they are offered. Most are named after their kind of step. */
export const JOBS = {
  languageJobs: ["subtitles", "translate", "dub", "summary"],
  videoJobs: ["adaptive", "watermark", "hideFaces", "hidePlates", "transcode", "copy", "orchestration"],
  imageJobs: ["sprites", "snapshots", "preview"],
  analysisJobs: ["inspect", "review", "split", "highlights"],
} as const;

export type Job = (typeof JOBS)[keyof typeof JOBS][number];

const WITHOUT_PICTURE: Job[] = [
  "subtitles",
  "translate",
  "dub",
  "summary",
  "adaptive",
  "transcode",
  "copy",
  "orchestration",
  "inspect",
];

/** What the asset has. */
export interface Material {
  info: MediaInfo | undefined;
  files: AssetFile[];
  tracks: TrackList;
}

interface NewStep {
  kind: string;
  template?: number;
  parameters?: object;
  inputStep?: number;
}

/** Whether the asset has what a job needs. */
export function fits(job: Job, material: Material): boolean {
  const hasAudio = (material.info?.audio.length ?? 0) > 0;
  if (job === "subtitles") return hasAudio;
  if (job === "translate" || job === "dub" || job === "summary")
    return hasAudio || subtitleLanguages(material).length > 0;
  return (material.info?.video.length ?? 0) > 0 || WITHOUT_PICTURE.includes(job);
}

/** The task for a job, but for its input. `value` gives the fields of its form, which are empty if it lacks them. */
export function requestOf(job: Job, value: (name: string) => string, material: Material): object {
  const language = value("language");
  const written = subtitleLanguages(material);
  const transcription = written.length === 0 ? [{ kind: "subtitles" }] : [];
  const translation = { kind: "translate", parameters: { targetLanguage: language } };

  switch (job) {
    case "orchestration":
      return { orchestration: Number(value("orchestration")) };
    case "translate":
      return { steps: chained([...transcription, translation]) };
    case "dub": {
      const dub = { kind: "dub", parameters: { language, original: value("original") } };
      const isWritten = written.some((other) => isSameLanguage(other, language));
      return { steps: isWritten ? [dub] : chained([...transcription, translation, dub]) };
    }
    case "watermark": {
      const text = { text: value("text"), corner: value("corner"), x: "3%", y: "3%" };
      const watermark = value("template") === "" ? text : { template: Number(value("template")) };
      // Only renditions have watermarks as a setting, which cuts and replacements keep, and the next one replaces.
      const adaptive = { kind: "adaptive", parameters: { picture: { watermarks: [watermark] } } };
      return { steps: has(material, "sprite") ? [adaptive, { kind: "sprites" }] : [adaptive] };
    }
    case "copy":
      return { steps: [{ kind: "edit", parameters: { clips: [{}], atKeyFrames: true } }] };
    case "hideFaces":
      return { steps: erasing({ faces: true }, material) };
    case "hidePlates":
      return { steps: erasing({ plates: true }, material) };
    default:
      return { steps: [plainStep(job, value)] };
  }
}

function plainStep(kind: Job, value: (name: string) => string): NewStep {
  const vocabulary = itemsOf(value("vocabulary"));
  const at = itemsOf(value("at"));
  const language = value("language");

  // An empty field must not override the template.
  const parameters = {
    ...(language !== "" && { [kind === "summary" ? "targetLanguage" : "language"]: language }),
    ...(vocabulary.length > 0 && { vocabulary }),
    ...(at.length > 0 && { at }),
  };
  return { kind, parameters, ...(value("template") !== "" && { template: Number(value("template")) }) };
}

function itemsOf(list: string): string[] {
  const items = list.split(/[,،，、]/).map((item) => item.trim());
  return items.filter((item) => item !== "");
}

/** A transcode that viewers get in place of the original, with the renditions and thumbnails that they would lose. */
function erasing(part: object, material: Material): NewStep[] {
  const transcode = { kind: "transcode", parameters: { play: true, picture: { erase: [part] } } };
  const lost = [...(has(material, "rendition") ? ["adaptive"] : []), ...(has(material, "sprite") ? ["sprites"] : [])];
  return [transcode, ...lost.map((kind) => ({ kind, inputStep: 0 }))];
}

function has({ files }: Material, role: string): boolean {
  return files.some((file) => file.role === role && file.timeline !== "own");
}

/** Each step reads the result of the one before it. */
function chained(steps: NewStep[]): NewStep[] {
  return steps.map((step, index) => (index === 0 ? step : { ...step, inputStep: index - 1 }));
}

function subtitleLanguages({ tracks }: Material): string[] {
  return (tracks.subtitles ?? []).filter(({ offered }) => offered).map(({ language }) => language);
}
