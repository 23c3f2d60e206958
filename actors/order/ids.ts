/**
 * Ids of the records that keep a key's order, and the tickets of its jobs.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { type ActorId, actorId, fnv1a } from "../../runtime/ids.ts";

const ORDER_IDS = /@~(?:order\/|page-|turn-)/;

/** Tells whether an id has one of the forms of this file. No job may have such an id. */
export function isOrderId(id: string): boolean {
  return ORDER_IDS.test(id);
}

/** The id of a key of a queue. It begins with a hash, so that a queue's keys spread over the shards. */
export function orderedKeyId(queue: string, key: string): ActorId {
  const name = `${queue}/${key}`;
  return actorId(`${ticketOf(name)}@~order/${name}`);
}

/** The id of a page of `key`. `series` tells it from the deleted pages of an earlier record of that key. */
export function pageId(key: ActorId, series: string, number: number): ActorId {
  return beside(key, `page-${series}-${number}`);
}

/** The id of an outbox entry in the shard of `owner`. */
export function entryId(owner: ActorId, ticket: string): ActorId {
  return beside(owner, `turn-${ticket}`);
}

/** The ticket of the entry with which the new jobs of a commit join their keys. */
export function ticketOfNewJobs({ unique }: Pick<ReducerContext, "unique">): string {
  return ticketOf(`${unique} new`);
}

/** The id of that entry. */
export function entryOfNewJobs(context: Pick<ReducerContext, "id" | "unique">): ActorId {
  return entryId(context.id, ticketOfNewJobs(context));
}

/** The ticket of the entry that tells only that a job has left this place. */
export function leavingTicket(jobId: ActorId, ticket: string): string {
  return ticketOf(`${jobId} leaves ${ticket}`);
}

/** A short form of a unique text: 64 bits in 14 characters. */
export function ticketOf(unique: string): string {
  return [unique, [...unique].reverse().join("")]
    .map((text) => (fnv1a(text) >>> 0).toString(36).padStart(7, "0")).join("");
}

function beside(owner: ActorId, name: string): ActorId {
  return actorId(`${owner.split(/[@/]/, 1)[0]}@~${name}`);
}
