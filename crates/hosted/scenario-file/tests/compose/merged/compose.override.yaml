name: second
x-none: &none !reset []
services:
  lists:
    image: ${COMPOSE_PROJECT_NAME}
    command: d
    entrypoint: []
    healthcheck: { test: [CMD, b] }
    environment: { CHANGED: 2, ADDED: 2, S_UNSET: }
    labels: { b: 2, emptied: }
    ports: ["82"]
    expose: ["90", "91"]
    group_add: [b]
    cap_add: [SYS_NICE]
    tmpfs: [/two]
    volumes: [{ type: bind, source: /host/b, target: /b }, data:/c/, /d]
    configs: [{ source: two, target: /one }]
    networks: { back: { aliases: [b] } }
    depends_on: [maps]
    ulimits: { nofile: 300 }
    restart: on-failure:3
  maps:
    build: { target: test }
    user:
    command:
    environment: [CHANGED=2]
    networks: { front: { aliases: [a, b] } }
    sysctls: [net.core.somaxconn=2]
    deploy: { resources: { limits: { pids: 9 } } }
  tags:
    user: !reset null
    privileged: !reset false
    hostname: !reset
    ports: !override [81]
    expose: *none
    environment:
      REMOVED: !reset
    labels: !override { b: 2 }
    volumes: !override
      - /host/b:/b
  removed: !reset
  added: { image: new, stop_grace_period: 500us, volumes: ["data:/data:ro,Z"] }
networks: { front: { ipam: { config: [{ subnet: 10.5.0.0/16 }] } } }
configs: { two: { content: two } }
