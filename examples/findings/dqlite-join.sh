#!/bin/sh
# A node of go-dqlite that repeats its join never becomes ready. Needs dqlite-demo and curl. Exit code 1 shows the bug.
# Usage: dqlite-join.sh join|directory|none, with what a crash has done: it kept the file `join`, or lost the directory.
set -eu
damage=$1
cd "$(mktemp -d)"
trap 'kill -KILL $(cat pid?); rm -r "$PWD"' EXIT

start() {
    node=$1 && shift
    dqlite-demo --verbose --dir "data$node" --api "127.0.0.1:800$node" --db "127.0.0.1:900$node" "$@" > "log$node" 2>&1 &
    echo $! > "pid$node"
}
is_ready() { curl -s -o /dev/null --retry 20 --retry-delay 1 --retry-connrefused "http://127.0.0.1:800$1/key"; }

start 1 && is_ready 1
start 2 --join 127.0.0.1:9001 && is_ready 2
kill -KILL "$(cat pid2)" && sleep 1
case $damage in
    join) touch data2/127.0.0.1:9002/join ;;
    directory) rm -r data2 ;;
esac
start 2 --join 127.0.0.1:9001
is_ready 2 && echo "node 2 is ready" && exit 0
echo "node 2 is not ready after 20 s:"
tail -n 3 log2
exit 1
