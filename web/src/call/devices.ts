// Local camera and microphone: published once they open, closed if the call ends first. Pure.

import type { Capture } from "../core/media/capture";
import type { Problem } from "../core/problem";

/** The devices that are captured. */
export type Use = "camera" | "microphone";

/** A local track. */
export interface Stoppable {
  stop: () => void;
}

/** The room's side of it. */
export interface Publications<V, A> {
  camera: (track: V) => Promise<unknown>;
  microphone: (track: A) => Promise<unknown>;
  /** Takes a track back that was given up while it was being published. */
  unpublish: (track: V | A) => Promise<unknown>;
  isPublished: (use: Use) => boolean;
  /** Whether it is published and not muted. */
  isEnabled: (use: Use) => boolean;
  /** Mutes what is published, or opens it again. */
  enable: (use: Use, on: boolean) => Promise<unknown>;
  /** Why a device did not start or a track was not published. */
  explain: (error: unknown, use: Use) => Problem;
}

/** Events from the devices to the page. */
export interface DeviceEvents {
  changed: () => void;
  failed: (problem: Problem) => void;
}

/**
 * The devices of one call. Tracks that are published are stopped by the room when it is left; all others are stopped
 * here.
 */
export class CallDevices<V extends Stoppable, A extends Stoppable> {
  /** Nothing is published before this resolves. */
  heldUntil: Promise<void> | undefined;
  private over = false;
  /** Devices whose answer is being waited for: one of several waits publishes it. */
  private readonly awaited = new Set<Use>();
  /** How published devices are to be while they are being muted or opened again. */
  private readonly wishes = new Map<Use, boolean>();

  constructor(
    private readonly captures: { camera: Capture<V>; microphone: Capture<A> },
    private readonly room: Publications<V, A>,
    private readonly events: DeviceEvents,
  ) {
    for (const capture of [captures.camera, captures.microphone]) capture.changed = events.changed;
  }

  /** Whether a device is being opened for the first time. */
  isOpening(use: Use): boolean {
    return this.captures[use].wanted;
  }

  /** Whether a device is wanted, and others do not get it yet. */
  isStarting(use: Use): boolean {
    return this.isOpening(use) || (this.wishes.get(use) === true && !this.room.isEnabled(use));
  }

  /** Whether a device is on, or will be when what is under way is done. */
  isWanted(use: Use): boolean {
    return this.isOpening(use) || (this.wishes.get(use) ?? this.room.isEnabled(use));
  }

  /** Publishes what is open or on its way. */
  async publishAll(): Promise<void> {
    await Promise.all([this.publishCamera(), this.publishMicrophone()]);
  }

  /** Turns a device off if it is on or starting, else on. `deviceId` is the one to open, if it was chosen. */
  async toggle(use: Use, deviceId: string | undefined): Promise<void> {
    if (this.captures[use].wanted) return this.captures[use].stop();
    if (this.room.isPublished(use)) return this.enable(use, !(this.wishes.get(use) ?? this.room.isEnabled(use)));
    await this.open(use, deviceId);
  }

  /** Opens a device, in place of one that is starting, and publishes it. */
  async open(use: Use, deviceId: string | undefined): Promise<void> {
    if (this.over) return;
    void this.captures[use].start(deviceId);
    await (use === "camera" ? this.publishCamera() : this.publishMicrophone());
  }

  /** Closes what is not published: what is open now, and what is on its way when it comes. */
  stop(): void {
    this.captures.camera.stop();
    this.captures.microphone.stop();
  }

  /** The call is over, and nothing is opened any more. */
  close(): void {
    this.over = true;
    this.stop();
  }

  private publishCamera(): Promise<void> {
    return this.publish("camera", this.captures.camera, this.room.camera);
  }

  private publishMicrophone(): Promise<void> {
    return this.publish("microphone", this.captures.microphone, this.room.microphone);
  }

  private async publish<T extends V | A>(use: Use, capture: Capture<T>, send: (track: T) => Promise<unknown>): Promise<void> {
    // What failed before the call was shown there.
    if (!capture.wanted || this.awaited.has(use)) return;
    this.awaited.add(use);
    await this.heldUntil;
    // It may have been started again by the time this goes on.
    do await capture.settled();
    while (capture.state.kind === "starting");
    this.awaited.delete(use);
    if (this.over) return;
    if (capture.state.kind === "failed") return this.events.failed(capture.state.problem);
    if (capture.state.kind !== "on") return;
    const { track } = capture.state;
    const isCurrent = () => capture.state.kind === "on" && capture.state.track === track;
    try {
      await send(track);
    } catch (error) {
      if (!isCurrent()) return;
      capture.stop();
      return this.events.failed(this.room.explain(error, use));
    }
    if (isCurrent()) capture.take();
    else if (!this.over) await this.room.unpublish(track).catch(() => {});
  }

  /** A change of mind while the device answers is carried out after it. */
  private async enable(use: Use, on: boolean): Promise<void> {
    const isBusy = this.wishes.has(use);
    this.wishes.set(use, on);
    this.events.changed();
    if (isBusy) return;
    try {
      for (let done: boolean | undefined; done !== this.wishes.get(use); ) {
        done = this.wishes.get(use) === true;
        await this.room.enable(use, done);
      }
    } catch (error) {
      if (!this.over) this.events.failed(this.room.explain(error, use));
    } finally {
      this.wishes.delete(use);
      this.events.changed();
    }
  }
}
