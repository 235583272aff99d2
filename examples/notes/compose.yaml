# A backend that keeps a dead connection to its database, unless FIXED=1 is set. The file has no setting for Squall.

services:
  web:
    image: shop
    command: python3 /app/web.py
    environment: { PGHOST: db, PGUSER: postgres, PGCONNECT_TIMEOUT: 3, FIXED: "${FIXED:-}" }
    volumes: [./app:/app:ro]
    ports: ["8080:8080"]
    restart: on-failure
    depends_on:
      db: { condition: service_healthy }

  db:
    image: shop
    user: postgres
    command: sh /start.sh
    stop_signal: SIGINT
    tmpfs: /run/postgresql
    volumes: [../shop/postgres.sh:/start.sh:ro, data:/var/lib/postgresql]
    healthcheck: { test: /usr/lib/postgresql/15/bin/pg_isready, interval: 2s }

volumes:
  data:
