"""The conformance adapter of the Python client. ../README.md describes its commands."""

import asyncio
import contextlib
import json
import shutil
import sys
import time
from typing import Any

import stoa_chat as chat
from stoa_chat import ChatClient, Connection, Content, SendState

Json = dict[str, Any]


class Screen[Value]:
    """Shows the latest value of a view, until it is hidden or the client closes."""

    def __init__(self, view: chat.View[Value]) -> None:
        self.view = view
        self.shown = asyncio.Event()
        self.updates = asyncio.create_task(self._update())

    def hide(self) -> None:
        self.updates.cancel()

    async def _update(self) -> None:
        try:
            async with self.view:
                async for value in self.view:
                    self.value = value
                    self.shown.set()
        finally:
            self.shown.set()


async def show[Value](view: chat.View[Value]) -> Screen[Value]:
    screen = Screen(view)
    await screen.shown.wait()
    if screen.updates.done():
        # Raises what the view failed with.
        screen.updates.result()
    return screen


class App:
    """An open client and its screens."""

    def __init__(self, client: ChatClient, cleanup: contextlib.AsyncExitStack) -> None:
        self.client = client
        self.cleanup = cleanup
        self.timelines: dict[tuple[str, int | None], Screen[chat.Timeline]] = {}
        self.threads: Screen[chat.ThreadList] | None = None
        self.presence: Screen[list[chat.Presence]] | None = None
        self.live_chats: dict[str, Screen[chat.LiveChat]] = {}

    async def show_home(self, rows: int, wait_for_rows: bool) -> None:
        self.status = await show(self.client.status())
        self.conversations = await show(self.client.conversations(rows))
        self.contacts = await show(self.client.contacts())
        self.scheduled = await show(self.client.scheduled())

        if wait_for_rows:
            async for listed in self.client.conversations(rows):
                if len(listed.conversations) == rows:
                    break

    async def run(self, command: Json) -> Json | None:
        client = self.client
        conversation = command.get("conversation", "")
        thread = command.get("thread")

        match command:
            case {"do": "state"}:
                return self.state()
            case {"do": "suspend"}:
                await client.suspend()
            case {"do": "resume"}:
                await client.resume()
            case {"do": "networkChanged"}:
                await client.network_changed()
            case {"do": "watch"}:
                if (conversation, thread) not in self.timelines:
                    self.timelines[conversation, thread] = await show(client.timeline(conversation, thread))
            case {"do": "unwatch"}:
                self.timelines.pop((conversation, thread)).hide()
            case {"do": "older"}:
                await self.timelines[conversation, thread].view.load_more()
            case {"do": "watchThreads"}:
                if self.threads:
                    self.threads.hide()
                self.threads = await show(client.threads(conversation))
            case {"do": "watchPresence", "users": users}:
                if self.presence:
                    self.presence.hide()
                self.presence = await show(client.presence(users))
            case {"do": "joinLive", "room": room}:
                self.live_chats[room] = await show(client.live_chat(room))
            case {"do": "fetchFile", "seq": seq, "path": path}:
                messages = self.timelines[conversation, None].value.messages
                file = attachment(next(message.content for message in messages if message.seq == seq))
                assert file, "the message has no file"
                shutil.copyfile(await client.download(file.url), path)
            case _:
                return await act_on_messages(client, command)
        return None

    def state(self) -> Json:
        listed = self.conversations.value
        contacts = self.contacts.value
        threads = self.threads.value if self.threads else None
        presence = self.presence.value if self.presence else []

        return {
            "connection": connection_name(self.status.value.connection),
            "synced": self.status.value.synced,
            "unread": listed.unread.messages,
            "conversations": [conversation_json(conversation) for conversation in listed.conversations],
            "timelines": [
                {"conversation": conversation, "thread": thread, "messages": [*map(message_json, it.value.messages)]}
                for (conversation, thread), it in self.timelines.items()
            ],
            "threads": [thread_json(threads.conversation, thread) for thread in threads.threads] if threads else [],
            "friends": [friend.user for friend in contacts.friends],
            "friendRequests": [request.user for request in contacts.incoming_requests],
            "scheduled": [
                {"conversation": message.conversation, "cmid": message.id, "text": text_of(message.content)}
                for message in self.scheduled.value
            ],
            "presence": {user.user: user.status.name.lower() for user in presence},
            "live": {
                room: [{"sender": message.sender, "text": text_of(message.content)} for message in it.value.messages]
                for room, it in self.live_chats.items()
            },
            "livePinned": {
                room: text_of(it.value.pinned.content) if it.value.pinned else ""
                for room, it in self.live_chats.items()
            },
        }


async def act_on_messages(client: ChatClient, command: Json) -> Json | None:
    conversation = command.get("conversation", "")
    thread = command.get("thread")

    match command:
        case {"do": "send", "text": text}:
            mentions = command.get("mentions", [])
            cmid = await client.send_text(conversation, text, command.get("replyTo"), thread, mentions)
            if command.get("waitForSent"):
                await client.wait_until_sent(cmid)
            return {"cmid": cmid}
        case {"do": "sendFile", "path": path, "name": name}:
            return {"cmid": await client.send_file(conversation, path, name)}
        case {"do": "resend", "cmid": cmid}:
            await client.resend(cmid)
        case {"do": "discard", "cmid": cmid}:
            await client.discard(cmid)
        case {"do": "search", "words": words}:
            found = await client.search(words, command.get("conversation"))
            return {"found": [{"conversation": message.conversation, "seq": message.seq} for message in found]}
        case {"do": "edit", "seq": seq, "text": text}:
            await client.edit(conversation, seq, Content.TEXT(text))
        case {"do": "recall", "seq": seq}:
            await client.recall(conversation, seq)
        case {"do": "hide", "seq": seq}:
            await client.hide(conversation, seq)
        case {"do": "react", "seq": seq, "reaction": reaction}:
            await client.react(conversation, seq, reaction, on=not command.get("remove"))
        case {"do": "markRead"}:
            await client.mark_read(conversation, thread)
        case {"do": "pin", "on": on}:
            await client.change_settings(conversation, chat.SettingsChange(pinned=on))
        case {"do": "mute", "on": on}:
            mute = chat.Mute.FOREVER() if on else chat.Mute.OFF()
            await client.change_settings(conversation, chat.SettingsChange(mute=mute))
        case {"do": "draft", "text": text}:
            await client.set_draft(conversation, text)
        case {"do": "schedule", "text": text, "at": at}:
            return {"cmid": await client.schedule(conversation, Content.TEXT(text), at)}
        case {"do": "cancelScheduled", "cmid": cmid}:
            await client.cancel_scheduled(cmid)
        case {"do": "sendLive", "room": room, "text": text}:
            await client.send_live(room, Content.TEXT(text))
        case _:
            return await act_on_account(client, command)
    return None


async def act_on_account(client: ChatClient, command: Json) -> Json | None:
    match command:
        case {"do": "createGroup", "name": name, "members": members}:
            group = await client.create_group(chat.GroupKind.PRIVATE, name, members)
            return {"conversation": group.conversation}
        case {"do": "requestFriend", "user": user}:
            await client.request_friend(user)
        case {"do": "answerFriend", "user": user, "accept": accept}:
            await client.answer_friend(user, accept)
        case {"do": "setPresence", "status": status}:
            await client.set_presence(chat.PresenceStatus[status.upper()])
        case {"do": "setPushToken", "provider": "fcm", "token": token}:
            await client.set_push_target(chat.PushTarget.FCM(token))
        case {"do": "setPushToken", "provider": "apns", "token": token}:
            await client.set_push_target(chat.PushTarget.APNS(token))
        case _:
            raise ValueError(f"unknown command: {command}")
    return None


def connection_name(connection: Connection) -> str:
    match connection:
        case Connection.ONLINE():
            return "online"
        case Connection.SUSPENDED():
            return "suspended"
        case Connection.ENDED(reason=reason):
            return "replaced" if reason is chat.EndReason.REPLACED else "ended"
        case _:
            return "connecting"


def attachment(content: Content) -> chat.Attachment | None:
    return content.file if isinstance(content, Content.FILE | Content.IMAGE | Content.VOICE | Content.VIDEO) else None


def text_of(content: Content) -> str | None:
    if file := attachment(content):
        return file.name
    return content.text if isinstance(content, Content.TEXT) else None


def kind_of(content: Content) -> str:
    kinds: dict[type, str] = {Content.TEXT: "text", Content.NOTICE: "tip", Content.RECALLED: "recalled"}
    return "file" if attachment(content) else kinds.get(type(content), "unknown")


def conversation_json(conversation: chat.Conversation) -> Json:
    return {
        "id": conversation.id,
        "title": conversation.title,
        "unread": conversation.unread,
        "threadUnread": conversation.thread_unread,
        "mentioned": conversation.mentioned,
        "pinned": conversation.pinned,
        "muted": not conversation.mute.is_off(),
        "draft": conversation.draft,
        "last": text_of(conversation.last.content) if conversation.last else None,
        "peerRead": conversation.peer_read,
        "peerDelivered": conversation.peer_delivered,
    }


def message_json(message: chat.Message) -> Json:
    error = message.state.failure.name if isinstance(message.state, SendState.FAILED) else None
    return {
        "status": "failed" if error else "sent" if message.state.is_sent() else "pending",
        "error": error,
        "seq": message.seq,
        "cmid": message.id,
        "sender": message.sender,
        "kind": kind_of(message.content),
        "text": text_of(message.content),
        "edited": message.edited_at is not None,
        "replyTo": message.options.reply_to,
        "reactions": {reaction.text: reaction.count for reaction in message.reactions},
        "ownReactions": [reaction.text for reaction in message.reactions if reaction.own],
        "replies": message.thread.replies if message.thread else 0,
    }


def thread_json(conversation: str, thread: chat.MessageThread) -> Json:
    return {
        "conversation": conversation,
        "root": thread.root,
        "replies": thread.summary.replies,
        "unread": thread.summary.unread,
        "following": thread.summary.following,
    }


def write(line: Json) -> None:
    print(json.dumps(line), flush=True)


class Adapter:
    """Reads the runner's lines, and opens and closes the app."""

    def __init__(self) -> None:
        self.app: App | None = None
        self.tokens: asyncio.Queue[str] = asyncio.Queue()

    async def serve(self) -> None:
        lines = asyncio.StreamReader(limit=2**24)
        await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)

        async with asyncio.TaskGroup() as commands:
            async for line in lines:
                received = json.loads(line)
                if "do" in received:
                    commands.create_task(self.respond(received))
                else:
                    self.tokens.put_nowait(received["token"])
        await self.close()

    async def respond(self, command: Json) -> None:
        started_at = time.perf_counter()
        try:
            response: Json = {"ok": await self.run(command) or {}}
        except Exception as error:
            response = {"error": repr(error)}
        write(response | {"ms": (time.perf_counter() - started_at) * 1000})

    async def run(self, command: Json) -> Json | None:
        if command["do"] == "open":
            await self.open(command)
            return None

        assert self.app, "no client is open"
        if command["do"] not in ("close", "logOut"):
            return await self.app.run(command)

        if command["do"] == "logOut":
            await self.app.client.log_out()
        await self.close()
        return None

    async def open(self, command: Json) -> None:
        opening = ChatClient.open(
            command["folder"],
            command["url"],
            command["user"],
            device=command["device"],
            token=self.ask_for_token if command["login"] == "backend" else None,
            password=command["password"] if command["login"] == "password" else None,
        )

        cleanup = contextlib.AsyncExitStack()
        self.app = App(await cleanup.enter_async_context(opening), cleanup)
        await self.app.show_home(command["rows"], command.get("waitForRows", False))

    async def close(self) -> None:
        if self.app:
            await self.app.cleanup.aclose()
        self.app = None

    async def ask_for_token(self) -> str:
        write({"ask": "token"})
        return await self.tokens.get()


if __name__ == "__main__":
    asyncio.run(Adapter().serve())
