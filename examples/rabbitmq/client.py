"""A client of RabbitMQ for the model `messages`. Each key is a quorum queue."""

import random
import sys
from contextlib import suppress
from typing import Any

import pika  # type: ignore[import-not-found]

ADDRESSES = sys.argv[1].split(",")
ERRORS = (OSError, pika.exceptions.AMQPError, pika.adapters.utils.connection_workflow.AMQPConnectorException)
BATCH_MAX = 20


def connect(address: str) -> Any:
    parameters = pika.ConnectionParameters(address, socket_timeout=1, stack_timeout=2)
    channel = pika.BlockingConnection(parameters).channel()
    channel.confirm_delivery()
    return channel


def create() -> None:
    # A queue gets replicas only on the nodes that have joined so far.
    channels = [connect(address) for address in ADDRESSES]
    for key in range(3):
        channels[key % len(channels)].queue_declare(f"q{key}", durable=True, arguments={"x-queue-type": "quorum"})


def send(channel: Any, key: str, message: str) -> None:
    channel.basic_publish("", f"q{key}", message, pika.BasicProperties(delivery_mode=2), mandatory=True)
    print("ok", flush=True)


def receive(channel: Any, key: str) -> None:
    batch: dict[int, int] = {}
    while len(batch) < BATCH_MAX:
        delivery, _, body = channel.basic_get(f"q{key}")
        if delivery is None:
            break
        batch[delivery.delivery_tag] = int(body)
    print("ok", list(batch.values()), flush=True)
    # The operation has its answer. The next one meets the error again.
    with suppress(*ERRORS):
        for tag in batch:
            channel.basic_ack(tag)


def main() -> None:
    channel = None
    for verb, *arguments in map(str.split, sys.stdin):
        try:
            channel = channel or connect(random.choice(ADDRESSES))
            if verb == "send":
                send(channel, *arguments)
            else:
                receive(channel, *arguments)
        except ERRORS as error:
            print("unknown" if channel else "rejected", repr(error), flush=True)
            channel = None


if sys.argv[2:] == ["create"]:
    create()
else:
    main()
