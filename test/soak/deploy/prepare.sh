#!/bin/bash
# prepare.sh CACHE NODE_PREFIX PART...: installs the tools for those parts, and adds the parts to CACHE. Needs root.
set -euo pipefail
cache=$1 node=$2
export DEBIAN_FRONTEND=noninteractive

install_packages() {
  apt-get update
  apt-get install -y --no-install-recommends "$@"
}

# debian NAME [PACKAGES]: a root file system with Node.js
debian() {
  [ -e "$cache/$1" ] && return
  local draft
  draft=$(mktemp -d "$cache/draft-XXXXXX")
  chmod 755 "$draft"
  # In a mount namespace, so that an interruption leaves nothing mounted.
  unshare --mount debootstrap --variant=minbase --include="libatomic1${2:+,$2}" bookworm "$draft"
  rm -f "$draft"/var/cache/apt/archives/*.deb
  (cd "$node" && cp -a --parents bin/{node,npm,npx} lib/node_modules/npm "$draft/usr/local")
  chmod -R a+rX "$draft/usr/local"
  # It has no network, so the tests fill npm's cache.
  echo offline=true >"$draft/root/.npmrc"
  mv "$draft" "$cache/$1"
}

server() {
  hash debootstrap systemd-nspawn || install_packages debootstrap systemd-container
  debian server systemd,systemd-sysv,libnss-systemd,dbus,procps,curl,redis-server,postgresql
}

# A stand-in for the image's base.
slim() {
  hash debootstrap buildah podman runc || install_packages debootstrap buildah podman runc
  debian slim
}

# The last release whose unit had a dynamic user.
released() {
  [ -e "$cache/released.tgz" ] && return
  local draft
  draft=$(mktemp -d "$cache/draft-XXXXXX")
  git archive bac308f9 | tar -x -C "$draft"
  (cd "$draft" && npm run package)
  mv "$draft"/redlock-console-[0-9]*.tgz "$cache/released.tgz"
  rm -rf "$draft"
}

mkdir -p "$cache"
for part in "${@:3}"; do "$part"; done
