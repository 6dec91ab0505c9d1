#!/usr/bin/env bash
# Keeps one comment with a report on a pull request: scripts/comment.sh OWNER/REPOSITORY NUMBER NAME REPORT
# NAME tells the comments of several jobs apart. `gh` needs a token with the permission `pull-requests: write`.
set -euo pipefail
issues=repos/${1:?usage: scripts/comment.sh OWNER/REPOSITORY NUMBER NAME REPORT}/issues
number=$2
report=$4
export MARK="<!-- lockbench ${3//[^A-Za-z0-9_.]/_} -->"

body=$(mktemp)
trap 'rm -f "$body"' EXIT
{
  echo "$MARK"
  if [ -f "$report" ]; then
    # A comment has at most 65,536 characters.
    LC_ALL=C awk '(size += length + 1) <= 60000' "$report"
  else
    echo 'Failed: lockbench wrote no report. See the log of the job.'
  fi
} >"$body"

ids=$(gh api --paginate "$issues/$number/comments" --jq \
  '.[] | select(.user.type == "Bot" and (.body | startswith(env.MARK))) | .id')
if [ -n "$ids" ]; then
  gh api --silent --method PATCH "$issues/comments/${ids%%[!0-9]*}" --field "body=@$body"
else
  gh api --silent --method POST "$issues/$number/comments" --field "body=@$body"
fi
