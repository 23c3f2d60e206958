/**
 * LaterTags: the tags that only later items of a list have. The list isn't found by them, because that would hit its
 * other items. It remembers them so that a bulk action by such a tag can say what it has left.
 * @module
 */
import { type JobSpec, TAGS_MAX } from "../spec.ts";
import type { OpenSpec } from "./list.ts";

/** The list after this item has joined it. It is the same object if nothing changes. */
export function withTagsOf(list: OpenSpec, { tags }: OpenSpec): OpenSpec {
  const { laterTags: known = [] } = list.collect;
  const laterTags = [...new Set([...known, ...tags.filter((tag) => !list.tags.includes(tag))])]
    .slice(0, TAGS_MAX + 1);
  if (laterTags.length === known.length) return list;
  return { ...list, collect: { ...list.collect, laterTags } };
}

/** Stands for the later tags of a list that has too many. No tag has a space. */
export const MANY_TAGS = "too many";

/** The tags that only later items of a list have. They share the room of a job's labels with its own tags. */
export function laterTagsOf({ collect, tags }: JobSpec): readonly string[] {
  if (!collect || collect.laterTags === undefined) return [];
  return tags.length + collect.laterTags.length > TAGS_MAX ? [MANY_TAGS] : collect.laterTags;
}
