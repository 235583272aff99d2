s/let retries = 2/let retries = sql.startsWith("SELECT") ? 2 : 0/
