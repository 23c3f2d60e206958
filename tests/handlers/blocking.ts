/** Blocks its node again and again without computing, as `execFileSync` does, until `ms` have passed. */
import type { HandlerContext } from "orrery";

export default {
  name: "blocking",
  isolation: "inline",
  async run({ signal }: HandlerContext, { ms, blockMs }: { ms: number; blockMs: number }) {
    for (let leftMs = ms; leftMs > 0; leftMs -= blockMs) {
      signal.throwIfAborted();
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, blockMs);
      await new Promise((resume) => setTimeout(resume, 10));
    }
  },
};
