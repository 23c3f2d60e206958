/**
 * ReopeningServer: an HTTP server that outlasts a lack of file descriptors.
 *
 * When Deno can't accept a connection, it closes the port and rejects `finished`, which would end the process. It goes on
 * serving the connections that it has, so another server only has to take over the port.
 * @module
 */
import { keepAcceptedAlive } from "./listener_keep_alive_driver.ts";

/** The port stays closed for this long, so that clients go to other nodes and this one doesn't spin, ms. */
const PAUSE_MS = 100;

type Server = Deno.HttpServer<Deno.NetAddr>;

export interface ReopeningOptions {
  /** 0 takes a free one. */
  readonly port: number;
  readonly serve: (at: { readonly port: number; readonly signal: AbortSignal }) => Server;
  /** Called whenever the port was closed, or can't be opened again. */
  readonly onClosed?: ((error: Error) => void) | undefined;
}

export class ReopeningServer {
  readonly port: number;
  #open: { readonly server: Server; readonly abort: AbortController } | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isShutDown = false;

  /** Throws what `serve` throws. */
  constructor(private readonly options: ReopeningOptions) {
    this.port = this.#listen(options.port);
  }

  /** Cuts the requests under way. Not after `shutdown`. */
  abort(): void {
    this.#open?.abort.abort();
  }

  /** Closes the port, and waits for the requests on connections that came since it was last opened. */
  async shutdown(): Promise<void> {
    this.#isShutDown = true;
    clearTimeout(this.#timer);
    await this.#open?.server.shutdown();
  }

  #listen(port: number): number {
    const abort = new AbortController();
    const server = this.options.serve({ port, signal: abort.signal });
    this.#open = { server, abort };
    server.finished.catch((error) => this.#reopenLater(error));
    keepAcceptedAlive(server.addr.port);
    return server.addr.port;
  }

  #reopenLater(error: Error): void {
    this.#open = undefined;
    if (this.#isShutDown) return;
    this.options.onClosed?.(error);
    this.#timer = setTimeout(() => {
      try {
        this.#listen(this.port);
      } catch (error) {
        this.#reopenLater(error as Error);
      }
    }, PAUSE_MS);
  }
}
