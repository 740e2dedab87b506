# Runs each argument as a shell program, and stops at the first that fails. Standard input has the input of
# each, after a line with its size.
#
#   SEPARATOR  printed on stderr before each program, which shows how far the script came

for program; do
  # Either fails once the connection is closed, so that nothing more starts after the host lock has ended.
  read -r size && echo "$SEPARATOR" >&2 || exit
  if [ "$size" = 0 ]; then
    sh -c "$program" </dev/null || exit
  else
    dd bs="$size" count=1 iflag=fullblock status=none | sh -c "$program" || exit
  fi
done
