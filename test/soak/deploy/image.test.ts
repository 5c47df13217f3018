// The unchanged Containerfile on a local stand-in for its base, and the manual's Docker commands, run by Podman.

import { writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { makePackages } from "../../support/console/packages";
import { readSnippet } from "../../support/manual-snippet";
import { bootDebian, CACHE, cacheDependencies, onHost, type Shell, TRIAL_MS_MAX } from "./debian";
import { acquire, createRole, DATABASE_URL, expectAudited, forceExpireDuringOutage, logIn, PASSWORD } from "./operator";

test("the image keeps every action through damage and an outage", { timeout: TRIAL_MS_MAX }, async (context) => {
  const { folder, pid, inside } = await bootDebian(context, "slim");
  const storage = `--root ${folder}/images --runroot ${folder}/run --storage-driver overlay`;
  const podman = `podman ${storage} --tmpdir ${folder}/podman --runtime runc --cgroup-manager cgroupfs --events-backend none`;
  // Podman's default limits can exceed those of the machine.
  const limits = "--ulimit nofile=1024:1024 --ulimit nproc=1024:1024";
  // Containers join the network of the Debian system. As in Docker, a read-only one gets no writable /tmp.
  const run = `run --pull never --network ns:/proc/${pid}/ns/net --read-only-tmpfs=false ${limits}`;
  const withDocker: Shell = (script) =>
    onHost(`cd ${folder}
      export DISABLE_HC_SYSTEMD=true
      docker() { if [ "$1" = run ]; then ${podman} ${run} "\${@:2}"; else ${podman} "$@"; fi; }
      ${script}`);
  context.onTestFinished(async () => {
    // After `rm` has returned, conmon can still run Podman's cleanup, which mounts the storage again.
    await withDocker(`docker rm -af
      timeout 30 sh -c 'while pgrep -f "^[^ ]*(conmon|podman) .*${folder}/"; do sleep 0.1; done'
      umount -q images/overlay || true`);
  });

  const archive = (await makePackages()).console;
  await onHost(`mkdir ${folder}/context; cp package.json "${archive}" ${folder}/context`);
  await cacheDependencies(`${folder}/npm`, archive);
  await onHost(`base=$(buildah ${storage} from scratch)
    buildah ${storage} add $base "${CACHE}/slim" /
    buildah ${storage} add $base ${folder}/npm/root /root
    buildah ${storage} config --env PATH=/usr/local/bin:/usr/sbin:/usr/bin --cmd node $base
    buildah ${storage} commit --rm $base stand-in
    buildah ${storage} build --isolation chroot --format docker --pull-never --build-arg BASE=localhost/stand-in \\
      -f lib/server/deploy/Containerfile -t redlock-console ${folder}/context`);

  const hash = await withDocker(`echo ${PASSWORD} | docker run --rm -i redlock-console password 2>/dev/null`);
  const settings = readSnippet("deployment", "cat > ~/redlock-console.env").replace("HASH", hash);
  const start = (settings + readSnippet("deployment", "docker run")).replaceAll("~/", "./");
  await withDocker(start);
  await logIn(inside);
  await acquire(inside, "orders:1");
  await withDocker("docker healthcheck run console");
  expect(
    await withDocker("docker exec console sh -c 'stat -c %u /proc/1; readlink /proc/1/exe; ! touch /tmp/x'"),
  ).toMatch(/^(?=.*10001)(?=.*bin\/node)(?=.*Read-only)/s);

  await withDocker(`${readSnippet("backup", "docker cp")}cp locks-*.db locks.db`);
  expect(await withDocker("docker stop console >/dev/null 2>&1; docker inspect -f '{{.State.ExitCode}}' console")).toBe(
    "0",
  );
  expect(await withDocker("docker logs console")).not.toMatch(/EROFS|EACCES/);
  const volume = await withDocker("docker volume inspect -f '{{.Mountpoint}}' redlock-console");
  writeFileSync(`${volume}/console.db`, "damaged");
  await withDocker(readSnippet("backup", "--volumes-from"));
  await logIn(inside);
  await expectAudited(inside, "orders:1");

  await createRole(inside);
  await withDocker(
    `docker rm -f console; ${start.replace("run -d", `run -d -e REDLOCK_DATABASE_URL=${DATABASE_URL}`)}`,
  );
  await logIn(inside);
  await forceExpireDuringOutage(inside, (script) =>
    withDocker(`docker exec -i --user 0 console sh -e <<'END'\n${script.replaceAll("npx --no-install ", "")}END`),
  );
  expect(await onHost(`find ${volume} ! -uid 10001`)).toBe("");

  await withDocker(
    "docker stop console; docker run -d --name silent --entrypoint sleep --stop-timeout 0 redlock-console 60",
  );
  expect(await withDocker("docker healthcheck run silent || true")).toContain("unhealthy");
});
