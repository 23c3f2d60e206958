/**
 * A process with a transport that answers, until it is killed:
 *
 *     deno run --allow-all tests/cluster/transport_echo_child.ts HOST:PORT
 *
 * Prints its address once it listens. Channel `echo` returns the body; `pid` its process id; `block` prints a line,
 * and blocks its thread until a byte comes on its standard input.
 * @module
 */
import type { InstanceId, NodeName } from "../../runtime/ids.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { openZmqTransport } from "../../runtime/transport/zmq/driver.ts";
import { log } from "../../runtime/telemetry/log.ts";

const transport = openZmqTransport({
  node: "echo" as NodeName,
  boot: `${Deno.pid}` as InstanceId,
  bind: Deno.args[0] ?? "127.0.0.1:0",
  clock: systemClock,
  log,
});
transport.serve("echo", (body) => body);
transport.serve("block", () => {
  console.log("blocked");
  Deno.stdin.readSync(new Uint8Array(1));
  return null;
});
transport.serve("pid", () => Deno.pid);
console.log(transport.address);
