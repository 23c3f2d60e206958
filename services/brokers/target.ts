/**
 * Target: the built-in handlers `kafka`, `amqp` and `sqs`, which publish their payload as a message.
 *
 * Invariant: broker.B4. Only jobs in a connection's namespaces publish through it.
 * @module
 */
import { covers } from "../../actors/queue/namespaces.ts";
import type { HandlerContext, HandlerRetry } from "../../handler/define.ts";
import type { Connection } from "./connection.ts";
import { BrokerError, type BrokerType, type Receipt } from "./port.ts";
import { readTargetPayload } from "./target_payload.ts";

/** For jobs without rules of their own: it outlasts an outage of about two hours. */
export const TARGET_RETRY: HandlerRetry = { attempts: 32, base: "1s", max: "5m" };

interface TargetOptions {
  readonly connections: ReadonlyMap<string, Pick<Connection, "broker" | "publish">>;
  /** The W3C trace context of the running attempt; undefined: tracing is off. */
  readonly traceparent: () => string | undefined;
}

type Context = Pick<HandlerContext, "jobId" | "idempotencyKey">;

/** As the executor tells its built-in handlers. */
interface Job {
  readonly queue: string | undefined;
  readonly series: string | undefined;
  readonly isAtMostOnce: boolean;
}

/** The handler for the connections of one type. */
export function targetHandler(type: BrokerType, { connections, traceparent }: TargetOptions) {
  return (ctx: Context, payload: unknown, text: string, job?: Job): Promise<Receipt> => {
    const { queue, series, isAtMostOnce = false } = job ?? {};
    const { connection: name, id, ...message } = readTargetPayload(type, { payload, text });
    const connection = connections.get(name);
    if (connection?.broker.settings.type !== type) {
      throw new BrokerError(
        `there is no connection ${name} of the type ${type}: correct the name, or add it to ` +
          "`connections` in the configuration of every node",
        { retryable: false },
      );
    }
    const { namespaces } = connection.broker.settings;
    if (namespaces !== null && (queue === undefined || !covers(namespaces, queue))) { // (broker.B4)
      throw new BrokerError(
        `the connection ${name} is not available to jobs in the queue ${queue}: check ` +
          `connections.${name}.namespaces in the nodes' configuration`,
        { retryable: false },
      );
    }
    const parent = "traceparent" in message.headers ? undefined : traceparent();
    // A FIFO queue would drop the message of a job that has the id of a purged one.
    const suffix = type === "sqs" && series !== undefined ? `#${series}` : "";
    return connection.publish({
      ...message,
      id: id ?? ctx.idempotencyKey + suffix,
      isAtMostOnce,
      ownHeaders: {
        "orrery-job-id": ctx.jobId,
        ...(parent !== undefined && { traceparent: parent }),
      },
    });
  };
}

/** The servers of the connection that a payload names, as the permission `net` writes them. */
export function targetHosts(type: BrokerType, { connections }: Pick<TargetOptions, "connections">) {
  return (payload: unknown): readonly string[] => {
    const { connection: name } = (payload ?? {}) as { readonly connection?: unknown };
    const settings = typeof name === "string" ? connections.get(name)?.broker.settings : undefined;
    if (settings?.type !== type) return [];
    const { hosts, endpoint, region } = settings;
    if (type !== "sqs") {
      return hosts.map(({ host, port }) => `${host.includes(":") ? `[${host}]` : host}:${port}`);
    }
    const domain = region?.startsWith("cn-") ? "amazonaws.com.cn" : "amazonaws.com";
    const { hostname, port, protocol } = new URL(endpoint ?? `https://sqs.${region}.${domain}`);
    return [`${hostname}:${port || (protocol === "http:" ? 80 : 443)}`];
  };
}
