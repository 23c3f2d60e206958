/**
 * V8's flags for all processes of a node. The programs that start one repeat them.
 *
 * A busy heap may double between collections, where V8 would let it grow fourfold. A process with other flags would
 * replace the others' entries in Deno's cache of compiled code.
 * @module
 */
export const V8_FLAGS = "--v8-flags=--expose-gc,--heap-growing-percent=100";
