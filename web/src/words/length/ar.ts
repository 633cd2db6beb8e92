// Arabic, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  bytes: "النص طويل جدًا. الحد الأقصى {count} بايت، وبعض الحروف تشغل أكثر من بايت.",
  characters: "النص طويل جدًا. الحد الأقصى لعدد الأحرف {count}.",
};
