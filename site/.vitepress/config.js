import { readFileSync } from "node:fs";
import { defineConfig } from "vitepress";

/** The theme's search is a button that holds options that hold links. Screen readers need a dialog whose links are the options. */
const accessibleSearch = {
  name: "accessible-search",
  enforce: "pre",
  transform(code, id) {
    if (!id.endsWith("VPLocalSearchBox.vue")) return undefined;
    return code
      .replace(
        /role="button"[^>]*aria-haspopup="listbox"/,
        'role="dialog" aria-modal="true" aria-label="Search"',
      )
      .replace(/(:id="'localsearch-item-[^>]*role="option")\s*>\s*<a/, 'role="none"><a $1')
      .replaceAll("<kbd :aria-label", '<kbd role="img" :aria-label')
      .replace(/:aria-label="\[\.\.\.p\.titles.*/, "");
  },
};

export default defineConfig({
  title: "keelson",
  description: "Builds and runs fleets of Kubernetes clusters from one TypeScript program",
  srcDir: "pages",
  outDir: "dist",
  head: [["link", { rel: "icon", href: "data:," }]],
  themeConfig: {
    sidebar: JSON.parse(readFileSync(new URL("../pages/sidebar.json", import.meta.url), "utf8")),
    nav: [
      { text: "First cluster", link: "/guides/first-cluster" },
      { text: "Commands", link: "/commands" },
      { text: "API", link: "/reference/stacks" },
    ],
    outline: [2, 3],
    search: { provider: "local" },
  },
  markdown: {
    // The pages are written for a code host: its anchors, and neither tags nor braces mean anything.
    anchor: {
      slugify: (title) =>
        title
          .toLowerCase()
          .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
          .replaceAll(/\s/g, "-"),
    },
    html: false,
    attrs: { disable: true },
    config({ renderer: { rules } }) {
      for (const name of ["text", "code_inline"]) {
        const render = rules[name];
        rules[name] = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
      }
    },
    theme: { light: "github-light-high-contrast", dark: "github-dark-high-contrast" },
  },
  vite: { plugins: [accessibleSearch], build: { chunkSizeWarningLimit: 2000 } },
});
