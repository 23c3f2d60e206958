/**
 * A worker with the handlers of docs/streams.md and of the example agent, on the real packages `openai` and `ai`.
 * @module
 */
import process from "node:process";
import { chat } from "../../../examples/agent/chat.ts";
import { models } from "../../../examples/agent/provider.ts";
import { defineJob, type JobDefinition } from "../../../mod.ts";
import { createWorker } from "../../../sdk/typescript/worker.ts";
import { ManualExamples } from "../../support/manual_examples.ts";
import OpenAI, { streamText } from "./deps.ts";

const page = new ManualExamples("streams.md");
const DEPS = import.meta.resolve("./deps.ts");

async function fromGuide(name: string, example: string, model: unknown) {
  const { askModel } = await page.import<{ askModel: unknown }>(example, {
    imports: { openai: DEPS, ai: DEPS },
    scope: { model },
  });
  const { answer } = await page.import<{ answer: JobDefinition }>("defineJob({", {
    scope: { askModel },
  });
  return defineJob({ name, run: answer.run });
}

type Texts = (question: string, signal: AbortSignal) => AsyncIterable<string>;

/** It checks neither the signal nor how the answer has ended. */
const trusting = (name: string, texts: Texts) =>
  defineJob({
    name,
    run: (ctx, { question }: { question: string }) =>
      ctx.step("reply", async () => {
        let reply = "";
        for await (const text of texts(question, ctx.signal)) {
          reply += text;
          await ctx.emit(text);
        }
        return reply;
      }),
  });

const settings = { url: process.env["ORRERY_URL"]!, defaults: "0.10", concurrency: 50 } as const;
const worker = createWorker({
  ...settings,
  handlers: [
    await fromGuide("openai", "new OpenAI(", "mock"),
    await fromGuide("ai", "streamText(", models().chat),
    chat,
  ],
});
const dropping = createWorker({
  ...settings,
  handlers: [
    trusting("trusting-openai", async function* (content, signal) {
      const parts = await new OpenAI().chat.completions.create(
        { model: "mock", messages: [{ role: "user", content }], stream: true },
        { signal },
      );
      for await (const part of parts) yield part.choices[0]?.delta.content ?? "";
    }),
    trusting(
      "trusting-ai",
      (prompt, abortSignal) => streamText({ model: models().chat, prompt, abortSignal }).textStream,
    ),
  ],
});
for (const one of [worker, dropping]) {
  await one.start();
  process.once("SIGTERM", () => one.stop({ timeout: "1ms" }));
}
