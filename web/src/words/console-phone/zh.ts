// Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  off: "电话功能未开启。设置 sip.secret 即可开启。",
  current: "进行中的通话",
  noCurrent: "没有进行中的通话。",
  refused: "被拒绝的来电",
  noRefused: "没有来电被拒绝。",
  unreached: "缺少这些节点的拒绝记录：{nodes}",
  ended: "最近的通话",
  noEnded: "还没有已结束的通话。",
  time: "时间",
  direction: "方向",
  inbound: "呼入",
  outbound: "呼出",
  from: "主叫",
  to: "被叫",
  room: "房间",
  node: "节点",
  answered: "接听时间",
  source: "来源地址",
  count: "次数",
  status: "SIP 状态",
  codec: "编解码器",
  lost: "丢包数",
  cause: "原因",
};
