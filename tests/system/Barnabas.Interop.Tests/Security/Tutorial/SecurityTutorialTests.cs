using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Protocol;

namespace Barnabas.Interop.Tests.Security.Tutorial;

/// <summary>Builds the cluster of docs/security-tutorial.md and checks that it serves its users and denies all other clients.</summary>
public sealed partial class SecurityTutorialTests
{
    private const string Topic = UnauthorizedRequests.Topic;

    [Fact]
    [LongScenario]
    public async Task The_tutorial_cluster_streams_sensor_data_and_denies_unauthorized_clients_also_during_restarts()
    {
        var kafka = Distribution.ApacheKafka();
        var sensors = ExternalClient.Get("barnabas").Executable;
        ExternalClient.Get("kcat");
        using var rows = new SensorRows();
        using var cluster = new TutorialCluster();
        await cluster.StartAsync();
        await StreamSensorDataAsync(cluster, rows, kafka, sensors);

        var listeners = new ListenerProbes(cluster, await CreateGuestAndTargetAsync(cluster));
        using var http = new HttpProbes(cluster);
        var before = await DescribeStateAsync(cluster);
        await AssertNoOtherListenersAsync(cluster);
        var guest = await http.SignInAsync(ListenerProbes.Guest);
        await ProbeUntilAllWereTriedAsync(listeners, listeners.Ports);
        Assert.True(await http.TryEveryConnectRouteAsync());
        await http.AssertConsoleRequiresSessionAsync();
        await http.TryEveryConsoleRouteAsync(guest, mayBeUnavailable: false);

        // The worker stops gracefully, so that its sink does not have to wait for the session of its old consumer to expire.
        await cluster.RunAsync("kill $(cat worker/pid); wait $(cat worker/pid); kill -9 $(cat node?/pid); wait $(cat node?/pid) || true");

        // One node alone has no quorum, so its controller listener accepts connections while its ACLs are not loaded.
        await cluster.RunAsync("start_node 1; start_worker");
        await ProbeUntilAllWereTriedAsync(listeners, cluster.ControllerPorts[..1]);
        await http.AssertConsoleRequiresSessionAsync();
        await cluster.RunAsync("start_node 2; start_node 3");
        await Task.WhenAll(
            ProbeUntilAllWereTriedAsync(listeners, listeners.Ports),
            Wait.UntilAsync("the worker is back", http.TryEveryConnectRouteAsync),
            http.TryEveryConsoleRouteAsync(guest, mayBeUnavailable: true)
        );

        Assert.Equal(before, await DescribeStateAsync(cluster));
        await cluster.RunAsync("echo after-restart | kcat -F sensors.librdkafka.conf -b $SERVERS -P -t sensor-stream");
        await Wait.UntilAsync("the connector resumes", () => Task.FromResult(File.ReadLines(cluster.PathOf("archive.txt")).Contains("after-restart")));
        await AssertNoPasswordInAnyOutputAsync(cluster, http);
    }

    // Each client reads what another one wrote.
    private static async Task StreamSensorDataAsync(TutorialCluster cluster, SensorRows rows, Distribution kafka, string sensors)
    {
        var java = $"KAFKA_HEAP_OPTS='-Xmx256M {JavaTools.Options}' KAFKA_JVM_PERFORMANCE_OPTS='{JavaTools.Options}' '{kafka.Home}'/bin";
        const string JavaOptions = "--bootstrap-server $SERVERS --command-config sensors.properties";
        const string Kcat = "kcat -F sensors.librdkafka.conf -b $SERVERS -K $'\\t'";
        var own = $"CLIENT_CONFIG=sensors.properties '{sensors}'";
        string[] commands =
        [
            $"{java}/kafka-console-producer.sh {JavaOptions} --topic sensor-stream --reader-property parse.key=true < '{rows.File}'",
            $"{Kcat} -G sensor-kcat -c {rows.Count} -q -X auto.offset.reset=earliest sensor-stream > kcat.rows",
            "kafka-topics.sh --create --topic sensor-kcat --partitions 2",
            $"{Kcat} -P -X enable.idempotence=true -t sensor-kcat -l kcat.rows",
            $"{own} consume $SERVERS sensor-kcat sensor-barnabas {rows.Count} > barnabas.rows",
            $"{own} produce $SERVERS sensor-barnabas barnabas.rows",
            $"{java}/kafka-console-consumer.sh {JavaOptions} --topic sensor-barnabas --group sensor-java --from-beginning "
                + $"--max-messages {rows.Count} --formatter-property print.key=true > java.rows",
        ];
        foreach (var command in commands)
            await cluster.RunAsync(command);
        foreach (var reader in (string[])["kcat", "barnabas", "java"])
            rows.AssertAll(reader, await File.ReadAllLinesAsync(cluster.PathOf($"{reader}.rows")));

        var archive = cluster.PathOf("archive.txt");
        await Wait.UntilAsync("the connector has copied all rows", () =>
            Task.FromResult(File.Exists(archive) && File.ReadLines(archive).Count() >= rows.Count)
        );
        Assert.Equal(File.ReadLines(rows.File).Select(row => row.Split('\t')[1]).Order(), File.ReadLines(archive).Order());
    }

    private static async Task<Uuid> CreateGuestAndTargetAsync(TutorialCluster cluster)
    {
        const string Guest = ListenerProbes.Guest,
            Untrusted = ListenerProbes.Untrusted;
        var description = await cluster.RunAsync(
            $"""
            openssl rand -hex 16 > {Guest}.password; add_user {Guest}; certificate {Guest} localhost
            openssl req -x509 $KEY -subj /CN=node1 -keyout tls/{Untrusted}.key -out tls/{Untrusted}.crt
            cat tls/{Untrusted}.key tls/{Untrusted}.crt > tls/{Untrusted}.pem
            kafka-topics.sh --create --topic {Topic} --partitions 1
            echo secret-value | kafka-console-producer.sh --topic {Topic}
            until kafka-topics.sh --describe --topic {Topic}; do :; done
            """
        );
        return Uuid.Parse(TopicId().Match(description).Groups[1].Value);
    }

    private static Task<string> DescribeStateAsync(TutorialCluster cluster) =>
        cluster.RunAsync(
            $"""
            kafka-topics.sh --list | sort
            kafka-acls.sh --list | sort
            kafka-configs.sh --describe --entity-type users | sort
            kafka-configs.sh --describe --entity-type topics --entity-name {Topic}
            kafka-console-consumer.sh --topic {Topic} --partition 0 --offset earliest --max-messages 1
            kafka-get-offsets.sh --topic {Topic}
            curl --fail --silent --retry 50 --retry-delay 1 --retry-all-errors --cacert tls/ca.crt --user "operator:$(cat rest.password)" \
              https://localhost:{cluster.ConnectPort}/connectors/archive/config
            """
        );

    private static async Task AssertNoOtherListenersAsync(TutorialCluster cluster)
    {
        var sockets = await cluster.RunAsync("for pid in $(cat */pid); do ss -Hltnp | grep \"pid=$pid,\" | awk '{print $4}'; done");
        var ports = sockets.Split('\n').Select(address => int.Parse(address[(address.LastIndexOf(':') + 1)..], CultureInfo.InvariantCulture));
        Assert.Equal(cluster.AllPorts.Order(), ports.Distinct().Order());
    }

    private static Task ProbeUntilAllWereTriedAsync(ListenerProbes probes, IEnumerable<int> ports) =>
        Task.WhenAll(
            ports.Select(async port =>
            {
                await Wait.UntilAsync($"port {port} accepts the guest", async () =>
                {
                    await probes.AssertRequiresAuthenticationAsync(port);
                    return await probes.TryEveryApiAsGuestAsync(port);
                });
                await probes.AssertRequiresAuthenticationAsync(port);
            })
        );

    private static async Task AssertNoPasswordInAnyOutputAsync(TutorialCluster cluster, HttpProbes http)
    {
        var responses = await http.ReadEverythingAsync();
        Assert.Contains("${file:", responses, StringComparison.Ordinal);
        Assert.Contains("secret-value", responses, StringComparison.Ordinal);
        await File.WriteAllTextAsync(cluster.PathOf("responses.txt"), responses);
        // The node directories contain the server logs, the metadata log and Connect's internal topics.
        Assert.Equal(
            "",
            await cluster.RunAsync(
                """
                for id in 1 2 3; do kafka-configs.sh --describe --all --broker $id >> responses.txt; done
                grep -rlF -f <(cat *.password) node1 node2 node3 console worker/*.log responses.txt || [ $? = 1 ]
                """
            )
        );
    }

    [GeneratedRegex(@"TopicId: (\S+)")]
    private static partial Regex TopicId();
}
