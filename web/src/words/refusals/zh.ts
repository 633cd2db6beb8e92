// Simplified Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  accessEnded: "此链接或登录已失效。",
  notAllowed: "您无权执行此操作。",
  badInput: "输入的内容过长或无效。",
  badLength: "输入的内容为空或过长。",
  tooLarge: "内容过大。",
  tooOften: "请求过多，请稍候。",
  gone: "该内容不存在或已被删除。",
  limitReached: "此服务已达到用量上限。",
  tooMany: "数量已达上限。",
  notMember: "该账号不是群成员。",
  alreadyMember: "该账号已是群成员。",
  notYet: "服务器升级完成后才能使用此功能。",
  other: "服务器返回错误 {code}。",
};
