// The socket's rate limits, kept on this side so that requests wait instead of being refused.

import type { Body, Limits } from "./wire.js";

/** The requests that count as sends, and those that count as pulls. */
const SENDS = ["send", "schedule"];
const PULLS = ["pull", "sync", "revisionsGet", "conversationList", "threadList", "scheduledList", "search"];

/** A token bucket. Without a rate it never runs out. */
class TokenBucket {
  private tokens: number;
  private filledAt = 0;

  constructor(
    private readonly perSecond = 0,
    readonly burst = 1,
  ) {
    this.tokens = burst;
  }

  /** Milliseconds until a token can be taken that leaves `reserve` others. */
  wait(now: number, reserve = 0): number {
    if (this.perSecond === 0) return 0;
    this.fill(now);
    return Math.max(0, Math.ceil(((reserve + 1 - this.tokens) * 1_000) / this.perSecond));
  }

  take(now: number): void {
    this.fill(now);
    this.tokens = Math.max(0, this.tokens - 1);
  }

  private fill(now: number): void {
    const elapsed = Math.max(0, now - this.filledAt);
    this.tokens = Math.min(this.burst, this.tokens + (elapsed * this.perSecond) / 1_000);
    this.filledAt = now;
  }
}

/** The limits of one socket on frames, messages and pulls. */
export class RateLimits {
  private readonly frames: TokenBucket;
  private readonly sends: TokenBucket;
  private readonly pulls: TokenBucket;

  constructor(limits: Limits = {}) {
    this.frames = new TokenBucket(limits.framesPerSecond, limits.framesBurst);
    this.sends = new TokenBucket(limits.sendsPerSecond, limits.sendsBurst);
    this.pulls = new TokenBucket(limits.pullsPerSecond, limits.pullsBurst ?? limits.pullsPerSecond);
  }

  /** Milliseconds until a request may go. One in the background leaves half the burst to the user's own. */
  wait(body: Body, isBackground: boolean, now: number): number {
    const wait = (bucket: TokenBucket | undefined): number =>
      bucket?.wait(now, isBackground ? Math.floor(bucket.burst / 2) : 0) ?? 0;
    return Math.max(wait(this.frames), wait(this.bucketOf(body)));
  }

  /** Counts a frame that was sent. */
  take(body: Body, now: number): void {
    this.frames.take(now);
    this.bucketOf(body)?.take(now);
  }

  private bucketOf(body: Body): TokenBucket | undefined {
    if (SENDS.some((name) => name in body)) return this.sends;
    return PULLS.some((name) => name in body) ? this.pulls : undefined;
  }
}
