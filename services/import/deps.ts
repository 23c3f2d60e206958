/**
 * What reading people's files needs of third parties; loaded with the first such file.
 * @module
 */
/** The parser of CSV. */
export const csvParser = () => import("csv-parse/sync");
/** The parser of YAML. */
export const yamlParser = () => import("yaml");
/** The reader of Excel workbooks. */
export const workbookReader = (): Promise<WorkbookReader> => import("hucre");

/** What is used of it. */
export type WorkbookReader = Pick<typeof import("hucre"), "readXlsx" | "formatValue">;
export type { Sheet } from "hucre";
