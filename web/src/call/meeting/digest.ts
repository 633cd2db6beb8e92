// Says events of one kind in few sentences, however many there are.

/** The pause after a sentence. What happens in it is said together at its end. */
const PAUSE_MS = 10_000;

/** Says the first name at once, and those that follow together. */
export class Digest {
  private names: string[] = [];
  private timer: ReturnType<typeof setTimeout> | undefined;

  /** `say` gets the first name, and how many there are with it. */
  constructor(private readonly say: (name: string, count: number) => void) {}

  add(name: string): void {
    this.names.push(name);
    if (this.timer === undefined) this.flush();
  }

  /** Drops what is not yet said. */
  clear(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    this.names = [];
  }

  private flush(): void {
    const [first, ...others] = this.names.splice(0);
    this.timer = undefined;
    if (first === undefined) return;

    this.say(first, others.length + 1);
    this.timer = setTimeout(() => this.flush(), PAUSE_MS);
  }
}
