// @generated from im.proto by `npm run generate`. Do not edit.

import type { LiveEnvelopeClaim, LiveGifts, LiveGiftsGet, RedEnvelopeShare } from "./gifts.js";
import type { Account, Attribute, Attributes, Bans, Changed, Conversation, Conversations, Counter, Counters, Cursors, Devices, Edits, Found, FriendGroup, FriendGroups, FriendRequests, Friends, Group, GroupChanged, Groups, Hint, Joins, LiveBatch, LiveEnded, LiveJoined, LiveSent, Members, MembersChanged, MembersDone, MessagePush, Messages, Platform, Presences, ProfileChanged, Profiles, Receipt, Receipts, Relation, Requested, Revised, Revisions, ScheduledMessages, Sent, Sequences, Synced, Thread, Threads, Trimmed, TypingPush, Unread, Users } from "./model.js";
import type { AccountGet, Block, BlockList, ChannelCreate, ChannelList, CommunityList, ContactRulesSet, ConversationGet, ConversationHide, ConversationList, ConversationSet, CursorsGet, Delivered, DeliveredMany, DeviceList, DeviceRemove, Edit, EditsGet, Follow, FollowList, FriendAnswer, FriendGroupList, FriendGroupSet, FriendList, FriendRemove, FriendRequest, FriendRequestList, FriendUpdate, GroupAttributeSet, GroupAttributesGet, GroupBan, GroupBanList, GroupCount, GroupCountersGet, GroupCreate, GroupDismiss, GroupGet, GroupInvite, GroupJoin, GroupJoinAnswer, GroupJoinList, GroupLeave, GroupMemberList, GroupMemberUpdate, GroupMute, GroupMuteAll, GroupRemove, GroupRole, GroupRulesSet, GroupTransfer, GroupUpdate, HideMessages, LiveJoin, LiveLeave, LiveLike, LiveSend, MentionsGet, PinMessage, PinsGet, PresenceSet, PresenceSubscribe, PresenceUnsubscribe, ProfileGet, ProfileSet, Pull, React, ReactionsGet, Read, ReceiptsGet, RelationGet, RevisionsGet, Schedule, ScheduledCancel, ScheduledList, Search, Send, Sync, ThreadFollow, ThreadGet, ThreadList, Typing, UnreadGet, Withdraw } from "./request.js";
import type { Long } from "../wire.js";

/** What a client sends. `rid` is chosen by the client, 1..2^31, and comes back in the answer. */
export interface ClientFrame {
  rid?: number;
  /**
   * Idempotency key of a request that changes something: 16 bytes. A repetition with the same key
   * has no effect, and gets the first response. Sends, cursors and queries need none.
   */
  key?: string;
  /**
   * The `at` of the newest message that the request names by its `seq`. A restored server gives
   * known numbers to later messages, and this keeps the request away from them. 0: not checked.
   */
  asOf?: Long;
  /** Must be the first frame, within 5 s. Response: Connected. */
  connect?: Connect;
  /** Several frames at once, at most 64. Batches do not nest. */
  batch?: ClientBatch;
  /** No response. */
  ack?: Ack;
  /** A fresh token before the old one expires. Response: Done. */
  renew?: Renew;
  /** Response: Done. */
  ping?: Ping;
  /** Response: Sent. */
  send?: Send;
  /** Response: Messages. */
  pull?: Pull;
  /** Response: Synced. */
  sync?: Sync;
  /** Response: Done. */
  read?: Read;
  /** Response: Done. */
  delivered?: Delivered;
  /** No response. */
  typing?: Typing;
  /** Response: Done. */
  presenceSet?: PresenceSet;
  /** Response: Presences, the current state; changes follow as pushes. */
  presenceSubscribe?: PresenceSubscribe;
  /** Response: Done. */
  presenceUnsubscribe?: PresenceUnsubscribe;
  /** Response: Done. */
  deliveredMany?: DeliveredMany;
  /** Response: Revised. */
  edit?: Edit;
  /** Response: Revised. */
  withdraw?: Withdraw;
  /** Response: Revised. */
  react?: React;
  /** Response: Revised. */
  pinMessage?: PinMessage;
  /** Response: Done. */
  hideMessages?: HideMessages;
  /** Response: Revisions. */
  revisionsGet?: RevisionsGet;
  /** Response: Receipts. */
  receiptsGet?: ReceiptsGet;
  /** Response: Cursors. */
  cursorsGet?: CursorsGet;
  /** Response: Users. */
  reactionsGet?: ReactionsGet;
  /** Response: Sequences. */
  pinsGet?: PinsGet;
  /** Response: Sequences, unread messages that mention the user. */
  mentionsGet?: MentionsGet;
  /** Response: Edits. */
  editsGet?: EditsGet;
  /** Response: Threads. */
  threadList?: ThreadList;
  /** Response: Thread. */
  threadGet?: ThreadGet;
  /** Response: Done. */
  threadFollow?: ThreadFollow;
  /** Response: Done. */
  schedule?: Schedule;
  /** Response: ScheduledMessages. */
  scheduledList?: ScheduledList;
  /** Response: Done. */
  scheduledCancel?: ScheduledCancel;
  /** Response: Conversations. */
  conversationList?: ConversationList;
  /** Response: Conversation. */
  conversationGet?: ConversationGet;
  /** Response: Done. */
  conversationSet?: ConversationSet;
  /** Response: Done. */
  conversationHide?: ConversationHide;
  /** Response: Unread. */
  unreadGet?: UnreadGet;
  /** Response: Found. */
  search?: Search;
  /** Response: Requested. */
  friendRequest?: FriendRequest;
  /** Response: Requested, or Done after a refusal. */
  friendAnswer?: FriendAnswer;
  /** Response: Done. */
  friendRemove?: FriendRemove;
  /** Response: Done. */
  friendUpdate?: FriendUpdate;
  /** Response: Friends. */
  friendList?: FriendList;
  /** Response: FriendRequests. */
  friendRequestList?: FriendRequestList;
  /** Response: Done. */
  block?: Block;
  /** Response: Users. */
  blockList?: BlockList;
  /** Response: Done. */
  follow?: Follow;
  /** Response: Users. */
  followList?: FollowList;
  /** Response: FriendGroups. */
  friendGroupList?: FriendGroupList;
  /** Response: FriendGroup. */
  friendGroupSet?: FriendGroupSet;
  /** Response: Relation. */
  relationGet?: RelationGet;
  /** Response: Group. */
  groupCreate?: GroupCreate;
  /** Response: Group. */
  groupGet?: GroupGet;
  /** Response: Done. */
  groupUpdate?: GroupUpdate;
  /** Response: Done. */
  groupRulesSet?: GroupRulesSet;
  /** Response: Done. */
  groupDismiss?: GroupDismiss;
  /** Response: Done. */
  groupTransfer?: GroupTransfer;
  /** Response: Requested. */
  groupJoin?: GroupJoin;
  /** Response: Done. */
  groupJoinAnswer?: GroupJoinAnswer;
  /** Response: Joins. */
  groupJoinList?: GroupJoinList;
  /** Response: MembersDone. */
  groupInvite?: GroupInvite;
  /** Response: Done. */
  groupLeave?: GroupLeave;
  /** Response: MembersDone. */
  groupRemove?: GroupRemove;
  /** Response: Done. */
  groupBan?: GroupBan;
  /** Response: Bans. */
  groupBanList?: GroupBanList;
  /** Response: Done. */
  groupMute?: GroupMute;
  /** Response: Done. */
  groupMuteAll?: GroupMuteAll;
  /** Response: Done. */
  groupRole?: GroupRole;
  /** Response: Done. */
  groupMemberUpdate?: GroupMemberUpdate;
  /** Response: Members. */
  groupMemberList?: GroupMemberList;
  /** Response: Attribute. */
  groupAttributeSet?: GroupAttributeSet;
  /** Response: Attributes. */
  groupAttributesGet?: GroupAttributesGet;
  /** Response: Counter. */
  groupCount?: GroupCount;
  /** Response: Counters. */
  groupCountersGet?: GroupCountersGet;
  /** Response: Group. */
  channelCreate?: ChannelCreate;
  /** Response: Groups, the oldest first. */
  channelList?: ChannelList;
  /** Response: Groups, by id. */
  communityList?: CommunityList;
  /** Response: Profiles. */
  profileGet?: ProfileGet;
  /** Response: Done. */
  profileSet?: ProfileSet;
  /** Response: Devices. */
  deviceList?: DeviceList;
  /** Ends a login of one's own. Response: Done. */
  deviceRemove?: DeviceRemove;
  /** Response: Account. */
  accountGet?: AccountGet;
  /** Response: Done. */
  contactRulesSet?: ContactRulesSet;
  /** Response: LiveJoined. */
  liveJoin?: LiveJoin;
  /** Response: Done. */
  liveLeave?: LiveLeave;
  /** Response: LiveSent. */
  liveSend?: LiveSend;
  /** Likes are aggregated, not delivered individually. No response. */
  liveLike?: LiveLike;
  /** Response: LiveGifts. */
  liveGiftsGet?: LiveGiftsGet;
  /** Response: RedEnvelopeShare. */
  liveEnvelopeClaim?: LiveEnvelopeClaim;
}
/** Several frames at once. */
export interface ClientBatch {
  frames?: ClientFrame[];
}
/** What the server sends: an answer with the `rid` of its request, or a push with `rid` 0. */
export interface ServerFrame {
  rid?: number;
  /** The number of a push that is kept for resuming, ascending by 1 in a session. 0: not kept. */
  push?: Long;
  batch?: ServerBatch;
  error?: Error;
  done?: Done;
  connected?: Connected;
  /** Responses. */
  sent?: Sent;
  messages?: Messages;
  synced?: Synced;
  presences?: Presences;
  receipts?: Receipts;
  conversations?: Conversations;
  conversation?: Conversation;
  requested?: Requested;
  friends?: Friends;
  friendRequests?: FriendRequests;
  users?: Users;
  group?: Group;
  membersDone?: MembersDone;
  joins?: Joins;
  members?: Members;
  profiles?: Profiles;
  devices?: Devices;
  liveJoined?: LiveJoined;
  liveSent?: LiveSent;
  revised?: Revised;
  revisions?: Revisions;
  cursors?: Cursors;
  sequences?: Sequences;
  edits?: Edits;
  unread?: Unread;
  friendGroups?: FriendGroups;
  friendGroup?: FriendGroup;
  relation?: Relation;
  bans?: Bans;
  attribute?: Attribute;
  attributes?: Attributes;
  counter?: Counter;
  counters?: Counters;
  account?: Account;
  found?: Found;
  threads?: Threads;
  thread?: Thread;
  scheduledMessages?: ScheduledMessages;
  groups?: Groups;
  liveGifts?: LiveGifts;
  redEnvelopeShare?: RedEnvelopeShare;
  /** Pushes. */
  message?: MessagePush;
  /** A message was edited, withdrawn, reacted to or pinned: its full new state. */
  messageChanged?: MessagePush;
  hint?: Hint;
  receipt?: Receipt;
  changed?: Changed;
  typing?: TypingPush;
  presence?: Presences;
  live?: LiveBatch;
  membersChanged?: MembersChanged;
  groupChanged?: GroupChanged;
  trimmed?: Trimmed;
  liveEnded?: LiveEnded;
  /** The call of a conversation began, was answered or ended. */
  call?: ChatCall;
  profileChanged?: ProfileChanged;
  /** The socket is about to be closed; the close code follows. */
  closing?: Closing;
}
/** Several frames at once. Pushes and answers may be mixed. */
export interface ServerBatch {
  frames?: ServerFrame[];
}
/** The first frame. */
export interface Connect {
  /** An access token. May be empty if the socket was opened with one. */
  token?: string;
  /**
   * Names this installation; chosen once by the client, kept for ever. 1..64 bytes. Must agree with
   * a `did` claim.
   */
  device?: string;
  platform?: Platform;
  appVersion?: string;
  /** Set to resume a session whose socket was lost. */
  resume?: Resume;
  /** The client shows `Text.attachments`. Others get a line with each file's name after the text. */
  showsAttachments?: boolean;
}
/** The session to resume. */
export interface Resume {
  session?: string;
  /** The largest push number the client has handled. */
  push?: Long;
}
/** The handshake succeeded. */
export interface Connected {
  /** Names this session for resuming. */
  session: string;
  user: string;
  /** Milliseconds since 1970, UTC. */
  serverTime?: Long;
  /** The server pings about this often. */
  pingEveryMs?: number;
  /** True: the missed pushes follow. False: Sync, and Pull what is missing. */
  resumed?: boolean;
  limits?: Limits;
  /** When the token expires, in seconds since 1970. Send Renew before. */
  tokenExpiresAt?: Long;
  /** The cluster's feature level. */
  featureLevel?: number;
}
/** Limits that apply to the client. */
export interface Limits {
  frameBytes?: number;
  framesPerSecond?: number;
  framesBurst?: number;
  sendsPerSecond?: number;
  sendsBurst?: number;
  pullsPerSecond?: number;
  batchFrames?: number;
  requestsInFlight?: number;
  presenceSubscriptions?: number;
  pullsBurst?: number;
}
/** All pushes up to this number were handled. Send it every 50 pushes or 2 s. */
export interface Ack {
  push?: Long;
}
/** A fresh access token of the same user and device. */
export interface Renew {
  token?: string;
}
/** Measures the round trip. */
export type Ping = Record<string, never>;
/** Success without a result. */
export type Done = Record<string, never>;
/** Why a request was not served. docs/reference/errors.md lists the codes. */
export interface Error {
  code?: number;
  name?: string;
  /** Human-readable. Not stable. */
  message?: string;
  /** The same request may succeed after this long. Absent: it will fail again. */
  retryAfterMs?: number;
  /** The node that has to be asked instead. */
  retryNode?: number;
  /** Whether it is unknown if the request had its effect. Repeat it with the same cmid to find out. */
  unknown?: boolean;
  /** With `SlowMode`: how long the user must wait. Tell the user, and do not resend by yourself. */
  waitMs?: number;
  /** What to do about it. Not stable. */
  remedy?: string;
}
/** How far a call has come. */
export type ChatCallState = "CHAT_CALL_STATE_CALLING" | "CHAT_CALL_STATE_ANSWERED" | "CHAT_CALL_STATE_MISSED" | "CHAT_CALL_STATE_DECLINED" | "CHAT_CALL_STATE_ENDED";
/** The call of a conversation, as one user sees it. */
export interface ChatCall {
  conversation: string;
  /** The call's message. */
  seq: Long;
  caller: string;
  video?: boolean;
  state?: ChatCallState;
  /** Whether this user's devices should ring. */
  ringing?: boolean;
}
/** The socket is about to be closed. */
export interface Closing {
  /** The close code. */
  code?: number;
  reason?: Error;
  /** Reconnect after a random delay of up to this long. */
  reconnectWithinMs?: number;
  /** Other nodes, if any are known. */
  alternatives?: string[];
}
/** The response to each request that has one. */
export interface Responses {
  connect: Connected;
  renew: Done;
  ping: Done;
  send: Sent;
  pull: Messages;
  sync: Synced;
  read: Done;
  delivered: Done;
  presenceSet: Done;
  presenceSubscribe: Presences;
  presenceUnsubscribe: Done;
  deliveredMany: Done;
  edit: Revised;
  withdraw: Revised;
  react: Revised;
  pinMessage: Revised;
  hideMessages: Done;
  revisionsGet: Revisions;
  receiptsGet: Receipts;
  cursorsGet: Cursors;
  reactionsGet: Users;
  pinsGet: Sequences;
  mentionsGet: Sequences;
  editsGet: Edits;
  threadList: Threads;
  threadGet: Thread;
  threadFollow: Done;
  schedule: Done;
  scheduledList: ScheduledMessages;
  scheduledCancel: Done;
  conversationList: Conversations;
  conversationGet: Conversation;
  conversationSet: Done;
  conversationHide: Done;
  unreadGet: Unread;
  search: Found;
  friendRequest: Requested;
  friendAnswer: Requested;
  friendRemove: Done;
  friendUpdate: Done;
  friendList: Friends;
  friendRequestList: FriendRequests;
  block: Done;
  blockList: Users;
  follow: Done;
  followList: Users;
  friendGroupList: FriendGroups;
  friendGroupSet: FriendGroup;
  relationGet: Relation;
  groupCreate: Group;
  groupGet: Group;
  groupUpdate: Done;
  groupRulesSet: Done;
  groupDismiss: Done;
  groupTransfer: Done;
  groupJoin: Requested;
  groupJoinAnswer: Done;
  groupJoinList: Joins;
  groupInvite: MembersDone;
  groupLeave: Done;
  groupRemove: MembersDone;
  groupBan: Done;
  groupBanList: Bans;
  groupMute: Done;
  groupMuteAll: Done;
  groupRole: Done;
  groupMemberUpdate: Done;
  groupMemberList: Members;
  groupAttributeSet: Attribute;
  groupAttributesGet: Attributes;
  groupCount: Counter;
  groupCountersGet: Counters;
  channelCreate: Group;
  channelList: Groups;
  communityList: Groups;
  profileGet: Profiles;
  profileSet: Done;
  deviceList: Devices;
  deviceRemove: Done;
  accountGet: Account;
  contactRulesSet: Done;
  liveJoin: LiveJoined;
  liveLeave: Done;
  liveSend: LiveSent;
  liveGiftsGet: LiveGifts;
  liveEnvelopeClaim: RedEnvelopeShare;
}
