"""Shows on the real kernel that Mosquitto acknowledges and drops messages of a client of MQTT 3.1.1.

The broker pauses while the client publishes, unless the argument is `calm`. Exit code 1 shows the bug.
"""

import signal
import sys
import time

from native import Broker, client

with Broker() as broker:
    received: list[int] = []
    subscriber = client("subscriber", received)
    subscriber.subscribe("news", 2)
    publisher = client("publisher")
    time.sleep(0.5)

    if sys.argv[1:] != ["calm"]:
        broker.process.send_signal(signal.SIGSTOP)
    messages = []
    for number in range(30):
        messages.append(publisher.publish("news", number, 2))
        time.sleep(0.2)
    broker.process.send_signal(signal.SIGCONT)
    time.sleep(3)

    acknowledged = [number for number, message in enumerate(messages) if message.is_published()]
    lost = [number for number in acknowledged if number not in received]
    print(f"{len(acknowledged)} acknowledged, {len(received)} received, lost: {lost}")
sys.exit(bool(lost))
