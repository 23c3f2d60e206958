/**
 * The real BullMQ, in the version that most applications use and in the latest.
 * @module
 */
export * as bullmq5 from "bullmq-5";
export * as bullmq6 from "bullmq";
