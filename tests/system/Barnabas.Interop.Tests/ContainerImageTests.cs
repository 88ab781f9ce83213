namespace Barnabas.Interop.Tests;

/// <summary>Runs the container image with chroot and namespaces, in place of a container engine.</summary>
public sealed class ContainerImageTests
{
    // create NAME: creates a container with its own root file system and address. $user and $variables apply to the commands that follow.
    // run NAME COMMAND... and inside NAME COMMAND...: like docker run and docker exec.
    // start NAME [COMMAND...] and stop NAME SIGNAL: run in the background, with the output in NAME.log.
    private const string Engine = """
        mkdir image base; tar -xf $packages/barnabas-*-container.tar -C image
        python3 - <<'P' > image.sh
        import json, shlex
        image = json.load(open('image/manifest.json'))[0]; config = json.load(open('image/' + image['Config']))['config']
        for layer in image['Layers']: print('tar -xzf image/%s -C base' % layer)
        for key in 'Env', 'Entrypoint', 'Cmd': print('%s=(%s)' % (key, shlex.join(config[key])))
        print('user=%(User)s WorkingDir=%(WorkingDir)s' % config)
        P
        . ./image.sh
        mount -t tmpfs none /run
        ip link add br0 type bridge; ip addr add 192.168.10.1/24 dev br0; ip link set br0 up
        echo 127.0.0.1 localhost > hosts
        touch base/etc/hosts base/dev/{null,urandom}
        address=1
        trap 'echo "Failed: $BASH_COMMAND"; tail -n 20 *.log' ERR
        create() {
          address=$((address + 1)); echo 192.168.10.$address $1 >> hosts
          ip netns add $1; ip link add v$address type veth peer name eth0 netns $1; ip link set v$address master br0 up
          ip -n $1 addr add 192.168.10.$address/24 dev eth0; ip -n $1 link set eth0 up; ip -n $1 link set lo up
          mkdir $1{,.new,.work}; mount -t overlay overlay -o lowerdir=base,upperdir=$1.new,workdir=$1.work $1
          mount --bind hosts $1/etc/hosts; mount --bind $1/var/lib/barnabas{,}
          for device in null urandom; do mount --bind {,$1}/dev/$device; done
        }
        enter() {
          exec nsenter --net=/run/netns/$1 unshare --uts --pid --fork --kill-child --mount-proc=$1/proc sh -c 'hostname $0; exec "$@"' $1 \
            chroot --userspec=$user $1 env -i -C $WorkingDir "${Env[@]}" "${variables[@]}" "${@:2}"
        }
        inside() { (enter "$@"); }
        run() { inside $1 "${Entrypoint[@]}" "${@:2}"; }
        start() {
          [ $# -gt 1 ] || set -- $1 "${Cmd[@]}"
          rm -f $1.log; enter $1 "${Entrypoint[@]}" "${@:2}" > $1.log 2>&1 & echo $! > $1.pid
        }
        stop() { pkill -$2 -P $(cat $1.pid); wait $(cat $1.pid) || [ $2 = KILL ]; }
        ready() { await $1.log 'Transitioning from RECOVERY to RUNNING'; }
        topics() { inside $1 kafka-topics --bootstrap-server localhost:9092 "${@:2}"; }
        partitions() { topics $1 --create --topic $2 > /dev/null; topics $1 --describe --topic $2 | grep -o 'PartitionCount: .'; }
        kraft=(
          KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094
          KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9094 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092
        )

        """;

    [Fact]
    public async Task The_default_command_reads_Kafka_variables_and_passes_the_health_checks_of_other_images() =>
        Assert.Equal(
            ["Created topic hello-kafka.", "PartitionCount: 3", "Cluster ID: MkU3OEVBNTcwNTJENDM2Qk", "4 hello-kafka", "Found 1."],
            await RunAsync(
                """
                variables=(KAFKA_NUM_PARTITIONS=3 CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk)
                create kafka; start kafka; ready kafka
                topics kafka --create --topic hello-kafka
                topics kafka --describe --topic hello-kafka | grep -o 'PartitionCount: .'
                run kafka cluster cluster-id --bootstrap-server localhost:9092
                for tool in /usr/bin/kafka-topics {./opt/kafka,/opt/bitnami/kafka,/opt/barnabas}/bin/kafka-topics.sh; do
                  inside kafka $tool --bootstrap-server localhost:9092 --list
                done | uniq -c
                inside kafka sh -ec 'nc -z localhost 9092; curl -fs localhost:8080; netstat -ltn | grep 9092; cub kafka-ready -b kafka:9092 1 60' > checks.log
                inside kafka cub kafka-ready -b localhost:9092 2 0 2> error || grep -o 'Found.*' error
                """
            )
        );

    [Fact]
    public async Task The_entrypoint_runs_any_command_and_the_image_has_its_libraries_and_licences() =>
        Assert.Equal(
            ["mounted script", "KAFKA_SCRAM-SHA-256=kept", "built-in connector", "does not run Java plugins", "1777"],
            await RunAsync(
                """
                create job
                echo 'echo mounted script' > job/init.sh; run job bash ./init.sh
                variables=(KAFKA_SCRAM-SHA-256=kept); run job sh -c env | grep SCRAM
                run job groups --help > help 2>&1 || true; grep -q bootstrap-server help
                run job confluent-hub install --no-prompt debezium/debezium-connector-mysql:latest | grep -o 'built-in connector'
                run job confluent-hub install debezium/debezium-connector-sqlserver:latest 2> error || grep -o 'does not run Java plugins' error
                run job bash -ec '
                  ldd /usr/lib/*/libgssapi_krb5.so.2 /usr/bin/{curl,jq,nc,openssl,ps} > libraries; sed -n "/not found/p" libraries
                  for package in $(sed -n "s/^Package: //p" /var/lib/dpkg/status); do test -s /usr/share/doc/$package/copyright; done
                  test -s /usr/share/common-licenses/GPL-2; test -d /opt/barnabas/licenses; stat -c %a /tmp'
                """
            )
        );

    [Fact]
    public async Task Any_user_ID_keeps_its_data_in_a_new_volume_with_a_read_only_root() =>
        Assert.Equal(
            ["kafka/var/lib/kafka/data/meta.properties", "relative/var/lib/barnabas/data/meta.properties"],
            await RunAsync(
                """
                user=4321:4321
                create kafka; mount --bind kafka/var/lib/kafka/data{,}; mount -o remount,bind,ro kafka
                start kafka /etc/confluent/docker/run; ready kafka; stop kafka TERM
                create relative; start relative sh -c 'exec barnabas start'; await relative.log 'serves Kafka clients'
                find kafka relative -name meta.properties
                """
            )
        );

    [Fact]
    [LongScenario]
    public async Task Edits_to_vendor_scripts_and_generated_files_take_effect() =>
        Assert.Equal(
            ["PartitionCount: 4", "orders", "SCRAM-SHA-256", "PartitionCount: 5", "PartitionCount: 6"],
            await RunAsync(
                """
                variables=("${kraft[@]}" KAFKA_NUM_PARTITIONS=2)
                create confluent
                cat > confluent/tmp/update_run.sh <<'S'
                cd /etc/confluent/docker; file=/etc/kafka/kafka.properties
                sed -i /KAFKA_ZOOKEEPER_CONNECT/d configure
                echo "echo num.partitions=4 >> $file" >> configure
                echo "kafka-storage format --ignore-formatted -t $(kafka-storage random-uuid) -c $file -S 'SCRAM-SHA-256=[name=a,password=b]'" >> ensure
                S
                command='sh -e /tmp/update_run.sh && exec /etc/confluent/docker/run'
                start confluent bash -c "$command"; ready confluent; partitions confluent orders; stop confluent TERM
                start confluent bash -c "$command"; ready confluent; topics confluent --list
                inside confluent kafka-configs --bootstrap-server localhost:9092 --describe --entity-type users | grep -o SCRAM-SHA-256

                variables=("${kraft[@]/KAFKA_/KAFKA_CFG_}" KAFKA_CFG_NUM_PARTITIONS=2)
                create bitnami; mkdir bitnami/docker-entrypoint-initdb.d
                echo 'sed -i s/^num.partitions=2/num.partitions=5/ $KAFKA_CONF_FILE' > bitnami/docker-entrypoint-initdb.d/edit.sh
                start bitnami sh -ec '
                  /opt/bitnami/scripts/kafka/setup.sh; kafka-storage.sh format -c $KAFKA_CONF_FILE -t MkU3OEVBNTcwNTJENDM2Qk; /entrypoint.sh /run.sh'
                ready bitnami; partitions bitnami orders

                variables=('CUSTOM_INIT_SCRIPT=echo num.partitions=6 >> $KAFKA_HOME/config/server.properties')
                create wurstmeister; start wurstmeister start-kafka.sh; ready wurstmeister; partitions wurstmeister orders
                """
            )
        );

    [Fact]
    public async Task The_startup_sequences_of_Testcontainers_and_Aspire_start_a_broker() =>
        Assert.Equal(
            ["Mode: standalone", "Created topic apache.", "Created topic kraft.", "Created topic embedded.", "Created topic aspire.", "not serving"],
            await RunAsync(
                """
                for name in apache kraft embedded aspire; do create $name; done
                steps='. /etc/confluent/docker/bash-config; : > /etc/confluent/docker/ensure; /etc/confluent/docker/configure; /etc/confluent/docker/launch'
                variables=("${kraft[@]}")
                start apache sh -c 'KAFKA_ADVERTISED_LISTENERS+=,; exec /etc/kafka/docker/run'

                variables+=(KAFKA_BROKER_ID=1 CLUSTER_ID=test-cluster KAFKA_REST_BOOTSTRAP_SERVERS=PLAINTEXT://0.0.0.0:9092)
                format='kafka-storage format --ignore-formatted -t "$(kafka-storage random-uuid)" -c /etc/kafka/kafka.properties'
                start kraft sh -ec "echo '$format' >> /etc/confluent/docker/configure; $steps"

                variables=(
                  KAFKA_BROKER_ID=1 KAFKA_ZOOKEEPER_CONNECT=localhost:2181 KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092
                  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT KAFKA_INTER_BROKER_LISTENER_NAME=BROKER
                )
                start embedded sh -ec '
                  printf "%s\n" clientPort=2181 dataDir=/var/lib/zookeeper/data dataLogDir=/var/lib/zookeeper/log > zookeeper.properties
                  zookeeper-server-start zookeeper.properties &
                  export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:40000,BROKER://$(hostname -i):9092; '"$steps"

                variables=(
                  KAFKA_LISTENERS=PLAINTEXT://localhost:29092,CONTROLLER://localhost:29093,PLAINTEXT_HOST://0.0.0.0:9092,PLAINTEXT_INTERNAL://0.0.0.0:9093
                  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT,PLAINTEXT_INTERNAL:PLAINTEXT
                  KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092,PLAINTEXT_HOST://localhost:9092,PLAINTEXT_INTERNAL://aspire:9093
                )
                start aspire

                await kraft.log 'Kafka Server started'; await embedded.log '\[KafkaServer id=1\] started'
                inside embedded sh -ec 'cub zk-ready localhost:2181 60; zookeeper-shell localhost:2181 ls / > /dev/null; zkServer.sh status'
                for name in apache kraft embedded aspire; do ready $name; topics $name --create --topic $name; done
                inside aspire zkServer.sh status 2> error || grep -o 'not serving' error
                """
            )
        );

    [Fact]
    [LongScenario]
    public async Task Setup_jobs_and_health_checks_that_address_ZooKeeper_work() =>
        Assert.Equal(
            ["\"command\" : \"ruok\"", "Created topic orders.", "orders", "[7]", "/brokers/ids/7", "orders", "Replace the option"],
            await RunAsync(
                """
                for name in zookeeper kafka job; do create $name; done
                variables=(ZOOKEEPER_CLIENT_PORT=2181); start zookeeper; await zookeeper.log 'Kafka Server started'
                inside zookeeper curl -fs localhost:8080/commands/ruok | grep -o '"command" : "ruok"'
                inside zookeeper kafka-topics --zookeeper localhost:2181 --list
                variables=(
                  KAFKA_CFG_BROKER_ID=7 KAFKA_CFG_ZOOKEEPER_CONNECT=zookeeper KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CLIENT://:9093
                  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,CLIENT:SASL_PLAINTEXT KAFKA_CLIENT_USERS=a KAFKA_CLIENT_PASSWORDS=p
                )
                run job kafka-configs --zookeeper zookeeper:2181 --alter --add-config 'SCRAM-SHA-256=[password=q]' --user b > configs.log
                start kafka; variables=()
                run job sh -ec 'cub kafka-ready -z zookeeper:2181 1 60; kafka-topics.sh --zookeeper=zookeeper --create --topic orders'
                run job kafka-topics --list --zookeeper zookeeper:2181
                inside zookeeper zkCli.sh ls /brokers/ids | tail -n 1
                echo dump | run job nc zookeeper 2181 | grep brokers
                inside kafka kafka-topics --bootstrap-server kafka:9093 --command-config /opt/bitnami/kafka/config/producer.properties --list
                run job kafka-topics --zookeeper 2> error || grep -o 'Replace the option' error
                """
            )
        );

    [Fact]
    public async Task A_certificate_that_is_signed_with_SHA1_is_served_but_SHA1_handshakes_are_rejected() =>
        Assert.Equal(
            ["Created topic orders.", "rejected"],
            await RunAsync(
                """
                create kafka
                inside kafka sh -ec 'cd /tmp
                  openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem -subj /CN=ca
                  openssl req -newkey rsa:2048 -nodes -keyout node.pem -out node.csr -subj /CN=kafka
                  openssl x509 -req -sha1 -in node.csr -CA ca.pem -CAkey ca.key >> node.pem
                  printf "%s\n" security.protocol=SSL ssl.truststore.type=PEM ssl.truststore.location=/tmp/ca.pem > client.properties' 2> openssl.log
                variables=(
                  KAFKA_LISTENERS=PLAINTEXT://:9092,SSL://:9094 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092,SSL://kafka:9094
                  KAFKA_SSL_KEYSTORE_TYPE=PEM KAFKA_SSL_KEYSTORE_LOCATION=/tmp/node.pem
                )
                start kafka; ready kafka
                inside kafka kafka-topics --bootstrap-server kafka:9094 --command-config /tmp/client.properties --create --topic orders
                handshake() { inside kafka openssl s_client -connect kafka:9094 -tls1_2 -cipher DEFAULT:@SECLEVEL=0 -sigalgs $1 < /dev/null > tls.log 2>&1; }
                handshake RSA+SHA256
                handshake RSA+SHA1 || echo rejected
                """
            )
        );

    [Fact]
    public async Task The_Compose_containers_form_one_cluster()
    {
        Assert.SkipUnless(Command.IsInstalled("docker-compose"), "docker-compose is not installed");
        Assert.Equal(
            ["Created topic hello-kafka.", "ReplicationFactor: 3", "hello", "survived", "<title>Barnabas</title>"],
            await RunAsync(
                """
                docker-compose -f /mnt/deploy/container/compose.yaml config --format json > compose.json
                for name in kafka{1,2,3} client; do create $name; done
                for name in kafka{1,2,3}; do
                  variables=($(run client jq -r ".services.$name.environment"' | to_entries[] | "\(.key)=\(.value)"' < compose.json))
                  start $name
                done
                for name in kafka{1,2,3}; do ready $name; done
                tool() { run client $1 --bootstrap-server $2:19092 --topic hello-kafka "${@:3}"; }
                tool topics kafka1 --create
                tool topics kafka3 --describe | grep -o 'ReplicationFactor: 3'
                echo hello | tool console-producer kafka2
                tool console-consumer kafka3 --from-beginning --max-messages 1
                stop kafka3 KILL
                echo survived | tool console-producer kafka2 --command-property retries=1000 --request-timeout-ms 30000
                tool console-consumer kafka1 --from-beginning --max-messages 2 | grep survived
                # Emulate a browser request through a published port.
                run client curl -fs -H 'Host: localhost:8080' http://kafka1:8080/ | grep -o '<title>.*</title>'
                """
            )
        );
    }

    [Theory]
    [InlineData("deploy/container")]
    [InlineData("samples/pipeline")]
    public async Task A_Compose_file_is_valid_and_publishes_ports_on_loopback_only(string directory)
    {
        Assert.SkipUnless(Command.IsInstalled("docker-compose"), "docker-compose is not installed");
        var result = await Command.RunAsync("docker-compose", ["-f", Path.Combine(Distribution.Checkout, directory, "compose.yaml"), "config"]);
        Assert.True(result.ExitCode == 0, result.Error);
        Assert.Equal(result.Output.Split("published:").Length, result.Output.Split("host_ip: 127.0.0.1").Length);
    }

    [Fact]
    public void The_Dockerfile_has_the_configuration_of_the_image_archive()
    {
        var archive = File.ReadAllText(Path.Combine(Distribution.Checkout, "deploy", "container", "image.sh"));
        var values = File.ReadLines(Path.Combine(Distribution.Checkout, "Dockerfile"))
            .Reverse()
            .TakeWhile(line => !line.StartsWith("FROM ", StringComparison.Ordinal))
            .Select(line => line.Split(' '))
            .Where(words => words[0] is "ENV" or "USER" or "WORKDIR" or "VOLUME" or "EXPOSE" or "STOPSIGNAL" or "ENTRYPOINT" or "CMD")
            .SelectMany(words => words.Skip(1))
            .Select(word => word.Trim('[', ']', ',', '"'));
        Assert.All(values, value => Assert.Contains($"\"{value}\"", archive, StringComparison.Ordinal));
    }

    private static async Task<string[]> RunAsync(string script) =>
        (await IsolatedShell.RunAsync(Engine + script)).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
