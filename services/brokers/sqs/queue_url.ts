/**
 * QueueUrl: finds a queue by its name or URL.
 *
 * Intuition: every request goes to the connection's own server, which ignores the host in a URL. Given the URL of a queue
 * elsewhere, it would use its own queue of that name.
 * @module
 */
import { type Access, BrokerError } from "../port.ts";
import { errorOf } from "./client.ts";
import type { SQS } from "./deps.ts";

/** As in `sqs.eu-west-1.amazonaws.com`, `eu-west-1.queue.amazonaws.com` and the names of VPC endpoints. */
const REGION =
  /(?:^|\.)([a-z]{2,4}(?:-[a-z]+)+-\d+)\.(?:\w+\.)?(?:amazonaws\.\w+(?:\.cn)?|api\.aws)$/;

/** The URL of a queue, given its name or URL. Rejects if it is not on the connection's server. */
export async function urlOf(
  client: Pick<SQS, "getQueueUrl">,
  { queue, region, endpoint }: { readonly queue: string } & Pick<Access, "region" | "endpoint">,
): Promise<string> {
  const find = (name: string, account?: string) =>
    client.getQueueUrl({ QueueName: name, QueueOwnerAWSAccountId: account }).then(
      ({ QueueUrl = "" }) => QueueUrl,
      (error) => {
        const { message, code, retryable } = errorOf(error);
        throw new BrokerError(`the queue ${queue}: ${message}`, { code, retryable });
      },
    );
  const refuse = (why: string) =>
    new BrokerError(`the queue ${queue} ${why}`, { retryable: false });
  if (!/^https?:\/\//.test(queue)) return await find(queue);
  const url = URL.parse(queue);
  if (url === null) throw refuse("is no valid URL: correct it, or give the queue's name");
  const { host, hostname, pathname } = url;
  const its = hostname === "queue.amazonaws.com" ? "us-east-1" : REGION.exec(hostname)?.[1];
  if (its === region || host === URL.parse(endpoint ?? "")?.host) return queue;
  if (its !== undefined) {
    throw refuse(`is in ${its}, but the connection is for ${region}: use a connection for ${its}`);
  }
  // A server behind a proxy, or in a container, calls itself otherwise than the endpoint does.
  const [name = "", account] = pathname.split("/").filter((part) => part !== "").reverse();
  if (host === URL.parse(await find(name, account))?.host) return queue;
  throw refuse(
    "is not on the connection's server: give the queue's name, or use another connection",
  );
}
