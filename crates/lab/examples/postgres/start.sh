#!/bin/sh
# A crash during the start can leave an empty lock file, and PostgreSQL then refuses to start.
rm -f "$PGDATA/postmaster.pid"
exec "$(cat "$PGDATA/../server")" -h '*' -k '' -c shared_buffers=4MB
