// Requests that the client may have to make for thousands of conversations at once.

/** Requests of one backlog in flight at most. */
const IN_FLIGHT_MAX = 4;

/** Ids that wait for a request, each once. They wait here, so that they take no room in the connection's queue. */
export class Backlog {
  private readonly waiting = new Set<string>();
  /** The same ids as a stack: what has just happened goes before what a sync has found. */
  private readonly order: string[] = [];
  private readonly inFlight = new Set<string>();

  /** A `request` that fails is not repeated. Those of one id follow each other, so the latest response comes last. */
  constructor(private readonly request: (id: string) => Promise<unknown>) {}

  add(id: string): void {
    if (this.waiting.has(id)) return;
    this.waiting.add(id);
    if (!this.inFlight.has(id)) this.order.push(id);
    this.flow();
  }

  private flow(): void {
    while (this.inFlight.size < IN_FLIGHT_MAX) {
      const id = this.order.pop();
      if (id === undefined) return;
      this.waiting.delete(id);
      this.inFlight.add(id);

      const done = (): void => {
        this.inFlight.delete(id);
        if (this.waiting.has(id)) this.order.push(id);
        this.flow();
      };
      this.request(id).then(done, done);
    }
  }
}
