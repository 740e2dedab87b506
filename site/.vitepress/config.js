import { readFileSync } from "node:fs";
import { defineConfig } from "vitepress";

/** The theme puts a link into each option of its search, where screen readers do not find it: the link becomes the option. */
const resultsAsOptions = {
  name: "results-as-options",
  enforce: "pre",
  transform: (code, id) =>
    id.endsWith("VPLocalSearchBox.vue")
      ? code.replace(/(:id="'localsearch-item-[^>]*role="option")\s*>\s*<a/, 'role="none"><a $1')
      : undefined,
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
  vite: { plugins: [resultsAsOptions], build: { chunkSizeWarningLimit: 2000 } },
});
