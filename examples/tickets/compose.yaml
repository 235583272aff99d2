# A test template for Antithesis with all seven prefixes, and a server with a planted bug. FIXED=1 removes the bug.
#
#     pip install --target sdk antithesis==0.4.0

services:
  office:
    image: ${IMAGE:-python:3-slim}
    command: python3 /office.py
    environment: [FIXED]
    volumes: [./office.py:/office.py:ro, data:/data]
    expose: [8000]

  workload:
    image: ${IMAGE:-python:3-slim}
    command: sh -c 'python3 -c "from antithesis.lifecycle import *; setup_complete({})" && exec sleep infinity'
    environment: { PYTHONPATH: /sdk }
    depends_on: [office]
    volumes: [./sdk:/sdk, ./main:/opt/antithesis/test/v1/main]

volumes:
  data:
