# One job of test.yaml or weekly.yaml: a command in a Debian container on a hosted runner.
# Nothing is cached between runs, because the builds exceed a repository's 10 GB.
name: Run on Debian

on:
  workflow_call:
    inputs:
      name:
        description: Names the job and the artifact with its logs.
        type: string
        required: true
      command:
        description: A shell command, which runs as root in the checkout.
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    name: ${{ inputs.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
        with:
          # The packages' versions and the released code come from the history.
          fetch-depth: 0
          persist-credentials: false

      - run: .ci/start-container

      - name: Run ${{ inputs.command }}
        # Leaves time to upload the logs.
        timeout-minutes: 335
        run: .ci/exec sh -c "$COMMAND"
        env:
          COMMAND: ${{ inputs.command }}

      - name: Pack the logs
        if: failure()
        # Only root can read some of them.
        run: sudo tar --create --gzip --ignore-failed-read --file logs.tar.gz dist/logs

      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ inputs.name }}-${{ github.run_attempt }}
          path: logs.tar.gz
          retention-days: 14
