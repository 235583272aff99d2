const { loadPackageDefinition } = require("@grpc/grpc-js");
const { loadSync } = require("@grpc/proto-loader");

module.exports = loadPackageDefinition(loadSync("ledger.proto", { defaults: true })).Ledger;
