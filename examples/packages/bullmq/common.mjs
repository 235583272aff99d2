import { appendFileSync } from 'node:fs';

// Without keepalives, an idle connection never notices that its peer is gone.
export const connection = { host: 'redis1', keepAlive: 10_000 };
export const log = (error) => console.log(`error: ${error.message}`);

/** Each promise is a property of its own. */
export function always(message, offenders) {
  const record = { message, condition: offenders.length === 0, details: offenders.slice(0, 10) };
  appendFileSync('/dev/assertions', `${JSON.stringify({ antithesis_assert: record })}\n`);
}
