#!/bin/bash
# JetStream loses a stream with its acknowledged messages, if a crash has interrupted the first attempt to create it.
# Takes nats-server from PATH. `--no-fault` keeps meta.sum. Exit code 1 shows the bug.
set -eu
cd "$(mktemp -d)"
trap 'kill $server; wait; rm -r "$PWD"' EXIT

echo 'listen: "127.0.0.1:26422", jetstream { store_dir: data, sync_interval: always }' > conf
start() {
    nats-server -c conf -l log &
    server=$!
    sleep 2
}
stop() { kill "$server" && wait; }
# Sends a request with a subject and a body, and prints the response.
ask() {
    exec 3<> /dev/tcp/127.0.0.1/26422
    printf 'CONNECT {}\r\nSUB inbox 1\r\nPUB %s inbox %d\r\n%s\r\n' "$1" "${#2}" "$2" >&3
    timeout 5 grep -m 1 '^{' <&3
}
create() { ask '$JS.API.STREAM.CREATE.log' '{"name":"log"}' | grep -q '"config"'; }

start
create
stop
# This is the state after a crash between the writes of meta.inf and meta.sum.
[ "${1:-}" = --no-fault ] || rm 'data/jetstream/$G/streams/log/meta.sum'

start
create
echo "publish: $(ask log hello)"
stop

start
response=$(ask '$JS.API.STREAM.MSG.GET.log' '{"seq":1}')
echo "read after a clean restart: $response"
grep WRN log || :
[[ $response = *'"message"'* ]]
