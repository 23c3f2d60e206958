/**
 * Applications submit jobs in their transactions and roll a fifth back, while nodes are killed or paused and PostgreSQL
 * is killed. Exactly the committed transactions have a job, each one.
 *
 * Jobs are deleted as soon as they complete, so an id that exists can't hide a second job. A trigger on the store's
 * table records every job that was ever created.
 */
import assert from "node:assert/strict";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { LONG } from "../support/test_length.ts";
import { Application } from "./application.ts";

const TRANSACTIONS = LONG ? 100_000 : 2_000;
const APPLICATIONS = 6;
/** How often each fault happens. */
const ROUNDS = LONG ? 8 : 1;

const SET_UP = `
  create table purchase (n int primary key, job text not null);
  create table created (job text not null);
  create function note_created() returns trigger language plpgsql as $$ begin
    insert into public.created values (new.id);
    return null;
  end $$;
  create trigger note after insert on orrery.actor for each row when (new.kind = 'job')
    execute function note_created()`;

/** Hands out the numbers of transactions, up to a limit that is raised with each fault. */
class Load {
  #next = 0;
  limit = 0;

  /** Runs transactions until all are begun. One that fails isn't repeated: the table tells whether it was committed. */
  async run(url: string): Promise<void> {
    while (this.#next < TRANSACTIONS) {
      try {
        await using app = await Application.connect(url);
        while (this.#next < TRANSACTIONS) {
          if (this.#next < this.limit) await purchase(app, this.#next++);
          else await pause(5);
        }
      } catch {
        await pause(50);
      }
    }
  }

  /** Allows `count` more, and resolves when half of them are begun. */
  async halfOf(count: number): Promise<void> {
    this.limit += count;
    while (this.#next < this.limit - count / 2) await pause(1);
  }
}

async function purchase(app: Application, n: number): Promise<void> {
  await app.run(`begin; insert into purchase values (${n}, orrery.submit('ledger',
    options => '{"retention": {"completed": 0}}'))`);
  await app.run(n % 5 === 0 ? "rollback" : "commit");
}

Deno.test(
  `of ${TRANSACTIONS} transactions, exactly the committed ones have a job, while nodes and PostgreSQL die`,
  { ignore: !HAS_POSTGRES },
  async () => {
    const server = await PostgresProcess.start();
    await using rig = await ClusterRig.on(server, ["a", "b"], { inline: ["ledger"] });
    await rig.untilAgreed();
    await server.sql(`set role app; ${SET_UP}`);
    const load = new Load();
    const applications = Array.from({ length: APPLICATIONS }, () => load.run(server.url));

    // Each node in turn, so that the one that reads the inbox is hit.
    const faults = [
      ...rig.nodes.map((node) => async () => {
        node.process.signal("SIGSTOP");
        // The other node takes over while this one holds rows that it has read.
        await rig.untilAgreed(rig.nodes.filter((other) => other !== node));
        node.process.signal("SIGCONT");
      }),
      ...rig.nodes.map((node) => async () => {
        await node.process.end("SIGKILL");
        await rig.restart(node);
      }),
      async () => {
        await server.kill();
        await server.restart();
      },
    ];
    for (let round = 0; round < ROUNDS; round++) {
      for (const fault of faults) {
        await load.halfOf(TRANSACTIONS / ROUNDS / faults.length);
        await fault();
        await rig.untilAgreed();
      }
    }
    await Promise.all(applications);

    const ids = async (from: string) => (await server.sql(`select job from ${from}`)).flat().sort();
    const committed = await ids("purchase");
    const ran = async () =>
      new Set((await rig.workspace.ledger()).map((line) => line.split(" ")[1]));
    await eventually(async () => {
      const left = await server.sql("select 1 from orrery.inbox limit 1");
      return left.length === 0 && (await ran()).size >= committed.length || undefined;
    }, { what: "all jobs to run" });
    assert.deepEqual(await ids("created"), committed);
    assert.deepEqual([...await ran()].sort(), committed);
    // Only those that were open when PostgreSQL died may have failed.
    assert.ok(
      committed.length >= 0.8 * TRANSACTIONS - APPLICATIONS * ROUNDS,
      `${committed.length}`,
    );
    assert.ok(committed.length <= 0.8 * TRANSACTIONS);
  },
);
