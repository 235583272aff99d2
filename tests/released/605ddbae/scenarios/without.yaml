services:
  db:
    image: db
x-squall:
  fail_on_incidents: [periodic]
  faults:
    without: [error_response, truncated_response, silent_connection, repetition, short_delay, long_delay, clock_step]
