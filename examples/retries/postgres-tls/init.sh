initdb --username postgres --auth trust --no-locale --no-sync --wal-segsize 1 /data
cd /data
echo 'hostssl all all all trust' > pg_hba.conf
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=db1 -keyout server.key -out server.crt
postgres --single -D /data postgres << SQL
CREATE TABLE products AS SELECT id, 100 + id AS price FROM generate_series(0, 199) AS id
CREATE TABLE entries (account text, amount int)
SQL
