/**
 * ImportPage: jobs from a spreadsheet. Every change is a dry run on the node; what it shows is what is submitted.
 * @module
 */
import { post } from "../api.js";
import {
  checkField,
  fieldRow,
  folded,
  listField,
  selectField,
  textField,
  zoneField,
} from "../forms/fields.js";
import { contentOf, fileField } from "../forms/file_field.js";
import { form, readFields, writeFields } from "../forms/form.js";
import { handlerField, loadNames, queueField } from "../forms/job_fields.js";
import { forImport } from "../parts/advice.js";
import { firstChars } from "../parts/cut.js";
import { button, card, el, empty, loading, refresh, select, show, table } from "../parts/dom.js";
import { LOCAL_ZONE, many } from "../parts/format.js";
import { randomKey } from "../unanswered.js";
import { section, writingPage } from "./editor.js";
import { planImport } from "./import_plan.js";
import { dryRunReport, submitJobs } from "./import_run.js";

/** @import * as api from "../api_types.ts" */
/** @import { Plan } from "./import_plan.js" */

/** @typedef {{name: string, content: Promise<string>, fields: Record<string, string>, titles: string[]}} ChosenFile */

/** Fields that a column can be made; by its title it can be any other, too. */
const FIELDS = ["id", "runAt", "delay", "queue", "priority", "concurrencyKey", "tags", "payload"];
const IN_PAYLOAD = "payload.";
/** @type {Record<string, string>} */
const FIELD_LABELS = {
  [IN_PAYLOAD]: "Payload field",
  payload: "Whole payload",
  "-": "Skip column",
};
const MARKS = [["", "Detect automatically"], [".", "Point: 1,234.50"], [",", "Comma: 1.234,50"]];
const STARTED = [
  ["", "Refuse the file"],
  ["skip", "Leave them out"],
  ["restart", "Start them over: their finished steps run again"],
];
const TYPING_MS = 400;

/** @param {import("../app.js").Page} page */
export function importPage(page) {
  writingPage(page, { title: "Import jobs", back: ["/jobs", "Jobs"] }, () => new Import().node);
}

class Import {
  #names = loadNames();
  #columns = el("div", {});
  #report = el(
    "div",
    { class: "stack", "aria-live": "polite" },
    empty("No file yet", "You will see a preview before any job is submitted."),
  );
  // Not the form's own: Enter in a field must not submit thousands of jobs.
  /** @type {HTMLButtonElement} */
  #button = button("Submit the jobs", () => this.#button.form?.requestSubmit(), {
    kind: "primary",
    disabled: true,
  });
  /** @type {ChosenFile | null} */
  #file = null;
  /** @type {Plan | null} the latest dry run, while it is up to date */
  #plan = null;
  /** Part of the ids of rows that are run again. It stays until they are all submitted. */
  #round = randomKey();
  #drawnName = `import-${randomKey()}`;
  #reading = Promise.resolve();
  #changes = 0;
  /** The choice of a workbook's sheet, if it has several. */
  #sheet = el("div", { hidden: true, oninput: () => this.#resetColumns() });
  #options = this.#optionFields();
  #all = el(
    "div",
    { class: "form", oninput: () => this.#changed() },
    fieldRow(
      queueField(this.#names),
      textField("Name of this import", "tag", {
        required: true,
        pattern: "[\\w.:\\-]{1,80}",
        title: "Letters, digits and . _ : -",
        value: this.#drawnName,
        hint: "Added to each job as a tag.",
      }),
    ),
    checkField("Run rows again that were imported before", "again", {
      hint: "(otherwise they are left out, as long as their jobs are kept)",
    }),
  );
  #fields = el(
    "fieldset",
    { class: "form" },
    this.#options,
    section("For all jobs", this.#all),
    this.#columns,
  );
  node = el(
    "div",
    { class: "editor" },
    form({ fields: this.#fields, buttons: this.#button, submit: () => this.#submit() }),
    card("Dry run and result", {}, this.#report),
  );

  #optionFields() {
    const node = section(
      "File",
      fileField("File of jobs", {
        hint: "Excel (.xlsx) or CSV with a header row, JSON or YAML. Up to 50,000 lines and 4 MiB.",
        chosen: (file) => this.#choose(file),
      }),
      this.#sheet,
      handlerField(this.#names, 'For all rows, unless there is a "name" column'),
      folded(
        "Times, numbers and text",
        fieldRow(
          zoneField("Time zone", "timezone", { hint: "For times without a zone." }),
          selectField("Decimal mark", "decimal", { choices: MARKS }),
        ),
        listField("Text columns", "texts", {
          hint: "Columns to import as text even if they look like numbers.",
        }),
      ),
      folded(
        "Exported jobs",
        selectField("Jobs that have started", "started", { choices: STARTED }),
      ),
    );
    writeFields(node, { timezone: LOCAL_ZONE });
    node.addEventListener("input", () => this.#changed());
    return node;
  }

  /**
   * A file of the same name was mended: its columns stay as they were chosen.
   * @param {File} file
   */
  #choose(file) {
    const before = this.#file?.name === file.name ? this.#file : null;
    const fields = before?.fields ?? {};
    if (before === null) this.#sheet.hidden = true;
    this.#file = { name: file.name, content: contentOf(file), fields, titles: [] };
    this.#file.content.catch(() => {}); // The dry run tells it.
    show(this.#columns);
    this.#changed();
  }

  #resetColumns() {
    if (this.#file !== null) Object.assign(this.#file, { fields: {}, titles: [] });
    show(this.#columns);
  }

  /** @param {readonly string[]} names */
  #offerSheets(names) {
    if (names.length === 0 || (names.length === 1 && this.#sheet.hidden)) return;
    const chosen = readFields(this.#sheet);
    const choices = [
      ["", "Detect automatically"],
      ...names.map((name) => [name, name]),
    ];
    refresh(this.#sheet, selectField("Sheet", "sheet", { choices }));
    writeFields(this.#sheet, chosen);
    this.#sheet.hidden = false;
  }

  /** One dry run at a time, and only for the latest change. */
  #changed() {
    const file = this.#file;
    if (file === null) return;
    const change = ++this.#changes;
    const isLatest = () => change === this.#changes;
    this.#offer(null);
    show(this.#report, loading(3));
    const run = () => isLatest() ? this.#dryRun(file, isLatest) : undefined;
    setTimeout(() => this.#reading = this.#reading.then(run), TYPING_MS);
  }

  /** @param {ChosenFile} file @param {() => boolean} isLatest */
  async #dryRun(file, isLatest) {
    try {
      /** @type {api.JobFile} */
      const body = {
        .../** @type {Omit<api.JobFile, "content">} */ (readFields(this.#options)),
        fields: file.fields,
        content: await file.content,
      };
      const [read, handlers] = await Promise.all([post("/files/jobs", body), this.#names.handlers]);
      if (!isLatest()) return;
      this.#offerSheets(read.sheets ?? []);
      // Drawing them again would interrupt whoever types a name.
      if (!this.#columns.querySelector("input:focus")) {
        refresh(this.#columns, read.columns.length > 0 && this.#columnsCard(read.columns, file));
      }
      const { tag = this.#drawnName, queue, again } = readFields(this.#all);
      const plan = await planImport(read, {
        tag,
        queue,
        isNamed: tag !== this.#drawnName,
        round: again ? this.#round : null,
        isWanted: isLatest,
      });
      if (!isLatest()) return;
      show(this.#report, dryRunReport(plan, handlers));
      this.#offer(plan);
    } catch (error) {
      if (!isLatest()) return;
      const [{ path = "", message = "", choices = [] } = {}] = error.fields ?? [];
      this.#offerSheets(choices);
      show(
        this.#report,
        el(
          "p",
          { class: "note" },
          path === "content" ? forImport(`The file: ${message}`) : error.message,
        ),
        Object.keys(file.fields).length > 0 &&
          button("Reset the columns", () => (this.#resetColumns(), this.#changed())),
        path === "" && button("Try again", () => this.#changed()),
      );
    }
  }

  /** @param {Plan | null} plan */
  #offer(plan) {
    this.#plan = plan;
    this.#button.disabled = !plan?.rows.length;
    show(
      this.#button,
      plan?.rows.length ? `Submit ${many(plan.rows.length, "job")}` : "Submit the jobs",
    );
  }

  /** @param {api.JobFileRead["columns"]} columns @param {ChosenFile} file */
  #columnsCard(columns, file) {
    // Rows stay where they were when a column is left out.
    if (file.titles.length === 0) file.titles = columns.map(({ column }) => column);
    /** @param {{column: string}} one */
    const place = ({ column }) => file.titles.indexOf(column);
    const rows = columns.toSorted((a, b) => place(a) - place(b)).map(
      ({ column, field, type, first }) => {
        const controls = fieldControls({ column, field }, (chosen) => {
          file.fields[column] = chosen;
          this.#changed();
        });
        return { cells: [column, ...controls, type, firstChars(JSON.stringify(first) ?? "", 60)] };
      },
    );
    const heads = [
      { label: "Column", kind: "lead wrap" },
      { label: "Import as", kind: "full bare" },
      { label: "Field name", kind: "full" },
      { label: "Read as" },
      { label: "First value", kind: "mono wrap" },
    ];
    return card("Columns", {}, table("Columns", heads, rows));
  }

  async #submit() {
    if (!this.#plan?.rows.length) return;
    this.#fields.disabled = true;
    const { isComplete } = await submitJobs(this.#plan, this.#report)
      .finally(() => this.#fields.disabled = false);
    if (!isComplete) return;
    this.#offer(null);
    this.#round = randomKey();
    writeFields(this.#all, { ...readFields(this.#all), again: false });
  }
}

/**
 * What a column becomes, and its name if that is a field of the payload. `choose` gets the field as the API takes it.
 * @param {{column: string, field: string}} one
 * @param {(field: string) => void} choose
 */
function fieldControls({ column, field }, choose) {
  const usualName = column.replace(/^payload\./, "");
  const isInPayload = field.startsWith(IN_PAYLOAD);
  const kind = isInPayload ? IN_PAYLOAD : field;
  const changed = () => {
    name.hidden = choice.value !== IN_PAYLOAD;
    choose(name.hidden ? choice.value : IN_PAYLOAD + (name.value.trim() || usualName));
  };
  const choices = [...new Set([IN_PAYLOAD, ...FIELDS, kind, "-"])]
    .map((one) => [one, FIELD_LABELS[one] ?? one]);
  const choice = select(choices, kind, {
    onchange: changed,
    tabindex: 0,
    "aria-label": `Field of ${column}`,
  });
  const name = el("input", {
    value: isInPayload ? field.slice(IN_PAYLOAD.length) : usualName,
    placeholder: usualName,
    hidden: !isInPayload,
    oninput: changed,
    autocomplete: "off",
    spellcheck: "false",
    "aria-label": `Name of ${column} in the payload`,
  });
  return [choice, name];
}
