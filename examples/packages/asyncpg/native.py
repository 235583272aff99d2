"""A temporary PostgreSQL for the scripts that run without Squall. Its programs must be in PATH."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager

PORT = 26110


@contextmanager
def server() -> Iterator[str]:
    """Yields the URL."""
    # PostgreSQL refuses to run as root.
    user = "postgres" if os.getuid() == 0 else None
    with tempfile.TemporaryDirectory() as data:

        def run(*command: str) -> None:
            subprocess.run([*command, "-D", data], user=user, cwd=data, check=True, stdout=subprocess.DEVNULL)

        if user:
            shutil.chown(data, user)
        run("initdb", "--username=postgres", "--auth=trust", "--no-locale", "--no-sync")
        run("pg_ctl", "start", "--log=log", f"--options=-h 127.0.0.1 -p {PORT} -k ''")
        try:
            yield f"postgres://postgres@127.0.0.1:{PORT}/postgres"
        finally:
            run("pg_ctl", "stop", "--mode=immediate")
