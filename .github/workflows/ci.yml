name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      # The tests use Debian 12's packages of other lock libraries.
      image: node:26-bookworm
      # Tests kill processes, whose orphans must be reaped.
      options: --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The checkout belongs to the runner's user, not to the container's.
      - run: chown -R "$(id -u):$(id -g)" . "$HOME"
      # Provides Docker Compose and other programs from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-results
          path: test-results

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Build and start the image, and check that it can write its database
        run: |
          REDLOCK_NODES=redis://127.0.0.1:6379 docker compose up --build -d
          trap 'docker logs console' EXIT
          curl --fail --max-time 5 --retry 30 --retry-delay 2 --retry-all-errors 'http://127.0.0.1:3000/readyz?require=database'
          docker exec console test -s /data/admin-password
