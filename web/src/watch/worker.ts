// The watch page's service worker: shows that a stream has begun, and opens its page at a click.

// The parts of a worker's scope that are used: TypeScript's own types for it cannot be mixed with those of pages.
interface Extendable {
  waitUntil(work: Promise<unknown>): void;
}

interface Push extends Extendable {
  data: { json(): { notification: { title: string; body: string; navigate: string } } } | null;
}

interface Tab {
  url: string;
  focus(): Promise<unknown>;
}

declare const self: {
  registration: ServiceWorkerRegistration;
  clients: {
    matchAll(which: { includeUncontrolled: boolean }): Promise<Tab[]>;
    openWindow(url: string): Promise<unknown>;
  };
  skipWaiting(): Promise<void>;
  addEventListener(type: "install", listener: () => void): void;
  addEventListener(type: "push", listener: (event: Push) => void): void;
  addEventListener(
    type: "notificationclick",
    listener: (event: Extendable & { notification: Notification }) => void,
  ): void;
};

self.addEventListener("install", () => void self.skipWaiting());

self.addEventListener("push", (event) => {
  // Without data, the browser has read the push itself and will show it.
  if (!event.data) return;

  const { title, body, navigate } = event.data.json().notification;
  const text = new URLSearchParams(location.search).get("text") ?? body;
  event.waitUntil(self.registration.showNotification(title, { body: text, data: navigate }));
});

self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(openPage(String(event.notification.data)));
});

async function openPage(url: string): Promise<unknown> {
  const tabs = await self.clients.matchAll({ includeUncontrolled: true });
  const tab = tabs.find((one) => new URL(one.url).pathname === new URL(url).pathname);
  return tab === undefined ? self.clients.openWindow(url) : tab.focus();
}

export {};
