const { createServer } = require("http");
const { setTimeout: sleep } = require("timers/promises");
const { createPool } = require("mysql2/promise");

const PRICE = "SELECT price FROM products WHERE id = ?";
const BALANCE = "SELECT coalesce(sum(amount), 0) FROM entries WHERE account = ?";
const DEPOSIT = "INSERT INTO entries VALUES (?, 10) RETURNING amount";

const pool = createPool({ host: "db1", user: "app", database: "app", rowsAsArray: true });

async function call(sql, value) {
  for (let retries = 2; ; retries--) {
    try {
      // `execute` prepares the statement on the server, once for each connection.
      const [rows] = await pool.execute(sql, [value]);
      return rows[0][0];
    } catch (error) {
      // Only an error of the server has a state.
      if (retries === 0 || error.sqlState) throw error;
      console.log("retrying", sql);
      await sleep(100);
    }
  }
}

async function respond(url) {
  const [, resource, key] = url.split("/");
  if (resource !== "pages") return call(resource === "deposits" ? DEPOSIT : BALANCE, key);
  const prices = [];
  for (let row = 0; row < 5; row++) prices.push(await call(PRICE, key * 5 + row));
  return prices;
}

createServer((request, response) =>
  respond(request.url).then(
    (body) => response.end(String(body)),
    (error) => response.writeHead(503).end(error.message),
  ),
).listen(8000);
