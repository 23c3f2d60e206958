/**
 * The clients with which the tests create topics and queues, and send what Orrery can't.
 * @module
 */
export { Admin, Producer } from "@platformatic/kafka";
export { default as amqplib } from "amqplib";
export type { Channel } from "amqplib";
export { SQS } from "@aws-sdk/client-sqs";
