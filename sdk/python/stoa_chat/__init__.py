"""The chat client of Stoa for asyncio, with an offline store. Begin with `ChatClient.open`."""

from ._client import ChatClient as ChatClient
from ._client import View as View

# The records, enums and errors. `cargo xtask package` generates this module.
from ._native import *  # noqa: F403
