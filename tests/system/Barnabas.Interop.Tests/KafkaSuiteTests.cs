namespace Barnabas.Interop.Tests;

/// <summary>Runs a fast subset of Apache Kafka's integration tests against this checkout. <c>tests/suites.sh</c> runs all of them.</summary>
public sealed class KafkaSuiteTests
{
    private const string Classes =
        "TopicCommandTest|ConsumerTopicCreationTest|OffsetCommitRequestTest|WriteTxnMarkersRequestTest|TxnOffsetCommitRequestTest|"
        + "ShareGroupDescribeRequestTest|ShareFetchAcknowledgeRequestTest|StreamsGroupDescribeRequestTest";

    // Run only the create, delete and list tests of kafka-topics.
    private const string Methods = "^(?!testAlter|testDescribe)";

    [Fact]
    [LongScenario]
    public async Task Kafka_single_node_integration_tests_pass_against_Barnabas()
    {
        var suites = Path.Combine(Peers.Folder(), "kafka-suites", "run.sh");
        Assert.SkipUnless(File.Exists(suites), $"no {suites}");
        var output = Directory.CreateTempSubdirectory("barnabas-suite-").FullName;
        try
        {
            // Run two classes in parallel, because they mostly wait.
            var result = await Command.RunAsync(
                "bash",
                [
                    suites,
                    "--broker-home",
                    Distribution.Barnabas.Home,
                    "--one-node",
                    "--only-baseline",
                    "--suite",
                    "all",
                    "--class",
                    $@"\.({Classes})$",
                    "--method",
                    Methods,
                    "--jobs",
                    "2",
                    "--out",
                    output,
                ],
                environment: new Dictionary<string, string> { ["KAFKA_LIBS"] = Path.Combine(Distribution.ApacheKafka().Home, "libs") },
                timeout: TimeSpan.FromMinutes(4)
            );
            var failed = result
                .Lines.Where(line =>
                    line.StartsWith("FAIL ", StringComparison.Ordinal)
                    || line.StartsWith("TIMEOUT ", StringComparison.Ordinal)
                    || line.StartsWith("NOTRUN ", StringComparison.Ordinal)
                )
                .ToList();
            Assert.True(failed.Count == 0, string.Join('\n', failed));
            foreach (var name in Classes.Split('|'))
                Assert.Contains(result.Lines, line => line.StartsWith($"PASS {name}.", StringComparison.Ordinal));
        }
        finally
        {
            Directory.Delete(output, recursive: true);
        }
    }
}
