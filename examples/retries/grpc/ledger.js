const fs = require("fs");
const { Server, ServerCredentials } = require("@grpc/grpc-js");
const Ledger = require("./service");

const log = fs.openSync("/data/deposits", "a");
fs.fsyncSync(fs.openSync("/data"));
const deposits = fs.readFileSync("/data/deposits", "utf8").split("\n");

const server = new Server();
server.addService(Ledger.service, {
  Price: ({ request }, reply) => reply(null, { amount: 100 + request.id }),
  Balance: ({ request }, reply) => reply(null, { amount: 10 * deposits.filter((name) => name === request.name).length }),
  Deposit({ request }, reply) {
    // The first newline ends a record that a crash has torn.
    fs.appendFileSync(log, `\n${request.name}\n`);
    fs.fsyncSync(log);
    deposits.push(request.name);
    reply(null, { amount: 10 });
  },
});
server.bindAsync("0.0.0.0:9000", ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
});
