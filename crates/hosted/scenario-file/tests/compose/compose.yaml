# The corners of the syntax. `docker-compose config --format json > config.json` writes what the reader must find.
name: sample
x-one: &one { A: 1, B: 1 }
x-two: &two { B: 2, C: 2 }
services:
  words:
    build: /src
    command: a "b\nc\"" 'd\n' e\ f "" g#h $$(x y) `p q` {name} 2>log && z
    entrypoint: ""
    healthcheck: { test: a b, interval: 1m30.5s }
    mem_limit: 1.5gb
  scalars:
    image: ${COMPOSE_PROJECT_NAME}:${S_UNSET:-${S_PLAIN}}
    command: [
      "a",
      "b"
    ]
    environment:
      C: own
      <<: [*one, *two]
      NUMBERS: 1.10
      OCTAL: 0755
      NOT_OCTAL: 089
      HEX: 0X1F
      NEGATIVE:	-010
      LONG: 123456789012345678901234
      LINES: "a
      b"# A comment.
      GROUPED: 1_000
      LARGE: 1234567.5
      SMALL: 0.00001
      TAGGED: !!str 1.10
      TRUTH: True
      WORD: yes
      ADDRESS: 0.0.0.0
      S_UNSET:
      S_PLAIN:
      FOLDED: >
        a
          b
      VARIABLES: "${S_UNSET:-{a}}b $ $1 $$S_PLAIN $S_PLAIN.${S_EMPTY-x}.${S_EMPTY:-x}.${S_EMPTY+y}.${S_EMPTY:+y}.${S_PLAIN:?no}"
  lists:
    image: x
    env_file: [.env, own.env, { path: missing.env, required: false }]
    environment: [S_EMPTY=own, E=, S_OWN=own, "F=a=b"]
    links: ["words:other"]
    depends_on: { scalars: { condition: service_completed_successfully } }
    volumes: [/a/b:/x/, /anonymous, "data:/data:ro,z", { type: bind, source: /c, target: /y, read_only: true }]
    networks: { default: { aliases: [alias], ipv4_address: 172.20.0.9 } }
    deploy: { replicas: 2 }
  inactive:
    image: x
    profiles: [tools]
volumes:
  data:
