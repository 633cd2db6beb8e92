// Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  hostEnded: "主持人已结束会议。",
  hostEndedAdvice: "会议已对所有人结束，你可以关闭此页面。",
  noHost: "主持人尚未加入。",
  noHostAdvice: "请保持此页面打开，主持人到场后会自动加入。",
};
