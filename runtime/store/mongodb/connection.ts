/**
 * Connection: how the store calls MongoDB: reads of one snapshot, and transactions that a majority commits.
 *
 * Invariants:
 *   mongodb.C1. Every call ends within `CALL_MS`. No commit is begun after that, and a call fails as `timeout` only if
 *       one was sent and its outcome is unknown.
 *   mongodb.C2. A read sees everything that this connection has committed, and nothing that a failover could undo. On a
 *       new primary it also sees what other nodes committed before the election.
 *   mongodb.C3. A node that dies or pauses inside a transaction doesn't hold up the others. MongoDB would keep its
 *       locks for a minute, so a call that is held up aborts the store's transactions that have gone quiet. That is
 *       always safe: a node that was only slow repeats its transaction.
 * @module
 */
import { deadline, delay } from "../../async.ts";
import { Fault } from "../../fault.ts";
import { rereading } from "../../files/credentials_driver.ts";
import { systemClock as clock } from "../../system/system_clock.ts";
import type { CredentialFiles } from "../kind.ts";
import { applicationName, clientFor, databaseOf, readSecrets, type Secrets } from "./client.ts";
import type { ClientSession, Db, MongoClient, Timestamp } from "./deps.ts";
import { type Collections, collectionsOf } from "./documents.ts";
import { faultOf, isConflict, isTransient, wasKilled } from "./faults.ts";
import {
  ABANDONED_AFTER_MS,
  ABANDONED_CHECK_MS,
  CALL_MS,
  CALLS_MAX,
  CONFLICT_PAUSE_MAX_MS,
  CONNECT_MS,
} from "./limits.ts";

/** What a read needs. Each of its commands takes `options`. */
export interface Reader {
  readonly collections: Collections;
  readonly options: { readonly session: ClientSession };
}

/** The same inside a transaction, which may be run more than once. */
export type Transaction = Reader;

/** A call under way. */
interface Call {
  readonly session: ClientSession;
  readonly collections: Collections;
  /** Its caller has been answered (mongodb.C1). */
  isOver: boolean;
  /** A commit was sent, and its outcome is unknown. */
  isInDoubt: boolean;
}

/** A client, and what it was made with. */
interface Link {
  readonly client: MongoClient;
  readonly collections: Collections;
  readonly secrets: string;
}

const SNAPSHOT = { readConcern: { level: "snapshot" } } as const;
const TRANSACTION = { ...SNAPSHOT, writeConcern: { w: "majority" } } as const;

export class Connection {
  readonly #url: string;
  readonly #callMs: number;
  readonly #database: string;
  readonly #secrets: () => Secrets;
  readonly #calls = new Set<Promise<unknown>>();
  #link: Link;
  #committedAt: Timestamp | undefined;
  /** The election of the latest primary that was seen, and the wait for it that all reads share (mongodb.C2). */
  #primary: { readonly election: string | undefined; caughtUp?: Promise<void> } | undefined;
  #abandonedCheckMs = 0;
  #closing: Promise<void> | undefined;

  /** Throws a `mismatch` Fault if the URL or a file can't be used. Later problems with files go to `warn`. */
  constructor(
    { url, credentials, warn, callMs = CALL_MS }: {
      readonly url: string;
      readonly credentials: CredentialFiles;
      readonly warn: (message: string) => void;
      readonly callMs?: number | undefined;
    },
  ) {
    this.#url = url;
    this.#callMs = callMs;
    try {
      this.#secrets = rereading(() => readSecrets(credentials), warn);
    } catch (error) {
      throw new Fault("store.open", "mismatch", { message: (error as Error).message });
    }
    this.#link = this.#linkWith(this.#secrets());
    this.#database = databaseOf(url);
  }

  /** For setting up and checking the store. */
  get db(): Db {
    return this.#link.client.db(this.#database);
  }

  /** Runs `work` once `after` has settled; rejects with a `Fault` (`store.<op>`). */
  read<Answer>(
    op: string,
    work: (reader: Reader) => Promise<Answer>,
    after?: Promise<unknown>,
  ): Promise<Answer> {
    return this.#call(op, after, async (call) => {
      const { session, collections } = call;
      if (this.#committedAt) session.advanceOperationTime(this.#committedAt); // (mongodb.C2)
      const options = { session, ...SNAPSHOT, maxTimeMS: this.#callMs };
      for (;;) {
        const primary = this.#primary;
        if (primary !== undefined) {
          await (primary.caughtUp ??= catchUp(collections, this.#callMs).catch((error) => {
            delete primary.caughtUp;
            throw error;
          }));
        }
        const answer = await work({ collections, options });
        if (primary === this.#primary || call.isOver) return answer;
      }
    });
  }

  /** The same as a transaction, which is repeated after a conflict or a failover. */
  write<Answer>(
    op: string,
    work: (transaction: Transaction) => Promise<Answer>,
    after?: Promise<unknown>,
  ): Promise<Answer> {
    return this.#call(op, after, async (call) => {
      const { session, collections } = call;
      const beganMs = clock.monotonicMs();
      for (let attempt = 1;; attempt++) {
        try {
          session.startTransaction(TRANSACTION);
          const answer = await work({ collections, options: { session } });
          await this.#commit(call);
          return answer;
        } catch (error) {
          const isRepeatable = isConflict(error) || isTransient(error) || wasKilled(error);
          // Without a server to choose, the wait for one has already been made.
          const isCutOff = (error as Error).name === "MongoServerSelectionError";
          if (call.isOver || call.isInDoubt || !isRepeatable || isCutOff) throw error;
          if (session.inTransaction()) await session.abortTransaction();
          const isHeldUp = isConflict(error) && clock.monotonicMs() - beganMs > ABANDONED_CHECK_MS;
          if (isHeldUp) await this.#abortAbandoned();
          await delay(Math.random() * Math.min(2 ** attempt, CONFLICT_PAUSE_MAX_MS), { clock });
          if (call.isOver) throw error;
        }
      }
    });
  }

  /** Lets the calls under way end, and refuses new ones. Idempotent. */
  close(): Promise<void> {
    return this.#closing ??= Promise.allSettled(this.#calls).then(() => closed(this.#link.client));
  }

  /** Asks again while the outcome is unknown: MongoDB commits a transaction once, however often it is asked. */
  async #commit(call: Call): Promise<void> {
    if (call.isOver) throw new Error("the call was given up");
    call.isInDoubt = true;
    for (;;) {
      try {
        await call.session.commitTransaction();
        break;
      } catch (error) {
        // The driver also calls it transient when it finds no server to ask again.
        const isAborted = isTransient(error) && (error as Error).name === "MongoServerError";
        if (isAborted) call.isInDoubt = false;
        if (isAborted || call.isOver) throw error;
        await delay(CONFLICT_PAUSE_MAX_MS, { clock });
      }
    }
    const at = call.session.operationTime;
    if (at && !this.#committedAt?.greaterThan(at)) this.#committedAt = at;
  }

  #call<Answer>(
    op: string,
    after: Promise<unknown> | undefined,
    work: (call: Call) => Promise<Answer>,
  ): Promise<Answer> {
    const refusal = this.#refusal(`store.${op}`);
    if (refusal !== undefined) return Promise.reject(refusal);
    const { client, collections } = this.#link;
    const session = client.startSession();
    const call: Call = { session, collections, isOver: false, isInDoubt: false };
    const answer = new Promise<Answer>((resolve, reject) => {
      const late = () => reject(new Error(`no answer within ${this.#callMs} ms`));
      const timer = clock.after(this.#callMs, late);
      const begun = after?.catch(() => {}) ?? Promise.resolve();
      begun.then(() => call.isOver ? late() : work(call).then(resolve)).catch(reject).finally(
        () => {
          timer.cancel();
          return session.endSession();
        },
      ).catch(() => {});
    }).catch((error) => {
      call.isOver = true;
      throw this.#failed(`store.${op}`, error, call);
    }).finally(() => this.#calls.delete(answer));
    this.#calls.add(answer);
    return answer;
  }

  #refusal(op: string): Fault | undefined {
    if (this.#closing) return new Fault(op, "unavailable", { message: "the store was closed" });
    if (this.#calls.size < CALLS_MAX) return undefined;
    return new Fault(op, "overloaded", { message: `${CALLS_MAX} calls are waiting for MongoDB` });
  }

  #failed(op: string, error: unknown, { isInDoubt }: Call): Fault {
    this.#renewClient(error);
    if (!isInDoubt) return faultOf(op, error, this.#database);
    const message = "a majority of MongoDB's replica set did not confirm the commit in time";
    return new Fault(op, "timeout", { message });
  }

  /**
   * A call may have failed because a password or certificate was replaced, and a client can't be given new ones. Nor
   * does a client try again if its first connection has failed.
   */
  #renewClient(error: unknown): void {
    const secrets = this.#secrets();
    const hasGivenUp = (error as Error).name === "MongoTopologyClosedError";
    if (this.#closing || (!hasGivenUp && JSON.stringify(secrets) === this.#link.secrets)) return;
    const { client } = this.#link;
    this.#link = this.#linkWith(secrets);
    void Promise.allSettled(this.#calls).then(() => closed(client));
  }

  #linkWith(secrets: Secrets): Link {
    const client = clientFor(this.#url, secrets, this.#callMs);
    client.on("serverDescriptionChanged", ({ newDescription: { type, electionId } }) => {
      const election = electionId?.toHexString();
      if (type === "RSPrimary" && election !== this.#primary?.election) {
        this.#primary = { election };
      }
    });
    const collections = collectionsOf(client.db(databaseOf(this.#url)));
    return { client, collections, secrets: JSON.stringify(secrets) };
  }

  /** (mongodb.C3) A user needs no special right to see and to end its own sessions. */
  async #abortAbandoned(): Promise<void> {
    if (clock.monotonicMs() < this.#abandonedCheckMs) return;
    this.#abandonedCheckMs = clock.monotonicMs() + ABANDONED_CHECK_MS;
    const admin = this.#link.client.db("admin");
    try {
      const abandoned = await admin.aggregate<{ lsid: { id: unknown } }>([
        { $currentOp: { allUsers: false, idleSessions: true } },
        {
          $match: {
            type: "idleSession",
            appName: applicationName(this.#database),
            "transaction.timeInactiveMicros": { $gt: ABANDONED_AFTER_MS * 1_000 },
          },
        },
      ]).toArray();
      // An empty list would mean all of the user's sessions.
      if (abandoned.length === 0) return;
      await admin.command({ killSessions: abandoned.map(({ lsid: { id } }) => ({ id })) });
    } catch {
      // Some hosted plans refuse these commands. Then the server ends the transaction, after a minute.
    }
  }
}

/**
 * A new primary reads from a snapshot without its predecessor's last commits, until a majority has confirmed a write of
 * its own. A linearizable read makes such a write and waits for that (mongodb.C2).
 */
async function catchUp({ settings }: Collections, maxTimeMS: number): Promise<void> {
  await settings.findOne({}, { readConcern: { level: "linearizable" }, maxTimeMS });
}

/** The client first ends its sessions on the server, which may not answer. */
async function closed(client: MongoClient): Promise<void> {
  await deadline(client.close(), CONNECT_MS, { clock }).catch(() => {});
}
