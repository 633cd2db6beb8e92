// A page of `@livekit/components-react`: its ready-made conference, and what its hooks say of a voice assistant.

import "@livekit/components-styles";

import { LiveKitRoom, useTranscriptions, useVoiceAssistant, VideoConference } from "@livekit/components-react";
import { useEffect } from "react";
import { createRoot } from "react-dom/client";

/** Every state that the assistant has had. Some last too briefly to be found in the page. */
window.assistantStates = [];

function Assistant() {
  const { state, audioTrack } = useVoiceAssistant();
  const captions = useTranscriptions();
  useEffect(() => {
    window.assistantStates.push(state);
  }, [state]);

  return (
    <p id="assistant" data-state={state} data-voice={audioTrack?.participant.identity}>
      {captions.map(({ text }) => text).join(" ")}
    </p>
  );
}

const query = new URLSearchParams(location.search);

createRoot(document.querySelector("main")).render(
  <LiveKitRoom
    serverUrl={query.get("url")}
    token={query.get("token")}
    video={query.has("camera") && { resolution: { width: 640, height: 360 } }}
    data-lk-theme="default"
    style={{ height: "80vh" }}
  >
    <VideoConference />
    <Assistant />
  </LiveKitRoom>,
);
