/**
 * Engine: executes one GraphQL document.
 *
 * Intuition: what may be asked is judged first (query_complexity.ts); GraphQL Yoga does the rest, with all of its pages off.
 *
 * Invariants: graphql.N1. A failure that nobody expected is told to `unexpected`, and tells clients nothing of our
 * inside.
 * graphql.N2. Nothing of a document is executed that is over a bound.
 * graphql.N3. A response is measured while it is written, and replaced by an error if it is too large.
 *
 * Not here: reading the request (graphql_route.ts); loading this costs, so it is loaded when it is first needed.
 * @module
 */
import { pacedJson } from "../../runtime/json/paced_driver.ts";
import { PIECE_CHARS } from "../../runtime/json/pieces.ts";
import { writesMoreThan } from "../../runtime/json/text.ts";
import type { Pacer } from "../../runtime/pacer.ts";
import { jsonText } from "../http/reply.ts";
import { GRAPHQL_RESPONSE_BYTES_MAX } from "../limits.ts";
import { complexityError, documentError, TOKENS_MAX } from "./query_complexity.ts";
import { createSchema, createYoga, GraphQLError, parse } from "./deps.ts";
import { type DocumentMeans, InternalClient } from "./internal_client.ts";
import { LARGE_VARIABLES } from "./large_variables.ts";
import { type DocumentContext, resolvers } from "./resolvers.ts";
import { SUBSCRIPTION_CONDITIONS } from "./subscription_conditions.ts";
import { TYPE_DEFS } from "./type_defs.ts";

/** A document as it was sent, in JSON. */
export interface DocumentRequest {
  readonly query: string;
  readonly variables?: Readonly<Record<string, unknown>> | null | undefined;
  readonly operationName?: string | null | undefined;
}

/** Executes `document`, which came with `request`; never rejects. */
export type Engine = (
  document: DocumentRequest,
  request: Request,
  means: DocumentMeans,
) => Response | Promise<Response>;

const RESPONSE_TYPE = "application/graphql-response+json";
const TOO_LARGE =
  `the response would be larger than ${GRAPHQL_RESPONSE_BYTES_MAX / 2 ** 20} MiB: use a ` +
  "smaller limit, or select fewer fields; the document's mutations were executed";
const UNEXPECTED = "an unexpected error occurred; see the node's log";

/** Makes an engine. */
export function createEngine(unexpected: (error: unknown, where: string) => void): Engine {
  const yoga = createYoga<DocumentContext>({
    schema: createSchema<DocumentContext>({ typeDefs: TYPE_DEFS, resolvers: resolvers() }),
    maskedErrors: { maskError: (error) => masked(error, unexpected) },
    graphiql: false,
    landingPage: false,
    multipart: false,
    cors: false,
    logging: false,
    fetchAPI: globalThis,
    // Not by way of the request's text, which is parsed again, and rounded.
    plugins: [
      {
        onParams: ({ params, setParams, context }) => {
          const { variables } = context as DocumentContext;
          setParams({ ...params, variables });
        },
        onExecutionResult: async ({ result, setResult, context }) => {
          // A subscription is a stream of small events.
          if (result === undefined || Symbol.asyncIterator in result) return;
          const { pacer } = context as unknown as DocumentContext;
          await pacer.pause();
          if (!writesMoreThan(result, PIECE_CHARS)) return;
          const stringify = await writerOf(result, pacer);
          // (graphql.N3)
          setResult(
            stringify
              ? { ...result, stringify }
              : { data: null, errors: [documentError(TOO_LARGE)] },
          );
        },
      },
      SUBSCRIPTION_CONDITIONS,
      LARGE_VARIABLES,
    ],
  });
  return async ({ variables, ...document }, request, means) => {
    const refused = validationError(document.query);
    const accept = request.headers.get("accept");
    if (refused !== null) return refusalFor(accept ?? "*/*", refused);
    const asked = new Request(request.url, {
      method: "POST",
      headers: { "content-type": "application/json", accept: accept ?? "application/json" },
      body: JSON.stringify(document),
      signal: request.signal,
    });
    const client = new InternalClient(means, request);
    let answer: Response;
    try {
      answer = await yoga.fetch(asked, { client, variables: variables ?? {}, pacer: means.pacer });
    } catch (error) {
      if (!request.signal.aborted) throw error;
      return refusalFor(accept ?? "*/*", new GraphQLError("the client has given the request up"));
    } finally {
      client.end();
    }
    if (answer.headers.get("content-type")?.split(";")[0]?.endsWith("json")) {
      const { status, headers } = answer;
      return jsonText(await answer.text(), { status, headers: Object.fromEntries(headers) });
    }
    // Or nginx holds a subscription's events back until there are many.
    answer.headers.set("x-accel-buffering", "no");
    return answer;
  };
}

/** Writes a long result's data with pauses; the function adds the errors as Yoga shows them. Undefined: it is too large. */
async function writerOf(
  { data, ...rest }: { readonly data?: unknown },
  pacer: Pacer,
): Promise<((shown: object) => string) | undefined> {
  const text = await pacedJson(data, { pacer, bytesMax: GRAPHQL_RESPONSE_BYTES_MAX });
  if (text === undefined || writesMoreThan(rest, GRAPHQL_RESPONSE_BYTES_MAX - text.length)) return;
  return (shown) => {
    const others = JSON.stringify({ ...shown, data: undefined });
    if (data === undefined) return others;
    return `${others.slice(0, -1)}${others === "{}" ? "" : ","}"data":${text}}`;
  };
}

/**
 * A document that is not executed. The body of a 400 is GraphQL's own only under GraphQL's own type: whoever takes nothing
 * but plain JSON gets a 200 (GraphQL over HTTP, "Status codes").
 */
function refusalFor(accept: string, refused: GraphQLError): Response {
  const isPlain = !accept.includes(RESPONSE_TYPE) && !accept.includes("*/*");
  const type = isPlain ? "application/json" : RESPONSE_TYPE;
  const headers = { "content-type": `${type}; charset=utf-8` };
  const status = isPlain ? 200 : 400;
  return Response.json({ errors: [refused.toJSON()] }, { status, headers });
}

/** Why the text is not executed; null when it may be. What is no GraphQL is told here too. */
function validationError(query: string): GraphQLError | null {
  try {
    return complexityError(parse(query, { maxTokens: TOKENS_MAX, noLocation: true }));
  } catch (error) {
    if (error instanceof GraphQLError) return error;
    return documentError("the document is nested too deeply");
  }
}

/**
 * What clients are told of `error` (graphql.N1): what the API refused and what is wrong with the document, nothing
 * else.
 */
function masked(error: unknown, unexpected: (error: unknown, where: string) => void): Error {
  if (error instanceof GraphQLError) {
    const { originalError } = error;
    if (originalError === undefined || originalError instanceof GraphQLError) return error;
    unexpected(originalError, "/graphql");
    const { path } = error;
    return new GraphQLError(UNEXPECTED, {
      extensions: { code: "internal" },
      ...(path !== undefined && { path }),
    });
  }
  unexpected(error, "/graphql");
  return new GraphQLError(UNEXPECTED, { extensions: { code: "internal" } });
}
