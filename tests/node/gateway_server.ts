/**
 * GatewayServer: a gateway over fakes on a real port, and raw connections to it.
 * @module
 */
import type { GatewayOptions } from "../../gateway/options.ts";
import { fakeServices, plainGatewayOptions } from "../../gateway/testing/setup.ts";
import { IdMaker } from "../../runtime/ids.ts";
import { createGateway } from "../../gateway/gateway.ts";
import { type ServedGateway, servedHosts, serveGateway } from "../../gateway/serve.ts";
import type { FakeNode } from "../../gateway/testing/fake_node.ts";
import type { FakeScheduleService } from "../../gateway/testing/fake_schedules.ts";
import type { FakeJobService } from "../../gateway/testing/fake_jobs.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { redact } from "../../runtime/telemetry/redact.ts";

/** A served gateway and its fakes. */
export interface GatewayServer extends AsyncDisposable {
  readonly jobs: FakeJobService;
  readonly schedules: FakeScheduleService;
  readonly node: FakeNode;
  readonly served: ServedGateway;
  readonly url: string;
  /** Logged lines. */
  readonly logged: string[];
}

/** Listens on a free port of 127.0.0.1 until it is disposed of. */
export function startServer(
  options: Partial<GatewayOptions> = {},
  stopGraceMs = 2_000,
): GatewayServer {
  const ids = new IdMaker((count) => crypto.getRandomValues(new Uint8Array(count)));
  const { services } = fakeServices({ clock: systemClock, ids, security: options.security });
  const { jobs, schedules, node } = services;
  const logged: string[] = [];
  const gateway = createGateway(services, {
    ...plainGatewayOptions(systemClock),
    hosts: servedHosts("127.0.0.1") ?? [],
    log: (level, text, fields) =>
      void logged.push(`${level} ${text} ${JSON.stringify(redact(fields))}`),
    ...options,
  });
  const served = serveGateway(gateway, {
    clock: systemClock,
    host: "127.0.0.1",
    port: 0,
    stopGraceMs,
    onClosed() {},
  });
  return {
    jobs,
    schedules,
    node,
    served,
    logged,
    url: served.url,
    [Symbol.asyncDispose]: () => served.stop(),
  };
}

/** Sends bytes unchanged and reads until the server closes, or until `until` was received. */
export async function rawExchange(
  server: GatewayServer,
  { send, until, halfClose = false }: {
    send: string | Uint8Array;
    until?: string;
    halfClose?: boolean;
  },
): Promise<string> {
  using connection = await Deno.connect({ hostname: "127.0.0.1", port: server.served.port });
  const bytes = typeof send === "string" ? new TextEncoder().encode(send) : send;
  // A server may close the connection while this is still sending.
  const sending = writeAll(connection, bytes).catch(() => {});
  if (halfClose) await sending.then(() => connection.closeWrite());
  let text = "";
  const buffer = new Uint8Array(16 * 1024);
  try {
    for (;;) {
      const count = await connection.read(buffer);
      if (count === null) break;
      text += new TextDecoder().decode(buffer.subarray(0, count));
      if (until !== undefined && text.includes(until)) break;
    }
  } catch (error) {
    if (!(error instanceof Deno.errors.ConnectionReset)) throw error;
  }
  await sending;
  return text;
}

async function writeAll(connection: Deno.Conn, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await connection.write(bytes.subarray(at));
}
