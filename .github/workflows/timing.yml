name: Time limits
on:
  schedule:
    - cron: "43 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  timing:
    uses: ./.github/workflows/part.yml
    with:
      part: timing
