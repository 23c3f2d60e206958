/**
 * The primordials (primordials.ts) that writing JSON needs. They are apart so that the client's bundle has no others.
 * @module
 */
const { create, getOwnPropertyDescriptors } = globalThis.Object;

/** The present members of `namespace`; later changes of it have no effect. */
export function copied<Namespace extends object>(namespace: Namespace): Namespace {
  return create(null, getOwnPropertyDescriptors(namespace));
}

export const JSON = copied(globalThis.JSON);
/** Only its functions. */
export const Object = copied(globalThis.Object);
