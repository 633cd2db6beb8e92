"""Stand-ins for the three models of a voice agent, which need no account and no download."""

import asyncio
from collections.abc import Sequence

from livekit import rtc
from livekit.agents import DEFAULT_API_CONNECT_OPTIONS, APIConnectOptions, APIError, llm, stt, tts, utils

ESPEAK_SAMPLE_RATE = 22_050


class Stopwatch(stt.STT):
    """In place of speech recognition: it only notes how long somebody spoke."""

    def __init__(self) -> None:
        super().__init__(capabilities=stt.STTCapabilities(streaming=False, interim_results=False))

    async def _recognize_impl(self, buffer: utils.AudioBuffer, **_: object) -> stt.SpeechEvent:
        seconds = rtc.combine_audio_frames(buffer).duration
        heard = stt.SpeechData(language="en", text=f"something for {seconds:.0f} seconds")
        return stt.SpeechEvent(type=stt.SpeechEventType.FINAL_TRANSCRIPT, alternatives=[heard])


class Parrot(llm.LLM):
    """In place of a language model: it repeats the last message."""

    def chat(
        self,
        *,
        chat_ctx: llm.ChatContext,
        tools: Sequence[llm.Tool] | None = None,
        conn_options: APIConnectOptions = DEFAULT_API_CONNECT_OPTIONS,
        **_: object,
    ) -> llm.LLMStream:
        return ParrotStream(self, chat_ctx=chat_ctx, tools=list(tools or []), conn_options=conn_options)


class ParrotStream(llm.LLMStream):
    async def _run(self) -> None:
        last = self.chat_ctx.messages()[-1]
        answer = llm.ChoiceDelta(role="assistant", content=f"You said {last.text_content}.")
        self._event_ch.send_nowait(llm.ChatChunk(id=utils.shortuuid(), delta=answer))


class Espeak(tts.TTS):
    """In place of a natural voice: the program espeak-ng."""

    def __init__(self) -> None:
        capabilities = tts.TTSCapabilities(streaming=False)
        super().__init__(capabilities=capabilities, sample_rate=ESPEAK_SAMPLE_RATE, num_channels=1)

    def synthesize(
        self, text: str, *, conn_options: APIConnectOptions = DEFAULT_API_CONNECT_OPTIONS
    ) -> tts.ChunkedStream:
        return EspeakStream(tts=self, input_text=text, conn_options=conn_options)


class EspeakStream(tts.ChunkedStream):
    async def _run(self, output_emitter: tts.AudioEmitter) -> None:
        # The text comes from users, so it is no part of the command line.
        pipe = asyncio.subprocess.PIPE
        espeak = await asyncio.create_subprocess_exec("espeak-ng", "--stdin", "--stdout", stdin=pipe, stdout=pipe)
        wav, _ = await espeak.communicate(self.input_text.encode())
        if espeak.returncode != 0:
            raise APIError(f"espeak-ng ended with status {espeak.returncode}")

        output_emitter.initialize(
            request_id=utils.shortuuid(), sample_rate=ESPEAK_SAMPLE_RATE, num_channels=1, mime_type="audio/wav"
        )
        output_emitter.push(wav)
        output_emitter.flush()
