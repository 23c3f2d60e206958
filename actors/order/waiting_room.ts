/**
 * WaitingRoom: keeps the places of the jobs that have inherited one ordered key and are due at one moment (order.T7).
 *
 * Intuition: each such job learns by itself that it is due, so they would join in any order. So they line up when they
 * are created, in a list like a key's. That list calls nobody: at its moment, it hands its places to the key. The ticket
 * follows from the job's time, so the job stores nothing, and a place is over when that time changes.
 *
 * Invariants: order.WR1. Jobs that are due at the same moment join their key in the order of their creation. A job that
 * finds itself due joins through the room too, behind those that have lined up. order.WR2. A room's tickets are masked,
 * and such a job later also joins its key directly, because a node of an earlier release takes a room for a key.
 * @module
 */
import { type ActorId, actorId } from "../../runtime/ids.ts";
import { ticketOf } from "./ids.ts";
import type { Place } from "./page.ts";

/** No queue's name begins with `@`. */
const ROOM_ID = /^(\w+@~order\/)@(\d+)\/(.*)$/s;
const MASK = "~";

/** A job's place in a room, and the ticket that it has in the key. */
export interface Seat {
  readonly room: ActorId;
  readonly place: Place;
  readonly ticket: string;
}

/** For the job `id` of `key`. The room is in the key's shard. */
export function seatOf(id: ActorId, key: ActorId, runAtMs: number): Seat {
  const room = actorId(key.replace("/", `/@${Math.ceil(runAtMs)}/`));
  const ticket = ticketOf(`${id} ${room}`);
  return { room, place: [id, MASK + ticket], ticket };
}

/** Undefined: it is the id of a key. */
export function roomOf(id: ActorId): { readonly key: ActorId; readonly atMs: number } | undefined {
  const [, start, atMs, name] = ROOM_ID.exec(id) ?? [];
  return atMs === undefined ? undefined : { key: actorId(start! + name!), atMs: Number(atMs) };
}

/** What a place of a room becomes in the key. */
export function unmasked([id, ticket]: Place): Place {
  return [id, ticket.slice(MASK.length)];
}
