FROM debian:12
RUN apt-get update && apt-get install -y --no-install-recommends \
    postgresql python3-fastapi uvicorn python3-psycopg2 python3-requests python3-pytest
