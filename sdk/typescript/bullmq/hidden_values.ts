/**
 * HiddenValues: a key with the scope `observe` gets no data and no options, and BullMQ's classes can't say so.
 * @module
 */

/** Throws if a job or a schedule has come without its values. */
export function assertValues(
  { id, valuesHidden }: { readonly id: string; readonly valuesHidden?: unknown },
): void {
  if (valuesHidden) throw new Error(`The data of ${id} is hidden: use a key with the scope read`);
}
