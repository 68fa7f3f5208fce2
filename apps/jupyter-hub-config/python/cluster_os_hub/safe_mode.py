"""Starts the server without the user's settings if they break it, and shows the reason in JupyterLab."""

import logging
import os
import signal
import sys
import traceback
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from typing import Any, NoReturn

from jinja2 import ChoiceLoader, DictLoader, Environment, PackageLoader

#: "1" in safe mode.
SAFE_MODE = "CLUSTER_OS_SAFE_MODE"
#: Why the first attempt failed. It is absent if the user chose safe mode.
FAILURE = "CLUSTER_OS_START_FAILURE"
SAFE_MODE_NOTICE = (
    "Safe mode ignores ~/.jupyter, ~/.ipython, ~/.local and your shell's startup files. "
    "Correct or delete what is broken, then restart the server."
)


@contextmanager
def retry_in_safe_mode(environ: Mapping[str, str], seconds: float, errors: Sequence[str]) -> Iterator[None]:
    """Restarts this process with `environ` if the block fails or hangs. `errors` is what the block logs."""
    if SAFE_MODE in environ:
        yield
        return

    def retry(reason: str, stack: traceback.StackSummary) -> NoReturn:
        signal.setitimer(signal.ITIMER_REAL, 0)
        own = [frame for frame in stack if frame.filename.startswith(f"{environ['HOME']}/")]
        place = f" in {own[-1].filename}, line {own[-1].lineno}" if own else ""
        failure = " ".join([f"The normal start failed{place}: {reason}.", *errors])
        failure = failure[:1000].replace("\0", "")
        with suppress(OSError):
            print(failure, file=sys.stderr, flush=True)
        os.execve(sys.executable, sys.orig_argv, {**environ, SAFE_MODE: "1", FAILURE: failure})

    slow = f"it took more than {seconds:g} seconds"
    signal.signal(signal.SIGALRM, lambda _, frame: retry(slow, traceback.extract_stack(frame)))
    signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    except BaseException as error:
        retry(_describe(error), traceback.extract_tb(error.__traceback__))
    signal.setitimer(signal.ITIMER_REAL, 0)


@contextmanager
def logged_errors() -> Iterator[list[str]]:
    """Collects Jupyter's errors, such as a configuration file that it skips."""
    errors: list[str] = []

    def collect(record: logging.LogRecord) -> bool:
        if record.levelno >= logging.ERROR:
            error = record.exc_info[1] if record.exc_info else None
            errors.append(record.getMessage() + (f": {_describe(error)}" if error else ""))
        return True

    # Jupyter replaces a logger's handlers, but not its filters.
    logging.getLogger("ServerApp").addFilter(collect)
    yield errors
    logging.getLogger("ServerApp").removeFilter(collect)


def _describe(error: BaseException) -> str:
    return f"{type(error).__name__}: {error}".removesuffix(": ")


def show_notices(app: Any, notices: Sequence[str]) -> None:
    """Adds a dialog to JupyterLab's page. Raises RuntimeError if there is no such page."""
    templates = app.web_app.settings.get("lab_jinja2_env")
    if templates is None:
        raise RuntimeError("JupyterLab is disabled or did not load")
    if not notices:
        return
    own = Environment(loader=PackageLoader("cluster_os_hub"), autoescape=True)
    texts = dict.fromkeys(notice.encode(errors="replace").decode() for notice in notices)
    templates.globals["notices"] = own.get_template("notices.html").render(notices=texts)
    source = templates.loader.get_source(templates, "index.html")[0]
    page = source.replace("</body>", "{{ notices | safe }}</body>")
    templates.loader = ChoiceLoader([DictLoader({"index.html": page}), templates.loader])
