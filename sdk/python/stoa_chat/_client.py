"""Context managers and asynchronous iterators for the generated client."""

import asyncio
import atexit
import contextlib
import dataclasses
import os
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from typing import Protocol, Self

from . import _native as native

PAGE = 50

# A thread that is still in a callback when the interpreter ends would abort the process.
atexit.register(native.wait_for_threads)

# The generated `repr` shows no fields, and lists print their items with it.
for _record in vars(native).values():
    if isinstance(_record, type) and dataclasses.is_dataclass(_record):
        _record.__repr__ = _record.__str__  # type: ignore[method-assign]


class _NativeView[Value](Protocol):
    def current(self) -> Value: ...
    async def next(self) -> Value: ...
    async def load_more(self, count: int) -> None: ...
    async def load_newer(self, count: int) -> None: ...
    def stop(self) -> None: ...


async def _until_closed[Value](next_value: Callable[[], Awaitable[Value]]) -> AsyncIterator[Value]:
    while True:
        try:
            value = await next_value()
        except native.ChatError.Closed:
            return
        yield value


class View[Value]:
    """A value that the client keeps up to date.

    `async for` yields the latest value and then each change, until the client closes. A slow loop skips values.
    `current` and `load_more` work inside `async with`, or inside that loop. Inside `async with`, all loops share
    one position: each value goes to only one of them.
    """

    def __init__(self, watch: Callable[[], Awaitable[_NativeView[Value]]]) -> None:
        self._watch = watch
        self._view: _NativeView[Value] | None = None
        self._is_entered = False

    async def __aenter__(self) -> Self:
        if self._is_entered:
            raise RuntimeError("the view is open already")
        self._view = await self._watch()
        self._is_entered = True
        return self

    async def __aexit__(self, *_: object) -> None:
        self._opened().stop()
        self._view = None
        self._is_entered = False

    async def __aiter__(self) -> AsyncIterator[Value]:
        if self._is_entered:
            async for value in _until_closed(self._opened().next):
                yield value
            return

        view = self._view = await self._watch()
        try:
            async for value in _until_closed(view.next):
                yield value
        finally:
            view.stop()
            # After a `break`, asyncio gets here later, when another loop may have begun.
            if self._view is view:
                self._view = None

    @property
    def current(self) -> Value:
        """The latest value."""
        return self._opened().current()

    async def load_more(self, count: int = PAGE) -> None:
        """Makes a list of conversations, messages or threads longer."""
        await self._opened().load_more(count)

    async def load_newer(self, count: int = PAGE) -> None:
        """Adds newer messages to a timeline that was opened at one."""
        await self._opened().load_newer(count)

    def _opened(self) -> _NativeView[Value]:
        if self._view is None:
            raise RuntimeError("the view is not open: use `async with` or `async for`")
        return self._view


class _TokenFunction(native.TokenProvider):
    def __init__(self, function: Callable[[], Awaitable[str | None]]) -> None:
        self._function = function

    async def token(self) -> str | None:
        return await self._function()


class ChatClient(native.NativeClient):
    """One account's chat. Its actions, such as `send_text`, are inherited coroutines that raise `ChatError`."""

    @classmethod
    @contextlib.asynccontextmanager
    async def open(
        cls,
        folder: str | os.PathLike[str],
        url: str,
        user: str,
        *,
        token: Callable[[], Awaitable[str | None]] | None = None,
        password: str | None = None,
        storage: native.LoginStorage | None = None,
        device: str | None = None,
        platform: native.Platform | None = None,
        app_version: str = "",
        download_bytes_max: int | None = None,
        root_certificates: Iterable[bytes] = (),
        only_given_roots: bool = False,
    ) -> AsyncIterator[Self]:
        """Opens the account's store in `folder`, connects in the background, and closes at the end of the block.

        `token` fetches an access token from your back end, or returns `None` if the user has logged out. `password`
        logs in instead, and keeps the refresh token in `storage`, or else in `folder`. With neither, the client
        continues that login. `root_certificates` are in DER, and are trusted beside the system's, or with
        `only_given_roots` in their place.
        """
        login: native.Login
        if token is not None:
            if password is not None or storage is not None:
                raise ValueError("token cannot be combined with password or storage")
            login = native.Login.BACKEND(_TokenFunction(token))
        elif password is not None:
            login = native.Login.PASSWORD(password, storage)
        else:
            login = native.Login.STORED(storage)

        options = native.Options(
            folder=os.fspath(folder),
            url=url,
            user=user,
            device=device,
            platform=platform,
            app_version=app_version,
            download_bytes_max=download_bytes_max,
            root_certificates=list(root_certificates),
            only_given_roots=only_given_roots,
        )

        # The library calls back from its own thread, which has no event loop.
        native.uniffi_set_default_event_loop(asyncio.get_running_loop())  # type: ignore[arg-type]
        opened = await native.open_native_client(options, login)

        # UniFFI made an object of the base class, and this class adds no state to it.
        opened.__class__ = cls
        assert isinstance(opened, cls)
        try:
            yield opened
        finally:
            await opened.shut_down()

    async def send_file(  # type: ignore[override]
        self, conversation: str, path: str | os.PathLike[str], name: str, options: native.SendOptions | None = None
    ) -> str:
        """Puts the file at `path` into the outbox, and returns the message's id."""
        return await super().send_file(conversation, os.fspath(path), name, options)

    def events(self) -> AsyncIterator[native.Event]:
        """What happens from this call on, such as a message that arrives."""
        return _until_closed(self.watch_events().next)

    async def new_messages(self) -> AsyncIterator[native.Message]:
        """Each message of other users once, also those that came while the client was closed."""
        stream = await self.watch_new_messages()
        try:
            async for message in _until_closed(stream.next):
                yield message
        finally:
            stream.stop()

    def status(self) -> View[native.Status]:
        """The connection, and whether the lists have caught up."""
        return View(self.watch_status)

    def unread(self) -> View[native.Unread]:
        """The total of unread messages."""
        return View(self.watch_unread)

    def conversations(self, count: int = PAGE) -> View[native.ConversationList]:
        """The top of the list of conversations."""
        return View(lambda: self.watch_conversations(count))

    def conversation(self, conversation: str) -> View[native.Conversation | None]:
        """One conversation, if the user has it."""
        return View(lambda: self.watch_conversation(conversation))

    def timeline(self, conversation: str, thread: int | None = None, count: int = PAGE) -> View[native.Timeline]:
        """The newest messages of a conversation, or of one of its threads."""
        return View(lambda: self.watch_timeline(conversation, thread, count))

    def timeline_at(self, conversation: str, seq: int, count: int = PAGE) -> View[native.Timeline]:
        """The messages around one, such as a search hit, a quote or a pin. Those of a reply are its thread's."""
        return View(lambda: self.watch_timeline_at(conversation, seq, count))

    def waiting_changes(self) -> View[list[native.WaitingChange]]:
        """The edits, recalls, reactions, pins and schedules that wait for the server."""
        return View(self.watch_waiting_changes)

    def threads(self, conversation: str, count: int = PAGE) -> View[native.ThreadList]:
        """The threads of a conversation."""
        return View(lambda: self.watch_threads(conversation, count))

    def contacts(self) -> View[native.Contacts]:
        """Friends, friend requests and blocked users."""
        return View(self.watch_contacts)

    def scheduled(self) -> View[list[native.ScheduledMessage]]:
        """The user's scheduled messages."""
        return View(self.watch_scheduled)

    def profile(self, user: str) -> View[native.Profile | None]:
        """A user's profile, once it is known."""
        return View(lambda: self.watch_profile(user))

    def group(self, group: str) -> View[native.Group | None]:
        """A group, once it is known."""
        return View(lambda: self.watch_group(group))

    def presence(self, users: list[str]) -> View[list[native.Presence]]:
        """Whether these users are there."""
        return View(lambda: self.watch_presence(users))

    def typing(self, conversation: str) -> View[list[str]]:
        """Who is typing in a conversation."""
        return View(lambda: self.watch_typing(conversation))

    def live_chat(self, room: str, token: str | None = None) -> View[native.LiveChat]:
        """A live chat. The user is in it while the view is open."""
        return View(lambda: self.watch_live_chat(room, token))
