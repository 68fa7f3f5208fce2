"""The command line."""

import os
import signal
import sys
import traceback
from argparse import ArgumentParser, Namespace
from pathlib import Path
from typing import NoReturn

from .builder import Builder
from .document import Document
from .events import Events
from .failure import classify, sanitize
from .files import remove_tree
from .lock import VERSION_WITH_SOURCES, parse_lock
from .network import use_proxy
from .request import read_request
from .settings import parse_settings
from .target import require_supported_host

RESULTS = ("manifest.json", "image.sqfs", "lock.json", "lock.txt", "failure.json")
COMMANDS = {
    "build": "build an image",
    "lock": "only choose the packages",
    "mirror": "write channels with the packages of one or more requests",
}


def main(argv: list[str]) -> NoReturn:
    os.umask(0o022)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        status = run(argv)
    except KeyboardInterrupt:
        status = 130
    # rattler's threads call back into Python, which is not safe while the interpreter shuts down.
    os._exit(status)


def run(argv: list[str]) -> int:
    options = _parser().parse_args(argv)
    events = Events(options.progress)
    try:
        events.done(**_execute(options, events))
        return 0
    except Exception as error:
        failure = classify(error)
        details = traceback.format_exc() if failure.reason == "InternalError" else str(failure)
        print(sanitize(details), file=sys.stderr, flush=True)
        events.failure(failure, options.out / "failure.json")
        return 1


def _execute(options: Namespace, events: Events) -> dict[str, str]:
    options.out.mkdir(parents=True, exist_ok=True)
    for name in RESULTS:
        if options.out / name != options.lock:
            (options.out / name).unlink(missing_ok=True)
    require_supported_host()
    settings = parse_settings(Document.read(options.settings) if options.settings else Document("", {}))
    use_proxy(settings.proxy_variables)
    scratch = options.work / "scratch"
    builder = Builder(settings, scratch, options.work / "downloads", options.out, events)
    remove_tree(scratch)
    scratch.mkdir(mode=0o700, parents=True)
    # rattler buffers large archives in temporary files, and /tmp may be in memory.
    os.environ["TMPDIR"] = str(scratch)
    try:
        if options.command == "mirror":
            builder.mirror([read_request(path) for path in options.request])
            return {}
        request = read_request(options.request)
        earlier = None
        if options.lock:
            earlier = parse_lock(
                Document.read(options.lock, VERSION_WITH_SOURCES), request.variables, request.id
            )
        command = builder.build if options.command == "build" else builder.lock
        return {"id": command(request, earlier).id}
    finally:
        remove_tree(scratch)


def _parser() -> ArgumentParser:
    def path(text: str) -> Path:
        return Path(os.path.abspath(text))

    parser = ArgumentParser(prog="environment-builder")
    parser.set_defaults(lock=None)
    commands = parser.add_subparsers(dest="command", required=True)
    for name, summary in COMMANDS.items():
        add = commands.add_parser(name, help=summary).add_argument
        action = "append" if name == "mirror" else "store"
        add("--request", type=path, required=True, action=action, help="JSON file with the packages")
        add("--work", type=path, required=True, help="directory for downloads and temporary files")
        add("--out", type=path, required=True, help="directory for the results")
        add("--settings", type=path, help="JSON file with mirrors, proxy and limits")
        add("--progress", type=path, help="file that receives the latest event")
        if name != "mirror":
            add("--lock", type=path, help="lock.json of an earlier run, to use instead of solving")
    return parser
