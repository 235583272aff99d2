"""Shows on the real kernel that a new message overtakes the queue of a bridge that is connecting.

The remote broker pauses while the bridge connects, unless the argument is `calm`. Exit code 1 shows the bug.
"""

import signal
import sys
import time

from native import HOST, PORT, Broker, client

BRIDGE = f"max_inflight_messages 1\nconnection bridge\naddress {HOST}:{PORT + 1}\ntopic news out 1\nrestart_timeout 4"

# The bridge's first attempt fails, because the remote broker is not yet there.
with Broker(BRIDGE) as local:
    local.wait_for("Connecting bridge (step 2)")
    with Broker(port=PORT + 1) as remote:
        received: list[int] = []
        subscriber = client("subscriber", received, PORT + 1)
        subscriber.subscribe("news", 1)
        publisher = client("publisher")
        time.sleep(0.5)
        if sys.argv[1:] != ["calm"]:
            remote.process.send_signal(signal.SIGSTOP)

        # Step 1 begins to resolve the address, and step 2 connects.
        for step in (1, 2):
            local.wait_for(f"Connecting bridge (step {step})", times=2)
            publisher.publish("news", step, 1).wait_for_publish(5)
            time.sleep(0.5)
        remote.process.send_signal(signal.SIGCONT)
        time.sleep(2)
        print(f"published [1, 2], received {received}")
sys.exit(received == [2, 1])
