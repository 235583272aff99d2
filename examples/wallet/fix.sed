s/^import time/&, uuid/
s/(account, amount) VALUES (%s, %s)", name, body.amount/(account, amount, key) VALUES (%s, %s, %s) ON CONFLICT DO NOTHING", name, body.amount, str(uuid.uuid4())/
