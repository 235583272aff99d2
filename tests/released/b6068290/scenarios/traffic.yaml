services:
  web:
    image: db
    ports: ["8080:80"]
    x-squall: { paths: [/, /health] }
  admin:
    image: db
    ports: ["8081:80"]
    x-squall: { paths: [] }
