const { createServer } = require("http");
const { setTimeout: sleep } = require("timers/promises");
const { promisify } = require("util");
const { credentials, status } = require("@grpc/grpc-js");
const Ledger = require("./service");

// By default, the pause between two tries to connect grows to two minutes.
const ledger = new Ledger("ledger1:9000", credentials.createInsecure(), { "grpc.max_reconnect_backoff_ms": 1000 });

async function call(method, request) {
  for (let retries = 2; ; retries--) {
    try {
      return (await promisify(ledger[method]).call(ledger, request)).amount;
    } catch (error) {
      if (retries === 0 || error.code !== status.UNAVAILABLE) throw error;
      console.log("retrying", method);
      await sleep(100);
    }
  }
}

async function respond(url) {
  const [, resource, key] = url.split("/");
  if (resource !== "pages") return call(resource === "deposits" ? "Deposit" : "Balance", { name: key });
  const prices = [];
  for (let row = 0; row < 5; row++) prices.push(await call("Price", { id: key * 5 + row }));
  return prices;
}

createServer((request, response) =>
  respond(request.url).then(
    (body) => response.end(String(body)),
    (error) => response.writeHead(503).end(error.message),
  ),
).listen(8000);
