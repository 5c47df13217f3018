# A console with five masters, PostgreSQL and Prometheus on one machine: to try it, and as a template. In a checkout,
# or in the folder of the installed package:
#   docker compose -f lib/server/deploy/compose.yaml run --rm --no-deps console password
#   export REDLOCK_USERS='[{"name":"admin","role":"admin","password":"HASH"}]'
#   docker compose -f lib/server/deploy/compose.yaml up --build
# It needs Docker Compose 2.23.1 or later. After a change, run `up` again: `restart` keeps the old settings.

name: redlock-console

services:
  console:
    image: redlock-console
    build:
      context: ../../..
      dockerfile: lib/server/deploy/Containerfile
    environment:
      REDLOCK_NODES: >-
        redis://valkey-a:6379#a redis://valkey-b:6379#b redis://valkey-c:6379#c redis://valkey-d:6379#d redis://valkey-e:6379#e
      REDLOCK_DATABASE_URL: postgres://console:console@postgres:5432/console?sslmode=disable
      # Compose takes it from the shell. With PostgreSQL, the console does not start without a login.
      REDLOCK_USERS:
      REDLOCK_METRICS_OPEN: "1"
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["console:/data"]
    depends_on:
      postgres:
        condition: service_healthy
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped

  valkey-a: &valkey
    image: valkey/valkey:9.1-alpine
    # With these settings a master keeps its locks through a restart.
    command: valkey-server --appendonly yes --appendfsync always --maxmemory-policy noeviction
    volumes: ["valkey-a:/data"]
    restart: unless-stopped
  valkey-b: { <<: *valkey, volumes: ["valkey-b:/data"] }
  valkey-c: { <<: *valkey, volumes: ["valkey-c:/data"] }
  valkey-d: { <<: *valkey, volumes: ["valkey-d:/data"] }
  valkey-e: { <<: *valkey, volumes: ["valkey-e:/data"] }

  postgres:
    image: postgres:17-alpine
    environment:
      POSTGRES_USER: console
      POSTGRES_PASSWORD: console
      POSTGRES_DB: console
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck:
      # Over TCP, because the temporary server that creates the database already answers on the socket.
      test: pg_isready --host 127.0.0.1 --username console
      interval: 2s
      start_period: 2m
    restart: unless-stopped

  prometheus:
    image: prom/prometheus:v3.5.0
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
      - source: prometheus-rules
        target: /etc/prometheus/redlock-rules.yml
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["prometheus:/prometheus"]
    restart: unless-stopped

configs:
  prometheus-rules:
    file: ./prometheus-rules.yml
  prometheus:
    content: |
      rule_files: [/etc/prometheus/redlock-rules.yml]
      scrape_configs:
        - job_name: redlock-console
          scrape_interval: 15s
          static_configs:
            - targets: ["console:3000"]

volumes:
  console:
  valkey-a:
  valkey-b:
  valkey-c:
  valkey-d:
  valkey-e:
  postgres:
  prometheus:
