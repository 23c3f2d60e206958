import assert from "node:assert/strict";
import type { Timer } from "../../runtime/clock.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { afterOwn, ownMs } from "./own_timer.ts";

Deno.test("ownMs() counts the CPU time of a process, and all time in which it was idle", () => {
  assert.equal(ownMs(200, 200), 200);
  assert.equal(ownMs(200, 390), 200, "two threads need no more of its time than one");
  assert.equal(ownMs(200, 10), 10, "the machine had much else to do");
  assert.equal(ownMs(200, 0.1), 200, "it waited for something");
});

/** Puts the timers of an idle process on `clock`. Nothing may be awaited meanwhile: other tests share these globals. */
function useClock(clock: VirtualClock): Disposable {
  const every = (fire: () => void, ms: number): Timer => {
    const again = () => {
      timer = clock.after(ms, again);
      fire();
    };
    let timer = clock.after(ms, again);
    return { cancel: () => timer.cancel() };
  };
  const stack = new DisposableStack();
  const replace = (owner: object, name: string, value: unknown) => {
    const before = Reflect.get(owner, name);
    Reflect.set(owner, name, value);
    stack.defer(() => void Reflect.set(owner, name, before));
  };
  replace(globalThis.process, "cpuUsage", () => ({ user: 0, system: 0 }));
  replace(performance, "now", () => clock.monotonicMs());
  replace(globalThis, "setTimeout", (fire: () => void, ms: number) => clock.after(ms, fire));
  replace(globalThis, "setInterval", every);
  replace(globalThis, "clearTimeout", (timer: Timer) => timer.cancel());
  replace(globalThis, "clearInterval", (timer: Timer) => timer.cancel());
  return stack;
}

Deno.test("afterOwn() fires once, and never after it was cancelled", () => {
  const clock = new VirtualClock();
  using _ = useClock(clock);
  const fired: string[] = [];
  const stop = afterOwn(1, () => fired.push("stopped"));
  stop();
  clock.after(505, afterOwn(510, () => fired.push("stopped later")));
  afterOwn(700, () => fired.push("left"));
  clock.advance(699);
  assert.equal(fired.length, 0);
  clock.advance(1);
  assert.deepEqual(fired, ["left"]);
  assert.equal(clock.timers, 0);
});
