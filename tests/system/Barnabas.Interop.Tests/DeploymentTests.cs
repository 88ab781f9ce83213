namespace Barnabas.Interop.Tests;

/// <summary>Tests the files in <c>deploy</c> on simulated hosts, each with its own network, mount and PID namespaces and an SSH server.</summary>
public sealed class DeploymentTests
{
    // machine NUMBER COMMAND...: runs the command at 192.168.10.1NUMBER in new mount and PID namespaces.
    private const string Machines = """
        mount -t tmpfs none /run; mkdir -p /run/sshd /run/netns
        ip link add br0 type bridge; ip addr add 192.168.10.1/24 dev br0; ip link set br0 up
        machine() {
          ip netns add h$1
          ip link add v$1 type veth peer name eth0 netns h$1; ip link set v$1 master br0 up
          ip -n h$1 addr add 192.168.10.1$1/24 dev eth0; ip -n h$1 link set eth0 up; ip -n h$1 link set lo up
          ip netns exec h$1 unshare --mount --pid --fork --kill-child --mount-proc "${@:2}" > machine$1 2>&1 &
          machines[$1]=$!
        }

        """;

    /// <summary>The step "ansible" of docs/ansible.md.</summary>
    /// <remarks>Four playbook runs on three hosts are CPU-bound. Next to other tests on two cores, they can exceed the default timeout.</remarks>
    [Fact(Timeout = 9 * 60 * 1000)]
    [LongScenario]
    public async Task Ansible_installs_and_starts_three_hosts_and_applies_a_rolling_change()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/ansible-playbook") && File.Exists("/usr/sbin/sshd"), "ansible-core and openssh-server are not installed");
        var output = await IsolatedShell.RunAsync(
            Machines
                + """
                ssh-keygen -A > /dev/null; ssh-keygen -q -t ed25519 -N '' -f key
                for i in 1 2 3; do
                  machine $i bash -c '
                    mkdir /mnt/h'$i'; mount -t tmpfs none /mnt/h'$i'
                    for folder in opt etc usr/local var/lib var/log; do
                      mkdir -p /mnt/h'$i'/$folder/{new,work}
                      mount -t overlay overlay -o lowerdir=/$folder,upperdir=/mnt/h'$i'/$folder/new,workdir=/mnt/h'$i'/$folder/work /$folder
                    done
                    # An empty home directory: every SSH command would otherwise run the shell startup files of the host.
                    mount -t tmpfs none /root; mount -t tmpfs none /tmp
                    exec /usr/sbin/sshd -D -o StrictModes=no -o UsePAM=no -o PermitRootLogin=yes -o AuthorizedKeysFile='$PWD'/key.pub'
                done
                on() { nsenter -t $(pgrep -P ${machines[$1]}) -n -m -p env -i PATH=/usr/local/bin:/usr/bin:/bin bash -ec "$2"; }
                export HOME=$PWD ANSIBLE_HOST_KEY_CHECKING=False ANSIBLE_PIPELINING=True ANSIBLE_PRIVATE_KEY_FILE=$PWD/key
                export ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3
                cd /mnt/deploy/ansible
                archive=$(ls $packages/barnabas-*-linux-x64.tar.gz)
                play() { ansible-playbook -i hosts kafka_install.yml -e archive=$archive "$@" > played || { cat played; exit 1; }; }
                play; grep -c 'not done: systemd is not running' played
                # No partition is under-replicated, but the quorum needs node 1.
                on 3 'barnabas-service stop' > stopped
                on 1 'while barnabas cluster health --can-stop 1 --bootstrap-server 192.168.10.11:9092 > /dev/null; do sleep 0.2; done
                  sed -i.saved s/^START_TIMEOUT=.*/START_TIMEOUT=0/ /etc/default/barnabas-service
                  barnabas-service restart 2>&1 | grep -o "lose its majority"; mv /etc/default/barnabas-service{.saved,}'
                on 3 'barnabas-service start; barnabas-service wait' > started
                ./manage_kafka.sh status | grep -o 'runs$'
                ./manage_topics.sh create orders 3 3
                ./manage_topics.sh list
                ~/.local/bin/kafka-topics.sh --bootstrap-server 192.168.10.11:9092 --describe --topic orders > /dev/null
                ./manage_topics.sh describe orders | grep -o 'ReplicationFactor: 3'
                (cd ..; bash ansible/manage_topics.sh create > created; bash ansible/manage_topics.sh 2>&1 | grep -o 'manage_topics.sh create')
                on 1 'barnabas-service topics --describe --topic sensor-data' | grep -o 'ReplicationFactor: 3'
                on 1 'seq 100 | kafka-console-producer.sh --bootstrap-server 192.168.10.11:9092 --topic orders'
                play -e python_client=false; grep -c 'changed=0 .*failed=0' played

                # Host 2 as earlier playbooks left it: another release directory, data owned by root, and a root process under nohup.
                on 2 'barnabas-service stop; mv $(readlink /opt/barnabas) /opt/barnabas-old; ln -sfn /opt/barnabas-old /opt/barnabas
                  chown -R root:root /var/lib/barnabas /var/log/barnabas /etc/barnabas.properties
                  LOG_DIR=/var/log/barnabas /opt/barnabas/bin/kafka-server-start.sh -daemon /etc/barnabas.properties
                  rm -r /opt/kafka /etc/systemd/system/barnabas.service /usr/local/lib/barnabas-service /var/lib/barnabas-service.started' > downgraded
                play -e '{"properties": {"num.partitions": 5}, "python_client": false}'; grep -c 'changed=[1-9].*failed=0' played
                ./manage_topics.sh describe orders | grep -c 'Isr: .,.,.'
                on 2 'ps -o user= -p $(pgrep -f "[b]arnabas kafka-server-start"); find /var/lib/barnabas /opt/kafka/logs/server.log ! -user barnabas'
                on 2 'kafka-console-consumer.sh --bootstrap-server 192.168.10.12:9092 --topic orders --from-beginning --max-messages 100' | sort -u | wc -l

                # Finalizing an upgrade makes the quorum dynamic. A node with a new disk is then only an observer until it rejoins.
                on 1 'kafka-features.sh --bootstrap-server 192.168.10.11:9092 upgrade --release-version 4.3' > finalized
                on 3 'barnabas-service stop; mount -t tmpfs none /var/lib/barnabas' > stopped
                play -e '{"properties": {"num.partitions": 5}, "python_client": false, "replace_disk": "kafka3"}'
                on 3 'kafka-metadata-quorum.sh --bootstrap-server 192.168.10.13:9092 describe --replication |
                  grep -F -- $(sed -n s/^directory.id=//p /var/lib/barnabas/meta.properties)' | grep -cv Observer

                on 1 'kill -9 $(pgrep -f "[b]arnabas kafka-server-start")'
                ./manage_topics.sh create survived 1 2 | sed -n 1p
                ./manage_kafka.sh stop > stopped
                ./manage_kafka.sh status | grep -o 'does not run$'
                """
        );
        Assert.Equal(
            [
                "3",
                "lose its majority",
                "runs",
                "runs",
                "runs",
                "Created topic orders.",
                "orders",
                "ReplicationFactor: 3",
                "manage_topics.sh create",
                "ReplicationFactor: 3",
                "3",
                "3",
                "3",
                "barnabas",
                "100",
                "1",
                "Created topic survived.",
                "does not run",
                "does not run",
                "does not run",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    [Fact]
    public async Task The_install_script_sets_up_one_node_and_hands_it_over_to_systemd()
    {
        Assert.SkipUnless(Command.IsInstalled("systemd-analyze"), "systemd is not installed");
        var output = await IsolatedShell.RunAsync(
            """
            mount -t tmpfs none /run
            run() { bash ../deploy/ansible/install_kafka.sh --no-python $packages/barnabas-*-linux-x64.tar.gz "$@" 2>&1; }
            node() { pgrep -u barnabas -f 'libexec/barnabas kafka-server-start'; }
            run --data /var/lib | grep -o 'must not own /var/lib'
            run --data '/var/lib/kafka data' > first || { cat first; exit 1; }
            grep -o 'not done: systemd is not running' first
            systemd-analyze verify /etc/systemd/system/barnabas.service 2>&1
            which kafka-server-start.sh; stat -c '%U:%G %a' /etc/barnabas.properties; test -s /opt/kafka/logs/server.log
            ss -Hltn | awk '$4 !~ /127.0.0.1|\[::1\]/'
            for _ in 1 2; do bash ../deploy/ansible/manage_topics.sh create > created; done
            echo kept | kafka-console-producer.sh --bootstrap-server localhost:9092 --topic sensor-data

            # Neither a second run nor a rejected change restarts the node.
            pid=$(node); run > second; sed -n /^changed:/p second
            run --port 9192 | grep -o 'only to the first installation'
            install -m 600 /dev/null /etc/node.p12; printf 'ssl.keystore.location = /etc/node.p12\r\n' >> /etc/barnabas.properties
            run | grep -o 'cannot read /etc/node.p12'
            sed -i '$d' /etc/barnabas.properties; test $pid = $(node)

            # This systemctl runs the unit's commands.
            mkdir -p /run/systemd/system
            cat > /usr/local/bin/systemctl <<'S'
            #!/bin/bash -e
            value() { sed -n "s/^$1=+\?//p" /etc/systemd/system/barnabas.service; }
            case $* in
              start*) $(value ExecStartPre)
                eval "exec setpriv --reuid $(value User) --regid $(value User) --init-groups env -i \
                  $(value Environment) $(value ExecStart)" > /run/journal 2>&1 &
                echo $! > /run/main ;;
              stop*) [ ! -e /run/main ] || { kill $(< /run/main); rm /run/main; } ;;
              *is-active*) test -e /run/main ;;
            esac
            S
            chmod +x /usr/local/bin/systemctl
            run > third || { cat third /run/journal; exit 1; }
            test $(< /run/main) = $(node); barnabas-service state
            barnabas-service topics --list | paste -sd ' '
            kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic sensor-data --from-beginning --max-messages 1
            bash ../deploy/ansible/manage_kafka.sh stop
            mount -t tmpfs none '/var/lib/kafka data'; run | grep -o 'is not formatted'
            """
        );
        Assert.Equal(
            [
                "must not own /var/lib",
                "not done: systemd is not running",
                "/usr/local/bin/kafka-server-start.sh",
                "root:barnabas 640",
                "only to the first installation",
                "cannot read /etc/node.p12",
                "current",
                "critical-alerts replicated-topic sensor-alerts sensor-data sensor-filtered sensor-stream test-topic",
                "kept",
                "stopped",
                "is not formatted",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    /// <summary>Kubernetes' own StatefulSet controller runs the update. It sees only the results of the manifest's probes.</summary>
    [Fact]
    public async Task Kubernetes_accepts_the_manifests_and_a_rolling_update_under_load_keeps_the_minimum_ISR()
    {
        Assert.SkipUnless(
            Array.TrueForAll(["kube-apiserver", "kube-controller-manager", "kubectl", "etcd"], name => Command.IsInstalled(name)),
            "Kubernetes' control plane, kubectl and etcd are not installed"
        );
        var kubelet = await File.ReadAllTextAsync(
            Path.Combine(Distribution.Checkout, "tests", "system", "Barnabas.Interop.Tests", "fake_kubelet.py"),
            TestContext.Current.CancellationToken
        );
        var output = await IsolatedShell.RunAsync(
            Machines
                + $"cat > fake_kubelet.py <<'P'\n{kubelet}P\n"
                + """
                trap '[ $? = 0 ] || tail -n 15 events controller.log producer.log kafka-?.log' EXIT
                openssl genrsa -out key 2> /dev/null; echo secret,admin,admin,system:masters > tokens
                etcd --data-dir etcd > etcd.log 2>&1 &
                kube-apiserver --etcd-servers=http://127.0.0.1:2379 --service-cluster-ip-range=10.0.0.0/24 --advertise-address=192.168.10.1 \
                  --cert-dir=certificates --token-auth-file=tokens --disable-admission-plugins=ServiceAccount \
                  --service-account-issuer=https://kubernetes --service-account-key-file=key --service-account-signing-key-file=key > api.log 2>&1 &
                cat > kubeconfig <<'C'
                clusters: [{ name: test, cluster: { server: "https://127.0.0.1:6443", insecure-skip-tls-verify: true } }]
                users: [{ name: test, user: { token: secret } }]
                contexts: [{ name: test, context: { cluster: test, user: test, namespace: streaming } }]
                current-context: test
                C
                k() { HOME=$PWD kubectl --kubeconfig kubeconfig "$@"; }

                mkdir image root; tar -xf $packages/barnabas-*-container.tar -C image
                for layer in $(python3 -c "import json; print(*json.load(open('image/manifest.json'))[0]['Layers'])"); do tar -xf image/$layer -C root; done
                mkdir -p root/proc root/dev; mount --bind /dev root/dev
                domain=kafka.streaming.svc.cluster.local
                for i in 0 1 2; do
                  machine $((i + 1)) true; install -d -g 1000 -m 2775 volume-$i volume-$i/lost+found
                  echo 192.168.10.1$((i + 1)) kafka-$i.$domain kafka-$i.kafka | tee -a root/etc/hosts >> /etc/hosts
                done
                tar -xzf $packages/barnabas-*-linux-x64.tar.gz
                tool() { barnabas-*/bin/kafka-$1.sh --bootstrap-server kafka-0.$domain:9092,kafka-1.$domain:9092 "${@:2}"; }

                for _ in $(seq 300); do ! k get --raw /readyz > ready 2>&1 || break; sleep 0.2; done
                k create namespace streaming > applied
                k label namespace streaming pod-security.kubernetes.io/enforce=restricted > applied
                k apply --validate=strict -k /mnt/deploy/kubernetes
                # The volumes are first written with the short names of earlier manifests.
                k set env statefulset/kafka DOMAIN=kafka > applied
                kube-controller-manager --kubeconfig kubeconfig --controllers=statefulset --leader-elect=false --secure-port=0 > controller.log 2>&1 &
                python3 fake_kubelet.py > events 2>&1 &
                k rollout status statefulset/kafka --timeout=90s > rollout
                tool topics --create --topic hello-kafka --partitions 6
                tool topics --describe --topic hello-kafka | grep -o 'ReplicationFactor: 3'

                produce() { tool console-producer --topic hello-kafka --command-property acks=all --command-property retries=1000 --request-timeout-ms 30000; }
                consume() { tool console-consumer --topic hello-kafka --from-beginning --max-messages $(wc -l < sent) --timeout-ms 60000 | sort -n; }
                { n=0; until [ -e updated ]; do seq $((n + 1)) $((n += 500)); sleep 0.05; done; } | tee sent | produce > producer.log 2>&1 &
                producer=$!
                k apply -k /mnt/deploy/kubernetes > applied
                k rollout status statefulset/kafka --timeout=120s > rollout
                touch updated; wait $producer
                tail -n +4 events | paste -sd,
                # The metadata log records every ISR change.
                barnabas-*/bin/kafka-dump-log.sh --cluster-metadata-decoder --files $(find volume-0 -path '*/__cluster_metadata-0/*.log' | paste -sd,) |
                  grep -o '"isr":\[[0-9,]*' | awk -F, '{ print "smallest ISR: " NF }' | sort | sed -n 1p
                # A client in another namespace cannot resolve the short names.
                sed -i 's/ kafka-..kafka$//' /etc/hosts
                consume | cmp - sent
                kill -9 $(< kafka-2.pid)
                echo 1000000000 | tee -a sent | produce
                consume | cmp - sent
                """
        );
        Assert.Equal(
            [
                "service/kafka created",
                "statefulset.apps/kafka created",
                "poddisruptionbudget.policy/kafka created",
                "networkpolicy.networking.k8s.io/kafka created",
                "Created topic hello-kafka.",
                "ReplicationFactor: 3",
                "kafka-2 stopped,kafka-2 ready,kafka-1 stopped,kafka-1 ready,kafka-0 stopped,kafka-0 ready",
                "smallest ISR: 2",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }
}
