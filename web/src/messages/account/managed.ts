// An account from a roster can neither rename nor delete itself.

import type { Client } from "@stoa/im";
import { useEffect, useState } from "preact/hooks";
import type { Schemas } from "../../schemas";

/** Whether the user's account is such a one. Undefined until the server has answered. */
export function useIsManaged(client: Client): boolean | undefined {
  const [isManaged, setManaged] = useState<boolean>();
  useEffect(() => {
    // Without an answer everything is offered, and the server decides.
    client.rest.ask<Schemas["Account"]>("GET", `/accounts/${encodeURIComponent(client.user)}`).then(
      ({ listed = false }) => setManaged(listed),
      () => setManaged(false),
    );
  }, [client]);
  return isManaged;
}
