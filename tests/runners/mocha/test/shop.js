const { statSync } = require("node:fs");

describe("shop", () => {
  it("passes", () => {});

  it("hurries", () => {
    const start = performance.now();
    for (let i = 0; i < 2000; i++) statSync(".");
    if (performance.now() - start > 50) throw new Error("too slow");
  });

  it("passes_too", () => {});
});
