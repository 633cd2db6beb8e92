// Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  rules: "访客规则",
  rulesNote: "规则立即生效，也适用于分组讨论室，并保留到此房间的下一次会议。",
  onlyHostsShare: "仅主持人可共享屏幕",
  onlyHostsWrite: "仅主持人可在聊天中发言",
  onlyHostsDraw: "仅主持人及其指定的人可绘图",
  mutedOnEntry: "立即及在加入时将访客静音，访客可自行取消",
  waitForHost: "访客需等待主持人到场",
  joinedMuted: "访客加入时会被静音，你可以自行取消静音。",
  sharingClosed: "现在只有主持人可以共享屏幕。",
  makeCoHost: "设为联席主持人",
  unmakeCoHost: "取消联席主持人",
  youAreCoHost: "你现在是联席主持人，工具在“更多”中。",
  youAreNoCoHost: "你不再是联席主持人。",
  stopCamera: "关闭摄像头",
  stopScreen: "停止屏幕共享",
  cameraStoppedBy: "{name} 关闭了你的摄像头。",
  screenStoppedBy: "{name} 停止了你的屏幕共享。",
  cameraStopped: "主持人关闭了你的摄像头。",
  screenStopped: "主持人停止了你的屏幕共享。",
  endForAll: "为所有人结束",
  endQuestion: "要为所有人结束会议吗？",
  endText:
    "所有人都将断开连接。分组讨论室将关闭，直播将结束，录制将停止并保留。聊天也会结束，请先保存聊天和白板中仍需要的内容。",
  youEnded: "你已结束会议。",
  youEndedAdvice: "会议已对所有人结束。",
  recordingAtOwner: "房间所有者可在首页的“录像”中找到录像。",
  recordingAtOperator: "录像已保留，服务器的运营者可以提供给你。",
  endTextOwned:
    "所有人都将断开连接。分组讨论室将关闭，直播将结束，录制将停止。聊天也会结束，请先保存仍需要的内容。白板会保留，房间所有者可在首页找到录像。",
  downloadFirst: "如需下载录像，请先停止录制并等待其就绪。通话结束后，只有服务器的运营者才能提供录像。",
  rename: "重命名",
  renameTitle: "重命名 {name}",
  newName: "新名称",
  renameNote: "会议结束前，所有人都会看到这个名称。",
};
