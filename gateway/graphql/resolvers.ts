/**
 * Resolvers: GraphQL's fields, each by what it asks.
 * @module
 */
import type { Pacer } from "../../runtime/pacer.ts";
import { EventParser } from "../../sdk/typescript/client/event_source.ts";
import { isFinal, type JobStateName } from "../../sdk/typescript/client/shapes.ts";
import {
  type Args,
  MUTATIONS,
  NESTED,
  QUERIES,
  type RestField,
  type RestFields,
  type RestResponse,
  streamPath,
} from "./rest_fields.ts";
import { GraphQLError } from "./deps.ts";
import type { InternalClient } from "./internal_client.ts";
import { JSON_SCALAR } from "./json_scalar.ts";

/** What a document's fields have in common. */
export interface DocumentContext {
  readonly client: InternalClient;
  readonly pacer: Pacer;
  /** The document's, digit by digit. */
  readonly variables: Readonly<Record<string, unknown>>;
}

type Resolver = (parent: RestResponse, args: Args, context: DocumentContext) => Promise<unknown>;

/** All of them, as graphql-tools takes them. */
export function resolvers() {
  const nested = Object.entries(NESTED).map(([type, fields]) => [type, resolversOf(fields)]);
  return {
    JSON: JSON_SCALAR,
    Query: resolversOf(QUERIES),
    Mutation: resolversOf(MUTATIONS),
    Subscription: { jobEvents: subscriber("jobEvents"), job: subscriber("job") },
    ...Object.fromEntries(nested) as Record<string, Record<string, Resolver>>,
  };
}

function resolversOf(fields: RestFields): Record<string, Resolver> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [name, resolver(field)]),
  );
}

function resolver({ request, pick = (answer) => answer, orNull }: RestField): Resolver {
  return async (parent, args, { client }) => {
    const asked = request(args, parent);
    if (asked === null) return null;
    const answer = await client.request(asked, { orNull: orNull === true });
    return answer === null ? null : pick(answer);
  };
}

function subscriber(field: "jobEvents" | "job") {
  return {
    subscribe: async (_: unknown, args: Args, { client }: DocumentContext) =>
      events(await client.open(streamPath(field, args)), { args, ends: field === "job" }),
    resolve: (event: RestResponse) => event,
  };
}

interface EventFilter {
  readonly args: Args;
  /** It is one job's stream: it ends with the job. */
  readonly ends: boolean;
}

/** The stream's events that are wished for; whoever stops reading them lets go of the stream at once. */
function events(
  stream: ReadableStream<Uint8Array>,
  wish: EventFilter,
): AsyncIterableIterator<RestResponse> {
  const reader = stream.getReader();
  const source = filteredEvents(reader, wish);
  return {
    next: () => source.next(),
    // A generator that waits for a quiet stream would hear of this with the next event only.
    async return() {
      await reader.cancel();
      return await source.return(undefined);
    },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

/** A stream that is cut, or has holes, ends with an error. */
async function* filteredEvents(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  { args: { state, name, queue }, ends }: EventFilter,
): AsyncGenerator<RestResponse, undefined> {
  const parser = new EventParser();
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      for (const { event, data } of parser.push(value)) {
        if (event === "cut" || event === "bye" || (event === "reset" && !ends)) {
          throw new GraphQLError(String(data.detail), { extensions: { code: event } });
        }
        if (event !== "job") continue;
        const wanted = [[state, data.state], [name, data.name], [queue, data.queue]]
          .every(([asked, is]) => asked == null || asked === is);
        if (wanted) yield data;
        if (ends && isFinal(data.state as JobStateName)) return;
      }
    }
  } finally {
    await reader.cancel();
  }
}
