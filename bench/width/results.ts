/**
 * Results: the costs of the rows, and their tables.
 *
 * @module
 */
import { short, table } from "../report.ts";
import { median } from "../stats.ts";
import { CANCELLATION, RETRY } from "./groups/bulk.ts";
import { WAITING_SIGNAL } from "./groups/signals.ts";
import { TEST_FILE } from "./groups/testing.ts";
import { RESUMPTION } from "./groups/workflows.ts";
import type { Row } from "./program/row.ts";
import type { Cost } from "./site.ts";

/** What one program has cost. A figure that wasn't measured is NaN. */
export class Results {
  readonly plainUs: number[] = [];
  readonly failures: string[] = [];
  readonly #runs: { readonly row: Row; readonly size: number; readonly cost: Cost }[] = [];

  add(row: Row, size: number, cost: Cost): void {
    this.#runs.push({ row, size, cost });
  }

  usual(row: Row, figure: keyof Cost = "us"): number {
    return this.#median(row, row.sizes[0], figure);
  }

  large(row: Row, figure: keyof Cost = "us"): number {
    return this.#median(row, row.sizes[1], figure);
  }

  growth(row: Row, figure: keyof Cost = "us"): number {
    return this.large(row, figure) / this.usual(row, figure);
  }

  #median(row: Row, size: number | undefined, figure: keyof Cost): number {
    return median(
      this.#runs.filter((run) => run.row === row && run.size === size).map(({ cost }) =>
        cost[figure]
      ),
    );
  }
}

interface Sides {
  readonly now: Results;
  readonly peer: Results;
  readonly old?: { readonly title: string; readonly results: Results };
}

/** Figures that combine rows, or that matter most. */
const KEY_FIGURES: Readonly<Record<string, (results: Results) => number>> = {
  "a plain job, µs": ({ plainUs }) => median(plainUs),
  "a resumption after 400 steps of 4 KB ÷ one after two, on the node": (results) =>
    results.growth(RESUMPTION, "nodeUs"),
  "the same, in all processes": (results) => results.growth(RESUMPTION),
  "a job of a bulk retry ÷ a plain job": (results) =>
    results.large(RETRY) / median(results.plainUs),
  "a job of a bulk retry ÷ one of a bulk cancellation": (results) =>
    results.large(RETRY) / results.large(CANCELLATION),
  "a file with one test, ms": (results) => results.usual(TEST_FILE) / 1_000,
  "a signal with 950 waiting ÷ one with 95, in bytes at the store": (results) =>
    results.growth(WAITING_SIGNAL, "bytes"),
};

/** A table of the rows, with both sizes in a cell, and one of the key figures. */
export function widthTables(
  groups: readonly { readonly group: string; readonly rows: readonly Row[] }[],
  { now, peer, old }: Sides,
): string[] {
  const plainUs = median(now.plainUs);
  const cellsOf = (row: Row) => {
    const both = (read: (size: "usual" | "large") => number) =>
      (["usual", "large"] as const).slice(0, row.sizes.length).map((size) => text(read(size))).join(
        " / ",
      );
    const over = (other: Results) => both((size) => now[size](row) / other[size](row));
    return [
      row.sizes.length === 1 ? "" : row.sizes.map(short).join(" / "),
      both((size) => now[size](row)),
      both((size) => now[size](row, "nodeUs")),
      text(now.growth(row)),
      both((size) => now[size](row) / plainUs),
      row.bullmq ? over(peer) : "",
      ...old ? [over(old.results)] : [],
    ];
  };
  const figures = Object.entries(KEY_FIGURES).filter(([, read]) => !Number.isNaN(read(now)));
  return [
    ...table(
      [
        "unit",
        "N",
        "µs",
        "of the node",
        "growth",
        "÷ plain job",
        "÷ BullMQ",
        ...old ? [`÷ ${old.title}`] : [],
      ],
      groups.flatMap(({ group, rows }) =>
        rows.map((row) => [`${group}: ${row.name}`, ...cellsOf(row)])
      ),
    ),
    ...table(
      ["key figure", "now", ...old ? [old.title, `now ÷ ${old.title}`] : []],
      figures.map((
        [title, read],
      ) => [
        title,
        ...[read(now), ...old ? [read(old.results), read(now) / read(old.results)] : []].map(text),
      ]),
    ),
  ];
}

function text(value: number): string {
  return Number.isFinite(value) ? short(value) : "–";
}
