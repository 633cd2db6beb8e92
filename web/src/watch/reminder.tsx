// "Notify me": a Web Push notification when the stream begins.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Api } from "../core/api";
import { ownBase } from "../core/base";
import { recall, remember } from "../core/remember";
import { needsHomeScreen } from "../messages/notify/subscription";
import type { Schemas } from "../schemas";
import { t } from "../words/watch-dialogs";
import { type Place, signed } from "./place";

const PATH = "/v1/push/reminder";

export function TellMe({ place, token }: { place: Place; token: string }): JSX.Element | null {
  const [key, setKey] = useState<string>();
  const [isSet, setIsSet] = useState(false);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState("");
  const api = new Api(token);

  useEffect(() => {
    // Without a key the server sends no Web Push, and nothing is offered.
    api.get<Schemas["PushInfo"]>(PATH).then(
      ({ vapidPublicKey }) => setKey(vapidPublicKey),
      () => {},
    );
    isWaiting(api, place).then(setIsSet, () => {});
  }, []);

  if (key === undefined) return null;
  if (!("PushManager" in window)) return needsHomeScreen() ? <p>{t("needsHomeScreen")}</p> : null;

  const toggle = async (): Promise<void> => {
    if (isBusy) return;
    setBusy(true);
    setProblem("");
    try {
      await (isSet ? withdraw(api, place) : register(api, place, key));
      setIsSet(!isSet);
    } catch {
      setProblem(Notification.permission === "denied" ? t("notificationsBlocked") : t("reminderFailed"));
    }
    setBusy(false);
  };

  return (
    <>
      <button type="button" class="primary" aria-busy={isBusy} onClick={() => void toggle()}>
        {isSet ? t("doNotNotify") : t("notifyMe")}
      </button>
      <p role="status">{problem || (isSet ? t("willNotify") : "")}</p>
    </>
  );
}

async function register(api: Api, place: Place, key: string): Promise<void> {
  // First, because browsers ask only straight after a click.
  if ((await Notification.requestPermission()) !== "granted") throw new Error("notifications are not allowed");

  // The worker has no catalogue of its own.
  const script = `${ownBase()}/watch-worker.js?${new URLSearchParams({ text: t("hasBegun") })}`;
  const { pushManager } = await activated(await navigator.serviceWorker.register(script, { scope: scope() }));

  const applicationServerKey = Uint8Array.from(atob(key.replaceAll("-", "+").replaceAll("_", "/")), (char) =>
    char.charCodeAt(0),
  );
  const known = await pushManager.getSubscription();
  if (known !== null && new Uint8Array(known.options.applicationServerKey ?? []).join() !== applicationServerKey.join())
    await known.unsubscribe();

  await put(api, place, await pushManager.subscribe({ userVisibleOnly: true, applicationServerKey }));
  remember(`watch.reminder.${place.stream}`, "1");
}

async function withdraw(api: Api, place: Place): Promise<void> {
  // The subscription stays: it serves other streams too.
  const endpoint = (await subscription())?.endpoint;
  if (endpoint !== undefined) await api.ask("POST", `${PATH}/withdraw`, { endpoint });
  remember(`watch.reminder.${place.stream}`, "");
}

/** Whether this browser wants to be notified. The server forgets a reminder that it has sent, so it is told again. */
async function isWaiting(api: Api, place: Place): Promise<boolean> {
  const known = recall(`watch.reminder.${place.stream}`) === "1" ? await subscription() : undefined;
  if (known !== undefined) await put(api, place, known);
  return known !== undefined;
}

async function put(api: Api, place: Place, subscribed: PushSubscription): Promise<void> {
  const { endpoint, keys } = subscribed.toJSON();
  await api.ask("PUT", PATH, { endpoint, keys, page: signed(location.origin + location.pathname, place.signature) });
}

async function subscription(): Promise<PushSubscription | undefined> {
  const registration = await navigator.serviceWorker.getRegistration(scope());
  return (registration?.scope === scope() && (await registration.pushManager.getSubscription())) || undefined;
}

/** Waits for a registration's worker. `serviceWorker.ready` would be content with that of the messages page. */
async function activated(registration: ServiceWorkerRegistration): Promise<ServiceWorkerRegistration> {
  const starting = registration.active ? null : (registration.installing ?? registration.waiting);
  while (starting !== null && !["activated", "redundant"].includes(starting.state)) {
    await new Promise((changed) => starting.addEventListener("statechange", changed, { once: true }));
  }
  return registration;
}

/** A scope of its own, because logging out of the messages page ends that page's subscription. */
function scope(): string {
  return `${ownBase()}/watch/`;
}
