// Errors of the page itself would leave the report incomplete.
const problems = [];
document.addEventListener("securitypolicyviolation", (event) => problems.push(event.blockedURI));
const visible = () => [...document.querySelectorAll("#rows .row")];
const statusOf = (name) => {
  const lines = [...document.querySelectorAll("#state tr")];
  const start = lines.findIndex((line) => line.cells[0].textContent === name);
  return lines.slice(start).find((line) => line.cells[1].textContent === "status").cells[2].textContent;
};
const set = (id, value, event) => {
  document.getElementById(id).value = value;
  document.getElementById(id).dispatchEvent(new Event(event, { bubbles: true }));
};

const report = [
  `heading: ${document.querySelector("h1").textContent}`,
  `story: ${visible().length} rows`,
  `evidence: ${document.querySelectorAll(".row.evidence").length} rows`,
  `opens at: ${document.getElementById("what").textContent.match("crash")}`,
];
document.dispatchEvent(new KeyboardEvent("keydown", { key: "End" }));
report.push(`term of n1 at the end: ${statusOf("n1")}`);
document.querySelector('[value="all"]').click();
set("slider", 3, "input");
report.push(`term of n1 after a move of the slider: ${statusOf("n1")}`);
document.activeElement.blur();
document.dispatchEvent(new KeyboardEvent("keydown", { key: "ArrowDown" }));
report.push(`next row: ${document.getElementById("what").textContent}`);
set("search", "elected", "input");
document.getElementById("filters").requestSubmit();
report.push(`found: ${document.getElementById("matches").textContent}, ${document.querySelector(".selected").textContent.match("elected")}`);
document.dispatchEvent(new KeyboardEvent("keydown", { key: "End" }));
report.push(`address: ${location.hash}`);
if (performance.getEntriesByType("resource").length > 0) problems.push("a request");
report.push(`problems: ${problems.join(", ") || "none"}`);
const text = document.createElement("pre");
text.id = "report";
text.textContent = report.join("\n");
document.body.append(text);
