"""Shows on the real kernel that the SQLite plugin saves nothing after the wall clock has stepped back.

The first argument is the path of libfaketime.so.1, which steps only the broker's wall clock. With the second argument
`calm`, the clock stays right. Exit code 1 shows the bug.
"""

import sys
import time
from pathlib import Path
from tempfile import NamedTemporaryFile

from native import Broker, client

SQLITE = "global_plugin mosquitto_persist_sqlite.so\nplugin_opt_sync full\nplugin_opt_flush_period 1"
FAKETIME = {"LD_PRELOAD": sys.argv[1], "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}

with NamedTemporaryFile() as offset:
    Path(offset.name).write_text("+0")
    with Broker(SQLITE, FAKETIME | {"FAKETIME_TIMESTAMP_FILE": offset.name}) as broker:
        publisher = client("publisher")
        for number in range(15):
            if number == 3 and sys.argv[2:] != ["calm"]:
                Path(offset.name).write_text("-600")
            publisher.publish(f"news/{number}", number, 1, retain=True).wait_for_publish(5)
            time.sleep(1)
        time.sleep(5)

        broker.kill()
        broker.start()
        retained: list[int] = []
        subscriber = client("subscriber", retained)
        subscriber.subscribe("news/#")
        time.sleep(2)
        print(f"15 acknowledged, retained after the kill: {sorted(retained)}")
sys.exit(len(retained) < 15)
