"""Celery allows any text as a name or an id. These functions make ones that a node accepts."""

import hashlib
import re

COMMAND_HEADER = "orrery_command"
"""Names a command for the audit log, because a node can't read a body that is pickled, say."""
COMMAND_PREFIX = "celery-control:"
"""Begins the name of the jobs with the commands for one worker."""

_CHARS_MAX = 100
_TAG = re.compile(r"[A-Za-z0-9._:@/~+=-]{1,100}")
_FORBIDDEN = re.compile(r"[^A-Za-z0-9._:-]|^(?![A-Za-z0-9])|(?<=^orrery)\.")


def valid_name(text: str) -> str:
    """A text that has to be changed ends with its hash, so that different texts stay apart."""
    if len(text) <= _CHARS_MAX and not _FORBIDDEN.search(text):
        return text
    digest = hashlib.sha256(text.encode(errors="surrogatepass")).hexdigest()[:12]
    start = _FORBIDDEN.sub("-", text.lstrip("._:-"))[: _CHARS_MAX - len(digest) - 1]
    return f"{start}-{digest}".lstrip("._:-")


def valid_tag(value: object) -> str:
    """For a task's id or a tenant, which may have more kinds of characters than a name."""
    text = str(value)
    return text if _TAG.fullmatch(text) else valid_name(text)


def job_name(task_name: str) -> str:
    """The prefix keeps a task apart from handlers of that name, such as the built-in `sleep`."""
    return valid_name(f"celery:{task_name}")
