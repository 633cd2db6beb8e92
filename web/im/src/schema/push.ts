// @generated from push.proto by `npm run generate`. Do not edit.

import type { Long } from "../wire.js";

/** The service that reaches a device. */
export type PushKind = "PUSH_KIND_UNSPECIFIED" | "PUSH_KIND_WEB_PUSH" | "PUSH_KIND_APNS" | "PUSH_KIND_FCM" | "PUSH_KIND_UNIFIED_PUSH" | "PUSH_KIND_WEBHOOK";
/** The keys of a Web Push subscription, in base64url. */
export interface PushKeys {
  p256dh?: string;
  auth?: string;
}
/** Where a device is reached. The JSON of a browser's PushSubscription is one. */
export interface PushTargetSpec {
  /** May be left out for Web Push. */
  kind?: PushKind;
  /** Web Push and UnifiedPush. */
  endpoint?: string;
  keys?: PushKeys;
  /** APNs, FCM and the webhook: the device token. */
  token?: string;
  /** APNs: the PushKit token, for calls. */
  voipToken?: string;
  /** APNs: the bundle id, if the cluster serves several apps. */
  topic?: string;
  /** APNs: the token is of a development build. */
  sandbox?: boolean;
  /**
   * The webhook: who issued the token. "huawei", "xiaomi", "oppo", "vivo", "honor", "meizu", or
   * empty.
   */
  vendor?: string;
  /** Web Push: the absolute URL of the page that a click opens. */
  page?: string;
}
/** A registered target. Its address is never shown in full. */
export interface PushTarget {
  device?: string;
  kind?: PushKind;
  /** An endpoint's host, and at most the last 6 characters. */
  address?: string;
  vendor?: string;
  registeredAt?: Long;
  /** Whether it has a PushKit token. */
  voip?: boolean;
  sandbox?: boolean;
  /** Since when pushes to it wait for a retry; 0 if none does. */
  failingSince?: Long;
}
/** The targets of a user, by device. */
export interface PushTargets {
  targets?: PushTarget[];
}
