/**
 * Mutable: a record while it is being built.
 *
 * On the path of every job, optional fields are assigned instead of spread: V8 takes microseconds to add a field to a
 * spread object.
 * @module
 */
export type Mutable<Record> = { -readonly [Field in keyof Record]: Record[Field] };
