# An API that can book a deposit twice. docs/tutorials/application.md finds that with its own tests, and fixes it.

services:
  api:
    image: wallet
    working_dir: /app
    command: uvicorn main:app --host 0.0.0.0
    ports: ["8000:8000"]
    volumes: [./main.py:/app/main.py:ro]
    environment: { DATABASE_URL: "postgres://postgres@db" }
    depends_on:
      db: { condition: service_healthy }
    restart: unless-stopped

  db:
    image: wallet
    user: postgres
    entrypoint: [sh, /start.sh]
    command: [postgres, -c, shared_buffers=4MB]
    stop_signal: SIGINT
    tmpfs: /run/postgresql
    volumes: [./postgres.sh:/start.sh:ro, ./schema.sql:/schema.sql:ro, data:/var/lib/postgresql]
    healthcheck: { test: /usr/lib/postgresql/15/bin/pg_isready, interval: 2s }
    restart: unless-stopped

volumes:
  data:
