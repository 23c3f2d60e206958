"""Submits a job for worker.py, and prints its result."""

from tasks import Invoice, send_invoice

import orrery

if __name__ == "__main__":
    with orrery.Client() as client:
        job = client.submit(send_invoice, Invoice(customer="c-17", cents=4200))
        print("charge:", job.result(timeout=60))
