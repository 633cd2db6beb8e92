// What makes a call a meeting: hosts, notices, captions, streaming, and the features of `features.ts`. It loads while
// the first pictures arrive.

import { type Room, RoomEvent } from "livekit-client";
import { askRoom } from "../../admission/hosts";
import { LiveChat } from "../../chat/live";
import { isOfParticipant, type Message } from "../../chat/message";
import { Api } from "../../core/api";
import { addStyle } from "../../core/style";
import type { Ticket } from "../../core/ticket";
import { rightsOf } from "../../live/broadcast";
import { LiveControls } from "../../live/controls";
import css from "../../style/live.css" with { type: "text" };
import { t } from "../../words/meeting";
import { REACTION_TOPIC } from "../actions";
import { type CallContext, FEATURES } from "../features";
import { type MeetingState, roleOf } from "../host_role";
import { NARROW } from "../menus";
import { displayName } from "../snapshot";
import type { CallView } from "../view";
import { captions } from "./captions";
import { conversationCall } from "./conversation";
import { hostTools } from "./host_tools";
import { hosting } from "./hosting";
import { mutedHint } from "./muted_hint";
import { notices } from "./notices";
import { oneMicrophone } from "./one_microphone";
import { privateChat } from "./private_chat";
import { MeetingRoles } from "./roles";
import { systemMute } from "./system_mute";

/** An empty message by which a host's page has the others ask the server whether the room is recorded. */
const EGRESS_TOPIC = "stoa.egress";
/** Longer payloads are no reaction. */
const REACTION_BYTES_MAX = 16;

/** A meeting that goes on. */
export interface Meeting {
  /** Keeps an own chat message for those who come later. */
  sent(message: Message): void;
  /** Its hosts and rules. */
  state(): MeetingState;
  close(): void;
}

/** Adds the features to a call's page. `ticket` gives the newest token. */
export function startMeeting(room: Room, ticket: () => Ticket, view: CallView, redraw: () => void): Meeting {
  addStyle(css);
  const token = () => ticket().token;
  const api = () => new Api(token());
  const roles = new MeetingRoles(room, () => askRoom({ room, token, api }, "GET", "meeting"));
  let hasBreakouts = false;
  const call: CallContext = {
    ...contextOf(room, ticket, view, roles, redraw),
    labelChat: (title) => {
      hasBreakouts = title !== undefined;
      view.withChat((panel) => panel.setLabel(title));
    },
  };

  const announce = () =>
    void room.localParticipant.publishData(new Uint8Array(), { reliable: true, topic: EGRESS_TOPIC }).catch(() => {});
  const deleteMessage = async ({ identity, guest = true, sentAt, liveAt = sentAt }: Message) => {
    await askRoom(call, "POST", "live/deletions", { who: identity, guest, at: Math.max(0, liveAt) });
  };
  const redrawWithChat = () => {
    view.withChat((panel) =>
      panel.setAudience({
        isOnAir: live.isOnAir,
        deleteMessage: call.isHost() ? deleteMessage : undefined,
        isClosed: roles.state.onlyHostsWrite === true && !call.isHost(),
        roleOf: (identity) => roleOf(roles.state, identity),
      }),
    );
    redraw();
  };
  const live: LiveControls = new LiveControls({
    ...call,
    redraw: redrawWithChat,
    name: () => room.name,
    isCaptured: () => room.isRecording,
    announce,
  });
  room.on(RoomEvent.RecordingStatusChanged, () => live.changed());
  room.on(RoomEvent.Reconnected, () => live.changed());

  let wasHost = call.isHost();
  roles.subscribe(() => {
    if (call.isHost() !== wasHost) live.changed();
    wasHost = call.isHost();
    redrawWithChat();
  });

  const joinChat = () => {
    const { name } = room;
    view.withChat((panel) => panel.showRoom(name));
    return new LiveChat(
      { url: ticket().url, token, room: room.name, identity: room.localParticipant.identity },
      view.twins,
      {
        earlier: (messages) => view.addEarlier(messages.map((message) => withPresentName(room, message))),
        message: (told) => {
          const message = withPresentName(room, told);
          view.addMessage(message, message.viewer === true ? t("viewerNamed", { name: message.name }) : message.name);
        },
        deleted: (isDeleted) => view.withChat((panel) => panel.remove(isDeleted)),
        signal: (signal) => live.hear(signal),
      },
    );
  };
  let chat = joinChat();
  room.on(RoomEvent.Moved, () => {
    chat.close();
    chat = joinChat();
    live.moved();
  });
  room.on(RoomEvent.ParticipantNameChanged, (_name, renamed) => {
    view.withChat((panel) => panel.rename(renamed.identity, displayName(renamed)));
    if (!renamed.isLocal) return;

    // A live chat knows its members by the names that they had when they joined it.
    chat.close();
    chat = joinChat();
  });

  room.on(RoomEvent.DataReceived, (payload, sender, _kind, topic) => {
    if (topic === EGRESS_TOPIC) live.changed();
    if (topic !== REACTION_TOPIC || sender === undefined || payload.length > REACTION_BYTES_MAX) return;
    view.reactions?.show(new TextDecoder().decode(payload), displayName(sender));
  });

  view.features = [
    notices(call),
    mutedHint(call),
    systemMute(call),
    captions(call),
    privateChat(call, view),
    hostTools(call, () => hasBreakouts),
    ...FEATURES.map((start) => start(call)),
    live,
    hosting(call),
    conversationCall(call),
    oneMicrophone(call, () => view.actions.setMicrophone(false)),
  ];
  redraw();

  return {
    sent: (message) => chat.say(room.name, message.text),
    state: () => roles.state,
    close: () => {
      roles.close();
      chat.close();
      for (const feature of view.features) feature.close?.();
    },
  };
}

/** A host may have renamed the sender since. It changes the message itself, which `Twins` knows. */
function withPresentName(room: Room, message: Message): Message {
  const sender = isOfParticipant(message) ? room.getParticipantByIdentity(message.identity) : undefined;
  if (sender !== undefined) message.name = displayName(sender);
  return message;
}

function contextOf(
  room: Room,
  ticket: () => Ticket,
  view: CallView,
  roles: MeetingRoles,
  redraw: () => void,
): Omit<CallContext, "labelChat"> {
  const token = () => ticket().token;
  const isCoHost = () => !rightsOf(token()).admit && roleOf(roles.state, room.localParticipant.identity) === "coHost";
  return {
    room,
    token,
    guestLink: ticket().guestLink,
    api: () => new Api(token()),
    isHost: () => rightsOf(token()).admit || isCoHost(),
    isCoHost,
    meeting: () => roles.state,
    onMeetingChange: (listener) => roles.subscribe(listener),
    say: (text) => view.toasts.say(text),
    redraw,
    people: () => view.people,
    leave: view.actions.leave,
    uncoverStage: () => {
      if (matchMedia(NARROW).matches) view.openPanel(undefined);
    },
    peopleElsewhere: () => view.features.flatMap((feature) => feature.peopleElsewhere?.() ?? []),
    showPeople: () => view.openPanel("people"),
    showDialog: (title, content) => view.showDialog(title, content),
  };
}
