// A page with the components under `StrictMode`. It notes its sockets, and each row that is drawn.

import { TimelineWindow } from "@stoa/im";
import { openChat } from "@stoa/im/expo";
import { ChatTheme, Composer, MessageList, MessageRow } from "@stoa/im/native";
import { ChatProvider, useTimeline } from "@stoa/im/react";
import { Profiler, StrictMode } from "react";
import { createRoot } from "react-dom/client";

const probe = { sockets: 0, drawn: new Set(), olderMayCome: Promise.resolve() };
window.probe = probe;
window.WebSocket = class extends WebSocket {
  constructor(...args) {
    super(...args);
    probe.sockets += 1;
  }
};

function NotedRow(props) {
  return (
    <Profiler id="row" onRender={() => probe.drawn.add(props.row.key)}>
      <div data-seq={props.row.message?.seq}>
        <MessageRow {...props} />
      </div>
    </Profiler>
  );
}

function Count({ id }) {
  return <div style={{ display: "none" }}>{useTimeline(id).messages.length}</div>;
}

const root = createRoot(document.getElementById("root"));

probe.open = async ({ url, user, token }) => {
  const client = await openChat({ url, user, tokens: async () => ({ token, device: "page" }) });
  probe.client = client;
  probe.older = (id) => client.conversation(id).shared.older();
  const { older } = TimelineWindow.prototype;
  TimelineWindow.prototype.older = function () {
    return probe.olderMayCome.then(() => older.call(this));
  };
};

/** Without a `theme`, only the hook is there, and pages come fast. */
probe.draw = (id, theme) =>
  root.render(
    <StrictMode>
      <ChatProvider client={probe.client}>
        {!theme && <Count id={id} />}
        {theme && (
          <ChatTheme {...theme}>
            <MessageList conversation={id} Row={NotedRow} />
            <Composer conversation={id} />
          </ChatTheme>
        )}{" "}
      </ChatProvider>
    </StrictMode>,
  );
