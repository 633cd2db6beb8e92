// Chinese, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  unknownLink: "此链接没有对应的会议。",
  unknownLinkAdvice: "请检查拼写。如果拼写无误，说明链接已被更换，请向主持人索取新链接。",
  offerSignIn: "已有账号？请登录。",
  youHost: "这是你的房间，你将以主持人身份加入。",
  verifiedName: "你已登录，将以账号的名称加入。",
  loginEnded: "你已退出登录。",
  loginEndedAdvice: "会议仍在进行。请在首页登录以继续主持。",
  calendarFile: "添加到日历",
  nextMeeting: "下次会议：{time}",
  signInHeading: "登录",
  lastingLink: "此房间的每次会议都使用这个链接。房间所有者可以在首页更换它。",
  otherLinks: "主持人链接或限时链接",
  unreachable: "无法连接服务器。请检查网络后重试。",
  signedOut: "你的访问已结束，请重新加载页面。",
  tooOften: "尝试次数过多，请稍等一分钟后重试。",
  gone: "该内容已不存在，请重新加载页面。",
  stillRuns: "请先停止录制和直播。",
  mayNotOwn: "你的账号无权发起会议，本服务的运营者可以为你开通。你仍可加入他人的会议。",
  tooMany: "已达到上限。请删除不再需要的房间，或联系运营者。",
  failed: "操作未成功。",
  signedOutInLobby: "请重新加载页面，然后登录或以访客身份加入。",
};
