/**
 * `worker.replay()`: a trial replay with a worker's settings. It needs no session, and tells no listener.
 * @module
 */
import { reportOf } from "../../../handler/attempt/error_report.ts";
import { replayInline } from "../trial/inline.ts";
import type { ReplayOptions, ReplayReport } from "../trial/report.ts";
import { TrialSource } from "../trial/source.ts";
import { Trial } from "../trial/trial.ts";
import type { Settings } from "./settings.ts";
import { owningRejections, watchRejections } from "./stray_rejections.ts";

export async function replay(settings: Settings, options: ReplayOptions): Promise<ReplayReport> {
  const { urls, key, handlers, middleware, queues, warn } = settings;
  const trial = new Trial(new TrialSource(urls.map((url) => ({ url, key }))), options);
  const definitions = Array.from(handlers.values(), ({ definition }) => definition);
  const onStray = (reason: unknown) =>
    warn(
      `a handler left a rejected promise unhandled in a trial replay: ${reportOf(reason).message}`,
    );
  const around = (begin: () => void) => owningRejections(onStray, begin);
  const unwatch = watchRejections(settings.log);
  try {
    return await replayInline(trial, { definitions, middleware, queues, around });
  } finally {
    unwatch();
  }
}
