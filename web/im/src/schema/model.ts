// @generated from model.proto by `npm run generate`. Do not edit.

import type { LiveGifts } from "./gifts.js";
import type { Long } from "../wire.js";

/** What a device runs on. */
export type Platform = "PLATFORM_WEB" | "PLATFORM_IOS" | "PLATFORM_ANDROID" | "PLATFORM_WINDOWS" | "PLATFORM_MAC" | "PLATFORM_LINUX" | "PLATFORM_OTHER";
/** Message content. Exactly one kind. At most 16 KiB in total. */
export interface Content {
  text?: Text;
  image?: Image;
  voice?: Voice;
  video?: Video;
  file?: FileContent;
  location?: Location;
  /** Application-defined content. */
  custom?: Custom;
  /** Several messages forwarded as one. */
  merged?: Merged;
  /** A group notice. Only the server sends it. */
  tip?: Tip;
  [kind: string]: unknown;
}
export interface Text {
  /** May be empty if there are attachments. */
  text?: string;
  /** At most 10. Live chats take none. */
  attachments?: Attachment[];
}
/** A file that comes with a text. */
export interface Attachment {
  image?: Image;
  video?: Video;
  file?: FileContent;
}
/** A file that was uploaded (see files.proto), or one elsewhere. */
export interface File {
  /**
   * For an uploaded file, a link that is relative to the server and lasts 24 to 48 hours. A sender
   * may give any link to it, or `stoa:ID`. Other addresses pass unchanged.
   */
  url?: string;
  name?: string;
  mime?: string;
  bytes?: Long;
  digest?: string;
  /** The id of an uploaded file. A sender may give it instead of `url`. */
  id?: string;
}
export interface Image {
  file?: File;
  width?: number;
  height?: number;
  /** An address, as `File.url`. The server's thumbnails have at most 320 pixels a side. */
  thumbnail?: string;
  /** With a thumbnail by the server: a link to one of at most 1280 pixels a side. */
  largeThumbnail?: string;
  /** With an uploaded thumbnail: a placeholder (blurha.sh) of at most 128 bytes. */
  blurhash?: string;
  /** With an uploaded thumbnail: it shows only the first of several frames. */
  animated?: boolean;
}
export interface Voice {
  file?: File;
  durationMs?: number;
}
export interface Video {
  file?: File;
  width?: number;
  height?: number;
  /** As in `Image`. */
  thumbnail?: string;
  durationMs?: number;
  /** As in `Image`. */
  largeThumbnail?: string;
  /** As in `Image`. */
  blurhash?: string;
}
export interface FileContent {
  file?: File;
}
/** A place, in millionths of a degree. */
export interface Location {
  latitudeE6?: number;
  longitudeE6?: number;
  title?: string;
}
export interface Custom {
  /** What the application calls it. */
  kind?: string;
  /** In JSON it is base64, unless `is_text` is set. */
  data?: string;
  /** What is shown where the kind is not known. */
  summary?: string;
  /** `data` is text in UTF-8, which JSON has as it is. */
  isText?: boolean;
}
export interface Merged {
  title?: string;
  items?: MergedItem[];
}
/** A message inside a merged one. */
export interface MergedItem {
  sender?: string;
  at?: Long;
  text?: string;
}
/** A group notice: a system message about an event in a group. */
export interface Tip {
  /**
   * `created`, `joined`, `left`, `removed`, `owner_changed`, `role_changed`, `renamed`,
   * `notice_changed`, `muted_all`.
   */
  kind?: string;
  /** The acting user; empty: the back end. */
  by?: string;
  /** The first of the affected users. */
  users?: string[];
  /** How many in all. */
  count?: number;
  /** The new name, or the new role. */
  value?: string;
  on?: boolean;
}
/** Delivery priority under overload. */
export type Priority = "PRIORITY_NORMAL" | "PRIORITY_LOW" | "PRIORITY_HIGH";
/** Delivery options of a message. */
export interface Options {
  /** The message this one replies to, by sequence number in the same conversation. */
  replyTo?: Long;
  /** Mentioned users, at most 50. */
  mentions?: string[];
  mentionAll?: boolean;
  /** Does not count as unread. */
  noUnread?: boolean;
  /** No offline push. */
  noPush?: boolean;
  wantsReceipt?: boolean;
  /** It expires this long after it was stored. */
  ttlMs?: Long;
  priority?: Priority;
  /** Application data, at most 1 KiB. */
  data?: string;
  /**
   * Makes it a reply in the thread of this message, which must not be a reply itself. A reply has
   * its `seq` in the conversation like any other message, but counts as unread only in its thread.
   */
  thread?: Long;
}
/** The current state of a message. */
export interface Message {
  /** Dense from 1 in its conversation. */
  seq: Long;
  at?: Long;
  /** Empty: the server. */
  sender?: string;
  /** The sender's own id of it. */
  cmid?: string;
  /** Absent: the content is gone, see `gone`. */
  content?: Content;
  gone?: Gone;
  options?: Options;
  /** The conversation's revision at which it was last changed; 0: never. */
  revision?: Long;
  edits?: number;
  editedAt?: Long;
  /** Reactions and how many gave each. */
  reactions?: Record<string, number>;
  pinned?: boolean;
  /** Those of `reactions` that the user gave. Only responses have them, pushes never. */
  ownReactions?: string[];
  /** Present if it is the root of a thread. Each reply raises the root's `revision`. */
  thread?: ThreadSummary;
}
/** What every member sees of a thread. */
export interface ThreadSummary {
  /** How many replies it has. Recalled ones count, deleted and expired ones do not. */
  replies?: number;
  /** The newest of them. */
  lastSeq?: Long;
  lastAt?: Long;
  lastSender?: string;
}
/** A thread, as one user sees it. */
export interface Thread {
  conversation: string;
  /** The `seq` of its root. */
  root: Long;
  /** The root, if the user can see it. */
  message?: Message;
  summary?: ThreadSummary;
  /** The user's cursor in the thread: the `seq` up to which its replies were read. */
  read?: Long;
  /** Replies of others after the cursor. */
  unread?: Long;
  /** Its replies count in `Conversation.thread_unread`, and are pushed while the user is away. */
  following?: boolean;
  /** In a private conversation, the peer's cursor in the thread. */
  peerRead?: Long;
}
export interface Threads {
  threads?: Thread[];
  /** Cursor of the next page; empty on the last page. */
  next?: string;
}
/** A message that the server sends later. */
export interface ScheduledMessage {
  conversation: string;
  /** The message will have this `cmid`. */
  cmid: string;
  /** When it is sent. */
  at?: Long;
  content?: Content;
  options?: Options;
  /**
   * Present if its time came and it was refused. It then stays listed until it is cancelled, or for
   * 30 days.
   */
  failure?: ScheduleFailure;
}
/** Why a scheduled message was refused, as in `Error`. */
export interface ScheduleFailure {
  code?: number;
  name?: string;
  message?: string;
}
/** The user's scheduled messages, the earliest first. */
export interface ScheduledMessages {
  messages?: ScheduledMessage[];
}
/** Why a message's content was removed. */
export interface Gone {
  how?: GoneHow;
  /** Empty: the back end, or expiry. */
  by?: string;
  at?: Long;
}
export type GoneHow = "GONE_HOW_UNSPECIFIED" | "GONE_HOW_RECALLED" | "GONE_HOW_DELETED" | "GONE_HOW_EXPIRED";
/**
 * A message with its conversation. Accept a new one if `seq` is one more than your last; otherwise
 * Pull the gap.
 */
export interface MessagePush {
  conversation: string;
  message: Message;
  /**
   * With a new message: its sender's read cursor, in the thread if it is a reply. Absent: the
   * sender has read up to this message.
   */
  senderRead?: Long;
}
/** A message was stored. `duplicate`: it had been stored before, by an earlier try. */
export interface Sent {
  conversation?: string;
  seq?: Long;
  at?: Long;
  duplicate?: boolean;
}
/** A message was changed. */
export interface Revised {
  revision?: Long;
}
/** A page of history, in the order asked for. */
export interface Messages {
  conversation?: string;
  messages?: Message[];
  /** The first message the user could see now. */
  first?: Long;
  /** The last message there is. */
  head?: Long;
  revision?: Long;
  /** Start of the next page; absent on the last page. */
  next?: Long;
}
/**
 * Search results, the newest first. The work of one request is bounded, so a page may be empty and
 * still have a `next`.
 */
export interface Found {
  messages?: MessagePush[];
  /** Pass as `after` for the next page; empty on the last page. */
  next?: string;
}
/** Messages that were changed, in order of change. */
export interface Revisions {
  messages?: Message[];
  /** The revision to ask after next. */
  revision?: Long;
  more?: boolean;
}
/** Earlier forms of a message, the oldest first. */
export interface Edits {
  edits?: EditInfo[];
}
export interface EditInfo {
  content?: Content;
  until?: Long;
}
export interface Sequences {
  seqs?: Long[];
}
/**
 * Messages were left out because this client reads too slowly. Pull from what you have up to
 * `head`.
 */
export interface Hint {
  conversation: string;
  head?: Long;
  /** Older messages changed meanwhile: ask for revisions. */
  changed?: boolean;
}
/** A user's read and delivery cursors. */
export interface Receipt {
  conversation: string;
  user: string;
  read?: Long;
  delivered?: Long;
  /**
   * If the user has read a thread: its root, and the user's cursor in it. `read` and `delivered`
   * are still those of the conversation.
   */
  thread?: Long;
  threadRead?: Long;
}
/** Who has read and received a message. */
export interface Receipts {
  read?: string[];
  /** Received but not read. */
  delivered?: string[];
  /** Neither. */
  unread?: string[];
}
export interface Cursors {
  cursors?: Cursor[];
  next?: string;
}
export interface Cursor {
  user: string;
  read?: Long;
  delivered?: Long;
  /**
   * The member joined after the messages before this one, so the cursors say nothing of them.
   * 0: the member was there for all.
   */
  visibleFrom?: Long;
}
/** Messages before `first` are gone. */
export interface Trimmed {
  conversation: string;
  first?: Long;
}
/** What can change for a user. */
export type Entity = "ENTITY_UNSPECIFIED" | "ENTITY_ACCOUNT" | "ENTITY_PROFILE" | "ENTITY_DEVICE" | "ENTITY_FRIEND" | "ENTITY_REQUEST_IN" | "ENTITY_REQUEST_OUT" | "ENTITY_FRIEND_GROUPS" | "ENTITY_BLOCK" | "ENTITY_FOLLOWING" | "ENTITY_CONVERSATION" | "ENTITY_HIDDEN_MESSAGE" | "ENTITY_JOIN_REQUEST" | "ENTITY_THREAD" | "ENTITY_SCHEDULED";
/** Something changed in the user's change log: Sync. `entity` absent: several things did. */
export interface Changed {
  userSeq?: Long;
  entity?: Entity;
  /** Of what: a user, device, conversation or group. */
  id?: string;
}
/** A thing that changed, with its present value. */
export interface Change {
  userSeq?: Long;
  entity?: Entity;
  id?: string;
  /** The message, where it is about one. */
  seq?: Long;
  /** It is not there any more. */
  gone?: boolean;
  account?: Account;
  profile?: Profile;
  device?: Device;
  friend?: Friend;
  request?: FriendRequestInfo;
  friendGroups?: FriendGroups;
  conversation?: Conversation;
  join?: JoinInfo;
  thread?: Thread;
}
/** What changed since. */
export interface Synced {
  changes?: Change[];
  /**
   * Conversations whose head moved: messages came or were changed, or the group was. With `peers`,
   * also private ones whose peer read, received or changed the profile.
   */
  conversations?: Conversation[];
  /** Sync from these next. */
  userSeq?: Long;
  heads?: string;
  more?: boolean;
  /** The change log was trimmed: refetch all lists, and Sync from `user_seq`. */
  reset?: boolean;
  /** With `peers`: the profiles of friends and of peers of private conversations that changed. */
  profiles?: Profile[];
}
/** The state of a conversation, as one user sees it. */
export interface Conversation {
  id: string;
  /** The last message; 0: none. */
  head?: Long;
  /** The first that is kept. */
  first?: Long;
  /** Rises when a message is changed. */
  revision?: Long;
  /** Rises when the group is changed. */
  version?: Long;
  at?: Long;
  members?: number;
  /** The user's own cursors. */
  read?: Long;
  delivered?: Long;
  unread?: Long;
  pinned?: boolean;
  /** No push until then; 0: not muted. 18446744073709551615: for ever. */
  mutedUntil?: Long;
  marks?: number;
  draft?: string;
  folders?: string[];
  /** False: the user took it off the list. */
  listed?: boolean;
  last?: Message;
  role?: Role;
  /** The name of the group, or of the peer's profile. Empty if it has none. */
  title?: string;
  /** The avatar of the group or of the peer. */
  avatar?: string;
  /** An unread message mentions the user; `MentionsGet` lists them. */
  mentioned?: boolean;
  /** In a private conversation, the peer's cursors. */
  peerRead?: Long;
  peerDelivered?: Long;
  /**
   * The first message that the user can see. It is above `first` if the user joined later or
   * cleared the history.
   */
  firstVisible?: Long;
  /** The time by which the list is ordered: of the last message, or of joining if that was later. */
  activeAt?: Long;
  /** Unread replies in the threads that the user follows. `unread` leaves all replies out. */
  threadUnread?: Long;
  /** Nothing counts as unread in it, as in a meeting. */
  noUnread?: boolean;
  /**
   * Present if it is a channel: the id of its community. The channel is also muted while the
   * community's own conversation is.
   */
  community?: string;
  /** The name of that community. */
  communityTitle?: string;
}
export interface Conversations {
  conversations?: Conversation[];
  /** Cursor of the next page; empty on the last page. */
  next?: string;
}
export interface Unread {
  messages?: Long;
  /** Without muted conversations. */
  badge?: Long;
  conversations?: number;
  /** The sum of `thread_unread` over the listed conversations. The other fields leave replies out. */
  threadUnread?: Long;
}
/** Presence status. */
export type Status = "STATUS_OFFLINE" | "STATUS_ONLINE" | "STATUS_AWAY" | "STATUS_BUSY" | "STATUS_INVISIBLE";
export interface Presence {
  user: string;
  status?: Status;
  /** At most 64 bytes. */
  text?: string;
}
export interface Presences {
  presences?: Presence[];
}
/** Typing indicator. Expires after 5 s unless repeated. */
export interface TypingPush {
  conversation: string;
  user: string;
  typing?: boolean;
}
export interface Friend {
  user: string;
  remark?: string;
  /** Numbers of the user's friend groups. */
  groups?: number[];
  since?: Long;
  source?: string;
}
export interface Friends {
  friends?: Friend[];
  next?: string;
}
/** A pending friend request. */
export interface FriendRequestInfo {
  /** The other user. */
  user: string;
  message?: string;
  source?: string;
  remark?: string;
  at?: Long;
  expiresAt?: Long;
}
export interface FriendRequests {
  requests?: FriendRequestInfo[];
  next?: string;
}
export interface FriendGroups {
  groups?: FriendGroup[];
}
export interface FriendGroup {
  number?: number;
  name?: string;
}
/** The relationship between the user and another. */
export interface Relation {
  friend?: Friend;
  blocked?: boolean;
  following?: boolean;
  follower?: boolean;
  askedByPeer?: FriendRequestInfo;
  askedByUser?: FriendRequestInfo;
}
/** The result of a friend or join request. */
export interface Requested {
  /** True: they are friends, or the user has joined. False: pending. */
  accepted?: boolean;
}
export interface Users {
  users?: string[];
  next?: string;
}
export type GroupKind = "GROUP_KIND_PRIVATE" | "GROUP_KIND_PUBLIC" | "GROUP_KIND_MEETING" | "GROUP_KIND_COMMUNITY";
export type JoinRule = "JOIN_RULE_FREE" | "JOIN_RULE_APPROVAL" | "JOIN_RULE_CLOSED";
export type InviteRule = "INVITE_RULE_MEMBERS" | "INVITE_RULE_ADMINS" | "INVITE_RULE_NOBODY";
export type Role = "ROLE_MEMBER" | "ROLE_ADMIN" | "ROLE_OWNER";
/**
 * A rule that a request leaves out is unchanged, or for a new group that of its kind. A response
 * leaves out the rules that are zero.
 */
export interface GroupRules {
  join?: JoinRule;
  invite?: InviteRule;
  /** 0: as many as the kind allows. */
  membersMax?: number;
  /** New members see earlier messages. */
  openHistory?: boolean;
  /** Message retention. A group without one follows the cluster-wide setting. */
  retentionMs?: Long;
  /**
   * Whether every member may change the group's profile, attributes and pins. Until it is set, only
   * the members of a private group may. Once it is set, the owner cannot leave.
   */
  membersEdit?: boolean;
  /** `CommunityList` shows this community to all users of its application. Off until it is set. */
  discoverable?: boolean;
  /**
   * How long a member must wait between two messages; 0: not at all. Administrators are exempt, and
   * may change it. A community's holds for those of its channels that have none of their own.
   */
  slowModeMs?: Long;
}
export interface Group {
  id: string;
  /** `g:` and the id: where its messages are. */
  conversation: string;
  kind?: GroupKind;
  owner?: string;
  createdAt?: Long;
  dismissed?: boolean;
  name?: string;
  avatar?: string;
  about?: string;
  notice?: string;
  custom?: Record<string, string>;
  rules?: GroupRules;
  members?: number;
  version?: Long;
  mutedAll?: boolean;
  /** The user's own membership, if any. */
  member?: Member;
  /** In the response to the creator: users who could not be added. */
  failed?: MemberFailed[];
  /** Present if it is a channel: the id of its community. */
  community?: string;
  /** It is a channel that only invited members of its community are in. */
  private?: boolean;
}
export interface Groups {
  groups?: Group[];
  next?: string;
}
export interface Member {
  user: string;
  role?: Role;
  joinedAt?: Long;
  /** 0: may write. */
  mutedUntil?: Long;
  card?: string;
  custom?: Record<string, string>;
  inviter?: string;
}
export interface Members {
  members?: Member[];
  next?: string;
}
/** The result of adding or removing members. */
export interface MembersDone {
  done?: number;
  failed?: MemberFailed[];
}
export interface MemberFailed {
  user?: string;
  code?: number;
  name?: string;
  message?: string;
}
/** A pending join request. */
export interface JoinInfo {
  /** The requester; in a Change, empty means the user's own request. */
  user?: string;
  message?: string;
  at?: Long;
  expiresAt?: Long;
}
export interface Joins {
  joins?: JoinInfo[];
  next?: string;
}
export interface Ban {
  user?: string;
  by?: string;
  at?: Long;
  /** Absent: for ever. */
  until?: Long;
}
export interface Bans {
  bans?: Ban[];
  next?: string;
}
export interface Attribute {
  value?: string;
  version?: Long;
}
export interface Attributes {
  attributes?: Record<string, Attribute>;
}
export interface Counter {
  value?: Long;
}
export interface Counters {
  counters?: Record<string, Long>;
}
/** Members joined or left. */
export interface MembersChanged {
  group: string;
  joined?: string[];
  left?: string[];
  /** The user who removed them, if any. */
  by?: string;
}
export type GroupPart = "GROUP_PART_UNSPECIFIED" | "GROUP_PART_INFO" | "GROUP_PART_MEMBERS" | "GROUP_PART_BANS" | "GROUP_PART_REQUESTS" | "GROUP_PART_ATTRIBUTES" | "GROUP_PART_COUNTERS" | "GROUP_PART_PINS" | "GROUP_PART_DISMISSED";
/** A group changed: fetch that part if you show it. */
export interface GroupChanged {
  group: string;
  part?: GroupPart;
  version?: Long;
  /** The affected user, if any. */
  user?: string;
  /** Which attribute or counter. */
  key?: string;
}
/** Who may see a custom field. */
export type Visibility = "VISIBILITY_PUBLIC" | "VISIBILITY_FRIENDS" | "VISIBILITY_PRIVATE";
/** A part that a request leaves out is unchanged. A new field is public by default. */
export interface CustomField {
  value?: string;
  visibility?: Visibility;
}
export interface Profile {
  user: string;
  name?: string;
  avatar?: string;
  about?: string;
  gender?: number;
  /** YYYYMMDD; 0: none. */
  birthday?: number;
  custom?: Record<string, CustomField>;
  version?: Long;
}
/**
 * A user changed the profile: Sync with `peers`, or fetch it. Subscribers of the user's presence
 * get it.
 */
export interface ProfileChanged {
  user: string;
  version?: Long;
}
export interface Profiles {
  profiles?: Profile[];
}
export type AccountState = "ACCOUNT_STATE_ACTIVE" | "ACCOUNT_STATE_DISABLED" | "ACCOUNT_STATE_DELETED";
export type FriendRule = "FRIEND_RULE_APPROVAL" | "FRIEND_RULE_ANYONE" | "FRIEND_RULE_NOBODY";
export type Allowed = "ALLOWED_ANYONE" | "ALLOWED_FRIENDS" | "ALLOWED_NOBODY";
/**
 * Who may reach an account, and how. A rule that a request leaves out is unchanged. A response
 * leaves out the rules that are zero.
 */
export interface ContactRules {
  friends?: FriendRule;
  messages?: Allowed;
  invitations?: Allowed;
}
export interface Account {
  user?: string;
  state?: AccountState;
  createdAt?: Long;
  rules?: ContactRules;
  /**
   * A roster lists it, so its user can neither rename nor delete it. Only
   * `GET /v1/accounts/{user}` tells.
   */
  listed?: boolean;
}
export interface Device {
  id?: string;
  /** The login. */
  session?: string;
  platform?: Platform;
  name?: string;
  since?: Long;
  refreshedAt?: Long;
  expiresAt?: Long;
}
export interface Devices {
  devices?: Device[];
}
/** A live chat message. Not stored; joining clients receive the newest 200. */
export interface LiveMessage {
  /**
   * Ascending in the room. More important messages of a tick come first; a gap is what was left out
   * because this client reads too slowly.
   */
  offset?: Long;
  sender?: string;
  at?: Long;
  content?: Content;
  priority?: Priority;
  /**
   * The sender used a room token: `sender` is a participant identity, not an account, and the name
   * is that in the call.
   */
  guest?: boolean;
  name?: string;
  /** It is from the back end. */
  system?: boolean;
  /** The sender is a viewer with a pass, who is not in the call. A guest chose `name` freely. */
  viewer?: boolean;
  /** The sender was a host of the call or the stream at that time. Only the server sets it. */
  host?: boolean;
}
/** Live chat activity since the previous batch. */
export interface LiveBatch {
  room?: string;
  /**
   * Changes when another node becomes the sequencer or its state was lost: this batch is then the
   * full state, and offsets restart.
   */
  epoch?: Long;
  messages?: LiveMessage[];
  /** Likes so far. */
  likes?: Long;
  /** In the room now. */
  audience?: Long;
  /** Joins and leaves since the last batch. */
  came?: number;
  went?: number;
  /** News of gifts and red envelopes, if there is any. */
  gifts?: LiveGifts;
  /** In slow mode: the seconds that a user must wait between two messages. */
  slowModeS?: number;
  /**
   * The pinned message, without an offset. It comes on joining and when it changes, and outlasts
   * the epoch.
   */
  pinned?: LiveMessage;
  /** No message is pinned any more. */
  unpinned?: boolean;
}
/** The client is in the live chat. */
export interface LiveJoined {
  /** The newest messages and the counts. */
  state?: LiveBatch;
}
/** A live chat was ended and has no members any more. */
export interface LiveEnded {
  room?: string;
  /** It ended only for this user, who was removed. */
  removed?: boolean;
}
/** A live message was accepted. */
export interface LiveSent {
  offset?: Long;
  epoch?: Long;
}
