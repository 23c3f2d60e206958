/**
 * BullMQ's classes, with its meanings and defaults, on Orrery's client and worker.
 *
 *     const queue = new Queue("mail", { connection: { url: "http://127.0.0.1:8080" } });
 *     await queue.add("welcome", { to: "ann" }, { attempts: 3 });
 *     new Worker("mail", (job) => send(job.data.to), { connection });
 *
 * Invariants: bullmq.B1. It uses only what any program may use of the client and the worker, except that it tells
 * a processor's sandbox which attempt it runs. bullmq.B2. What it approximates or refuses has a row in bullmq/differences.ts.
 * @module
 */
export { QueueBase, type QueueBase as MinimalQueue } from "./bullmq/queue_base.ts";
export * from "./bullmq/constants.ts";
export * from "./bullmq/errors.ts";
export * from "./bullmq/extras.ts";
export { FlowProducer, type FlowProducerListener, type JobNode } from "./bullmq/flow_producer.ts";
export type * from "./bullmq/flow_options.ts";
export { NotSupportedError } from "./bullmq/differences.ts";
export { Job, type Job as MinimalJob, type Job as SandboxedJob } from "./bullmq/job.ts";
export { Queue } from "./bullmq/queue.ts";
export { QueueEventsProducer } from "./bullmq/custom_events.ts";
export { QueueEvents } from "./bullmq/queue_events.ts";
export { QueueGetters } from "./bullmq/queue_getters.ts";
export * from "./bullmq/redis_connection.ts";
export { Worker } from "./bullmq/worker.ts";
export type * from "./bullmq/options.ts";
export type { QueueListener } from "./bullmq/queue.ts";
export type { QueueEventsListener } from "./bullmq/queue_events.ts";
export type { Processor, SandboxedJobProcessor, WorkerListener } from "./bullmq/worker.ts";
