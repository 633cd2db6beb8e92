"""A voice agent that joins every room, greets whoever is there and answers what they say or type."""

import asyncio
import os
import traceback

from livekit.agents import Agent, AgentServer, AgentSession, JobContext, cli
from stand_ins import Espeak, Parrot, Stopwatch

CALLS_MAX = 10


def load(worker: AgentServer) -> float:
    """The share of this worker's places that is taken. By default the load is that of the CPU."""
    return len(worker.active_jobs) / CALLS_MAX


def exit_on_error(task: asyncio.Task) -> None:
    """Has the node restart a job whose code throws. Before 1.9, the framework reports it as done."""
    if not task.cancelled() and task.exception():
        traceback.print_exception(task.exception())
        os._exit(1)


server = AgentServer(
    load_fnc=load,
    load_threshold=0.99,
    num_idle_processes=1,
    initialize_process_timeout=60,
    host="127.0.0.1",
    port=0,
)


@server.rtc_session()
async def talk(job: JobContext) -> None:
    asyncio.current_task().add_done_callback(exit_on_error)
    session = AgentSession(
        stt=Stopwatch(),
        llm=Parrot(),
        tts=Espeak(),
        turn_handling={"turn_detection": "vad", "interruption": {"mode": "vad"}},
    )
    await session.start(agent=Agent(instructions="Answer briefly."), room=job.room)

    person = await job.wait_for_participant()
    session.say(f"Hello, {person.name or person.identity}. Say something.")


if __name__ == "__main__":
    cli.run_app(server)
