/**
 * Connections: checks that each broker answers, and has the topics and queues of its sources. It sends and takes no
 * messages.
 * @module
 */
import type { Config } from "../../config/schema.ts";
import { deadline } from "../../runtime/async.ts";
import { error, type Findings, ok } from "../../runtime/finding.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { Broker } from "../../services/brokers/broker.ts";
import { CLOSE_MS_MAX, CONFIRM_MS_MAX } from "../../services/brokers/limits.ts";
import { subscriptionOf } from "../brokers/node_brokers.ts";

export async function* checkConnections({ connections, sources }: Config): Findings {
  for (const [name, settings] of Object.entries(connections)) {
    const subject = `connections.${name}`;
    const broker = new Broker(name, settings);
    const problemOf = (work: Promise<void>) =>
      deadline(work, CONFIRM_MS_MAX, { clock: systemClock })
        .then(() => null, (thrown) => broker.describe(thrown));
    const problem = await problemOf(connectOnce(broker));
    if (problem !== null) {
      yield error(subject, problem);
      continue;
    }
    yield ok(subject, "the broker answers");
    for (const [source, own] of Object.entries(sources)) {
      if (own.connection !== name) continue;
      const subscription = subscriptionOf(source, own);
      const missing = await problemOf(broker.checkSubscription(subscription));
      yield missing === null
        ? ok(`sources.${source}`, `${subscription.from} exists`)
        : error(`sources.${source}`, missing);
    }
  }
}

async function connectOnce(broker: Broker): Promise<void> {
  const publisher = await broker.openPublisher();
  try {
    await publisher.check();
  } finally {
    await deadline(publisher.close(), CLOSE_MS_MAX, { clock: systemClock }).catch(() => {});
  }
}
