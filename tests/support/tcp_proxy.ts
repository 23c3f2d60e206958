/**
 * TcpProxy: forwards connections to a port of this machine; a test can interrupt them without notice to either end.
 *
 * While it is cut no data passes, in either direction, and no connection is closed: as with an unplugged cable, data
 * sent meanwhile arrives later, unless an end has given up.
 * @module
 */
import { pause } from "./eventually.ts";

/** The common state of the connections of one period. */
interface Line {
  /** Set: no data passes any more, as when the machine at the other end has lost power. */
  dead?: Promise<void>;
}

export class TcpProxy implements AsyncDisposable {
  readonly port: number;
  /** What the target sends arrives so much later. */
  delayMs = 0;
  /** How many bytes have passed, in both directions. */
  bytes = 0;
  /** In how many pieces: about one for each message, while there are few. */
  pieces = 0;
  readonly #listener: Deno.Listener<Deno.Conn, Deno.NetAddr>;
  readonly #open = new Set<Deno.Conn>();
  readonly #accepting: Promise<void>;
  #heal: (() => void) | undefined;
  #passable: Promise<void> = Promise.resolve();
  #line: Line = {};
  #refuses = false;
  readonly #atEnd: (() => void)[] = [];

  /** `target`: the port, chosen for each connection; with `tls` this end uses TLS with that certificate. */
  constructor(private readonly target: () => number, tls?: Deno.TlsCertifiedKeyPem) {
    const at = { hostname: "127.0.0.1", port: 0 };
    this.#listener = tls === undefined ? Deno.listen(at) : Deno.listenTls({ ...at, ...tls });
    this.port = this.#listener.addr.port;
    this.#accepting = this.#accept();
  }

  /** Stops passing data. Idempotent. */
  cut(): void {
    if (this.#heal === undefined) {
      this.#passable = new Promise((resolve) => this.#heal = resolve);
    }
  }

  /** Closes the present connections, and every new one until it is healed. */
  refuse(): void {
    this.#refuses = true;
    for (const connection of this.#open) close(connection);
  }

  /** Passes data again, starting with what waited. Idempotent. */
  heal(): void {
    this.#refuses = false;
    this.#heal?.();
    this.#heal = undefined;
  }

  /** Silences the present connections for good; new ones work. */
  silence(): void {
    this.#line.dead = new Promise((resolve) => this.#atEnd.push(resolve));
    this.#line = {};
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.heal();
    for (const resolve of this.#atEnd) resolve();
    this.#listener.close();
    for (const connection of this.#open) close(connection);
    await this.#accepting;
  }

  async #accept(): Promise<void> {
    const serving: Promise<void>[] = [];
    for await (const near of this.#listener) serving.push(this.#serve(near));
    await Promise.all(serving);
  }

  async #serve(near: Deno.Conn): Promise<void> {
    if (this.#refuses) return close(near);
    this.#open.add(near);
    const line = this.#line;
    await this.#passable;
    try {
      const far = await Deno.connect({ hostname: "127.0.0.1", port: this.target() });
      this.#open.add(far);
      for (const end of [near, far]) (end as Partial<Deno.TcpConn>).setNoDelay?.(true);
      await Promise.all([
        this.#pump(near, far, line),
        this.#pump(far, near, line, () => this.delayMs),
      ]);
      this.#open.delete(far);
    } catch {
      close(near);
    }
    this.#open.delete(near);
  }

  /** Passes data from one end to the other until either has ended; then ends both. */
  async #pump(from: Deno.Conn, to: Deno.Conn, line: Line, delayMs = () => 0): Promise<void> {
    let written: Promise<void> = Promise.resolve();
    const buffer = new Uint8Array(64 * 1024);
    try {
      for (let count = await from.read(buffer); count !== null; count = await from.read(buffer)) {
        await this.#passable;
        await line.dead;
        this.bytes += count;
        this.pieces++;
        const [bytes, due] = [buffer.slice(0, count), delayMs() > 0 && pause(delayMs())];
        written = Promise.all([written, due]).then(() => writeAll(to, bytes)).catch(() =>
          close(from)
        );
        if (!due) await written;
      }
    } catch {
      // An end of it was closed.
    }
    await Promise.all([written, this.#passable]);
    close(from);
    close(to);
  }
}

async function writeAll(to: Deno.Conn, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await to.write(bytes.subarray(at));
}

function close(connection: Deno.Conn): void {
  try {
    connection.close();
  } catch {
    // It is closed.
  }
}
