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

    // Emulates a container engine. containers.json lists three containers with their variables and an optional command override. They resolve each other by
    // name.
    private const string Containers = """
        start_containers() {
          mkdir image root; tar -xf $packages/barnabas-*-container.tar -C image
          python3 - <<'P' > run
        import json, shlex
        image = json.load(open('image/manifest.json'))[0]; config = json.load(open('image/' + image['Config']))['config']
        for layer in image['Layers']: print('tar -xzf image/%s -C root' % layer)
        containers = json.load(open('containers.json'))
        for at, container in enumerate(containers, 1): print('echo 192.168.10.1%d %s | tee -a root/etc/hosts >> /etc/hosts' % (at, container['name']))
        print('mkdir root/proc root/dev; mount --bind /dev root/dev')
        for at, container in enumerate(containers, 1):
            variables = config['Env'] + ['%s=%s' % variable for variable in container['variables'].items()]
            command = ['chroot', '--userspec=' + config['User'], 'root', 'env', '-i'] + variables + (container['command'] or config['Entrypoint'] + config['Cmd'])
            mounts = 'mount -t proc proc root/proc; for data in lib log; do mount -t tmpfs -o mode=777 none root/var/$data/barnabas; done; exec '
            print(shlex.join(['machine', str(at), 'bash', '-c', mounts + shlex.join(command)]))
        P
          . ./run
          for i in 1 2 3; do await machine$i stop; done
        }
        use() {
          tar -xzf $packages/barnabas-*-linux-x64.tar.gz; cd barnabas-*
          bin/kafka-topics.sh --bootstrap-server $1 --create --topic hello-kafka
          bin/kafka-topics.sh --bootstrap-server $3 --describe --topic hello-kafka | grep -o 'ReplicationFactor: 3'
          echo hello | bin/kafka-console-producer.sh --bootstrap-server $2 --topic hello-kafka
          bin/kafka-console-consumer.sh --bootstrap-server $3 --topic hello-kafka --from-beginning --max-messages 1 2> /dev/null
          pkill -9 -P ${machines[3]}
          echo survived | bin/kafka-console-producer.sh --bootstrap-server $2 --topic hello-kafka --command-property retries=1000 --request-timeout-ms 30000
          bin/kafka-console-consumer.sh --bootstrap-server $1 --topic hello-kafka --from-beginning --max-messages 2 2> /dev/null | grep survived
        }

        """;

    /// <summary>The step "ansible" of docs/operate.md.</summary>
    [Fact]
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
                    for folder in opt etc var/lib var/log; do
                      mkdir -p /mnt/h'$i'/$folder/{new,work}
                      mount -t overlay overlay -o lowerdir=/$folder,upperdir=/mnt/h'$i'/$folder/new,workdir=/mnt/h'$i'/$folder/work /$folder
                    done
                    # An empty home directory: every SSH command would otherwise run the shell startup files of the host.
                    mount -t tmpfs none /root
                    exec /usr/sbin/sshd -D -o StrictModes=no -o UsePAM=no -o PermitRootLogin=yes -o AuthorizedKeysFile='$PWD'/key.pub'
                done
                export HOME=$PWD ANSIBLE_HOST_KEY_CHECKING=False ANSIBLE_PIPELINING=True ANSIBLE_PRIVATE_KEY_FILE=$PWD/key
                cd /mnt/deploy/ansible
                play() { ansible-playbook -i hosts kafka_install.yml -e archive=$(ls $packages/barnabas-*-linux-x64.tar.gz) "$@" > played || { cat played; exit 1; }; }
                play
                ./manage_kafka.sh status | grep -o 'runs$'
                ./manage_topics.sh create orders 3 3
                ./manage_topics.sh list
                ./manage_topics.sh describe orders | grep -o 'ReplicationFactor: 3'
                play; grep -c 'changed=0 .*failed=0' played
                play -e '{"properties": {"num.partitions": 5}}'; grep -c 'changed=[1-9].*failed=0' played
                ./manage_topics.sh describe orders | grep -c 'Isr: .,.,.'
                ansible kafka3 -i hosts -m ansible.builtin.shell -a "pkill -9 -f '[b]arnabas kafka-server-start'" > killed
                ./manage_topics.sh create survived 1 2
                ./manage_kafka.sh stop > stopped
                ./manage_kafka.sh status | grep -o 'does not run$'
                """
        );
        Assert.Equal(
            [
                "runs",
                "runs",
                "runs",
                "Created topic orders.",
                "orders",
                "ReplicationFactor: 3",
                "3",
                "3",
                "3",
                "Created topic survived.",
                "does not run",
                "does not run",
                "does not run",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    [Fact]
    public async Task The_Compose_containers_form_one_cluster()
    {
        Assert.SkipUnless(Command.IsInstalled("docker-compose"), "docker-compose is not installed");
        var output = await IsolatedShell.RunAsync(
            Machines
                + Containers
                + """
                docker-compose -f /mnt/deploy/container/compose.yaml config --format json > compose.json
                python3 - <<'P' > containers.json
                import json
                services = sorted(json.load(open('compose.json'))['services'].items())
                print(json.dumps([{'name': name, 'variables': service['environment'], 'command': None} for name, service in services]))
                P
                start_containers
                use kafka1:19092 kafka2:19092 kafka3:19092
                # Emulate a browser request through a published port.
                python3 -c "import urllib.request as u; print(u.urlopen(u.Request('http://kafka1:8080/', headers={'Host': 'localhost:8080'})).read().decode())" | grep -o '<title>.*</title>'
                """
        );
        Assert.Equal(
            ["Created topic hello-kafka.", "ReplicationFactor: 3", "hello", "survived", "<title>Barnabas</title>"],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    [Fact]
    public async Task Kubernetes_accepts_the_manifests_and_the_pods_form_one_cluster()
    {
        Assert.SkipUnless(
            Command.IsInstalled("kube-apiserver") && Command.IsInstalled("kubectl") && Command.IsInstalled("etcd"),
            "Kubernetes' API server, kubectl and etcd are not installed"
        );
        var output = await IsolatedShell.RunAsync(
            Machines
                + Containers
                + """
                openssl genrsa -out key 2> /dev/null; echo secret,admin,admin,system:masters > tokens
                etcd --data-dir etcd > etcd.log 2>&1 &
                kube-apiserver --etcd-servers=http://127.0.0.1:2379 --service-cluster-ip-range=10.0.0.0/24 --advertise-address=192.168.10.1 --cert-dir=certificates \
                  --token-auth-file=tokens --service-account-issuer=https://kubernetes --service-account-key-file=key --service-account-signing-key-file=key > api.log 2>&1 &
                k() { HOME=$PWD kubectl --server https://127.0.0.1:6443 --insecure-skip-tls-verify --token secret "$@"; }
                for _ in $(seq 300); do ! k get --raw /readyz > ready 2>&1 || break; sleep 0.2; done
                k apply --validate=strict -k /mnt/deploy/kubernetes
                k get statefulset kafka -o json > set.json
                python3 - <<'P' > containers.json
                import json
                set = json.load(open('set.json'))['spec']; container = set['template']['spec']['containers'][0]
                variables = {variable['name']: variable['value'] for variable in container['env']}
                print(json.dumps([{'name': 'kafka-%d.kafka' % at, 'variables': {**variables, 'HOSTNAME': 'kafka-%d' % at}, 'command': container['command'] + container['args']} for at in range(set['replicas'])]))
                P
                start_containers
                use kafka-0.kafka:9092 kafka-1.kafka:9092 kafka-2.kafka:9092
                """
        );
        Assert.Equal(
            [
                "service/kafka created",
                "statefulset.apps/kafka created",
                "poddisruptionbudget.policy/kafka created",
                "Created topic hello-kafka.",
                "ReplicationFactor: 3",
                "hello",
                "survived",
            ],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }
}
