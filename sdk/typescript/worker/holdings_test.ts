import assert from "node:assert/strict";
import { giveUpPoll, Holdings, readHoldings } from "./holdings.ts";
import { TOKEN_CHARS_MAX } from "./protocol.ts";

Deno.test("holdings list the longest tokens in all their room, and use a place again", () => {
  const holdings = new Holdings(1);
  const tokens = Array.from(
    { length: holdings.room },
    (_, n) => `${n}`.padEnd(TOKEN_CHARS_MAX, "ж"),
  );
  holdings.openPoll();
  holdings.finishPoll(tokens.map((token) => ({ token })));
  assert.equal(holdings.room, 0);
  for (const token of tokens.splice(7, 2)) holdings.release(token);
  holdings.openPoll();
  holdings.finishPoll([{ token: "short" }]);
  const { held, finishedPoll } = readHoldings(holdings.shared);
  assert.deepEqual([held.toSorted(), finishedPoll], [[...tokens, "short"].sort(), 2]);
});

Deno.test("a poll is either given up or kept (worker.H1)", () => {
  const holdings = new Holdings(1);
  holdings.openPoll();
  assert.equal(giveUpPoll(holdings.shared), true);
  assert.equal(readHoldings(holdings.shared).finishedPoll, 1);
  assert.equal(holdings.finishPoll([{ token: "late" }]), false);
  holdings.openPoll();
  assert.equal(holdings.finishPoll([{ token: "kept" }]), true);
  assert.equal(giveUpPoll(holdings.shared), false);
  assert.deepEqual(readHoldings(holdings.shared), { held: ["kept"], finishedPoll: 2 });
});
