#!/bin/bash
# Runs the preview and writes it to preview.md for use as a comment, even if it fails.
set -uo pipefail
limit=60000 # Comments have a size limit.
log=$(mktemp)
NO_COLOR=1 KEELSON_PREVIEW=full npm run --silent preview 2>&1 | tee "$log"
status=$?

# Indenting makes any text a Markdown code block. A carriage return would start a line outside of it.
indented() { tr -d '\r' <"$log" | sed 's/^/    /'; }
without_fields() { indented | grep -avE '^ {12}[-+~|] '; }
{
  if [ $status = 0 ]; then echo "### Preview"; else echo "### The preview failed"; fi
  echo
  if [ "$(indented | wc -c)" -le $limit ]; then
    indented
  else
    printf '%s\n\n' "This is a summary. For the rest, see the job's log or run \`KEELSON_PREVIEW=full npm run preview\`."
    if [ "$(without_fields | wc -c)" -le $limit ]; then
      without_fields
    else
      # Keep the deletions, and the end, which has Pulumi's summary.
      indented | grep -aE '^ +(Deletes|[^ ]+: [0-9]+ to) ' | head -c $((limit - 5000))
      printf '\n    …\n'
      without_fields | tail -c 5000 | tail -n +2
    fi
  fi
} >preview.md
exit $status
