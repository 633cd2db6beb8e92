// Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  heading: "转让给其他账号",
  transfer: "转让",
  newOwner: "新所有者的用户名",
  newOwnerHint: "输入姓名并从列表中选择",
  room: "房间将连同白板和录像一起转让，其链接保持有效。通话将结束，主持人链接和有期限的链接将失效。",
  stream: "直播将连同录像一起转让，其链接保持有效。推流码将更换，正在进行的直播将结束。",
  youLose: "只有新所有者或管理员才能将其转回。",
  noAccount: "没有使用此用户名的账号。",
  mayNotOwn: "新所有者必须有权发起会议。这由本服务的管理员决定。",
  blocked: "该账号已屏蔽您。",
  isFull: "该账号的房间、直播或幻灯片过多，需先删除一些。",
};
