/**
 * Proxy: stands before a node. For `orrery/bullmq`, an object at another address is like one of another process.
 * @module
 */

/** `before` may answer in the node's place. */
export function proxyOf(
  url: string,
  before: (path: string, search: string) => Promise<Response | void> | Response | void,
): Deno.HttpServer<Deno.NetAddr> {
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { method, headers } = request;
    const [body, { pathname, search }] = [await request.text() || null, new URL(request.url)];
    return await before(pathname, search) ??
      await fetch(url + pathname + search, { method, headers, body });
  });
}

export function behind({ addr }: Deno.HttpServer<Deno.NetAddr>): { connection: { url: string } } {
  return { connection: { url: `http://127.0.0.1:${addr.port}` } };
}
