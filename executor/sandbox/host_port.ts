/**
 * HostPort: the sandbox's end of the port between it and its host.
 *
 * Intuition: ports look up their methods by name for each message, so a handler that replaced them could intercept
 * messages. This one gets its methods as properties of its own, before any handler is loaded.
 * @module
 */
import type { SandboxEvent, ToSandbox } from "../pool/protocol.ts";
import type { ReportBuffer } from "./report_buffer.ts";
import type { Runner } from "./runner.ts";

/**
 * Secures `port`; the returned function starts serving the host: its commands go to `runner`, and the batches of
 * `outbox` are sent while there is credit. `wake` is called before commands.
 */
export function hostPort(
  port: MessagePort,
  { runner, outbox: reports, historyPassed, wake }: {
    readonly runner: Runner;
    readonly outbox: ReportBuffer;
    readonly historyPassed: (chars: number) => void;
    readonly wake: () => void;
  },
): () => void {
  for (const prototype of [EventTarget.prototype, MessagePort.prototype]) {
    const { constructor: _, ...methods } = Object.getOwnPropertyDescriptors(prototype);
    Object.defineProperties(port, methods);
  }
  let credit = 0;
  const send = (events: readonly SandboxEvent[]) => {
    port.postMessage(events);
    if (--credit > 0) reports.collect(send);
  };
  return () => {
    port.onmessage = ({ data }: MessageEvent<ToSandbox>) => {
      if (data.commands.length > 0) wake();
      // By index: a handler may have replaced the iterators of arrays.
      for (let at = 0; at < data.commands.length; at++) {
        const command = data.commands[at]!;
        if (command.kind === "start" && command.order.historyChars) {
          historyPassed(command.order.historyChars);
        }
      }
      runner.push(data.commands);
      credit += data.credit;
      if (credit > 0) reports.collect(send);
    };
  };
}
