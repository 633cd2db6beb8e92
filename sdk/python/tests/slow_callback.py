"""Exits while the client's thread is still in the callback that woke the event loop."""

import asyncio
import atexit
import importlib
import sys
import threading

exiting = threading.Event()
returned = threading.Event()

# These run in reverse order, with the handler of the SDK between them.
atexit.register(lambda: print("returned:", returned.is_set()))
chat = importlib.import_module("stoa_chat")
atexit.register(exiting.set)


async def main():
    loop = asyncio.get_running_loop()
    wake = loop.call_soon_threadsafe

    def wake_and_stay(*arguments, **options):
        wake(*arguments, **options)
        if threading.current_thread() is not threading.main_thread():
            exiting.wait()
            returned.set()

    loop.call_soon_threadsafe = wake_and_stay
    try:
        async with chat.ChatClient.open(sys.argv[1], sys.argv[2], "ada", password="not the password"):
            pass
    except chat.ChatError.Refused:
        print("refused")


asyncio.run(main())
