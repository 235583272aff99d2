# A web service and a worker share a folder of uploads. The worker can read a half-written file, unless FIXED=1 is set.

x-app: &app
  image: ${IMAGE:-python:3-slim}
  volumes: [./app:/app:ro, uploads:/uploads]

services:
  web:
    <<: *app
    command: python3 /app/web.py
    environment: { FIXED: "${FIXED:-}" }
    ports: ["8080:8080"]

  worker:
    <<: *app
    command: python3 /app/worker.py

volumes:
  uploads:

x-squall:
  duration: 3s
  faults: { max_restarts: 2 }
  clients:
    image: ${IMAGE:-python:3-slim}
    script: [python3, user.py, upload]
  check:
    command: [python3, user.py, check]
