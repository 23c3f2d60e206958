/**
 * Balancer: an HTTP proxy on loopback that sends each request to the next node, and fails on demand.
 * @module
 */
import { once } from "node:events";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { pause } from "../../support/eventually.ts";

const NOT_READY = JSON.stringify({
  type: "urn:orrery:problem:not-ready",
  title: "The node is not ready",
  status: 503,
  detail: "this node is excluded",
});

/** A request that reached the balancer. */
export interface Seen {
  readonly method: string;
  readonly path: string;
  readonly body: string;
  readonly headers: Readonly<IncomingMessage["headers"]>;
}

function shift(headers: NodeJS.Dict<string | string[]>, name: string, ms: number): void {
  if (ms !== 0 && name in headers) headers[name] = String(Number(headers[name]) + ms);
}

export class Balancer implements AsyncDisposable {
  readonly seen: Seen[] = [];
  /** Returns the status to answer with, instead of asking a node. */
  refuses: (request: Seen) => number | undefined = () => undefined;
  /** The headers of those refusals. */
  refusalHeaders: Record<string, string> = {};
  refusalBody = "from the balancer";
  /** Returns true to answer as an excluded node does. The connection stays open, as it does behind a proxy. */
  sendsAway: (request: Seen) => boolean = () => false;
  /** Returns what a request waits for before it is refused or passed on. */
  holds: (request: Seen) => Promise<void> | void = () => {};
  /** Returns true to close the connection instead of passing on the node's answer. */
  drops: (request: Seen, answer: string, status: number) => boolean = () => false;
  /** Returns another body for the node, and the function that changes its answer. */
  edits: ((body: string) => { body: string; answer: (text: string) => string }) | undefined;
  /** Returns what the last byte of an answer waits for. */
  delays: (answer: string) => Promise<unknown> | undefined = () => undefined;
  /** Returns for how many seconds an answer is preceded by spaces, as if the node were preparing it. */
  prepares: (answer: string) => number = () => 0;
  /** True: it passes each piece of an answer on at once, and neither drops nor edits it. */
  streams = false;
  /** True: an interim response, 103 Early Hints, precedes each answer. */
  hints = false;
  /** Returns a status that replaces the node's, and its body. The node's headers stay. */
  replacesStatus: () => number | undefined = () => undefined;
  /** It shifts `Arrive-By` and `Node-Time`, as if the clients' clocks were so far ahead. */
  clientAheadMs = 0;
  readonly #server = createServer((incoming, outgoing) => {
    this.#serve(incoming, outgoing).catch(() => outgoing.destroy());
  });

  private constructor(private readonly nodes: readonly string[], private readonly host: string) {}

  static async start(nodes: readonly string[], host = "127.0.0.1"): Promise<Balancer> {
    const balancer = new Balancer(nodes, host);
    await once(balancer.#server.listen(0, host), "listening");
    return balancer;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get url(): string {
    return `http://${this.host}:${this.port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server.close(), "close");
    this.#server.closeAllConnections();
    await closed;
  }

  async #serve(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const { method = "GET", url: path = "/", headers } = incoming;
    const body = await buffer(incoming);
    shift(headers, "arrive-by", this.clientAheadMs);
    const seen = { method, path, body: body.toString(), headers };
    const node = this.nodes[this.seen.push(seen) % this.nodes.length];
    if (this.hints) outgoing.writeEarlyHints({ link: "</style.css>; rel=preload" });
    await this.holds(seen);
    const status = this.refuses(seen);
    if (status !== undefined) {
      return void outgoing.writeHead(status, this.refusalHeaders).end(this.refusalBody);
    }
    if (this.sendsAway(seen)) return void outgoing.writeHead(503).end(NOT_READY);

    const edit = this.edits?.(seen.body);
    if (edit !== undefined) delete headers["content-length"];
    const forwarded = request(node + path, { method, headers, agent: false });
    forwarded.on("error", () => outgoing.destroy());
    outgoing.on("close", () => forwarded.destroy());
    const [answer] = await once(forwarded.end(edit?.body ?? body), "response") as [IncomingMessage];
    const { connection: _connection, ...answerHeaders } = answer.headers;
    shift(answerHeaders, "node-time", -this.clientAheadMs);
    const replaced = this.replacesStatus();
    if (replaced !== undefined) {
      await buffer(answer);
      delete answerHeaders["content-length"];
      return void outgoing.writeHead(replaced, answerHeaders).end("{}");
    }
    if (this.streams || answerHeaders["content-type"]?.includes("event-stream")) {
      answer.on("error", () => outgoing.destroy());
      return void answer.pipe(outgoing.writeHead(answer.statusCode!, answerHeaders));
    }
    const text = await buffer(answer);
    if (this.drops(seen, text.toString(), answer.statusCode!)) return void outgoing.destroy();
    const seconds = this.prepares(text.toString());
    if (seconds > 0) {
      for (let left = seconds; left > 0; left--) {
        outgoing.write(" ");
        await pause(1_000);
      }
      return void outgoing.end(text);
    }
    const delay = this.delays(text.toString());
    if (delay !== undefined) {
      outgoing.writeHead(answer.statusCode!, answerHeaders).write(text.subarray(0, -1));
      await delay;
      return void outgoing.end(text.subarray(-1));
    }
    if (edit !== undefined) delete answerHeaders["content-length"];
    outgoing.writeHead(answer.statusCode!, answerHeaders).end(
      edit?.answer(text.toString()) ?? text,
    );
  }
}
