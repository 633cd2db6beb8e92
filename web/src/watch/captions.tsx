// Live captions, read from the stream's HLS text track whichever protocol plays the video.
//
// They always lag behind the speech, so each is shown as soon as it is known, and not at its place on a timeline.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ownBase } from "../core/base";
import { fileUrl, type Place } from "./place";
import { type Cue, readCues, readSegments } from "./playlists";

const READ_EVERY_MS = 1_000;
/** The least time to read a caption. */
const SHOWN_MS_MIN = 1_500;
/** Beyond this many waiting captions, the oldest are left out. */
const WAITING_MAX = 3;
/** Most files that are read in one round, such as the first. */
const FILES_AT_ONCE_MAX = 3;

export function Captions({ place }: { place: Place }): JSX.Element {
  const [text, setText] = useState("");

  useEffect(() => {
    const reader = new CaptionReader(place, setText);
    return () => reader.close();
  }, [place]);

  return (
    <p class="screen-captions" dir="auto" hidden={text === ""}>
      {text}
    </p>
  );
}

/** Polls the text track, and shows its cues one after another. */
class CaptionReader {
  private readonly over = new AbortController();
  private waiting: Cue[] = [];
  private readFiles: string[] = [];
  /** The cues of the last file. One that spans two files is in both. */
  private lastCues: Cue[] = [];
  private reading: ReturnType<typeof setTimeout> | undefined;
  private showing: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly place: Place,
    private readonly show: (text: string) => void,
  ) {
    void this.poll();
  }

  close(): void {
    this.over.abort();
    clearTimeout(this.reading);
    clearTimeout(this.showing);
  }

  private async poll(): Promise<void> {
    // What fails is tried in the next round.
    await this.readNewFiles().catch(() => {});
    if (!this.over.signal.aborted) this.reading = setTimeout(() => void this.poll(), READ_EVERY_MS);
  }

  private async readNewFiles(): Promise<void> {
    const listed = readSegments(await this.fetch("index.m3u8")).slice(-FILES_AT_ONCE_MAX);
    const fresh = listed.filter((name) => !this.readFiles.includes(name));
    this.readFiles = listed;

    for (const name of fresh) {
      const cues = readCues(await this.fetch(name));
      const isNew = (cue: Cue): boolean =>
        !this.lastCues.some(({ start, text }) => start === cue.start && text === cue.text);
      this.waiting = [...this.waiting, ...cues.filter(isNew)].slice(-WAITING_MAX);
      this.lastCues = cues;
    }
    if (this.showing === undefined) this.showNext();
  }

  private showNext(): void {
    const cue = this.waiting.shift();
    this.show(cue?.text ?? "");
    this.showing = cue && setTimeout(() => this.showNext(), Math.max(SHOWN_MS_MIN, (cue.end - cue.start) * 1_000));
  }

  private async fetch(name: string): Promise<string> {
    const answer = await fetch(fileUrl(ownBase(), this.place, `captions/${name}`), { signal: this.over.signal });
    if (!answer.ok) throw new Error(`the server answered with HTTP ${answer.status}`);
    return answer.text();
  }
}
