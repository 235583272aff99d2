s/retries = 2$/& if sql.startswith("SELECT") else 0/
