import type { Api, ApiClass, ApiProperty, ApiTags, ApiText, References } from "./read-api.ts";

/** Returns the address of a declaration, or undefined if no page has it. */
export type LinkTo = (id: string) => string | undefined;

/** Renders the Markdown reference of an entry point, starting with `opening`. */
export function renderPage(opening: string, { classes, functions, types }: Api, linkTo: LinkTo): string {
  const parts = [
    opening.trim(),
    ...section("Classes", classes, (each) => renderClass(each, linkTo)),
    ...section("Functions and values", functions, (each) => renderText(each, linkTo)),
    ...section("Types", types, (each) => renderText(each, linkTo)),
  ];
  return `${parts.join("\n\n")}\n`;
}

/** The anchor of each declaration on a page, by its ID. As on GitHub, a repeated heading gets a number. */
export function anchorsOf({ classes, functions, types }: Api): ReadonlyMap<string, string> {
  const headings = Map.groupBy([...classes, ...functions, ...types], ({ name }) => name.toLowerCase());
  return new Map(
    [...headings].flatMap(([anchor, items]) =>
      items.map(({ id }, index) => [id, index === 0 ? anchor : `${anchor}-${index}`] as const),
    ),
  );
}

const propertyHead = ["Property", "Type", "Description", "Default"];

function section<Item extends { readonly name: string }>(
  title: string,
  items: readonly Item[],
  render: (item: Item) => readonly string[],
): readonly string[] {
  if (items.length === 0) return [];
  return [`## ${title}`, ...items.flatMap((item) => [`### ${item.name}`, ...render(item)])];
}

function renderClass({ doc, tags, signature, props, members }: ApiClass, linkTo: LinkTo): string[] {
  return [
    doc,
    ...(signature === undefined ? [] : [block(`new ${signature}`)]),
    ...renderTags(tags),
    ...(props.length === 0 ? [] : [table(propertyHead, props, linkTo)]),
    ...(members.length === 0 ? [] : [table(["Member", "Type", "Description"], members, linkTo)]),
  ].filter(Boolean);
}

function renderText({ doc, tags, text, references, props }: ApiText, linkTo: LinkTo): string[] {
  const used = [...references].filter(([, id]) => linkTo(id) !== undefined);
  const links = used.map(([name]) => linked(name, references, linkTo)).join(", ");
  const body =
    props.length === 0
      ? [block(text), links && `Uses ${links}.`]
      : [
          text && `Also has the properties of ${linked(text, references, linkTo)}.`,
          table(propertyHead, props, linkTo),
        ];
  return [doc, ...body, ...renderTags(tags)].filter(Boolean);
}

function renderTags({ examples, links }: ApiTags): readonly string[] {
  return [...examples.flatMap((each) => ["Example:", block(each)]), seeAlso(links)];
}

function seeAlso(links: readonly string[]): string {
  const items = links.map((url) => {
    const { hostname, pathname } = new URL(url);
    return `[${hostname}: ${pathname.split("/").findLast(Boolean) ?? "home"}](${url})`;
  });
  return items.length === 0 ? "" : `See ${items.join(" and ")}.`;
}

function block(text: string): string {
  return `\`\`\`ts\n${text}\n\`\`\``;
}

function table(head: readonly string[], properties: readonly ApiProperty[], linkTo: LinkTo): string {
  const rows = properties.map(({ name, type, references, isOptional, doc, tags, fallback }) => {
    const examples = tags.examples
      .filter((each) => !each.includes("\n"))
      .map((each) => `Example: ${code(each)}.`);
    const description = [doc, ...examples, seeAlso(tags.links)].join(" ").trim();
    const last = fallback ?? (isOptional ? "" : "required");
    return [code(name), linked(type, references, linkTo), description, last].slice(0, head.length);
  });
  return [head, head.map(() => "---"), ...rows].map((row) => `| ${row.map(cell).join(" | ")} |`).join("\n");
}

/** Renders a type as code in which each documented name is a link. */
function linked(type: string, references: References, linkTo: LinkTo): string {
  let [rendered, plain] = ["", ""];
  for (const word of type.replaceAll("readonly ", "").split(/\b/)) {
    const link = linkTo(references.get(word) ?? "");
    if (link === undefined) plain += word;
    else [rendered, plain] = [`${rendered}${code(plain)}[${code(word)}](${link})`, ""];
  }
  return rendered + code(plain);
}

function code(text: string): string {
  return text.replace(/\S(.*\S)?/, (inner) => (inner.includes("`") ? `\`\` ${inner} \`\`` : `\`${inner}\``));
}

function cell(text: string): string {
  return text.replaceAll("|", "\\|");
}
