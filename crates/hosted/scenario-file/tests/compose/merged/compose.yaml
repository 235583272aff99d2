# The rules of merging. `docker-compose config --format json > config.json` writes what the reader must find.
name: first
services:
  lists:
    image: old
    command: [a, b]
    entrypoint: [c]
    healthcheck: { test: [CMD, a], interval: 1s }
    environment: [KEPT=1, CHANGED=1, S_UNSET=1]
    labels: [a=1, emptied=1]
    ports: [80, "8081:81"]
    expose: ["90"]
    group_add: [a]
    cap_add: [IPC_LOCK]
    tmpfs: /one
    volumes: [/host/a:/a, /var/run/docker.sock:/b, "data:/c:ro"]
    configs: [one]
    networks: [front]
    depends_on: { maps: { condition: service_healthy }, tags: { condition: service_healthy } }
    ulimits: { nofile: { soft: 100, hard: 200 }, core: 5 }
    restart: always
  maps:
    build: /src
    user: kept
    command: removed
    environment: { KEPT: 1, CHANGED: 1 }
    env_file: ../own.env
    networks: { front: { aliases: [a], ipv4_address: 10.5.0.5 } }
    sysctls: { net.core.somaxconn: 1 }
    deploy: { replicas: 1, resources: { limits: { memory: 1g } } }
  tags:
    image: old
    user: removed
    privileged: true
    hostname: removed
    ports: [80]
    expose: ["90"]
    environment: { KEPT: 1, REMOVED: 1 }
    labels: { a: 1 }
    volumes: [/host/a:/a]
  removed: { image: old }
networks: { front: { ipam: { config: [{ subnet: 10.4.0.0/16 }] } }, back: }
volumes: { data: }
configs: { one: { content: one } }
