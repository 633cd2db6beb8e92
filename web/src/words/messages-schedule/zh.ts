// Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  scheduledMessages: "定时消息",
  noneScheduled: "此聊天没有定时消息。",
  schedule: "定时发送",
  sendAt: "日期和时间",
  inAnHour: "一小时后",
  tomorrowMorning: "明天上午",
  sendNow: "立即发送",
  change: "修改",
  cancelSending: "取消发送",
  reallyCancel: "确定删除？",
  notSent: "未发送：{reason}",
  timePassed: "该时间已过，请选择更晚的时间。",
  timeTooFar: "最多只能提前一年定时。",
  clockWrong: "此设备的时钟不准。现在是 {time}。",
  textMissing: "消息没有文字。",
  tooMany: "定时消息过多，请先发送或取消一条。",
  alreadySent: "这条消息已发送。",
};
