/**
 * V8's flags for all processes of a node but its sandboxes. The programs that start one repeat them.
 *
 * A busy heap may double between collections, where V8 would let it grow fourfold. No object begins in the old
 * generation: once V8 has chosen that for a line of the code, its objects keep their finished jobs alive, and the node
 * promotes about 3 KB more for each job (`deno task bench --only steady`).
 * Functions are optimised after 600 calls instead of 16,000. Until then they allocate a fifth more, and ioredis's commands
 * are promoted, so a node's first thousands of jobs would start late more often. Compiling sooner slows a new
 * node's first seconds of full load by 4 to 10 % on two cores.
 * Compiled code stays between bursts. V8 would discard it when its memory reducer finds a pause, when a function has not
 * run for minutes, and when no object of a shape that it uses has been alive for two collections. idle_heap.ts returns the
 * memory instead.
 * A process with other flags would replace the others' entries in Deno's cache of compiled code.
 * @module
 */
export const V8_FLAGS =
  "--v8-flags=--expose-gc,--heap-growing-percent=100,--no-allocation-site-pretenuring,--invocation-count-for-turbofan=600,--no-memory-reducer,--no-flush-bytecode,--retain-maps-for-n-gc=100";
