/**
 * Balancer: an HAProxy that asks `/readyz` each second, as the shipped Envoy file does, and repeats no answered request.
 * @module
 */
import type { TestMachine } from "../support/test_network.ts";

/** Writes its configuration to `file`. `servers`: each as `host:port`. */
export async function startBalancer(
  file: string,
  { machine, servers }: { readonly machine: TestMachine; readonly servers: readonly string[] },
): Promise<AsyncDisposable & { readonly url: string }> {
  const address = `${machine.address}:8080`;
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
  const [command, ...args] = [...machine.through, "haproxy", "-q", "-db", "-f", file];
  const child = new Deno.Command(command as string, { args, stdin: "null" }).spawn();
  return { url: `http://${address}`, [Symbol.asyncDispose]: () => child[Symbol.asyncDispose]() };
}
