# Usage: native.sh redis OPERATIONS FSYNC | native.sh shop
#
# Runs a server and its load once on the real kernel, without faults.
set -e
if [ $$ != 1 ]; then
    # The server gets only a loopback of its own, and ends with this script. PostgreSQL refuses to run as root.
    exec unshare --net --pid --fork --map-user=nobody --keep-caps sh "$0" "$@"
fi
PATH=$PATH:/usr/sbin$(printf ':%s' /usr/lib/postgresql/*/bin)
ip link set lo up

soon() {
    for _ in $(seq 300); do
        "$@" && return
        sleep 0.2
    done
    exit 1
}

# The time of a server counts only if this script waits for its end.
if [ "$1" = redis ]; then
    redis-server --save '' --appendonly yes --appendfsync "$3" &
    soon redis-cli ping
    redis-benchmark -q -c 3 -n $(($2 / 2)) -t incr,get
    kill $!
else
    initdb --username postgres --no-sync --no-locale --wal-segsize 1 data
    postgres -D data -k '' -c shared_buffers=4MB &
    postgres=$!
    soon pg_isready --host localhost
    /usr/bin/python3 shop.py migrate
    /usr/bin/python3 shop.py careful &
    soon curl --silent localhost:8000
    jq --raw-output '.log.entries[].request.url' shop.har | xargs curl --silent --fail --fail-early --request POST
    kill $! "$postgres"
fi
wait
