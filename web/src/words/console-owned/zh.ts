// Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  ownedRooms: "账号拥有的房间",
  meetings: "会议",
  title: "标题",
  owner: "所有者",
  participants: "参与者",
  suspended: "已暂停",
  remove: "删除",
  reallyRemove: "连同录像一起删除？",
  mayStartMeetings: "可发起会议",
  mark: "允许发起会议",
  unmark: "禁止发起会议",
  reallyUnmark: "结束其会议并停用其链接？",
  mayOwn: "此账号可以拥有房间，并在其中录制和直播。",
  mayNotOwn: "此账号不能拥有房间。",
  markIgnored: "当 meetings.owners 为“{value}”时，此按钮不起作用。",
  disableWarning: "{user} 将被退出登录。在重新启用该账号之前，其房间、直播和录像的链接均无法使用。",
  eraseWarning: "{user} 将被永久清除，包括其消息、文件、通话记录、房间、直播和录像。其群组将转给其他成员。",
  itsRooms: "房间：{titles}",
  itsStreams: "直播：{titles}",
  itsRecordings: "录像：{number}",
  itsGroups: "群组：{titles}。如需指定继任者，请先在“群组”中点击“成员”和“转让群主”。",
  transferFirst: "如需保留它们及其链接，请先转让：点击该账号旁的“会议”。",
  otherRoomsOfTitle: "这里的链接不适用于账号拥有的同名房间。如需其中某个房间的链接，请选择：",
};
