/**
 * Handlers of a node: the consequences for jobs when handlers were loaded again.
 * @module
 */
import type { Dispatcher } from "../../dispatch/dispatcher_driver.ts";
import { handlerPolicy } from "../../actors/job/retry_policy.ts";
import type { RetryPolicy } from "../../actors/job/spec.ts";
import type { HandlerInfo } from "../../dispatch/executor.ts";
import type { NodeDeclarations } from "../declarations.ts";

/** Gives new jobs the retry rules and queues of `handlers`, and lets the jobs run that waited for one of them. */
export function useHandlers(
  handlers: readonly HandlerInfo[],
  { retries, dispatcher, declarations }: {
    readonly retries: Map<string, RetryPolicy>;
    readonly dispatcher: Dispatcher;
    readonly declarations: NodeDeclarations;
  },
): void {
  retries.clear();
  for (const { name, retry } of handlers) {
    if (retry !== undefined) retries.set(name, handlerPolicy(retry));
  }
  declarations.loaded(handlers);
  const collecting = handlers.filter(({ options }) => options?.collect !== undefined);
  dispatcher.loaded(handlers.map(({ name }) => name), collecting.map(({ name }) => name));
}
