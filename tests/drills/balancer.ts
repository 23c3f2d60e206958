/**
 * Balancer: an HAProxy that asks `/readyz` each second, as the shipped Envoy file does, and repeats no answered request.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";

/** Writes its configuration to `file`. `servers`: each as `host:port`. */
export async function startBalancer(
  file: string,
  servers: readonly string[],
): Promise<AsyncDisposable & { readonly url: string }> {
  const address = `127.0.0.1:${freePort()}`;
  await Deno.writeTextFile(
    file,
    `global
  maxconn 2000
  nbthread 1
listen orrery
  bind ${address}
  mode http
  balance roundrobin
  option redispatch 1
  option abortonclose
  option httpchk GET /readyz
  timeout check 3s
  timeout connect 3s
  timeout client 5m
  timeout server 5m
  default-server check inter 1s fall 2 rise 1
${servers.map((server, at) => `  server n${at} ${server}\n`).join("")}`,
  );
  const child = new Deno.Command("haproxy", { args: ["-q", "-db", "-f", file], stdin: "null" })
    .spawn();
  return { url: `http://${address}`, [Symbol.asyncDispose]: () => child[Symbol.asyncDispose]() };
}
