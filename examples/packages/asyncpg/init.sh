initdb --username postgres --auth trust --no-locale --no-sync --wal-segsize 1 /data
echo 'host all all all scram-sha-256' > /data/pg_hba.conf
postgres --single -D /data postgres << SQL
ALTER ROLE postgres PASSWORD 'example'
CREATE TABLE entries (id int, part int)
SQL
