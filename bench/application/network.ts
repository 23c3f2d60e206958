/**
 * Network: the distance and the load balancer between the parts of an installation. Their processor time isn't counted.
 * @module
 */
import { eventually } from "../../tests/support/eventually.ts";
import { ChildProcess } from "../harness/process.ts";
import { freePort } from "../harness/redis.ts";
import { PROJECT } from "./project.ts";

/** Disposing of it stops its proxies. */
export class Network implements AsyncDisposable {
  readonly #proxies = new AsyncDisposableStack();
  readonly #delay: ChildProcess | undefined;

  constructor(roundTripMs: number) {
    if (roundTripMs === 0) return;
    const proxy = new ChildProcess([`${PROJECT}/delay_proxy.js`, `${roundTripMs}`], {}, "node");
    this.#delay = this.#proxies.adopt(proxy, () => proxy.stop());
  }

  /** The URL that leads to `url` across the distance. That of a file stays as it is. */
  async distant(url: string): Promise<string> {
    const port = this.#delay && new URL(url).port;
    return port ? url.replace(`:${port}`, `:${await this.#delay!.ask(port)}`) : url;
  }

  /** Starts HAProxy, which gives each request to the next of the nodes. Returns its URL. */
  async balance(nodes: readonly URL[]): Promise<string> {
    const host = `127.0.0.1:${freePort()}`;
    const config = `${PROJECT}/haproxy.cfg`;
    await Deno.writeTextFile(
      config,
      `global
        nbthread 1
        maxconn 2000
      listen nodes
        bind ${host}
        mode http
        balance roundrobin
        http-reuse always
        timeout connect 10s
        timeout client 5m
        timeout server 5m
        ${nodes.map((node, at) => `server node-${at} ${node.host}\n`).join("")}`,
    );
    this.#proxies.use(new Deno.Command("haproxy", { args: ["-db", "-f", config] }).spawn());
    const url = `http://${host}`;
    await eventually(() => fetch(url, { method: "HEAD" }).catch(() => undefined), {
      what: "HAProxy",
    });
    return url;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#proxies.disposeAsync();
  }
}
