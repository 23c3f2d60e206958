/**
 * The provider's models, and what its refusals mean for a job.
 * @module
 */
import process from "node:process";
import { APICallError, createOpenAICompatible, StreamProviderError, z } from "./deps.ts";
import type { HandlerContext } from "./orrery.ts";

/** The options of every handler that calls the provider. A cooldown of their queue holds up no other work. */
export const PROVIDER_JOB = { queue: "provider", retry: { attempts: 5 }, maxPostponements: 20 };

const ERROR_BODY = z.object({
  error: z.object({ type: z.unknown(), code: z.unknown() }).partial(),
});
/** The SDK finds the status of an error in a stream only if that has a number, and OpenAI's have only names. */
const STATUSES = new Map<unknown, number>([
  ["rate_limit_exceeded", 429],
  ["rate_limit_error", 429],
  ["invalid_request_error", 400],
]);

interface Refusal {
  /** 0 if it is unknown. */
  readonly status: number;
  /** The provider's `type` and `code`. */
  readonly names: readonly unknown[];
  readonly headers: Readonly<Record<string, string>>;
}

/** Throws if a setting is missing. */
export function models() {
  const apiKey = process.env["AGENT_API_KEY"];
  const provider = createOpenAICompatible({
    name: "provider",
    baseURL: setting("AGENT_BASE_URL"),
    ...(apiKey && { apiKey }),
  });
  return {
    chat: provider.chatModel(setting("AGENT_MODEL")),
    embedding: provider.embeddingModel(setting("AGENT_EMBEDDING_MODEL")),
  };
}

/** Makes one call. Orrery does the retrying, because the SDK's own retries would sleep in the job's slot. */
export async function callProvider<Result>(
  ctx: HandlerContext,
  call: (options: { maxRetries: number; abortSignal: AbortSignal }) => Promise<Result>,
): Promise<Result> {
  try {
    return await call({ maxRetries: 0, abortSignal: ctx.signal });
  } catch (error) {
    const refusal = refusalOf(error);
    if (refusal === undefined) throw error;
    const { status, names, headers } = refusal;
    // This comes as a 429 too, but waiting doesn't pay the bill.
    const isUnpaid = names.includes("insufficient_quota");
    if (status === 429 && !isUnpaid) {
      ctx.log("The provider is busy:", (error as Error).message);
      const ms = parseFloat(headers["retry-after-ms"] ?? "");
      const when = ms >= 0 ? Math.ceil(ms) : headers["retry-after"] ?? "";
      ctx.postpone(when, { pause: "queue", fallback: "30s" });
    }
    // A request that the provider finds wrong would be just as wrong the next time.
    const isWrong = status >= 400 && status < 500 && ![408, 409].includes(status);
    throw Object.assign(error as Error, { retryable: !isUnpaid && !isWrong });
  }
}

/** The SDK has one error for a refused request, and another for a refusal inside a stream that has begun. */
function refusalOf(error: unknown): Refusal | undefined {
  if (APICallError.isInstance(error)) {
    const { type, code } = ERROR_BODY.safeParse(error.data).data?.error ?? {};
    const { statusCode = 0, responseHeaders = {} } = error;
    return { status: statusCode, names: [type, code], headers: responseHeaders };
  }
  if (!StreamProviderError.isInstance(error)) return undefined;
  const names = [error.code, error.type];
  const status = error.statusCode ?? names.map((name) => STATUSES.get(name)).find(Boolean) ?? 0;
  return { status, names, headers: {} };
}

function setting(name: string): string {
  const value = process.env[name];
  if (!value) {
    throw new Error(`${name} is not set. See docs/agents.md for the provider's settings.`);
  }
  return value;
}
