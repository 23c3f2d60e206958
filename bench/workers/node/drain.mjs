// What the programs of drains.ts share.
import process from "node:process";

export function say(ok) {
  process.stdout.write(`${JSON.stringify({ ok })}\n`);
}

/** A no-op that prints a line at its calls number `warmUp` and `total`. */
export function countingHandler(warmUp, total) {
  let calls = 0;
  return () => {
    if (++calls === warmUp || calls === total) say(calls);
    return Promise.resolve();
  };
}

export function endOfInput() {
  return new Promise((resolve) => process.stdin.on("end", resolve).resume());
}
