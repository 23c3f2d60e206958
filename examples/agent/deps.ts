/**
 * The example's packages. `deno.json` pins their versions.
 * @module
 */
export { createOpenAICompatible } from "@ai-sdk/openai-compatible";
export { APICallError, cosineSimilarity, embedMany, StreamProviderError, streamText } from "ai";
export type { ModelMessage } from "ai";
export { Hono } from "hono";
export { z } from "zod";
