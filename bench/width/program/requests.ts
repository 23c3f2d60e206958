/**
 * Requests: what the application's processes do for the rows.
 *
 * @module
 */
import type * as Client from "../../../gateway/client.ts";
import type * as Worker from "../../../sdk/typescript/worker.ts";
import type { Timed } from "../../application/program/cases.ts";
import { CONCURRENCY, installed } from "../../application/program/side.ts";
import { type GroupName, GROUPS } from "../groups.ts";
import { HANDLERS } from "./handlers.ts";
import { Peer, startPeerWorker } from "./peer.ts";
import type { App, Programs } from "./app.ts";

export type RowSide = "orrery" | "bullmq";

export interface RowRound {
  readonly side: RowSide;
  readonly group: GroupName;
  readonly name: string;
  readonly size: number;
  readonly programs: Programs;
}

let app: App | undefined;
let peer: Peer | undefined;

/** Starts a worker that ends with the process. */
export async function serveRows(side: RowSide, url: string): Promise<void> {
  if (side === "bullmq") return await startPeerWorker(url);
  const { createWorker } = await installed<typeof Worker>("orrery/worker");
  await createWorker({ url, concurrency: CONCURRENCY, handlers: HANDLERS }).start();
}

/** Returns the part that is timed. */
export async function prepareRow(url: string, round: RowRound): Promise<Timed> {
  const row = GROUPS[round.group].rows.find(({ name }) => name === round.name)!;
  if (round.side === "bullmq") {
    return await row.bullmq!(peer ??= await Peer.connect(url), round.size);
  }
  const { createClient } = await installed<typeof Client>("orrery/client");
  app ??= { ...round.programs, url, client: createClient({ url }) };
  return await row.orrery(app, round.size);
}
