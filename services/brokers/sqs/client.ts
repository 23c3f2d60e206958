/**
 * Client: makes SQS clients, and tells what their errors mean.
 * @module
 */
import { serverCheck } from "../../../runtime/server_check_driver.ts";
import { type Access, BrokerError } from "../port.ts";
import { SQS } from "./deps.ts";

/**
 * Without `mayRepeat`, no request is sent twice. After a lost answer the SDK would repeat it, and so would Deno on a
 * socket that has been used before.
 */
export function clientOf(
  { region, endpoint, user, secret, tls }: Access,
  { mayRepeat = true } = {},
): SQS {
  return new SQS({
    region: region ?? "",
    ...(endpoint !== null && { endpoint }),
    ...(user !== null && { credentials: { accessKeyId: user, secretAccessKey: secret ?? "" } }),
    // Otherwise a job could send signed requests to any host, by naming it in a queue's URL.
    useQueueUrlAsEndpoint: false,
    ...(!mayRepeat && { maxAttempts: 1 }),
    requestHandler: {
      connectionTimeout: 5_000,
      httpAgent: { keepAlive: mayRepeat },
      httpsAgent: { ...(tls ?? { checkServerIdentity: serverCheck() }), keepAlive: mayRepeat },
    },
  });
}

/** Errors that the same message would get again. Others, such as expired credentials or throttling, may pass. */
const LASTING =
  /AccessDenied|QueueDoesNotExist|NonExistentQueue|InvalidParameter|MissingParameter|InvalidMessageContents|InvalidAttribute|InvalidAddress|BatchRequestTooLong|MessageTooLong|UnsupportedOperation/;

export function errorOf(error: unknown): BrokerError {
  if (error instanceof BrokerError) return error;
  const { name, message, $fault, errors } = error as Error & { $fault?: string; errors?: Error[] };
  if ($fault === undefined) return new BrokerError(message || errors?.[0]?.message || name);
  return refusalOf(name, message);
}

/** An error that SQS itself reported. */
export function refusalOf(code: string, message: string): BrokerError {
  return new BrokerError(`${code}: ${message}`, { code, retryable: !LASTING.test(code) });
}

/** For `catch`. */
export function rethrow(error: unknown): never {
  throw errorOf(error);
}
