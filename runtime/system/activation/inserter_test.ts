import assert from "node:assert/strict";
import { Fault } from "../../fault.ts";
import { shardOf } from "../../ids.ts";
import type { WriteOutcome } from "../../store/port.ts";
import { counterDraft } from "../../testing/counter.ts";
import type { CreateOutcome } from "../actor_system.ts";
import { Inserter } from "./inserter.ts";

Deno.test("each actor of a batch has its own outcome, and its owner is told to wake it", async () => {
  const full = new Fault("store.apply", "full", { message: "injected" });
  const stored: Record<string, WriteOutcome | Fault> = { old: { kind: "exists" }, full };
  const [woken, told, cached] = [[], [], []] as [string[], string[], string[]];
  const drafts = ["own", "bad", "old", "full", "theirs", "later"]
    .map((id) => counterDraft(id, { wakeAtMs: id === "later" ? 60_000 : 0 }));
  const theirs = shardOf(drafts[4]!.id, 1_024);
  const unused = () => assert.fail("counters are not woken on insert");
  const inserter = new Inserter({
    clock: { wallMs: () => 0 },
    shards: 1_024,
    onInserted: () => {},
    commits: {
      // In two commits.
      submitAll: (items, writes, done) => {
        const outcomes = writes.map((write) =>
          write.kind === "insert" && stored[write.draft.id] || { kind: "applied" as const }
        );
        done(items.slice(0, 2), outcomes.slice(0, 2));
        queueMicrotask(() => done(items.slice(2), outcomes.slice(2)));
      },
    },
    loader: {
      expect: () => {},
      unexpect: () => {},
      forget: unused,
      remember: ({ id }) => void cached.push(id),
    },
    unreadable: { assertInsertable: ({ id }) => assert.notEqual(id, "bad") },
    ownership: { epochOf: (shard) => shard === theirs ? undefined : 1, fenced: unused },
    directory: { activateUnstored: unused, rounds: { run: unused, applied: unused } },
    early: { propose: () => undefined, admit: unused, wake: unused },
    wakeups: {
      settle: unused,
      scheduled: (entries) => void woken.push(...entries.map(({ id }) => id)),
    },
    remoteNodes: { scheduled: ({ id }) => void told.push(id) },
  });
  const outcomes: (CreateOutcome | Error)[] = [];
  inserter.insert(drafts, (at, outcome) => outcomes[at] = outcome);
  await new Promise((resolve) => setTimeout(resolve));
  assert.deepEqual(
    outcomes.map((one) => one instanceof Error ? one === full ? "full" : "error" : one.kind),
    ["created", "error", "exists", "full", "created", "created"],
  );
  assert.deepEqual([woken, told, cached], [["own", "later"], ["theirs"], ["own"]]);
});
