#!/bin/bash
# Runs the preview and writes it to preview.md as the text of a comment, also if it fails.
set -uo pipefail
log=$(mktemp)
NO_COLOR=1 npm run --silent preview 2>&1 | tee "$log"
status=$?
{
  if [ $status = 0 ]; then echo "### Preview"; else echo "### The preview failed"; fi
  echo
  # Indented lines are code, whatever they hold. Comments have a limit, and the summary is at the end.
  { echo && sed 's/^/    /' "$log"; } | tail -c 60000 | tail -n +2
} >preview.md
exit $status
