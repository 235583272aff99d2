#!/bin/sh
# Creates the initial data, with the `initdb` in PATH. Within the simulation, each seed would pay for that.
set -e
folder=/var/tmp/squall-postgres
rm -rf "$folder"
mkdir "$folder"
# PostgreSQL refuses root.
if [ "$(id -u)" = 0 ]; then
    chown nobody "$folder"
    set -- setpriv --reuid nobody --regid nogroup --clear-groups
fi
cd "$folder"
"$@" initdb --username postgres --auth trust --no-locale --no-sync --wal-segsize 1 data > /dev/null
echo 'host all all all trust' >> data/pg_hba.conf
# The data fits only this version, and a node has a PATH of its own.
command -v postgres > server
