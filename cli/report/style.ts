/** Embedded in the report, so that it can be read offline, archived and printed. */
export const style = `
:root { color-scheme: light dark; --line: #c9ced6; --soft: #5a6472; --ground: #f5f7f9; --bad: #a3231b; --good: #1c6b35; --text: #14181d; --page: #fff }
@media screen and (prefers-color-scheme: dark) {
  :root { --line: #3b434e; --soft: #a8b3c1; --ground: #1c2128; --bad: #ff9a92; --good: #7fd79a; --text: #e8ecf1; --page: #12161b }
}
* { box-sizing: border-box }
body { margin: 0 auto; max-width: 72rem; padding: 1.5rem 1rem 4rem; background: var(--page); color: var(--text); font: 1rem/1.5 system-ui, sans-serif }
h1 { font-size: 1.6rem; margin: 0 }
h2 { font-size: 1.2rem; margin: 2.5rem 0 .5rem }
p { margin: .25rem 0 }
.soft { color: var(--soft) }
.bad { color: var(--bad); font-weight: 600 }
.good { color: var(--good) }
.wide { overflow-x: auto }
.wide:focus-visible { outline: 2px solid currentColor; outline-offset: 2px }
table { border-collapse: collapse; width: 100% }
caption { text-align: left; color: var(--soft); padding: .25rem 0 }
th, td { text-align: left; vertical-align: top; padding: .4rem .8rem .4rem 0; border-bottom: 1px solid var(--line) }
thead th { color: var(--soft); font-weight: 600 }
ul.problems { list-style: none; padding: 0 }
ul.problems li { background: var(--ground); border-left: .25rem solid var(--bad); margin: .5rem 0; padding: .5rem .8rem; overflow-wrap: anywhere }
pre { font: .85em/1.5 ui-monospace, monospace; white-space: pre-wrap; background: var(--page); margin: .5rem 0; padding: .5rem }
.command { white-space: pre-wrap; user-select: all }
ol.waves { display: flex; flex-wrap: wrap; gap: .5rem; list-style: none; padding: 0 }
ol.waves li { background: var(--ground); border-top: .25rem solid var(--line); padding: .5rem .8rem; min-width: 9rem; flex: 1 }
ol.waves li[data-state="done"] { border-top-color: var(--good) }
ol.waves li[data-state="wrong"] { border-top-color: var(--bad) }
ol.timeline { list-style: none; padding: 0 }
.track { background: var(--ground); margin-bottom: .5rem }
.track div { border-top: .7rem solid; min-width: 2px }
.beside { display: grid; gap: 0 2rem; grid-template-columns: repeat(auto-fit, minmax(min(22rem, 100%), 1fr)) }
svg { max-width: 100%; margin-top: .5rem; fill: var(--text); font-size: 14px; break-inside: avoid }
svg rect { fill: var(--ground); stroke: var(--soft) }
svg .other rect { fill: none; stroke-dasharray: 4 3 }
svg .kind { fill: var(--soft); font-size: 12px }
svg .way { fill: none; stroke: var(--soft); stroke-width: 1.5 }
details { margin-top: 1rem }
summary { cursor: pointer }
code { font: .9em ui-monospace, monospace; overflow-wrap: anywhere }
@media print { ::details-content { content-visibility: visible } body { max-width: none; padding: 0 } .wide { overflow: visible } h2 { break-after: avoid } tr, li { break-inside: avoid } }
`;
