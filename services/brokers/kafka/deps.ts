/**
 * The Kafka client. Orrery's npm package has it as a bundle in place of this file (tools/bundle/broker_clients.ts).
 * @module
 */
export { compatibilityPartitioner, Consumer, kGetApi, Producer } from "@platformatic/kafka";
export type {
  API,
  BaseOptions,
  Callback,
  FetchOptions,
  Message,
  MessagesStream,
  ProduceResult,
} from "@platformatic/kafka";
