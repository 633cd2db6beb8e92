// Simplified Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  title: "通话已结束",
  over: "本次通话已经结束。",
  refused: "通话已结束，或您已无权加入。",
  removed: "您已被移出通话。您的登录已失效，或您已无法参与此会话。",
  elsewhere: "通话已在另一个标签页或设备上继续。",
};
