/**
 * EgressProxy: an HTTP proxy on loopback that records what it is asked for, and only connects to loopback.
 * @module
 */
import { once } from "node:events";
import { createServer, type IncomingMessage, request, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect } from "node:net";
import type { Duplex } from "node:stream";

const USER = "ann:p@ss/wörd";

export class EgressProxy implements Disposable {
  /** Method and target of each request. */
  readonly asked: string[] = [];

  private constructor(private readonly server: Server, private readonly scheme: string) {
    server.on("connect", (asked: IncomingMessage, client: Duplex) => {
      client.on("error", () => {});
      if (!this.#admits(asked)) return void client.end("HTTP/1.1 407 Who\r\n\r\n");
      const port = Number(asked.url!.split(":").at(-1));
      // The servers of tests have free ports, never well-known ones.
      if (port < 1_024) return void client.end("HTTP/1.1 403 No\r\n\r\n");
      const target = connect(port, "127.0.0.1", () => {
        client.write("HTTP/1.1 200 OK\r\n\r\n");
        client.pipe(target).pipe(client);
      });
      target.on("error", () => client.end("HTTP/1.1 502 No\r\n\r\n"));
      client.on("close", () => target.destroy());
    });
    server.on("request", (asked, answer) => {
      if (!this.#admits(asked)) return void answer.writeHead(407).end();
      const { port, pathname: path } = new URL(asked.url!);
      const { "proxy-authorization": _, ...headers } = asked.headers;
      const options = { host: "127.0.0.1", port, path, method: asked.method, headers };
      asked.pipe(request(options, (came) => came.pipe(answer.writeHead(came.statusCode!))));
    });
  }

  /** With `tls`, its URL begins with https. */
  static async start(tls?: { readonly cert: string; readonly key: string }): Promise<EgressProxy> {
    const server = tls === undefined ? createServer() : createTlsServer(tls);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return new EgressProxy(server, tls === undefined ? "http" : "https");
  }

  /** Its URL, with the user and password that it demands. */
  get url(): string {
    const user = USER.split(":").map(encodeURIComponent).join(":");
    return `${this.scheme}://${user}@127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  [Symbol.dispose](): void {
    this.server.close();
    this.server.closeAllConnections();
  }

  #admits({ method, url, headers }: IncomingMessage): boolean {
    this.asked.push(`${method} ${url}`);
    const basic = btoa(String.fromCharCode(...new TextEncoder().encode(USER)));
    return headers["proxy-authorization"] === `Basic ${basic}`;
  }
}
