/**
 * Allocator: returns the memory of freed buffers to the system.
 *
 * Intuition: bodies and connections have their buffers outside of V8's heap, and glibc keeps what they have freed. After
 * a burst that is hundreds of MiB, which the node's other processes can't use.
 * @module
 */

let trim: (() => void) | undefined;

/** Does nothing where there is no glibc, or no permission to call it. */
export function trimAllocator(): void {
  (trim ??= findTrim())();
}

function findTrim(): () => void {
  try {
    if (Deno.permissions.querySync({ name: "ffi" }).state !== "granted") return () => {};
    const { symbols } = Deno.dlopen("libc.so.6", {
      malloc_trim: { parameters: ["usize"], result: "i32" },
    });
    return () => void symbols.malloc_trim(0n);
  } catch {
    return () => {};
  }
}
