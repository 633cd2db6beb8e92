// Lets the messages page open without a network.

import { KEEP_PAGE, WORKER_URL } from "../worker/protocol";

/** Has the service worker keep the page's own files. Browsers allow that only with TLS, and on localhost. */
export function keepPageOffline(): void {
  if (!("serviceWorker" in navigator)) return;

  // After an upgrade of the node, a new worker takes over, which has other files to keep.
  const { serviceWorker } = navigator;
  const ask = (): void => void serviceWorker.ready.then(({ active }) => active?.postMessage(KEEP_PAGE));
  serviceWorker.oncontrollerchange = ask;
  // If it fails, the page works online as before.
  serviceWorker.register(WORKER_URL).then(ask, () => {});
}
