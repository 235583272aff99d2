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
# The recovery from a crash opens each file, and two thirds of them belong to the templates.
printf '%s\n' 'UPDATE pg_database SET datistemplate = false' 'DROP DATABASE template0' 'DROP DATABASE template1' |
    "$@" postgres --single -D data -c log_checkpoints=off postgres > /dev/null
echo 'host all all all trust' >> data/pg_hba.conf
# The data fits only this version, and a node has a PATH of its own.
command -v postgres > server
