"""Publishes to broker1, and receives from both brokers with persistent sessions that are offline half of the time."""

import json
import sys
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path
from threading import Thread
from typing import Any

import paho.mqtt.client as mqtt  # type: ignore[import-not-found, import-untyped]

# Otherwise paho-mqtt itself repeats messages with QoS 2, as paho_duplicate.py shows.
mqtt.mqtt_ms_resend_pubrel = mqtt.mqtt_ms_wait_for_pubcomp

VERSION = int(sys.argv[1])
TOPICS = ["near/1", "near/2", "far/1", "far/2"]
received: dict[str, list[int]] = {topic: [] for topic in TOPICS}
retained: set[int] = set()
# The connection on which each round of messages was acknowledged.
rounds: list[object] = []


def always(message: str, offenders: list[str]) -> None:
    record = {"message": message, "condition": not offenders, "details": offenders[:10]}
    with open("/dev/assertions", "a") as output:
        print(json.dumps({"antithesis_assert": record}), file=output)


def client(name: str, host: str) -> Any:
    session: dict[str, Any] = {}
    if VERSION == 5:
        session = {"clean_start": False, "properties": mqtt.Properties(mqtt.PacketTypes.CONNECT)}
        session["properties"].SessionExpiryInterval = 0xFFFFFFFF
    new = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, name, None if VERSION == 5 else False, protocol=VERSION)
    new.reconnect_delay_set(1, 2)
    new.connect(host, keepalive=10, **session)
    return new


def receive(host: str, topics: str) -> None:
    subscriber = client("subscriber", host)
    subscriber.on_message = lambda _, __, message: received[message.topic].append(int(message.payload))
    subscriber.subscribe(topics, 2)
    while True:
        deadline = time.monotonic() + 3
        while subscriber.loop(1) == 0 and time.monotonic() < deadline:
            pass
        subscriber.disconnect()
        time.sleep(3)
        with suppress(OSError):
            subscriber.reconnect()


def publish() -> None:
    messages = [publisher.publish(topic, len(rounds), int(topic[-1])) for topic in TOPICS]
    for message in [*messages, publisher.publish(f"kept/{len(rounds)}", len(rounds), 1, retain=True)]:
        while message.mid not in acknowledged:
            time.sleep(0.25)
        acknowledged.remove(message.mid)
    rounds.append(publisher.socket())
    time.sleep(0.25)


Thread(target=receive, args=("broker1", "near/#"), daemon=True).start()
Thread(target=receive, args=("broker2", "far/#"), daemon=True).start()
acknowledged: set[int] = set()
publisher = client("publisher", "broker1")
publisher.on_publish = lambda _, __, mid, *rest: acknowledged.add(mid)
publisher.loop_start()
time.sleep(5)
print("subscribed", flush=True)
while not Path("healed").exists():
    publish()

# Each topic keeps its order, so a message from after the heal comes last.
publish()
# A new client, because a late CONNECT from the time of the faults can still end the publisher's connection.
reader = client("reader", "broker1")
reader.on_message = lambda _, __, message: retained.add(int(message.payload))
reader.subscribe("kept/#")
reader.loop_start()
time.sleep(10)
last, deadline = len(rounds) - 1, time.monotonic() + 200
while (silent := [topic for topic in TOPICS if last not in received[topic]]) and time.monotonic() < deadline:
    time.sleep(1)
always("a new message arrives", silent)

# Twelve more rounds on the same connection take six seconds, in which broker1 has saved the message twice.
saved = [n for n in range(1, last - 12) if rounds[n - 1] and rounds[n - 1] is rounds[n + 12]]
always("a saved message arrives", [f"{t} lost {n}" for t in TOPICS[:2] for n in saved if n not in received[t]])
always("a saved retained message stays", [f"kept/{n}" for n in saved if n not in retained])
wrong = [f"kept/{n} is missing" for n in range(last) if n not in retained]
for topic, numbers in received.items():
    counts = Counter(numbers)
    wrong += [f"{topic} lost {n}" for n in range(last) if n not in counts]
    wrong += [f"{topic} repeated {n}" for n in counts if counts[n] > 1 and topic.endswith("2")]
    wrong += [f"{topic} reordered"] if list(counts) != sorted(counts) else []
always("only a crash loses or repeats a message", wrong)
Path("judged").touch()
time.sleep(3600)
