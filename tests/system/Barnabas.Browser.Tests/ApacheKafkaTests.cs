using Barnabas.Tests.Support;
using Microsoft.Playwright;

namespace Barnabas.Browser.Tests;

/// <summary>Runs the console scenarios against an Apache Kafka broker and Connect worker instead of <c>barnabas start</c>.</summary>
public sealed class ApacheKafkaTests
{
    [Fact]
    [LongScenario]
    public async Task The_pages_for_streams_groups_and_security_and_sensors_and_Connect_work_with_Apache_Kafka()
    {
        var connect = $"http://localhost:{FreePorts.Next()}";
        await using var cluster = await Cluster.StartAsync(
            isApacheKafka: true,
            ["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"],
            "--connect",
            connect
        );
        var properties = Path.Combine(cluster.Folder, "worker.properties");
        await File.WriteAllLinesAsync(
            properties,
            [
                $"bootstrap.servers={cluster.Bootstrap}",
                $"listeners={connect}",
                $"offset.storage.file.filename={cluster.Folder}/offsets",
                "plugin.discovery=service_load",
                "key.converter=org.apache.kafka.connect.storage.StringConverter",
                "value.converter=org.apache.kafka.connect.storage.StringConverter",
            ]
        );
        using var worker = new PrintingProcess("env", $"KAFKA_OPTS={JavaTools.Options}", Distribution.ApacheKafka().Tool("connect-standalone"), properties);
        await using var visit = await BrowserSession.StartAsync(cluster.Address);
        await GroupTests.WatchWordCountAsync(cluster, visit, "streams-kafka-1400-en");
        await AccessTests.AddBobAsync(visit);

        // Records in another format are ignored.
        await cluster.RunAsync("kafka-console-producer", "{\"deviceId\": \"press\"}\n{\"deviceId\": 7, \"sensor1\": 95.5}\n", "--topic", "sensor-data");
        await cluster.RunAsync("kafka-console-producer", "{\"deviceId\": 7, \"status\": \"CRITICAL\", \"alerts\": [1, {}]}\n", "--topic", "sensor-alerts");
        await visit.MoveAsync("/topics");
        await visit.Row("sensor-alerts").WaitForAsync();
        await visit.Page.GetByRole(AriaRole.Link, new() { Name = "Sensors" }).ClickAsync();
        await visit.Page.GetByRole(AriaRole.Region, new() { Name = "Machine 7" }).WaitForAsync();
        await visit.Page.GetByRole(AriaRole.Heading, new() { Name = "Alerts" }).WaitForAsync();

        await ConnectTests.ManageConnectorsAsync(visit, connect, cluster.Folder, "connect-kafka");
    }
}
