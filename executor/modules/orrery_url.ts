/**
 * OrreryUrl: the module that handlers get when they import `orrery`, even if their project has another one of that
 * name.
 * @module
 */

export const ORRERY_URL = new URL("../../mod.ts", import.meta.url).href;
