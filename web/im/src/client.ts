// The client that applications get: the model of `core_client.ts`, with a typed method for all that a user does.

import { Channel, createChannel } from "./api/channel.js";
import { checked, enumOf, flagOf, invalid } from "./api/input.js";
import { LinkRenewal } from "./api/link_renewal.js";
import {
  readFriend,
  readInvite,
  readPlanned,
  readPrivacy,
  readRelation,
  readRequest,
  readSession,
  readUser,
  shortNameOf,
} from "./api/output.js";
import { paged } from "./api/paging.js";
import { queryCommunities, queryThreads, searchMessages } from "./api/queries.js";
import type * as Api from "./api/types.js";
import { ChatError } from "./chat_error.js";
import { type ClientOptions, Client as CoreClient } from "./core_client.js";
import { Directory } from "./directory.js";
import { canonicalId, privateConversation } from "./ids.js";
import { PersonalData } from "./personal_data.js";
import type { CustomField } from "./schema/model.js";
import { type Found, searchLocally } from "./search.js";
import { LiveChats } from "./state/live.js";
import { long, type Profile, type PushTarget, type PushTargetSpec } from "./wire.js";

export type { ClientOptions };

/** The profiles of one request. */
const PAGE = 100;

/** One user's chat on one device. All methods reject with a `ChatError`. */
export class Client extends CoreClient {
  readonly live: LiveChats = new LiveChats(this.model.context);
  readonly directory: Directory = new Directory(this.rest);
  /** The export and the erasure of what the server has of the user. */
  readonly personalData: PersonalData = new PersonalData(this.rest, this.url, this.user);
  private readonly links = new LinkRenewal(this.model);

  constructor(options: ClientOptions) {
    super(options);
    this.model.live = this.live;
    this.links.start();
  }

  /** Disconnects. What is unsent stays in the store for the next start; `erase` logs out. */
  disconnectUser(): Promise<void> {
    return this.close();
  }

  /** A group, a community or a channel by its id, or any conversation by the id that an event has named. */
  channel(id: string): Channel {
    return new Channel(this, id);
  }

  /** The private chat with a user. It begins with its first message. */
  directChannel(user: string): Channel {
    if (typeof user !== "string" || user === "") throw invalid("`user` is missing.", "Give the other user's id.");
    return this.channel(privateConversation(this.user, user));
  }

  /** Creates a group or a community, which the user owns. */
  createChannel(channel: Api.NewChannel): Promise<Channel> {
    return createChannel(this, channel);
  }

  /** The user's conversations, pinned ones first, then the newest. Offline, it has those of the store. */
  async queryChannels(filter: { community?: string; unread?: boolean; archived?: boolean } = {}): Promise<Channel[]> {
    const { community, unread, archived } = checked(filter, ["community", "unread", "archived"]);
    await this.listed();

    return this.list()
      .filter((one) => community === undefined || canonicalId(one.community ?? "") === canonicalId(community))
      .filter((one) => unread === undefined || one.unread > 0 === unread)
      .filter((one) => archived === undefined || one.isMarked("archived") === archived)
      .map(({ id }) => this.channel(id));
  }

  /** The discoverable communities, or those whose name has the words of `query`. */
  queryCommunities(options: Api.PageOptions & { query?: string } = {}): Api.Paged<Api.ChannelInfo> {
    return queryCommunities(this, options);
  }

  /** Searches on the server, the newest message first. */
  search(options: Api.SearchOptions): Api.Paged<Found> {
    return searchMessages(this, options);
  }

  /** Finds the messages on this device that contain all words of `query`, the newest first. */
  searchOffline(query: string, channel?: string): Promise<Found[]> {
    return searchLocally(this, query, channel && canonicalId(channel)).then((found) => this.links.renewed(found));
  }

  /** The threads that the user follows, the one with the newest reply first. */
  queryThreads(options: Api.PageOptions = {}): Api.Paged<Api.ThreadInfo> {
    return queryThreads(this, undefined, options);
  }

  /** Asks the server. `unread()` has the badge without a request. */
  async getUnreadCount(): Promise<Api.UnreadCount> {
    const { messages, badge, conversations = 0, threadUnread } = await this.request("unreadGet", {});
    return { messages: long(messages), badge: long(badge), channels: conversations, threadReplies: long(threadUnread) };
  }

  async markAllRead(): Promise<void> {
    await Promise.all((await this.queryChannels()).map((channel) => channel.markRead()));
  }

  /** The earliest first, with those that still wait for the server. The event `scheduled` says when to ask again. */
  getScheduledMessages(): Api.PlannedMessage[] {
    return this.scheduled.messages.map(readPlanned);
  }

  /** Rejects as `AlreadySent` if it is too late. */
  cancelScheduledMessage(cmid: string): Promise<void> {
    return this.scheduled.cancel(cmid);
  }

  /** Describes the group of an invitation link. */
  async getInvite(code: string): Promise<Api.Invite> {
    return readInvite(await this.directory.invitation(code));
  }

  /** Joins the group of an invitation link. */
  async acceptInvite(code: string): Promise<Channel> {
    const channel = this.channel((await this.directory.accept(code)).group);
    await this.refresh(channel.id);
    return channel;
  }

  /** The whole address of a file's link or an avatar, which the server gives relative to itself. */
  fileUrl(link: string): string {
    // Under a proxy's path, a link may or may not begin with that path.
    const start = link.startsWith("/") ? link.indexOf("/v1/files/") : -1;
    return start < 0 ? link : this.url + link.slice(start);
  }

  /** The people whose names have the words of `query`, contacts first. */
  queryUsers(options: { query: string; after?: string }): Api.Paged<Api.User> {
    return paged(options, ["query"], async ({ after }) => {
      const query = new URLSearchParams({ words: options.query, ...(after && { after }) });
      const { people, next } = await this.rest.ask<{ people?: Profile[]; next?: string }>("GET", `/people?${query}`);
      return [people?.map(readUser), next];
    });
  }

  /** Fetches profiles. Users who do not exist are left out. */
  async getUsers(ids: string[]): Promise<Api.User[]> {
    const users: Api.User[] = [];
    for (let from = 0; from < ids.length; from += PAGE) {
      const { profiles = [] } = await this.request("profileGet", { users: ids.slice(from, from + PAGE) });
      users.push(...profiles.map(readUser));
    }
    return users;
  }

  /** Changes the user's own profile. */
  async updateUser(update: Api.UserUpdate): Promise<void> {
    const { custom = {}, ...others } = checked(update, ["name", "avatar", "about", "gender", "birthday", "custom"]);
    const fields = Object.entries(custom).map(([key, field]): [string, CustomField] => {
      const { value, visibility } = typeof field === "string" ? { value: field, visibility: undefined } : field;
      return [key, { value, visibility: enumOf("VISIBILITY", visibility) }];
    });

    await this.request("profileSet", { ...others, custom: Object.fromEntries(fields) });
    this.profiles.want(this.user);
  }

  /** Sets the user's presence on all devices. */
  async setPresence(status: Api.PresenceStatus, text = ""): Promise<void> {
    await this.announcePresence(enumOf("STATUS", status) ?? "STATUS_ONLINE", text);
  }

  /** Follows the presence of users, beside that of friends and peers. The event `presence` names who has changed. */
  async watchPresence(users: string[]): Promise<void> {
    await this.roster.subscribe(users);

    const left = users.filter((user) => !this.roster.watched.has(user));
    if (left.length === 0) return;
    const message = `The client follows as many users as it can, and not ${left.length} of these.`;
    throw new ChatError("TooMuch", 0, message, "Watch only the users whom you show.");
  }

  /** A user's last known presence. */
  getPresence(user: string): { status: Api.PresenceStatus | "offline"; text: string } {
    return { status: shortNameOf(this.roster.status(user), "offline"), text: this.roster.statusText(user) };
  }

  async getPrivacy(): Promise<Api.Privacy> {
    return readPrivacy(await this.request("accountGet", {}));
  }

  /** Absent rules stay. */
  async updatePrivacy(privacy: Partial<Api.Privacy>): Promise<void> {
    const { friends, messages, invitations } = checked(privacy, ["friends", "messages", "invitations"]);
    const rules = {
      friends: enumOf("FRIEND_RULE", friends),
      messages: enumOf("ALLOWED", messages),
      invitations: enumOf("ALLOWED", invitations),
    };
    await this.request("contactRulesSet", { rules });
  }

  /** Refuses a user's private messages, and hides those in groups. */
  blockUser(user: string): Promise<void> {
    return this.roster.block(user, true);
  }

  unblockUser(user: string): Promise<void> {
    return this.roster.block(user, false);
  }

  getBlockedUsers(options: Api.PageOptions = {}): Api.Paged<string> {
    return paged(options, [], async (page) => {
      const { users, next } = await this.request("blockList", page);
      return [users, next];
    });
  }

  /** Reports another user's message to the moderators. */
  flagMessage(channel: string, seq: number, options: Api.FlagOptions = {}): Promise<void> {
    return this.channel(channel).flagMessage(seq, options);
  }

  /** Reports another user to the moderators, who get the profile as this user sees it now. */
  async flagUser(user: string, options: Api.FlagOptions = {}): Promise<void> {
    await this.rest.ask("POST", "/reports", { user, ...flagOf(options) });
  }

  /** Unless `isFriend`, the request waits for an answer. `remark` is the user's own name for the friend. */
  async sendFriendRequest(
    user: string,
    options: { message?: string; remark?: string; source?: string } = {},
  ): Promise<{ isFriend: boolean }> {
    const fields = checked(options, ["message", "remark", "source"]);
    return { isFriend: (await this.request("friendRequest", { ...fields, user })).accepted === true };
  }

  async cancelFriendRequest(user: string): Promise<void> {
    await this.request("friendRequest", { user, cancel: true });
  }

  acceptFriendRequest(user: string): Promise<void> {
    return this.roster.answer(user, true);
  }

  rejectFriendRequest(user: string): Promise<void> {
    return this.roster.answer(user, false);
  }

  removeFriend(user: string): Promise<void> {
    return this.roster.remove(user);
  }

  /** Absent fields stay. */
  async updateFriend(user: string, friend: Partial<Pick<Api.FriendInfo, "remark" | "groups">>): Promise<void> {
    const { remark, groups } = checked(friend, ["remark", "groups"]);
    await this.request("friendUpdate", { user, remark, groups: groups && { numbers: groups } });
  }

  queryFriends(options: Api.PageOptions = {}): Api.Paged<Api.FriendInfo> {
    return paged(options, [], async (page) => {
      const { friends, next } = await this.request("friendList", page);
      return [friends?.map(readFriend), next];
    });
  }

  /** The requests that wait for the user, or with `outgoing` the user's own. */
  queryFriendRequests(options: Api.PageOptions & { outgoing?: boolean } = {}): Api.Paged<Api.PendingRequest> {
    return paged(options, ["outgoing"], async (page) => {
      const { requests, next } = await this.request("friendRequestList", { ...page, outgoing: options.outgoing });
      return [requests?.map(readRequest), next];
    });
  }

  async getFriendGroups(): Promise<Api.FriendGroup[]> {
    const { groups = [] } = await this.request("friendGroupList", {});
    return groups.map(({ number = 0, name = "" }) => ({ number, name }));
  }

  async createFriendGroup(name: string): Promise<Api.FriendGroup> {
    return { number: (await this.request("friendGroupSet", { name })).number ?? 0, name };
  }

  async renameFriendGroup(number: number, name: string): Promise<void> {
    // To the server, an empty name deletes the group.
    if (!name) throw invalid("`name` is empty.", "Give a name, or call `deleteFriendGroup`.");
    await this.request("friendGroupSet", { number, name, existing: true });
  }

  async deleteFriendGroup(number: number): Promise<void> {
    await this.request("friendGroupSet", { number, existing: true });
  }

  async getRelation(user: string): Promise<Api.Relation> {
    return readRelation(await this.request("relationGet", { user }));
  }

  async followUser(user: string): Promise<void> {
    await this.request("follow", { user });
  }

  async unfollowUser(user: string): Promise<void> {
    await this.request("follow", { user, unfollow: true });
  }

  queryFollowers(options: Api.PageOptions = {}): Api.Paged<string> {
    return this.follows(true, options);
  }

  queryFollowing(options: Api.PageOptions = {}): Api.Paged<string> {
    return this.follows(false, options);
  }

  /** Registers this device for pushes: `{ kind, token }`, or a browser's subscription. Call it at every start. */
  addDevice(target: PushTargetSpec): Promise<void> {
    return this.pushTargets.register(target);
  }

  /** Ends the pushes to this device. */
  removeDevice(): Promise<void> {
    return this.pushTargets.unregister();
  }

  /** The user's devices that get pushes. */
  getDevices(): Promise<PushTarget[]> {
    return this.pushTargets.list();
  }

  /** The user's logins by password, code or provider. Tokens that a back end signs make none. */
  async getSessions(): Promise<Api.Session[]> {
    return ((await this.request("deviceList", {})).devices ?? []).map(readSession);
  }

  async revokeSession(id: string): Promise<void> {
    await this.request("deviceRemove", { session: id });
  }

  private follows(followers: boolean, options: Api.PageOptions): Api.Paged<string> {
    return paged(options, [], async (page) => {
      const { users, next } = await this.request("followList", { ...page, followers });
      return [users, next];
    });
  }

  /** Resolves when the list is complete, or as complete as it gets without a connection. */
  private async listed(): Promise<void> {
    await this.restored;
    await new Promise<void>((done) => {
      const look = (): void => {
        const { state } = this;
        const isComing = state.kind === "online" || (state.kind === "connecting" && state.failure === undefined);
        if (isComing && !this.synced) return;
        unsubscribe();
        done();
      };
      const unsubscribe = this.on("state", look);
      look();
    });
  }
}
