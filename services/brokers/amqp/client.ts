/**
 * Client: connects to RabbitMQ, and tells what its errors mean.
 * @module
 */
import { type Access, BrokerError } from "../port.ts";
import { amqplib, type ChannelModel } from "./deps.ts";

const CONNECT_MS_MAX = 5_000;
/** Seconds. A silent connection is closed after two of them. */
const HEARTBEAT_S = 10;
/** ACCESS_REFUSED, NOT_FOUND and PRECONDITION_FAILED: the same request would close the channel again. */
const LASTING: ReadonlySet<unknown> = new Set([403, 404, 406]);

/** Connects to the first host that answers. `lost` is called when the connection has ended. */
export async function connect(
  { hosts, vhost, user, secret, tls }: Access,
  lost: (error: BrokerError) => void,
): Promise<ChannelModel> {
  let failure: unknown;
  let refusal: BrokerError | undefined;
  for (const { host: hostname, port } of hosts) {
    try {
      const connection = await amqplib.connect({
        protocol: tls === null ? "amqp" : "amqps",
        hostname,
        port,
        vhost: encodeURIComponent(vhost),
        heartbeat: HEARTBEAT_S,
        ...(user !== null && { username: user, password: secret ?? "" }),
      }, {
        ...tls,
        noDelay: true,
        timeout: CONNECT_MS_MAX,
        clientProperties: { connection_name: "orrery" },
        ...(user === null && tls?.cert !== undefined &&
          { credentials: amqplib.credentials.external() }),
      });
      const end = (error?: Error) =>
        lost(new BrokerError(`the connection to RabbitMQ was lost: ${error?.message ?? "closed"}`));
      return connection.on("error", end).on("close", end);
    } catch (error) {
      // The client leaves out RabbitMQ's reason.
      const isVhost = /^Expected ConnectionOpenOk; got <ConnectionClose/.test(
        (error as Error).message,
      );
      if (isVhost) refusal = vhostRefusal(vhost);
      failure = error;
    }
  }
  throw refusal ?? failure;
}

function vhostRefusal(vhost: string): BrokerError {
  return new BrokerError(
    `RabbitMQ refuses the virtual host "${vhost}": check \`vhost\`, the user's permissions in it, ` +
      "and its limit of connections",
  );
}

/** The error with which RabbitMQ closed a channel. */
export function errorOf(error: unknown): BrokerError {
  const { message, code } = error as Error & { readonly code?: unknown };
  const reason = /with message "(.*)"$/s.exec(message)?.[1] ?? message;
  return new BrokerError(reason, {
    code: /^[A-Z_]+(?= - )/.exec(reason)?.[0],
    retryable: !LASTING.has(code),
  });
}

/** For `catch`. */
export function rethrow(error: unknown): never {
  throw errorOf(error);
}
