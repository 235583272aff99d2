#!/bin/sh
# PostgreSQL hangs if its startup process is killed early in the restart after a crash.
# Run this as an ordinary user, with the programs of PostgreSQL in PATH. Exit code 1 shows the bug.
set -eu
dir=$(mktemp -d)
trap 'pg_ctl -s -D "$dir/data" -m immediate stop 2> /dev/null || :; rm -r "$dir"' EXIT
cd "$dir"

initdb --no-sync -A trust data > /dev/null
# The startup process syncs each file before its redo, so these files give the second kill more time.
mkdir data/padding && (cd data/padding && seq 5000 | xargs touch)
pg_ctl -s -D data -l log -o "-k $dir -c listen_addresses=" start
postmaster=$(head -n 1 data/postmaster.pid)

# Waits for the postmaster's child with this title.
child() { timeout 30 sh -c "until pgrep -P $postmaster -f 'postgres: $1'; do :; done"; }
kill -KILL "$(child walwriter)"
kill -KILL "$(child startup)"
sleep 30

cat log
pg_isready -h "$dir" && exit 0
ps -o pid,args --ppid "$postmaster" || { echo "the postmaster has exited"; exit 0; }
psql -h "$dir" -c 'SELECT 1' postgres || exit 1
