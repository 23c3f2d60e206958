/**
 * GraphqlRoute: `POST /graphql`: the API as one graph.
 *
 * Intuition: any valid key gets in, and what the document's fields ask is then asked of the other routes with that
 * key (internal_client.ts). Only POST with JSON is taken, so no other site's form or link can send a document.
 * @module
 */
import { z } from "../../deps.ts";
import { isObserver } from "../../services/access/permissions.ts";
import { needsRead } from "../auth/access_requirements.ts";
import { parseExact } from "../../runtime/json/numbers.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Pacer } from "../../runtime/pacer.ts";
import type { Connection } from "../http/connection.ts";
import { type Route, route } from "../http/route.ts";
import { jobBodyBytesMax } from "../limits.ts";
import type { Engine } from "./engine.ts";

/** What the route needs. */
export interface GraphqlDeps {
  readonly clock: Clock;
  readonly valueBytesMax: number;
  readonly unexpected: (error: unknown, where: string) => void;
  /** Answers a request of the API that came over `connection`. */
  readonly dispatch: (request: Request, connection?: Connection) => Response | Promise<Response>;
}

const documentSchema = z.strictObject({
  query: z.string("must be a string"),
  variables: z.record(z.string(), z.unknown(), "must be an object").nullish(),
  operationName: z.string("must be a string").nullish(),
  extensions: z.record(z.string(), z.unknown(), "must be an object").nullish(),
}).meta({ id: "GraphqlRequest" });

const resultSchema = z.looseObject({
  data: z.looseObject({}).nullish(),
  errors: z.array(z.looseObject({ message: z.string() })).optional(),
}).meta({ id: "GraphqlResult" });

/** `POST /graphql`. */
export function graphqlRoute({ clock, unexpected, dispatch, valueBytesMax }: GraphqlDeps): Route {
  let engine: Engine | undefined;
  return route({
    method: "POST",
    path: "/graphql",
    access: "known",
    id: "graphql",
    tag: "operations",
    summary: "Run a GraphQL query, mutation or subscription",
    description:
      "Each field that fetches or changes data needs the same scope as the equivalent REST " +
      "request, and counts as one request toward the key's rate limit. Subscriptions need " +
      "`Accept: text/event-stream`.",
    memoryKinds: { body: "documents", answer: "documents" },
    // A payload may be any variable, or a part of one.
    body: {
      schema: documentSchema,
      valueFields: ["variables"],
      readNumbers: parseExact,
      isReadInPieces: true,
      bytesMax: jobBodyBytesMax(valueBytesMax),
      hasPayload: true,
    },
    responses: {
      200: { description: "The data and any errors", schema: resultSchema },
      400: {
        description: "The document is missing or too complex",
        schema: resultSchema,
        type: "application/graphql-response+json",
      },
    },
    handle: async ({ body: { query, variables, operationName }, raw, context, memory }, caller) => {
      if (isObserver(caller.principal)) return needsRead("GraphQL");
      const pacer = new Pacer(clock);
      // Loaded with the first document: its libraries would make every node start later.
      if (engine === undefined) {
        await import("./deps.ts");
        await pacer.pause();
        const { createEngine } = await import("./engine.ts");
        await pacer.pause();
        engine ??= createEngine(unexpected);
        await pacer.pause();
      }
      const connection = context.env as Connection | undefined;
      const document = { query, variables, operationName };
      return await engine(document, raw, {
        dispatch: (ask, { isRepeated }) =>
          dispatch(ask, isRepeated ? { ...connection, isRepeated } : connection),
        claim: memory.answer,
        pacer,
      });
    },
  });
}
