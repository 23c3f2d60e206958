/**
 * Namespace: the name of a team's queues in the configuration.
 *
 * @module
 */
import { z } from "../../deps.ts";

/** A queue's name, which also stands for the queues below it. */
export const namespace = z.string().regex(
  /^[A-Za-z0-9][A-Za-z0-9._:-]{0,99}$/,
  "must be a queue name: 1 to 100 characters from A-Z a-z 0-9 . _ : -",
);
