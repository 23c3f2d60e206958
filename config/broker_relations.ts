/**
 * BrokerRelations: checks that each source fits its connection.
 * @module
 */
import { covers } from "../actors/queue/namespaces.ts";
import { consumerGroupOf } from "./brokers.ts";
import type { KnownSections, Problem } from "./problem.ts";

export function* sourceProblems({ connections, sources }: KnownSections): Generator<Problem> {
  if (connections === undefined || sources === undefined) return;
  const groups = new Map<string, string>();
  for (const [name, source] of Object.entries(sources)) {
    const problem = (field: string, message: string) => ({
      path: `sources.${name}.${field}`,
      message,
    });
    const connection = Object.hasOwn(connections, source.connection)
      ? connections[source.connection]
      : undefined;
    if (connection === undefined) {
      yield problem("connection", `there is no connection ${source.connection} in connections`);
      continue;
    }
    const { type, namespaces } = connection;
    const [required, ...foreign] = type === "kafka"
      ? ["topic", "queue"] as const
      : ["queue", "topic", "group", "startAt"] as const;
    if (source[required] === undefined) {
      yield problem(required, `is required for a connection of the type ${type}`);
    }
    for (const field of foreign.filter((one) => source[one] !== undefined)) {
      yield problem(field, `does not apply to a connection of the type ${type}`);
    }
    if (type === "amqp" && source.keyAsConcurrencyKey) {
      yield problem("keyAsConcurrencyKey", "RabbitMQ's messages have no key");
    }
    const { queue } = source.job;
    if (queue !== null && !covers(namespaces, queue)) {
      yield problem("job.queue", `${queue} is outside connections.${source.connection}.namespaces`);
    }
    if (type !== "kafka") continue;
    const group = `${source.connection} ${consumerGroupOf(name, source)}`;
    const other = groups.get(group);
    if (other !== undefined) yield problem("group", `is also the group of the source ${other}`);
    groups.set(group, name);
  }
}
