/**
 * What handler files may import from Orrery: `import { defineJob } from "orrery"`.
 * It depends on nothing, so that it costs a sandbox nothing.
 *
 * @module
 */
export { defineJob, defineSignal } from "./handler/define.ts";
export type {
  CallEachOptions,
  CallOptions,
  ChildOutcome,
  CurrentStep,
  DefinedJob,
  DurationLike,
  FanOut,
  HandlerContext,
  HandlerPermissions,
  HandlerRetry,
  HandlerSchedule,
  JobDefinition,
  JobFailure,
  JobOptions,
  ParentView,
  Register,
  RetryWithClasses,
  StepKey,
  StepOptions,
  StepResult,
  SubmitOptions,
  UndoOptions,
  WaitForOptions,
  WaitOptions,
} from "./handler/define.ts";
export type {
  AnyDefinition,
  AsJson,
  PayloadFor,
  ResultOf,
  SentSignal,
  Signal,
} from "./sdk/typescript/client/handler_types.ts";
