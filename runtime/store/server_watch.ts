/**
 * ServerWatch: what a node knows of the moments at which its store may have lost acknowledged writes.
 *
 * Intuition: writes are lost only when the server restarts or another takes over, and either ends its connections. A new
 * connection is known before anything is read from it, so precautions go by that. But most lead to the same server
 * again, so people are only told once the server has said that it is another.
 * @module
 */

/** One per store. */
export class ServerWatch {
  #intactSinceMs: number;
  #servers: readonly string[] = [];
  #listener: (server: string) => void = () => {};

  constructor(private readonly wallMs: () => number) {
    this.#intactSinceMs = wallMs();
  }

  /** Writes from before this time may be lost (ms, wall clock). */
  get intactSinceMs(): number {
    return this.#intactSinceMs;
  }

  /** `listener` is called after a restart or failover, with a name for it that is the same on every node. */
  onReplaced(listener: (server: string) => void): void {
    this.#listener = listener;
  }

  /** When the store is opened: its server has been the primary for this long, so what is younger is intact. */
  primaryFor(ms: number): void {
    this.#intactSinceMs = this.wallMs() - ms;
  }

  /** A connection was made. */
  connected(): void {
    this.#intactSinceMs = this.wallMs();
  }

  /** These servers take the writes now; each has a new name after a restart. */
  saw(servers: readonly string[]): void {
    const gone = this.#servers.filter((one) => !servers.includes(one));
    this.#servers = servers;
    if (gone.length === 0) return;
    // A proxy may have kept the connection open.
    this.connected();
    this.#listener(gone.sort().join());
  }
}
