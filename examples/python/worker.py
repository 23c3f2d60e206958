"""Runs the jobs until Ctrl-C. It needs a node at ORRERY_URL, or else at 127.0.0.1:8080.

orrery node
pip install ./sdk/python
python examples/python/worker.py
"""

from tasks import send_invoice, send_receipt

import orrery

if __name__ == "__main__":
    orrery.Worker([send_invoice, send_receipt], name="billing", timeout="10m").run()
