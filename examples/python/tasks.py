"""The handlers. The worker runs them, and the application submits jobs for them."""

import asyncio
import secrets
from dataclasses import dataclass

import orrery


@dataclass
class Invoice:
    customer: str
    cents: int


@orrery.handler("send-receipt", queue="mail")
async def send_receipt(ctx: orrery.AsyncContext, charge: str) -> None:
    await asyncio.sleep(0.1)
    ctx.log("sent the receipt for", charge)


@orrery.handler("send-invoice", queue="billing", timeout="30s", retry={"attempts": 5})
def send_invoice(ctx: orrery.Context, invoice: Invoice) -> str:
    charge = ctx.step("charge", charge_card, invoice)
    if ctx.attempt == 1:
        raise ConnectionError("the mail server is away; the retry won't charge the card again")
    ctx.submit(send_receipt, charge)
    return charge


def charge_card(invoice: Invoice) -> str:
    print(f"charging {invoice.customer} {invoice.cents} cents", flush=True)
    return f"ch_{secrets.token_hex(4)}"
