/**
 * FlowOptions: the types of BullMQ's flows that programs name.
 * @module
 */
import type { Unchecked } from "../client/handler_types.ts";
import type { JobsOptions, ParentOptions, QueueBaseOptions, QueueOptions } from "./options.ts";

export interface FlowJobBase<Options> {
  name: string;
  queueName: string;
  data?: Unchecked;
  prefix?: string | undefined;
  opts?: Omit<Options, "repeat"> | undefined;
  children?: FlowChildJob[] | undefined;
}

export type FlowJob = FlowJobBase<JobsOptions>;
export type FlowChildJob = FlowJobBase<Omit<JobsOptions, "debounce" | "deduplication" | "parent">>;
export type FlowJobNode = FlowChildJob;
export type FlowQueuesOpts = Record<string, Omit<QueueOptions, "connection" | "prefix">>;

export interface FlowOpts {
  queuesOptions: FlowQueuesOpts;
}

export interface NodeOpts {
  id: string;
  queueName: string;
  prefix?: string | undefined;
  depth?: number | undefined;
  maxChildren?: number | undefined;
}

export interface MoveToWaitingChildrenOpts {
  child?: ParentOptions;
}

export type DependencyKind = "processed" | "unprocessed" | "ignored" | "failed";

export interface DependencyOpts {
  cursor?: number | undefined;
  count?: number | undefined;
}

export type DependenciesOpts = { [Kind in DependencyKind]?: DependencyOpts };

export type Dependencies =
  & { [Kind in DependencyKind as `next${Capitalize<Kind>}Cursor`]?: number }
  & {
    processed?: Record<string, Unchecked>;
    unprocessed?: string[];
    ignored?: Record<string, Unchecked>;
    failed?: string[];
  };

export type FlowProducerOptions = QueueBaseOptions;
export type {
  FlowChildJob as FlowNestedLeafJob,
  FlowChildJob as FlowParentJob,
  FlowJob as FlowRootLeafJob,
  FlowJob as FlowRootParentJob,
};
