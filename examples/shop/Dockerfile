FROM debian:12
RUN apt-get update && apt-get install -y --no-install-recommends postgresql redis-server python3-psycopg2 python3-redis
