/**
 * The Kafka client. Orrery's npm package has it as a bundle in place of this file (tools/bundle/broker_clients.ts).
 * @module
 */
// The client would require each of these on its first use. Deno runs waiting callbacks meanwhile, and
// one that needs the same module finds it half loaded, with a warning.
import "@platformatic/kafka/apis";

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
