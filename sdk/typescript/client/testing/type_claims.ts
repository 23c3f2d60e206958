/**
 * Claims about the client's types. There is nothing to run: the type check of `deno task ok` fails if one is false.
 * @module
 */
import type { StepResult } from "../../../../handler/define.ts";
import type { BulkJob, Client } from "../../client.ts";
import type { AsJson, PayloadOf, ResultOf, Sendable } from "../handler_types.ts";
import type { JobHandle } from "../job_handle.ts";
import type { Job } from "../shapes.ts";

/** True when the two types are the same, `any` and `unknown` told apart. */
type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends (<T>() => T extends B ? 1 : 2) ? true
  : false;

interface Invoice {
  readonly customer: string;
  readonly cents: number;
}

interface Handlers {
  readonly "send-invoice": {
    run(ctx: unknown, payload: Invoice): Promise<{ at: Date; total: bigint | undefined }>;
  };
  readonly "module": { readonly default: { run(ctx: unknown, payload: string): number } };
  readonly "clean-up": { run(): void };
}

declare function holds(...claims: readonly true[]): void;

type Submit = Client<Handlers>["submit"];

// Payloads are typed as the handlers take them.
holds(
  true satisfies Same<PayloadOf<Handlers["send-invoice"]>, Invoice>,
  true satisfies Same<PayloadOf<Handlers["module"]>, string>,
  true satisfies Same<PayloadOf<Handlers["clean-up"]>, unknown>,
);

// Results are typed as JSON keeps them.
holds(
  true satisfies Same<ResultOf<Handlers["send-invoice"]>["at"], string>,
  true satisfies Same<ResultOf<Handlers["module"]>, number>,
  true satisfies Same<ResultOf<Handlers["clean-up"]>, null>,
  true satisfies Same<AsJson<{ a: Date[]; b: undefined }>, { a: string[]; b: null }>,
  true satisfies Same<AsJson<Map<string, Set<Date>>>, Record<string, string[]>>,
  true satisfies Same<AsJson<Map<Date, 1>>, [string, 1][]>,
  true satisfies Same<AsJson<unknown>, unknown>,
  true satisfies Same<AsJson<Promise<1> | RegExp | Uint8Array | ArrayBuffer>, never>,
  true satisfies Same<AsJson<Error>, { name: string; message: string; cause?: unknown }>,
  true satisfies Same<AsJson<{ cents: number; format(): string }>, { cents: number }>,
  true satisfies Same<AsJson<Response>, { ok: boolean; status: number; statusText: string }>,
);

// AsJson says what arrives.
{
  interface Order {
    readonly at: Date;
    readonly note?: string;
    readonly ids: Set<bigint>;
    readonly prices: Map<string, number>;
    readonly pairs: Map<Date, 1>;
  }
  holds(
    true satisfies Same<AsJson<Order>, {
      readonly at: string;
      readonly note?: string | undefined;
      readonly ids: (number | bigint)[];
      readonly prices: Record<string, number>;
      readonly pairs: [string, 1][];
    }>,
    // What is JSON already stays what it is.
    true satisfies Same<AsJson<Invoice>, Invoice>,
  );
}

// Sendable takes whatever arrives as the handler wants it, and nothing else.
{
  interface Order {
    readonly at: string;
    readonly id: number;
    readonly tags: readonly string[];
    readonly kind?: "a" | "b";
  }
  type Takes<Payload> = Payload extends Sendable<Order> ? true : false;
  holds(
    true satisfies Takes<Order>,
    true satisfies Takes<{ at: Date; id: bigint; tags: Set<string>; kind: "a" }>,
    true satisfies Takes<{ at: Date; id: 1; tags: [string, Date] }>,
    true satisfies Takes<{ at: Date; id: string; tags: [] }> extends false ? true : false,
    true satisfies Takes<{ at: Date; id: 1; tags: []; kind: "c" }> extends false ? true : false,
    true satisfies Takes<{ at: Date; id: 1 }> extends false ? true : false,
  );
}

// submit() takes the handlers' names and payloads, and no others.
{
  const submitted = (client: Client<Handlers>) =>
    client.submit("send-invoice", { customer: "c", cents: 1 });
  type Handle = Awaited<ReturnType<typeof submitted>>;
  holds(
    true satisfies Same<Handle, JobHandle<Invoice, ResultOf<Handlers["send-invoice"]>>>,
    true satisfies Same<Parameters<Submit>[0], keyof Handlers>,
    true satisfies "nobody" extends Parameters<Submit>[0] ? false : true,
  );
}

// submitMany() ties each payload to its name.
{
  type Right = { readonly name: "module"; readonly payload: string };
  type Wrong = { readonly name: "module"; readonly payload: Invoice };
  type Unknown = { readonly name: "nobody"; readonly payload: string };
  holds(
    true satisfies Right extends BulkJob<Handlers> ? true : false,
    true satisfies Wrong extends BulkJob<Handlers> ? false : true,
    true satisfies Unknown extends BulkJob<Handlers> ? false : true,
  );
}

type Needed<Value> = {
  [Key in keyof Value]-?: Partial<Value> extends Pick<Value, Key> ? never : Key;
}[keyof Value];

// A job that a program makes, as for a test, needs what it needed in the first version.
{
  const same: Same<
    Needed<Job>,
    | ("id" | "name" | "queue" | "state" | "priority" | "payload" | "result" | "checkpoint")
    | ("error" | "progress" | "createdAt" | "runAt" | "startedAt" | "finishedAt" | "attempt")
    | ("maxAttempts" | "tags" | "scheduleId" | "flowId" | "node" | "waiting" | "version")
  > = true;
  holds(same);
}

// A step's result is typed as the handler gets it.
holds(
  true satisfies Same<StepResult<{ at: Date }>, { at: string }>,
  true satisfies Same<StepResult<Invoice>, Invoice>,
  true satisfies Same<StepResult<Set<number>>, number[]>,
  true satisfies Same<StepResult<string | undefined>, string | null>,
  true satisfies Same<StepResult<ReturnType<JSON["parse"]>>, ReturnType<JSON["parse"]>>,
  true satisfies Same<StepResult<void>, void>,
);
