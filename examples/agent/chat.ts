/**
 * The agent: one job answers one question, with a step for each call of the model.
 * @module
 */
import { type ModelMessage, streamText, z } from "./deps.ts";
import { defineJob, type HandlerContext } from "./orrery.ts";
import { sendMail } from "./mail.ts";
import { callProvider, models, PROVIDER_JOB } from "./provider.ts";
import { search } from "./search.ts";

const TURNS_MAX = 20;
/** The SDK reports these ends of a reply like any other, without an error. */
const UNFINISHED: Readonly<Record<string, string>> = {
  "length": "The model's reply was cut off at its limit of tokens. Ask for less at once.",
  "content-filter": "The model or the provider's filter refused to answer. Ask something else.",
};

/** The tools have no `execute`: the SDK would run that inside the model's step, where a job can't wait. */
const tools = {
  search: {
    description: "Search the manual of Orrery, a job scheduler.",
    inputSchema: z.object({ query: z.string() }),
  },
  send_mail: {
    description: "Send a mail, if the user approves it. Returns sent, rejected or expired.",
    inputSchema: z.object({ to: z.string(), body: z.string() }),
  },
};

export const chat = defineJob({
  name: "chat",
  ...PROVIDER_JOB,
  async run(ctx, { question }: { question: string }) {
    const messages: ModelMessage[] = [{ role: "user", content: question }];
    for (let turn = 1; turn <= TURNS_MAX; turn++) {
      const reply = await ctx.step("model", () => askModel(ctx, messages), { key: turn });
      if (reply.isAnswer) return reply.text;
      messages.push(...reply.messages as ModelMessage[]);

      for (const [index, call] of reply.calls.entries()) {
        // Unlike the provider's id of the call, this key is sure to be new for each draft, also in a rerun.
        const key = `${reply.id}-${index}`;
        const value = call.toolName === "search"
          ? await search(ctx, call.input.query, key)
          : await sendMail(ctx, call.input, key);
        const { toolCallId, toolName } = call;
        messages.push({
          role: "tool",
          content: [{ type: "tool-result", toolCallId, toolName, output: { type: "text", value } }],
        });
      }
    }
    const message = `The model gave no answer in ${TURNS_MAX} turns. Ask for less at once.`;
    throw Object.assign(new Error(message), { retryable: false });
  },
});

/** Returns only plain values. A step's result is stored as JSON, where the dates of the SDK's response would become text. */
function askModel(ctx: HandlerContext, messages: ModelMessage[]) {
  return callProvider(ctx, async (options) => {
    const result = streamText({ ...options, model: models().chat, messages, tools, onError() {} });
    for await (const part of result.stream) {
      // The SDK doesn't throw the provider's error. It would only say "No output generated" later.
      if (part.type === "error") throw part.error;
      if (part.type === "text-delta") await ctx.emit(part.text);
    }
    ctx.signal.throwIfAborted();
    const problem = UNFINISHED[await result.finishReason];
    if (problem) throw Object.assign(new Error(problem), { retryable: false });
    return {
      id: crypto.randomUUID().slice(-12),
      text: await result.text,
      isAnswer: (await result.toolCalls).length === 0,
      // An invalid call is left out here, and the messages tell the model what was wrong with it.
      calls: await result.staticToolCalls,
      messages: await result.responseMessages,
    };
  });
}
