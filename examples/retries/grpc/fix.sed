s/let retries = 2/let retries = method === "Deposit" ? 0 : 2/
