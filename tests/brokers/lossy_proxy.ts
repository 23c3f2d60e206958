/**
 * LossyProxy: forwards connections to a port of this machine, and loses the answers to chosen requests.
 * @module
 */
import { connect, createServer, type Socket } from "node:net";
import { freePort } from "../../bench/harness/redis.ts";

export class LossyProxy implements Disposable {
  readonly port = freePort();
  /** Answers that are still to be lost. */
  left = 0;
  #text = "";
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((near) => this.#serve(near)).listen(this.port, "127.0.0.1");

  constructor(private readonly target: number) {}

  /** The next `count` requests with `text` reach the server, but their connections end instead of the answers. */
  lose(text: string, count: number): void {
    this.#text = text;
    this.left = count;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #serve(near: Socket): void {
    const far = connect(this.target, "127.0.0.1");
    let isDoomed = false;
    near.on("data", (data) => {
      if (!isDoomed && this.left > 0 && data.includes(this.#text)) {
        isDoomed = true;
        this.left--;
      }
      far.write(data);
    });
    far.on("data", (data) => isDoomed ? near.destroy() : near.write(data));
    for (const [one, other] of [[near, far], [far, near]] as const) {
      this.#sockets.add(one);
      one.setNoDelay().on("error", () => {}).on("close", () => {
        this.#sockets.delete(one);
        other.end();
      });
    }
  }
}
