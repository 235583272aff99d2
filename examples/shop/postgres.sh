# Starts PostgreSQL, as the entrypoint of its official image does.
set -e
export PATH="/usr/lib/postgresql/15/bin:$PATH" PGDATA=/var/lib/postgresql/data

if [ ! -d "$PGDATA" ]; then
    initdb --auth trust --no-locale --wal-segsize 1
    echo 'host all all all trust' >> "$PGDATA/pg_hba.conf"
fi
# A crash can leave this file empty, and PostgreSQL then refuses to start.
rm -f "$PGDATA/postmaster.pid"
exec postgres -h '*' -c shared_buffers=4MB
