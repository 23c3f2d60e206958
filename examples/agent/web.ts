/**
 * The application's web server. The browser talks only to this, never to the node.
 *
 * It has no sign-in. Yours must check that a chat belongs to its user before it shows or signals that chat.
 * @module
 */
import { readFileSync } from "node:fs";
import { chat } from "./chat.ts";
import { Hono, z } from "./deps.ts";
import { createClient, RefusedError } from "./orrery.ts";
import { approval, draftsOf } from "./mail.ts";
import { PROVIDER_JOB } from "./provider.ts";

const CHAT = "/chats/:id{chat-[0-9a-f-]+}";
const questionSchema = z.object({ question: z.string().min(1).max(10_000) });
const decisionSchema = z.object({ approved: z.boolean() });

export function createApp(nodeUrl: string): Hono {
  const client = createClient({ url: nodeUrl });
  const file = (name: string) => readFileSync(new URL(name, import.meta.url), "utf8");
  const app = new Hono();

  app.get("/", (c) => c.html(file("page.html")));
  app.get("/page.js", (c) => c.body(file("page.js"), 200, { "content-type": "text/javascript" }));

  // The page chooses the id, so a double click makes one job.
  app.put(CHAT, async (c) => {
    const id = c.req.param("id");
    const payload = questionSchema.parse(await c.req.json());
    try {
      await client.submit(chat, payload, { id, queue: PROVIDER_JOB.queue });
    } catch (error) {
      if (!(error instanceof RefusedError) || error.status !== 409) throw error;
    }
    return c.body(null, 204);
  });

  app.get(CHAT, async (c) => {
    const job = client.job(c.req.param("id"));
    const { state, payload, error, waiting, waitingFor = [] } = await job.get();
    const isPostponed = state === "scheduled" && waitingFor.length === 0;
    return c.json({
      ...questionSchema.parse(payload),
      state: isPostponed || waiting?.reason === "queue-paused" ? "cooldown" : state,
      error: state === "failed" ? error?.message : null,
      drafts: draftsOf(job.id),
    });
  });

  app.get(`${CHAT}/stream`, (c) => client.job(c.req.param("id")).streamResponse(c.req.raw));

  // `key` lets only this draft's wait take the signal. `idempotencyKey` makes the first decision the only one.
  app.put(`${CHAT}/drafts/:key`, async (c) => {
    const { id, key } = c.req.param();
    const decision = decisionSchema.parse(await c.req.json());
    try {
      await client.job(id).signal(approval, decision, { key, idempotencyKey: key });
    } catch (error) {
      if (!(error instanceof RefusedError) || ![409, 422].includes(error.status)) throw error;
      return c.text("It is too late to decide on this mail.", 409);
    }
    return c.body(null, 204);
  });

  app.onError((error, c) => {
    if (error instanceof z.ZodError) return c.text(z.prettifyError(error), 400);
    if (error instanceof SyntaxError) return c.text("The request is not JSON.", 400);
    return new Response(error.message, {
      status: error instanceof RefusedError ? error.status : 500,
    });
  });
  return app;
}
