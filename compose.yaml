# The console alone, for your own Redis:
#   REDLOCK_NODES=redis://redis.example.com:6379 docker compose up --build
# Log in as admin, with the password from: docker exec console cat /data/admin-password
# Other settings go in the file .env. After a change, run `up` again: `restart` keeps the old settings.
# It needs Docker Compose 2.24 or later.

name: redlock

services:
  console:
    container_name: console
    image: redlock-console
    build:
      context: .
      dockerfile: lib/server/deploy/Containerfile
    env_file:
      - path: .env
        required: false
    environment:
      # Compose takes these two from the shell or from .env.
      REDLOCK_NODES:
      REDLOCK_ALLOW_INSECURE:
      # These three override .env, whose values may be meant for `npm start`.
      HOST: 0.0.0.0
      PORT: ${PORT:-3000}
      REDLOCK_DATA_DIR: /data
      # With any value, a console without a login refuses unknown host names. That prevents DNS rebinding.
      REDLOCK_ALLOWED_HOSTS: ${REDLOCK_ALLOWED_HOSTS:-localhost}
    ports: ["127.0.0.1:${PORT:-3000}:${PORT:-3000}"]
    extra_hosts: ["host.docker.internal:host-gateway"]
    volumes: ["data:/data"]
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped

volumes:
  data:
    # The manual's `docker run` uses the same volume.
    name: redlock-console
