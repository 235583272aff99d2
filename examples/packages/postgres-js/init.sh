initdb --username postgres --auth trust --no-locale --no-sync --wal-segsize 1 /data
# A publication would ignore a table that `postgres --single` creates.
pg_ctl -D /data -o '-h "" -k /data -c wal_level=logical' start
psql --host /data --username postgres << SQL
ALTER ROLE postgres PASSWORD 'example';
CREATE TABLE entries (id int, part int);
CREATE PUBLICATION alltables FOR ALL TABLES;
SQL
pg_ctl -D /data stop
echo 'host all all all scram-sha-256' > /data/pg_hba.conf
