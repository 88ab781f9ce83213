"""Runs the pods of a test API server from the unpacked image in ./root, and reports the results of their probes.

Pod N uses the network namespace h(N+1) and the volume ./volume-N. The API server's StatefulSet controller decides when a pod is replaced.
"""

import json
import os
import re
import signal
import ssl
import subprocess
import time
import urllib.request
from pathlib import Path
from typing import Any

PODS = "https://192.168.10.1:6443/api/v1/namespaces/streaming/pods"
HTTP = urllib.request.build_opener(
    urllib.request.ProxyHandler({}),
    urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile="certificates/apiserver.crt")),
)


def call_api(method: str, path: str = "", body: object = None) -> dict[str, Any]:
    headers = {"Authorization": "Bearer secret", "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
    request = urllib.request.Request(PODS + path, None if body is None else json.dumps(body).encode(), headers, method=method)
    with HTTP.open(request) as response:
        return dict(json.load(response))


def command_line(pod: dict[str, Any]) -> list[str]:
    """Returns the container's variables and command as arguments for env, with $(NAME) expanded."""
    container = pod["spec"]["containers"][0]
    variables = {"HOSTNAME": pod["metadata"]["name"]}

    def expand(text: str) -> str:
        return re.sub(r"\$\((\w+)\)", lambda match: variables.get(match[1], match[0]), text)

    for variable in container["env"]:
        if "valueFrom" in variable:
            variables[variable["name"]] = pod["metadata"][variable["valueFrom"]["fieldRef"]["fieldPath"].removeprefix("metadata.")]
        else:
            variables[variable["name"]] = expand(variable["value"])
    image = json.loads(Path("image", json.loads(Path("image/manifest.json").read_text())[0]["Config"]).read_text())["config"]
    return [*image["Env"], *map("=".join, variables.items()), *map(expand, container["command"] + container["args"])]


class Probe:
    """An HTTP probe with the manifest's period and failure threshold."""

    def __init__(self, spec: dict[str, Any], address: str, passing: bool) -> None:
        self.spec, self.passing, self.failures, self.due = spec, passing, 0, 0.0
        self.url = f"http://{address}:{spec['httpGet']['port']}{spec['httpGet']['path']}"

    def poll(self) -> bool:
        if time.monotonic() >= self.due:
            self.due = time.monotonic() + self.spec["periodSeconds"]
            try:
                HTTP.open(self.url, timeout=self.spec["timeoutSeconds"]).close()
                self.passing, self.failures = True, 0
            except OSError:
                self.failures += 1
                self.passing = self.passing and self.failures < self.spec["failureThreshold"]
        return self.passing


class Pod:
    """A running pod. It is not restarted if it exits."""

    def __init__(self, pod: dict[str, Any]) -> None:
        self.name, self.ready = pod["metadata"]["name"], False
        ordinal = int(self.name.rsplit("-", 1)[1])
        container, user = pod["spec"]["containers"][0], pod["spec"]["securityContext"]
        self.startup, self.readiness, self.liveness = (
            Probe(container[f"{kind}Probe"], f"192.168.10.1{ordinal + 1}", passing=kind == "liveness") for kind in ("startup", "readiness", "liveness")
        )
        # The API server deletes a pod without a node immediately, without waiting for its shutdown.
        call_api("POST", f"/{self.name}/binding", {"metadata": {"name": self.name}, "target": {"name": "node"}})
        enter = f"""
            mount --rbind root root; mount -t proc proc root/proc
            for scratch in tmp var/log/barnabas; do mount -t tmpfs none root/$scratch; done
            mount --bind volume-{ordinal} root{container["volumeMounts"][0]["mountPath"]}
            exec chroot --userspec={user["runAsUser"]}:{user["runAsGroup"]} root env -i "$@" >> {self.name}.log 2>&1"""
        namespaces = ["ip", "netns", "exec", f"h{ordinal + 1}", "unshare", "--mount", "--pid", "--fork", "--kill-child"]
        self.process = subprocess.Popen([*namespaces, "bash", "-ec", enter, "bash", *command_line(pod)])
        Path(f"{self.name}.pid").write_text(str(self.process.pid))

    def probe(self) -> None:
        if not (self.startup.passing or self.startup.poll()):
            return
        if not self.liveness.poll():
            self.process.kill()
        if self.readiness.poll() != self.ready:
            self.ready = not self.ready
            print(self.name, "ready" if self.ready else "unready", flush=True)
            call_api("PATCH", f"/{self.name}/status", {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": str(self.ready)}]}})

    def delete(self) -> None:
        os.kill(int(subprocess.check_output(["pgrep", "-P", str(self.process.pid)])), signal.SIGTERM)
        self.process.wait()
        print(self.name, "stopped", flush=True)
        call_api("DELETE", f"/{self.name}?gracePeriodSeconds=0")


def main() -> None:
    running: dict[str, Pod] = {}
    while True:
        for pod in call_api("GET")["items"]:
            uid = pod["metadata"]["uid"]
            if "deletionTimestamp" in pod["metadata"]:
                running.pop(uid).delete()
            elif uid in running:
                running[uid].probe()
            else:
                running[uid] = Pod(pod)
        time.sleep(0.2)


if __name__ == "__main__":
    main()
