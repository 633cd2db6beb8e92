// Simplified Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  bytes: "内容过长。最多 {count} 字节，一个汉字占 3 字节。",
  characters: "内容过长。最多 {count} 个字符。",
};
