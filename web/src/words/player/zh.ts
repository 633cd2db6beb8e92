// Simplified Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  player: "视频播放器",
  playerOf: "视频播放器：{name}",
  play: "播放",
  pause: "暂停",
  mute: "静音",
  unmute: "取消静音",
  volume: "音量",
  position: "播放位置",
  elapsed: "{time}，共 {duration}",
  live: "● 直播",
  settings: "设置",
  inset: "画中画",
  full: "全屏",
  quality: "清晰度",
  auto: "自动",
  speed: "倍速",
  normal: "正常",
  audio: "音轨",
  track: "音轨",
  subtitles: "字幕",
  off: "关闭",
  on: "开启",
  original: "原文",
  originalAudio: "原声",
  automatic: "{name}（自动生成）",
  chapter: "章节",
  forbidden: "此视频在这里无法播放，或链接已过期。",
  notFound: "该视频已不存在。",
  notReady: "该视频尚未就绪。",
  offline: "当前未在直播。",
  network: "无法加载视频，正在重试…",
  unsupported: "此浏览器无法播放该视频。",
};
