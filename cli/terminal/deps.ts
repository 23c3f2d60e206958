/**
 * What a terminal needs of third parties; piped output loads none of it.
 * @module
 */
/** How many columns a text takes. */
export const stringWidth = () => import("string-width");
