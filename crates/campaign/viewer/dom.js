// Elements of the document. A text of the run only ever becomes a text node.

const element = (id) => document.getElementById(id);

/** Creates an element with these properties, and these children or texts. */
function make(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

const cell = (className, text) => make("span", { className }, text);

/** Creates an SVG element with these attributes. */
function svg(name, attributes, title) {
  const shape = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) shape.setAttribute(key, value);
  if (title) shape.appendChild(svg("title", {})).textContent = title;
  return shape;
}

/** Creates a link to a row. */
function link(text, row) {
  return make("a", { href: `#${rowAddress(row)}` }, text);
}
