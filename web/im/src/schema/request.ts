// @generated from request.proto by `npm run generate`. Do not edit.

import type { ContactRules, Content, CustomField, GoneHow, GroupKind, GroupRules, Options, Priority, Role, Status } from "./model.js";
import type { Long } from "../wire.js";

/** Sends a message. Repeat it with the same cmid until it is answered: it is stored once. */
export interface Send {
  conversation?: string;
  /** The private conversation with this user; it begins with its first message. */
  user?: string;
  /** The client's own id of the message: 16 bytes, best a UUID of version 7. */
  cmid?: string;
  content?: Content;
  options?: Options;
  /**
   * The last message that the sender had seen when writing this one, in its thread if it is a
   * reply; 0: none. Sending reads no further. Absent: a user has seen all, a back end nothing.
   */
  seen?: Long;
}
/**
 * Has the server send a message at a later time. Repeating it with the same cmid replaces the
 * message and its time, or fails with `AlreadySent`.
 */
export interface Schedule {
  send?: Send;
  /** At most a year ahead. A time that has passed means now. */
  at?: Long;
}
export type ScheduledList = Record<string, never>;
/** Removes a scheduled message, or fails with `AlreadySent`. */
export interface ScheduledCancel {
  cmid?: string;
}
/** Fetches messages. */
export interface Pull {
  conversation?: string;
  /** Begins here, inclusive. With `down` 0 means the last. */
  from?: Long;
  /** Descending. */
  down?: boolean;
  limit?: number;
  /** Only the replies in the thread of this message. */
  thread?: Long;
}
/** Fetches what changed for the user. */
export interface Sync {
  /** From the last answer; 0 at first. */
  userSeq?: Long;
  /** From the last answer; empty at first. */
  heads?: string;
  limit?: number;
  /** Skips the past: the response is a `reset` with the present position and nothing else. */
  fromNow?: boolean;
  /** Also reports what peers did that moves no head: their cursors and their profiles. */
  peers?: boolean;
}
/** Everything up to `seq` was read. */
export interface Read {
  conversation?: string;
  seq?: Long;
  /** Moves the cursor of this message's thread instead of the conversation's. */
  thread?: Long;
}
/** Everything up to `seq` reached the device. */
export interface Delivered {
  conversation?: string;
  seq?: Long;
}
/** `Delivered` for up to 100 conversations. Those that the user is not in are skipped. */
export interface DeliveredMany {
  conversations?: Delivered[];
}
/** Lists threads, the one with the newest reply first. */
export interface ThreadList {
  /** All threads of this conversation. Empty: those that the user follows, in all conversations. */
  conversation?: string;
  after?: string;
  limit?: number;
}
export interface ThreadGet {
  conversation?: string;
  root?: Long;
}
/**
 * A user follows a thread by this request, or by writing its root, replying or being mentioned by
 * name in a reply. In a private conversation, both follow every thread.
 */
export interface ThreadFollow {
  conversation?: string;
  root?: Long;
  unfollow?: boolean;
}
/** The user is typing, or has stopped. Repeat every 4 s while typing. */
export interface Typing {
  conversation?: string;
  typing?: boolean;
}
/** Sets the user's presence on all devices, until the last one disconnects. */
export interface PresenceSet {
  status?: Status;
  /** Absent: unchanged; but in a binary frame, empty. */
  text?: string;
}
export interface PresenceSubscribe {
  users?: string[];
}
export interface PresenceUnsubscribe {
  users?: string[];
}
/** Replaces the content of one's own message. */
export interface Edit {
  conversation?: string;
  seq?: Long;
  content?: Content;
  options?: EditOptions;
  /** Removes the message's attachments. Without it, a text that has none keeps them. */
  clearAttachments?: boolean;
}
/** The options of a message that an edit can change. Absent fields are unchanged. */
export interface EditOptions {
  /** Replaces the mentioned users, unless it is empty. */
  mentions?: string[];
  mentionAll?: boolean;
  data?: string;
  /** Removes the mentioned users. */
  clearMentions?: boolean;
}
/** Removes a message's content for all users. */
export interface Withdraw {
  conversation?: string;
  seq?: Long;
  /** RECALLED (also the default) or DELETED. */
  how?: GoneHow;
}
export interface React {
  conversation?: string;
  seq?: Long;
  reaction?: string;
  remove?: boolean;
}
export interface PinMessage {
  conversation?: string;
  seq?: Long;
  unpin?: boolean;
}
/** Deletes messages for the user alone, at most 100. */
export interface HideMessages {
  conversation?: string;
  seqs?: Long[];
}
/** Messages changed after a revision. */
export interface RevisionsGet {
  conversation?: string;
  after?: Long;
  limit?: number;
}
export interface ReceiptsGet {
  conversation?: string;
  seq?: Long;
}
export interface CursorsGet {
  conversation?: string;
  after?: string;
  limit?: number;
}
/** Who gave a reaction. */
export interface ReactionsGet {
  conversation?: string;
  seq?: Long;
  reaction?: string;
  after?: string;
  limit?: number;
}
export interface PinsGet {
  conversation?: string;
}
export interface MentionsGet {
  conversation?: string;
}
export interface EditsGet {
  conversation?: string;
  seq?: Long;
}
export interface ConversationList {
  after?: string;
  limit?: number;
}
export interface ConversationGet {
  conversation?: string;
}
/** Updates the user's settings for a conversation. Absent fields are unchanged. */
export interface ConversationSet {
  conversation?: string;
  pinned?: boolean;
  /** 0: not muted. */
  mutedUntil?: Long;
  marks?: number;
  draft?: string;
  folders?: Folders;
}
export interface Folders {
  names?: string[];
}
/** Takes it off the list until something new comes. */
export interface ConversationHide {
  conversation?: string;
  /** Deletes the history for the user alone. */
  clear?: boolean;
  /** Only clears; it stays on the list. */
  keepListed?: boolean;
}
export type UnreadGet = Record<string, never>;
/** Finds messages of the user's conversations by words, the newest first. */
export interface Search {
  /**
   * All of them must be in the message, without case, whole or as parts of longer ones. Words
   * between quotation marks are a phrase. At most 2048 bytes.
   */
  words?: string;
  /** Only in this conversation. */
  conversation?: string;
  /** Only of this user. */
  sender?: string;
  /** `next` of the previous page. */
  after?: string;
  limit?: number;
  /** Only in this community and its channels. Not together with `conversation`. */
  community?: string;
}
export interface FriendRequest {
  user?: string;
  message?: string;
  remark?: string;
  source?: string;
  /** Cancels the request. */
  cancel?: boolean;
}
export interface FriendAnswer {
  user?: string;
  accept?: boolean;
  remark?: string;
}
export interface FriendRemove {
  user?: string;
}
export interface FriendUpdate {
  user?: string;
  remark?: string;
  /** Replaces the friend groups the friend is in. */
  groups?: Numbers;
}
export interface Numbers {
  numbers?: number[];
}
export interface FriendList {
  after?: string;
  limit?: number;
}
export interface FriendRequestList {
  /** True: those the user made. False: those that wait for the user. */
  outgoing?: boolean;
  after?: string;
  limit?: number;
}
export type FriendGroupList = Record<string, never>;
/** Makes, renames or removes a friend group. */
export interface FriendGroupSet {
  /** 0: makes one. Groups are numbered from 1. */
  number?: number;
  /** Empty: removes it. */
  name?: string;
  /** The request means an existing group even if `number` is 0, which an old group may have. */
  existing?: boolean;
}
export interface RelationGet {
  user?: string;
}
export interface Block {
  user?: string;
  unblock?: boolean;
}
export interface BlockList {
  after?: string;
  limit?: number;
}
export interface Follow {
  user?: string;
  unfollow?: boolean;
}
export interface FollowList {
  /** True: who follows the user. False: whom the user follows. */
  followers?: boolean;
  after?: string;
  limit?: number;
}
export interface GroupCreate {
  /** Empty: generated. */
  id?: string;
  kind?: GroupKind;
  name?: string;
  avatar?: string;
  about?: string;
  custom?: Record<string, string>;
  /** Absent rules are those of its kind. */
  rules?: GroupRules;
  members?: string[];
  /**
   * Idempotency key, 16 bytes. Needed together with an id to learn the outcome of an earlier
   * attempt.
   */
  key?: string;
  /**
   * Set it in binary frames. Without it the server allows for clients that cannot send a rule
   * that is zero.
   */
  hasPresence?: boolean;
}
/** Creates a channel in a community. It is renamed by GroupUpdate and deleted by GroupDismiss. */
export interface ChannelCreate {
  /** The community. */
  group?: string;
  /** The channel's own id as a group. Empty: generated. */
  id?: string;
  name?: string;
  avatar?: string;
  about?: string;
  custom?: Record<string, string>;
  /** Only the community's owner, the creator and invited members are in it. */
  private?: boolean;
  /** Members of the community to invite into a private channel. */
  members?: string[];
  /** Idempotency key, 16 bytes. */
  key?: string;
}
/** Lists the channels of a community, without the private ones that the user is not in. */
export interface ChannelList {
  /** The community. */
  group?: string;
}
export interface GroupGet {
  group?: string;
}
/** Absent fields are unchanged. */
export interface GroupUpdate {
  group?: string;
  name?: string;
  avatar?: string;
  about?: string;
  notice?: string;
  /** Fields to set; empty values remove. */
  custom?: Record<string, string>;
}
/** Absent rules are unchanged. */
export interface GroupRulesSet {
  group?: string;
  rules?: GroupRules;
  /** Removes the group's own retention, so that the cluster-wide setting applies. */
  clearRetention?: boolean;
  /**
   * Set it in binary frames. Without it the server allows for clients that cannot send a rule
   * that is zero.
   */
  hasPresence?: boolean;
  /** Removes a channel's own slow mode, so that its community's applies. */
  clearSlowMode?: boolean;
}
export interface GroupDismiss {
  group?: string;
}
export interface GroupTransfer {
  group?: string;
  to?: string;
}
export interface GroupJoin {
  group?: string;
  message?: string;
  /** Cancels the request. */
  cancel?: boolean;
}
export interface GroupJoinAnswer {
  group?: string;
  user?: string;
  accept?: boolean;
}
export interface GroupJoinList {
  group?: string;
  after?: string;
  limit?: number;
}
export interface GroupInvite {
  group?: string;
  users?: string[];
}
export interface GroupLeave {
  group?: string;
}
export interface GroupRemove {
  group?: string;
  users?: string[];
  /** Also bans them until this time. */
  banUntil?: Long;
}
/** A member is removed too, and from all channels of a community. */
export interface GroupBan {
  group?: string;
  user?: string;
  /** Absent: for ever. */
  until?: Long;
  unban?: boolean;
}
export interface GroupBanList {
  group?: string;
  after?: string;
  limit?: number;
}
/** The member may not write until then. */
export interface GroupMute {
  group?: string;
  user?: string;
  /** A time that has passed, such as 0, ends it. */
  until?: Long;
}
export interface GroupMuteAll {
  group?: string;
  on?: boolean;
}
export interface GroupRole {
  group?: string;
  user?: string;
  role?: Role;
}
export interface GroupMemberUpdate {
  group?: string;
  /** Empty: oneself. */
  user?: string;
  card?: string;
  /** Fields to set; empty values remove. */
  custom?: Record<string, string>;
}
export interface GroupMemberList {
  group?: string;
  /** `next` of the previous page. */
  after?: string;
  limit?: number;
  /**
   * Only the members in whose name, card or id each of these words begins a word. Case and accents
   * do not matter. A page may then be short or empty although `next` is set. At most 128 bytes.
   */
  query?: string;
}
/**
 * Lists the discoverable communities of the user's application. A page may be short or empty
 * although `next` is set.
 */
export interface CommunityList {
  /** Only those whose name has these words. At most 128 bytes. */
  query?: string;
  /** `next` of the previous page. */
  after?: string;
  limit?: number;
}
export interface GroupAttributeSet {
  group?: string;
  key?: string;
  /** Absent: removes it. */
  value?: string;
  /** Only if it has this version; 0: only if there is none. Absent: in any case. */
  expected?: Long;
}
export interface GroupAttributesGet {
  group?: string;
}
/** Adds to a counter. */
export interface GroupCount {
  group?: string;
  name?: string;
  add?: Long;
  /** Idempotency key, 16 bytes. */
  key?: string;
}
export interface GroupCountersGet {
  group?: string;
}
export interface ProfileGet {
  /** At most 100. Empty: oneself. */
  users?: string[];
}
/** Absent fields are unchanged. */
export interface ProfileSet {
  name?: string;
  avatar?: string;
  about?: string;
  gender?: number;
  birthday?: number;
  /** Fields to set; those with an empty value are removed. */
  custom?: Record<string, CustomField>;
}
export type DeviceList = Record<string, never>;
export interface DeviceRemove {
  /** The login, as returned by DeviceList. */
  session?: string;
}
export type AccountGet = Record<string, never>;
/** Absent rules are unchanged. */
export interface ContactRulesSet {
  rules?: ContactRules;
  /**
   * Set it in binary frames. Without it the server allows for clients that cannot send a rule
   * that is zero.
   */
  hasPresence?: boolean;
}
export interface LiveJoin {
  room?: string;
  /**
   * The room token or viewer's pass, when a user with an account joins the live chat of a call.
   * A viewer who has connected with a pass gives a host's token here, to write as a host.
   */
  token?: string;
}
export interface LiveLeave {
  room?: string;
}
export interface LiveSend {
  room?: string;
  content?: Content;
  priority?: Priority;
}
export interface LiveLike {
  room?: string;
  /** 1..100. */
  count?: number;
}
