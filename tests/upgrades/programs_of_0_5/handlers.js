/** Handlers that 0.5.0 ran rightly. The other languages have the same. */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

function failOnce(ctx) {
  if (ctx.attempt === 1) throw new Error("not yet");
}

const handlers = {
  /** Its clean-up closes the file that a step still reads. */
  async cleanup(ctx) {
    const closed = Promise.withResolvers();
    const read = () => ctx.attempt === 1 ? closed.promise.then(() => pause(500)).then(() => 0) : 5;
    try {
      return (await Promise.all([
        ctx.step("import", read),
        ctx.step("check", () => failOnce(ctx)),
      ]))[0];
    } finally {
      closed.resolve();
    }
  },
  /** A step waits for what the failed one should have made. */
  async pipe(ctx) {
    const { promise, resolve } = Promise.withResolvers();
    const write = () => (failOnce(ctx), resolve(5));
    return (await Promise.all([ctx.step("import", () => promise), ctx.step("check", write)]))[0];
  },
  /** The job's timeout comes during a step that is retried only for another error. */
  picky(ctx) {
    const pay = () =>
      ctx.attempt > 1
        ? 5
        : new Promise((_, reject) => ctx.signal.onabort = () => reject(ctx.signal.reason));
    return ctx.step("pay", pay, { retry: { on: ["BankDown"] } });
  },
};

export const withPrefix = (prefix) =>
  Object.entries(handlers).map(([name, run]) => ({ name: prefix + name, strict: true, run }));
