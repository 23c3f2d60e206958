/**
 * Installation: how this program was installed, for advice that depends on it.
 * @module
 */

/** The wheel has the program inside its Python package (sdk/python-server/hatch_build.py). */
export const IS_FROM_PIP: boolean = import.meta.url.includes("/orrery_server/node_modules/orrery/");

/** The command that starts the kind of project that the user probably wants, without `orrery`. */
export const RECOMMENDED_INIT: string = IS_FROM_PIP ? "init --python" : "init";
