/**
 * ApiReference: what people do on the page `/docs`.
 * @module
 */
import type { Page } from "../browser/deps.ts";

/** Opens the operation with this id on the page that is shown, and sends its request with the example body. */
export async function tryRequest(
  page: Page,
  id: string,
): Promise<{ status: string; text: string }> {
  const operation = page.locator(`.opblock[id$="-${id}"]`);
  await operation.locator(".opblock-summary-control").click();
  await operation.getByRole("button", { name: "Try it out" }).click();
  await operation.getByRole("button", { name: "Execute" }).click();
  const response = operation.locator(".live-responses-table tbody");
  return {
    status: await response.locator(".response-col_status").innerText(),
    text: await response.locator("pre").first().innerText(),
  };
}
