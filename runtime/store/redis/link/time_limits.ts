/**
 * TimeLimits: the two limits of a connection to Redis: for each command's answer (redis.RS1), and for its silence while
 * one is due (redis.RS6).
 *
 * Intuition: the client's own options set a platform timer for each command and each answer, and Deno's table of timers
 * then keeps finished commands alive. All these limits have one length, so a list with one timer does the same.
 * @module
 */
import type { Socket } from "node:net";
import type { Timer } from "../../../clock.ts";
import { Redis } from "../../../deps.ts";
import { REDIS_CALL_MS } from "../../../limits.ts";
import { systemClock } from "../../../system/system_clock.ts";
import { TimeoutQueue } from "../../../timeout_queue.ts";

/** The option of a client that has these limits. A cluster passes it on to the client of each primary. */
export const TIME_LIMITS = { hasOrreryTimeLimits: true } as const;

const timeouts = new TimeoutQueue({
  ...systemClock,
  after(delayMs, fire) {
    // A connection keeps the process alive by itself, and a closed one must not.
    const timer = setTimeout(fire, delayMs).unref();
    return { cancel: () => clearTimeout(timer) };
  },
}, REDIS_CALL_MS);

/** For each socket, what to call when a command was written to it. */
const silenceWatches = new WeakMap<Socket, () => void>();

const { sendCommand } = Redis.prototype;
Redis.prototype.sendCommand = function (command, stream) {
  const answer = sendCommand.call(this, command, stream);
  if (!("hasOrreryTimeLimits" in this.options)) return answer;
  const timeout = timeouts.set(() => command.reject(new Error("Command timed out")));
  const cancel = () => timeout.cancel();
  command.promise.then(cancel, cancel);
  if (this.commandQueue.length > 0) (silenceWatches.get(this.stream) ?? watchSilence(this))();
  return answer;
};

function watchSilence(client: Redis): () => void {
  const socket = client.stream;
  let silence: Timer | undefined;
  const close = () =>
    socket.destroy(
      new Error(`Socket timeout: the server has sent nothing for ${REDIS_CALL_MS} ms`),
    );
  const expectAnswer = () => void (silence ??= timeouts.set(close));
  // The client's own listener comes first, and takes the answered commands out of its queue.
  socket.on("data", () => {
    silence?.cancel();
    silence = undefined;
    if (client.commandQueue.length > 0) expectAnswer();
  });
  silenceWatches.set(socket, expectAnswer);
  return expectAnswer;
}
