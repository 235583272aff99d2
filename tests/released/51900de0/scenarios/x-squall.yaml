services:
  db:
    image: db
    x-squall:
      ready: { port: 7000 }
      fail_on: panic
      roles: { leader: became leader }
      limits: { memory: 2GiB, open_files: 1024, watches: 100 }
      restart_codes: [3]
      sigterm_code: 1
  proxy:
    image: db
    privileged: true
    x-squall: { ready: ^listening, ignore: [privileged] }
  web:
    image: db
    x-squall: { ready: { command: [sh, -c, ":"] } }
  workload:
    image: db
    x-squall: { completes: true, faults: false }
x-squall:
  duration: [10s, 20s]
  longest_timeout: 2s
  recover_within: 1m
  share_boots: false
  processor: x86-64-v2
  copy: [x-squall.yaml]
  knobs: { cache: [1, 64] }
  goals: { snapshot: sent snapshot }
  faults: { without: [torn_write], at_answers: false }
  actions: { step-down: { command: [sh], on: leader } }
  known: { slow: { reason: It is slow., property: recovery, message: within } }
  setup: { command: [sh, "{db.addresses}"] }
  clients: { image: db, script: [sh, "{knob.cache}"] }
  check: { command: [sh] }
  templates: []
  setup_complete: false
