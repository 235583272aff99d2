# Prepares a new database and starts its command, as the entrypoint of the official image of PostgreSQL does.
set -e
export PATH="/usr/lib/postgresql/15/bin:$PATH" PGDATA=/var/lib/postgresql/data

if [ ! -d "$PGDATA" ]; then
    initdb --auth trust --no-locale --wal-segsize 1
    echo 'host all all all trust' >> "$PGDATA/pg_hba.conf"
    postgres --single postgres < /schema.sql > /dev/null
fi
exec "$@" -h '*'
