/**
 * The schedulers whose stores the tests of `import` fill.
 * @module
 */
export { FlowProducer, Queue, Worker } from "bullmq";
export { PgBoss } from "pg-boss";
