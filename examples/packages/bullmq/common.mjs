import { appendFileSync } from 'node:fs';

// Without keepalives, an idle connection never notices that its peer is gone.
export const connection = { host: 'redis1', keepAlive: 10_000 };
export const log = (error) => console.log(`error: ${error.message}`);

/** Writes the record of an assertion, as the Antithesis SDK does. So each promise is a property of its own. */
export function always(message, offenders) {
  const verdict = { message, condition: offenders.length === 0, details: offenders.slice(0, 10) };
  const kind = { assert_type: 'always', display_type: 'Always', hit: true, must_hit: true };
  const record = { antithesis_assert: { ...kind, ...verdict } };
  appendFileSync(process.env.ANTITHESIS_SDK_LOCAL_OUTPUT, `${JSON.stringify(record)}\n`);
}
