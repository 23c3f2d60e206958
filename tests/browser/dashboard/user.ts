/** What a person does at the dashboard, in the words of its pages. */
import { Buffer } from "node:buffer";
import type { Page } from "../deps.ts";
import type { Client } from "../../support/client.ts";
import type { Receiver } from "../../support/receiver.ts";

/** Somebody at the page, who goes by what it says. */
export class User {
  constructor(readonly page: Page, readonly client: Client, readonly receiver: Receiver) {}

  /** Opens a page anew, also if it is open. */
  async visit(path: string): Promise<void> {
    await this.page.evaluate('location.hash = "/nowhere"');
    await this.sees("No such page");
    await this.page.evaluate(`location.hash = ${JSON.stringify(path)}`);
  }

  async follow(...names: string[]): Promise<void> {
    for (const name of names) {
      await this.page.getByRole("link", { name: new RegExp(`^${name}`) }).first().click();
    }
  }

  press(name: string): Promise<void> {
    return this.page.getByRole("button", { name, exact: true }).last().click();
  }

  field(label: string) {
    return this.page.getByLabel(label, { exact: true }).filter({ visible: true }).last();
  }

  async fill(values: Readonly<Record<string, string>>): Promise<void> {
    for (const [label, text] of Object.entries(values)) await this.field(label).fill(text);
  }

  upload(label: string, { name, text }: { name: string; text: string }): Promise<void> {
    return this.field(label).setInputFiles({
      name,
      mimeType: "text/csv",
      buffer: Buffer.from(text),
    });
  }

  sees(text: string | RegExp): Promise<void> {
    return this.page.getByText(text).filter({ visible: true }).first().waitFor();
  }

  async stored(path: string): Promise<Record<string, unknown>> {
    return (await this.client.request<Record<string, unknown>>(path)).body;
  }
}
