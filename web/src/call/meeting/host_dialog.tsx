// Dialogs that only hosts may use.

import type { ComponentChild, JSX } from "preact";
import { useEffect } from "preact/hooks";
import type { CallContext } from "../features";

/** `call`, with dialogs that close when the user is no longer a host. */
export function forHosts(call: CallContext): Pick<CallContext, "showDialog"> {
  return {
    showDialog: (title, content) =>
      call.showDialog(title, (close) => (
        <WhileHost call={call} close={close}>
          {content(close)}
        </WhileHost>
      )),
  };
}

function WhileHost({
  call,
  close,
  children,
}: {
  call: CallContext;
  close(): void;
  children: ComponentChild;
}): JSX.Element {
  useEffect(() => call.onMeetingChange(() => call.isHost() || close()), [call, close]);
  return <>{children}</>;
}
