#!/usr/bin/env python3
"""Generates a Kubernetes workload with simulated kubelets for KubernetesIT. Usage: workload.py DIR SEED PODS

Creates 100 nodes, ConfigMaps, Secrets, custom objects, and Deployments that grow to PODS pods and then scale and roll.
All names and secrets are fictitious. Reads DIR/token, and logs requests to DIR/requests.csv and acknowledged probe
writes to DIR/acked. Creates DIR/grown once all Deployments exist. Writes DIR/summary.json and exits when DIR/end
appears.
"""

import base64, collections, datetime, http.client, json, os, queue, random, ssl, sys, threading, time, uuid

DIR, SEED, WANTED_PODS = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
R = random.Random(SEED)
TOKEN = open(f"{DIR}/token").read().strip()
TLS = ssl._create_unverified_context()
STOPPED = threading.Event()
LOG = open(f"{DIR}/requests.csv", "w", buffering=1)
COUNTS = collections.Counter()
LOCAL = threading.local()
STRATEGIC, MERGE = "application/strategic-merge-patch+json", "application/merge-patch+json"
WORDS = (
    "account audit auth basket billing cache cart catalog checkout config coupon delivery email export feed fraud "
    "gateway geo graph image index ingest inventory invoice ledger login media metrics model notify order partner "
    "payment price profile quota rank rating refund report review route search session shipping stock stream support "
    "tax ticket token track upload user vendor video wallet "
).split()
HOST = "images.example"


def hexa(n):
    return "%0*x" % (n, R.getrandbits(4 * n))


def word():
    return R.choice(WORDS)


def version():
    return f"v{R.randint(0, 9)}.{R.randint(0, 40)}.{R.randint(0, 20)}"


def now(micro=False):
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S" + (".%fZ" if micro else "Z"))


def random_base64(n):
    return base64.b64encode(R.randbytes(n)).decode()


def connect():
    return http.client.HTTPSConnection("127.0.0.1", 45443, context=TLS, timeout=70)


def thread(f, *a):
    threading.Thread(target=f, args=a, daemon=True).start()


def call(method, path, body=None, kind="application/json", agent="kubectl-create", tries=4):
    """Sends a request and logs each attempt. Retries server errors, as real clients do."""
    for _ in range(tries):
        started = time.time()
        try:
            c = LOCAL.c = getattr(LOCAL, "c", None) or connect()
            c.request(
                method,
                path,
                body and json.dumps(body),
                {"Authorization": "Bearer " + TOKEN, "Content-Type": kind, "User-Agent": agent},
            )
            r = c.getresponse()
            status, text = r.status, r.read()
        except (OSError, http.client.HTTPException) as e:
            LOCAL.c, status, text = None, 0, json.dumps({"message": repr(e)})
        reason = (
            json.loads(text).get("message", "")[:140].replace(",", ";")
            if not 200 <= status < 300 and text[:1] in (b"{", "{")
            else ""
        )
        LOG.write(f"{started:.3f},{time.time() - started:.3f},{agent},{method},{status},{reason}\n")
        COUNTS[f"status {status}"] += 1
        if 200 <= status < 300:
            return json.loads(text)
        if 400 <= status < 500 and status != 429:
            return None
        time.sleep(1)


def watch(name, path, handle):
    """Watches a collection, counting disconnects, errors and resource version regressions."""
    rv = 0
    while not STOPPED.is_set():
        try:
            c = connect()
            c.timeout = None
            c.request(
                "GET",
                f"{path}?watch=1&timeoutSeconds=3600&resourceVersion={rv}",
                headers={"Authorization": "Bearer " + TOKEN},
            )
            for line in c.getresponse():
                e = json.loads(line)
                if e.get("type", "ERROR") == "ERROR":
                    COUNTS[f"watch {name} errors"] += 1
                    rv = 0
                    break
                new = int(e["object"]["metadata"]["resourceVersion"])
                COUNTS[f"watch {name} events"] += 1
                COUNTS[f"watch {name} out of order"] += new <= rv and e["type"] != "ADDED"
                rv = max(rv, new)
                handle(e["type"], e["object"])
        except (OSError, http.client.HTTPException):
            pass
        COUNTS[f"watch {name} disconnects"] += 1
        print(now(), "watch disconnected:", name, flush=True)
        time.sleep(1)


# Nodes
DIGEST = collections.defaultdict(lambda: (hexa(64), R.randint(5_000_000, 900_000_000)))
IMAGES = [f"{HOST}/{word()}/{word()}-{word()}:{version()}" for _ in range(160)]
NODES = {}


def conditions():
    return [
        dict(type=t, status=s, reason=r, message=m, lastHeartbeatTime=now())
        for t, s, r, m in (
            ("MemoryPressure", "False", "KubeletHasSufficientMemory", "kubelet has sufficient memory available"),
            ("DiskPressure", "False", "KubeletHasNoDiskPressure", "kubelet has no disk pressure"),
            ("PIDPressure", "False", "KubeletHasSufficientPID", "kubelet has sufficient PID available"),
            ("Ready", "True", "KubeletReady", "kubelet is posting ready status"),
        )
    ]


def add_node(i):
    name, ip, zone = (
        f"pool-{R.choice('abc')}-{hexa(8)}-{hexa(4)}",
        f"10.{SEED % 200}.{R.randint(0, 63)}.{R.randint(2, 250)}",
        R.choice("abc"),
    )
    cpu = R.choice((16, 32, 64))
    capacity = {
        "cpu": str(cpu),
        "memory": f"{cpu * 4096000 + R.randint(0, 9999)}Ki",
        "pods": "110",
        "ephemeral-storage": "203056560Ki",
        "hugepages-2Mi": "0",
    }
    images = sorted(R.sample(IMAGES, R.randint(20, 50)), key=lambda x: -DIGEST[x][1])
    node = call(
        "POST",
        "/api/v1/nodes",
        {
            "metadata": {
                "name": name,
                "annotations": {
                    "node.alpha.kubernetes.io/ttl": "0",
                    "volumes.kubernetes.io/controller-managed-attach-detach": "true",
                    "csi.volume.kubernetes.io/nodeid": json.dumps({"disk.csi.example": "i-" + hexa(17)}),
                },
                "labels": {
                    "kubernetes.io/hostname": name,
                    "kubernetes.io/os": "linux",
                    "kubernetes.io/arch": "amd64",
                    "node.kubernetes.io/instance-type": f"standard-{cpu}",
                    "topology.kubernetes.io/region": "north-1",
                    "topology.kubernetes.io/zone": "north-1" + zone,
                },
            },
            "spec": {"podCIDR": f"10.244.{i}.0/24", "providerID": f"cloud:///north-1{zone}/i-{hexa(17)}"},
            "status": {
                "capacity": capacity,
                "allocatable": capacity,
                "conditions": [dict(c, lastTransitionTime=now()) for c in conditions()],
                "addresses": [{"type": "InternalIP", "address": ip}, {"type": "Hostname", "address": name}],
                "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}},
                "images": [
                    {"names": [x.split(":")[0] + "@sha256:" + DIGEST[x][0], x], "sizeBytes": DIGEST[x][1]}
                    for x in images
                ],
                "nodeInfo": {
                    "machineID": hexa(32),
                    "systemUUID": str(uuid.UUID(hexa(32))),
                    "bootID": str(uuid.UUID(hexa(32))),
                    "kernelVersion": "6.8.0-51-generic",
                    "osImage": "Example Linux 24.04",
                    "kubeletVersion": "v1.34.3",
                    "containerRuntimeVersion": "containerd://2.0.5",
                    "operatingSystem": "linux",
                    "architecture": "amd64",
                },
            },
        },
        agent="kubelet",
    )
    if node:
        call(
            "POST",
            "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases",
            {
                "metadata": {
                    "name": name,
                    "ownerReferences": [
                        {"apiVersion": "v1", "kind": "Node", "name": name, "uid": node["metadata"]["uid"]}
                    ],
                },
                "spec": {"holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": now(True)},
            },
            agent="kubelet",
        )
        NODES[name] = (i, ip)
        later(R.uniform(0, 10), renew, name, lane=LEASES)
        later(R.uniform(0, 300), report, name)


def renew(name):
    later(10, renew, name, lane=LEASES)
    call(
        "PATCH",
        f"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{name}",
        {"spec": {"renewTime": now(True)}},
        MERGE,
        "kubelet",
    )


def report(name):
    later(300, report, name)
    call("PATCH", f"/api/v1/nodes/{name}/status", {"status": {"conditions": conditions()}}, STRATEGIC, "kubelet")


# Scheduler with two work queues, so that pod updates cannot delay lease renewals.
TIMERS, LEASES, WORK, SERIAL = queue.PriorityQueue(), queue.Queue(), queue.Queue(), iter(range(10**9))


def later(delay, f, *a, lane=WORK):
    TIMERS.put((time.time() + delay, next(SERIAL), lane, f, a))


def timer():
    while True:
        item = TIMERS.get()
        if item[0] > time.time():
            TIMERS.put(item)
            time.sleep(0.02)
        else:
            item[2].put(item[3:])


def worker(lane):
    while True:
        f, a = lane.get()
        f(*a)


# Kubelets
PODS, READY = {}, set()


def event(pod, container, reason, message):
    m = pod["metadata"]
    call(
        "POST",
        f"/api/v1/namespaces/{m['namespace']}/events",
        {
            "metadata": {"name": f"{m['name']}.{time.time_ns():x}"},
            "reason": reason,
            "message": message,
            "type": "Normal",
            "count": 1,
            "involvedObject": {
                "apiVersion": "v1",
                "kind": "Pod",
                "fieldPath": "spec.containers{%s}" % container["name"],
                **{k: m[k] for k in ("name", "namespace", "uid", "resourceVersion")},
            },
            "source": {"component": "kubelet", "host": pod["spec"]["nodeName"]},
            "reportingComponent": "kubelet",
            "reportingInstance": pod["spec"]["nodeName"],
            "firstTimestamp": now(),
            "lastTimestamp": now(),
        },
        agent="kubelet",
    )


def step(uid, stage):
    p = PODS.get(uid)
    if not p or p["ending"] and stage != "end":
        return
    pod, (number, host) = p["pod"], NODES[p["pod"]["spec"]["nodeName"]]
    path = "/api/v1/namespaces/{namespace}/pods/{name}".format(**pod["metadata"])
    ready, terminated = stage == "ready", stage == "end"
    statuses = []
    for c in pod["spec"]["containers"]:
        s = {
            "name": c["name"],
            "image": c["image"],
            "imageID": "",
            "ready": ready,
            "restartCount": 0,
            "started": stage in ("run", "ready"),
            "state": {"waiting": {"reason": "ContainerCreating"}},
            "volumeMounts": [{k: v[k] for k in ("name", "mountPath")} for v in c.get("volumeMounts", [])],
        }
        if stage != "create":
            cid = p.setdefault(c["name"], "containerd://" + hexa(64))
            s.update(containerID=cid, imageID=c["image"].split(":")[0] + "@sha256:" + DIGEST[c["image"]][0])
            began = p.setdefault("began", now())
            s["state"] = (
                {
                    "waiting": None,
                    "running": None,
                    "terminated": {
                        "exitCode": 0,
                        "reason": "Completed",
                        "containerID": cid,
                        "startedAt": began,
                        "finishedAt": now(),
                    },
                }
                if terminated
                else {"waiting": None, "running": {"startedAt": began}}
            )
        if stage == "run":
            event(
                pod,
                c,
                "Pulled",
                f'Successfully pulled image "{c["image"]}" in {R.uniform(0.2, 20):.3f}s.'
                f' Image size: {DIGEST[c["image"]][1]} bytes.'
                if R.random() < 0.4
                else f'Container image "{c["image"]}" already present on machine',
            )
            event(pod, c, "Created", "Created container: " + c["name"])
            event(pod, c, "Started", "Started container " + c["name"])
        if stage == "end":
            event(pod, c, "Killing", "Stopping container " + c["name"])
        statuses.append(s)
    status = {
        "phase": "Pending" if stage == "create" else "Succeeded" if terminated else "Running",
        "hostIP": host,
        "hostIPs": [{"ip": host}],
        "startTime": p.setdefault("start", now()),
        "containerStatuses": statuses,
        "conditions": [
            {
                "type": t,
                "status": str(ok),
                "lastTransitionTime": now() if "Ready" in t else p["start"],
                "reason": None if ok else "PodCompleted" if terminated else "ContainersNotReady",
            }
            for t, ok in (
                ("PodReadyToStartContainers", stage in ("run", "ready")),
                ("Initialized", True),
                ("Ready", ready),
                ("ContainersReady", ready),
            )
        ],
    }
    if stage != "create":
        ip = p.setdefault("ip", f"10.244.{number}.{R.randint(2, 254)}")
        status.update(podIP=ip, podIPs=[{"ip": ip}])
    call("PATCH", path + "/status", {"status": status}, STRATEGIC, "kubelet")
    if stage == "end":
        call("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}, agent="kubelet")
    next_stage = {"create": "run", "run": "ready"}.get(stage)
    if next_stage:
        later(R.uniform(1, 6), step, uid, next_stage)


def pod_changed(kind, pod):
    uid = pod["metadata"]["uid"]
    is_ready = kind != "DELETED" and any(
        c["type"] == "Ready" and c["status"] == "True" for c in pod["status"].get("conditions", [])
    )
    (READY.add if is_ready else READY.discard)(uid)
    COUNTS["most ready pods"] = max(COUNTS["most ready pods"], len(READY))
    if kind == "DELETED":
        PODS.pop(uid, None)
    elif pod["spec"].get("nodeName"):
        if uid not in PODS:
            PODS[uid] = {"pod": pod, "ending": False}
            later(0.1, step, uid, "create")
        if pod["metadata"].get("deletionTimestamp") and not PODS[uid]["ending"]:
            PODS[uid]["ending"] = True
            later(R.uniform(0.5, 3), step, uid, "end")


# Applications
def container(name, app):
    port = R.choice((3000, 5000, 8000, 8080, 8443, 9000))
    env = [
        {
            "name": f"{word()}_{R.choice(('URL', 'TIMEOUT', 'MODE', 'LIMIT', 'ID'))}_{n}".upper(),
            "value": R.choice(
                (
                    f"http://{word()}-{word()}.{word()}.svc:{R.randint(3000, 9999)}",
                    str(R.randint(1, 60000)),
                    word(),
                    hexa(16),
                    "true",
                )
            ),
        }
        for n in range(R.randint(2, 22))
    ]
    env += [
        {"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
        {"name": "DB_PASSWORD", "valueFrom": {"secretKeyRef": {"name": app, "key": "blob"}}},
    ]
    probe = {
        "httpGet": {"path": R.choice(("/healthz", "/ready", "/status/live")), "port": port},
        "periodSeconds": R.choice((5, 10, 15)),
    }
    return {
        "name": name,
        "image": R.choice(IMAGES),
        "args": [f"--{word()}-{word()}={R.randint(1, 999)}" for _ in range(R.randint(0, 6))],
        "env": env,
        "ports": [{"containerPort": port}],
        "readinessProbe": probe,
        "livenessProbe": dict(probe, initialDelaySeconds=R.randint(5, 60)),
        "resources": {
            "requests": {"cpu": f"{R.randint(1, 10) * 50}m", "memory": f"{R.randint(1, 16) * 64}Mi"},
            "limits": {"memory": "2Gi"},
        },
        "securityContext": {"allowPrivilegeEscalation": False, "runAsNonRoot": True, "capabilities": {"drop": ["ALL"]}},
        "volumeMounts": [
            {"name": "config", "mountPath": "/config/" + word()},
            {"name": "scratch", "mountPath": "/scratch"},
        ],
    }


def template(app):
    labels = {
        "app.kubernetes.io/name": app,
        "app.kubernetes.io/part-of": word(),
        "app.kubernetes.io/version": version(),
        "team": word(),
    }
    return {
        "metadata": {"labels": labels, "annotations": {"checksum/config": hexa(64), "prometheus.io/scrape": "true"}},
        "spec": {
            "restartPolicy": "Always",
            "containers": [container(n, app) for n in ["main"] + ["proxy"] * (R.random() < 0.25)],
            "volumes": [{"name": "config", "configMap": {"name": app}}, {"name": "scratch", "emptyDir": {}}],
        },
    }


def apply(kind, api, ns, name, **rest):
    """Creates an object like `kubectl apply`, including the last-applied-configuration annotation."""
    o = {"apiVersion": api, "kind": kind, "metadata": {"name": name, "namespace": ns}, **rest}
    o["metadata"]["annotations"] = {
        "kubectl.kubernetes.io/last-applied-configuration": json.dumps(o, separators=(",", ":"))
    }
    call(
        "POST",
        f"/{'api' if api == 'v1' else 'apis'}/{api}/namespaces/{ns}/{kind.lower()}s",
        o,
        agent="kubectl-client-side-apply",
    )


def settings():
    return {
        f"{word()}.yaml": "".join(
            f"{word()}:\n  {word()}_{word()}: {R.choice((R.randint(0, 99999), word(), hexa(12)))}\n"
            for _ in range(R.randint(5, 120))
        )
    }


def secret(ns, name):
    call(
        "POST",
        f"/api/v1/namespaces/{ns}/secrets",
        {"metadata": {"name": name}, "data": {"blob": random_base64(R.choice((32, 64, 1200, 3000, 6000)))}},
    )


def results():
    return [
        {
            "name": f"{word()}-{word()}",
            "id": str(uuid.UUID(hexa(32))),
            "state": R.choice(("Synced", "Running", "Failed", "Healthy")),
            "seconds": round(R.expovariate(0.1), 3),
            "at": now(),
        }
        for _ in range(R.randint(2, 30))
    ]


APPS, PIPELINES = [], []
NAMESPACES = sorted({f"{word()}-{R.choice(('prod', 'stage'))}" for _ in range(8)})


def add_app(replicas):
    ns, app = R.choice(NAMESPACES), f"{word()}-{word()}-{len(APPS)}"
    apply("ConfigMap", "v1", ns, app, data=settings())
    secret(ns, app)
    apply(
        "Service",
        "v1",
        ns,
        app,
        spec={"selector": {"app.kubernetes.io/name": app}, "ports": [{"port": 80, "targetPort": 8080}]},
    )
    apply(
        "Deployment",
        "apps/v1",
        ns,
        app,
        spec={
            "selector": {"matchLabels": {"app.kubernetes.io/name": app}},
            "template": template(app),
            "replicas": replicas,
        },
    )
    APPS.append((ns, app, f"/apis/apps/v1/namespaces/{ns}/deployments/{app}", replicas))


def touch_pipeline():
    if len(PIPELINES) < 40:
        path, name = f"/apis/lab.example/v1/namespaces/{R.choice(NAMESPACES)}/pipelines", f"{word()}-{hexa(5)}"
        if call(
            "POST",
            path,
            {
                "apiVersion": "lab.example/v1",
                "kind": "Pipeline",
                "metadata": {"name": name},
                "spec": {
                    "revision": hexa(40),
                    "steps": [
                        {
                            "name": word(),
                            "image": R.choice(IMAGES),
                            "params": {word(): R.randint(0, 999) for _ in range(4)},
                        }
                        for _ in range(R.randint(2, 12))
                    ],
                },
            },
            agent="operator",
        ):
            PIPELINES.append(f"{path}/{name}")
    else:
        call(
            "PATCH",
            R.choice(PIPELINES) + "/status",
            {"status": {"observedAt": now(), "results": results()}},
            MERGE,
            "operator",
        )


def touch_settings():
    if APPS:
        ns, app, _, _ = R.choice(APPS)
        if R.random() < 0.5:
            call(
                "PUT",
                f"/api/v1/namespaces/{ns}/configmaps/{app}",
                {"metadata": {"name": app}, "data": settings()},
                agent="operator",
            )
        else:
            secret(ns, f"{app}-{hexa(6)}")


def churn():
    _, _, path, replicas = R.choice(APPS)
    if R.random() < 0.8 or replicas > 20:
        call("PATCH", path + "/scale", {"spec": {"replicas": max(1, replicas + R.randint(-5, 5))}}, MERGE, "autoscaler")
    else:
        call(
            "PATCH",
            path,
            {"spec": {"template": {"spec": {"containers": [{"name": "main", "image": R.choice(IMAGES)}]}}}},
            STRATEGIC,
            "kubectl-set",
        )


def repeat(period, f):
    while not STOPPED.is_set():
        f()
        time.sleep(R.uniform(0.5, 1.5) * period)


def probe(numbers=iter(range(10**9))):
    """Writes a ConfigMap without retrying. Every acknowledged write must still exist at the end of the run."""
    name = f"probe-{next(numbers)}"
    if call("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": name}}, agent="probe", tries=1):
        open(f"{DIR}/acked", "a").write(name + "\n")


thread(timer)
for lane in [LEASES] * 4 + [WORK] * 8:
    thread(worker, lane)
for ns in NAMESPACES:
    call("POST", "/api/v1/namespaces", {"metadata": {"name": ns}})
anything = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
call(
    "POST",
    "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
    {
        "metadata": {"name": "pipelines.lab.example"},
        "spec": {
            "group": "lab.example",
            "scope": "Namespaced",
            "names": {"plural": "pipelines", "kind": "Pipeline"},
            "versions": [
                {
                    "name": "v1",
                    "served": True,
                    "storage": True,
                    "subresources": {"status": {}},
                    "schema": {"openAPIV3Schema": anything},
                }
            ],
        },
    },
)
for i in range(100):
    add_node(i)
thread(watch, "pods", "/api/v1/pods", pod_changed)
thread(
    watch, "events", "/api/v1/events", lambda *_: None
)  # Events bypass the watch cache, so this watches etcd directly.
thread(repeat, 1, probe)
thread(repeat, 1, touch_pipeline)
thread(repeat, 3, touch_settings)
total = 0
while total < WANTED_PODS:
    replicas = R.choice((2, 2, 3, 3, 5, 8, 12, 20, 40))
    add_app(replicas)
    total += replicas
    deadline = time.time() + 30
    while total - len(READY) > 120 and time.time() < deadline:
        time.sleep(0.2)
    time.sleep(0.5)
open(f"{DIR}/grown", "w").close()
thread(repeat, 3, churn)
while not os.path.exists(f"{DIR}/end"):
    time.sleep(0.5)
STOPPED.set()
# Read the acknowledged probes before listing the stored ones, so that an in-flight probe is not counted as lost.
acked = open(f"{DIR}/acked").read().split()
stored = {o["metadata"]["name"] for o in call("GET", "/api/v1/namespaces/default/configmaps")["items"]}
with open(f"{DIR}/summary.json", "w") as summary:
    json.dump(
        {**COUNTS, "apps": len(APPS), "probes acknowledged": len(acked), "probes lost": len(set(acked) - stored)},
        summary,
        sort_keys=True,
    )
