"""Looks for new uploads, and replaces each one by the sum of its numbers."""

import json
import time
from pathlib import Path

while True:
    for upload in sorted(Path("/uploads").glob("*.json")):
        total = sum(json.loads(upload.read_bytes()))
        upload.with_suffix(".done").write_text(str(total))
        upload.unlink()
        print("finished", upload.name, flush=True)
    time.sleep(0.05)
