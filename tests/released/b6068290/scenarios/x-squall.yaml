services:
  db:
    image: db
x-squall:
  date: 2026-03-01
  clients:
    url: http://db:8080
    model: replicated
    replicas: [db]
    requests:
      read: { path: /, answer: /elements, decode: base64 }
      add: { method: PUT, path: /, headers: { Accept: text/plain }, body: "{element}", statuses: { 503: rejected } }
  check: { command: [sh], on: db }
