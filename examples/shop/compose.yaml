# A shop that can charge twice. `fix.sed` gives each charge an idempotency key.

x-app: &app
  image: shop
  working_dir: /app
  volumes: [./app:/app:ro]
  environment: { PGHOST: db, PGUSER: postgres, PGCONNECT_TIMEOUT: 3 }
  depends_on:
    migrate: { condition: service_completed_successfully }
    queue: { condition: service_healthy }

services:
  web:
    <<: *app
    command: python3 web.py
    ports: ["8080:8080"]

  worker:
    <<: *app
    command: python3 worker.py

  migrate:
    <<: *app
    command: psql --set ON_ERROR_STOP=1 --file schema.sql
    depends_on:
      db: { condition: service_healthy }

  db:
    image: shop
    user: postgres
    command: sh /start.sh
    stop_signal: SIGINT
    tmpfs: /run/postgresql
    volumes: [./postgres.sh:/start.sh:ro, data:/var/lib/postgresql]
    healthcheck: { test: /usr/lib/postgresql/15/bin/pg_isready, interval: 2s }

  queue:
    image: shop
    command: redis-server --dir /data --appendonly yes --appendfsync always --protected-mode no
    volumes: [jobs:/data]
    healthcheck: { test: redis-cli ping, interval: 2s }

volumes:
  data:
  jobs:

x-squall:
  clients:
    image: shop
    script: [python3, customer.py, order]
  check:
    command: [python3, customer.py, check]
  # This tests the shop, so its disks keep what PostgreSQL and Redis expect of them.
  faults: { crash_model: ext4, without: [torn_write] }
