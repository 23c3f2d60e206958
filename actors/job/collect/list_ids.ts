/**
 * ListIds: a collected list is known by the form of its id, which no other job can have.
 * @module
 */

const LIST_ID = /^c[\w-]{43}@[^@/]+$/;

export function isListId(id: string): boolean {
  return LIST_ID.test(id);
}
