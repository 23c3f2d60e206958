/**
 * SilentLink: a way to PostgreSQL or its pooler that can fall silent. The server never learns of a connection's end.
 * @module
 */

/** A statement ends with the message Sync, at which the server commits. */
const SYNC_BYTES = 5;

export class SilentLink implements Disposable {
  /** Whether the client has ended a connection with a reset. */
  wasReset = false;
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #open = new DisposableStack();
  readonly #target: URL;
  /** That of the present connections. */
  #line = { isSilent: false };
  #vanishing: { readonly text: string; readonly done: () => void } | undefined;

  constructor(url: string) {
    this.#target = new URL(url);
    void this.#accept();
  }

  get url(): string {
    return Object.assign(new URL(this.#target), { port: this.#listener.addr.port }).href;
  }

  /** Silences the present connections; new ones work. */
  silence(): void {
    this.#line.isSilent = true;
    this.#line = { isSilent: false };
  }

  /** Passes all but the last bytes of the next statement that has `text`, and then nothing on any connection. */
  vanishIn(text: string): Promise<void> {
    return new Promise((done) => this.#vanishing = { text, done });
  }

  [Symbol.dispose](): void {
    this.#listener.close();
    this.#open.dispose();
  }

  async #accept(): Promise<void> {
    for await (const near of this.#listener) {
      this.#open.use(near);
      const line = this.#line;
      if (line.isSilent) continue;
      const far = await Deno.connect({ hostname: "127.0.0.1", port: Number(this.#target.port) });
      if (this.#open.disposed) return far.close();
      this.#open.use(far);
      this.#pass(far, near, line).catch(() => {});
      this.#pass(near, far, line).catch((error) => {
        this.wasReset ||= error instanceof Deno.errors.ConnectionReset;
      });
    }
  }

  async #pass(from: Deno.Conn, to: Deno.Conn, line: { isSilent: boolean }): Promise<void> {
    const buffer = new Uint8Array(64 * 1024);
    for (let count = await from.read(buffer); count !== null; count = await from.read(buffer)) {
      if (line.isSilent) continue;
      const vanishing = this.#vanishing;
      const isLast = vanishing !== undefined &&
        new TextDecoder().decode(buffer.subarray(0, count)).includes(vanishing.text);
      if (isLast) line.isSilent = true;
      const end = isLast ? count - SYNC_BYTES : count;
      for (let at = 0; at < end;) at += await to.write(buffer.subarray(at, end));
      if (isLast) vanishing.done();
    }
  }
}
