using System.Diagnostics;
using Barnabas.Operations.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Tests.Support.Requests;

namespace Barnabas.Operations.Tests;

/// <summary>"Memory" in docs/operate.md, on a node with the heap limit of a 128 MiB container.</summary>
[LongScenario]
public sealed class SmallHeapTests
{
    private const int ApiGroups = 8;

    public static MatrixTheoryData<bool, int> Floods => new([false, true], Enumerable.Range(0, ApiGroups));

    [Theory(Timeout = 20 * 60 * 1000), MemberData(nameof(Floods))]
    public async Task No_request_under_1_MB_exhausts_the_heap_or_stops_other_clients(bool onController, int apiGroup)
    {
        await using var cluster = new Cluster();
        var node = await StartAsync(cluster);
        var flood = new RequestFlood(node.Port, maxRequestBytes: 1_000_000, longStringLength: 30_000)
        {
            Repetitions = 3,
            Includes = api => (int)api % ApiGroups == apiGroup,
            Observe = async (request, exchange) =>
            {
                var started = Stopwatch.GetTimestamp();
                await exchange();
                TestContext.Current.TestOutputHelper!.WriteLine($"{Stopwatch.GetElapsedTime(started).TotalMilliseconds:F0} ms: {request}");
                AssertNoExhaustion(node, request);
            },
        };

        Assert.NotEmpty(await flood.RunAsync(onController ? node.Port + 1 : node.Port));
        Assert.DoesNotContain(node.Output, line => line.Contains("Unexpected error", StringComparison.Ordinal));
        Assert.InRange(node.Output.Sum(line => (long)line.Length), 0, 20_000_000);
    }

    [Fact]
    public async Task Ordinary_large_requests_work_and_partitions_are_rejected_before_they_exhaust_the_heap()
    {
        await using var cluster = new Cluster();
        var node = await StartAsync(cluster);
        using var client = new WireClient(node.Port);
        await new SampleResources().CreateAsync(client);
        var names = Enumerable.Range(0, 2000).Select(index => $"orders-{index}").ToList();

        Assert.Equal(ErrorCode.PolicyViolation, Assert.Single(await CreateAsync(["huge"], 9999)));
        Assert.All(await CreateAsync(names, 1), error => Assert.Equal(ErrorCode.None, error));
        var resources = names.ConvertAll(name => new DescribeConfigsRequest.DescribeConfigsResource
        {
            ResourceType = 2,
            ResourceName = name,
            ConfigurationKeys = null,
        });
        var configs = await client.CallAsync(
            new DescribeConfigsRequest
            {
                Resources = resources,
                IncludeSynonyms = true,
                IncludeDocumentation = true,
            },
            4
        );
        Assert.Equal(names.Count, configs.Results.Count(result => result.Configs.Count > 0));
        var offsets = names.ConvertAll(name => new OffsetCommitRequest.OffsetCommitRequestTopic { Name = name, Partitions = [new()] });
        var committed = await client.CallAsync(
            new OffsetCommitRequest
            {
                GroupId = "all",
                GenerationIdOrMemberEpoch = -1,
                Topics = offsets,
            },
            8
        );
        Assert.Equal(names.Count, committed.Topics.Count(topic => topic.Partitions[0].ErrorCode == ErrorCode.None));
        for (var index = 0; await CreateAsync([$"more-{index}"], 250) is [ErrorCode.None]; index++)
            AssertNoExhaustion(node, $"topic {index}");
        var metadata = await client.CallAsync(new MetadataRequest { Topics = null }, 12);
        var topics = metadata.Topics.ConvertAll(topic => new FetchRequest.FetchTopic
        {
            Topic = topic.Name!,
            Partitions = topic.Partitions.ConvertAll(partition => new FetchRequest.FetchPartition
            {
                Partition = partition.PartitionIndex,
                PartitionMaxBytes = 1000,
            }),
        });
        await Wait.UntilAsync(async () =>
            (await client.CallAsync(new FetchRequest { Topics = topics, MaxBytes = 1_000_000 }, 11)).Responses.Sum(topic =>
                topic.Partitions.Count(partition => partition.ErrorCode == ErrorCode.None)
            ) == topics.Sum(topic => topic.Partitions.Count)
        );
        AssertNoExhaustion(node, "the last fetch");

        async Task<List<ErrorCode>> CreateAsync(List<string> created, int partitions)
        {
            var request = new CreateTopicsRequest
            {
                TimeoutMs = 60_000,
                Topics = created.ConvertAll(name => new CreateTopicsRequest.CreatableTopic
                {
                    Name = name,
                    NumPartitions = partitions,
                    ReplicationFactor = 1,
                }),
            };
            return (await client.CallAsync(request, 7)).Topics.ConvertAll(topic => topic.ErrorCode);
        }
    }

    [Fact]
    public async Task A_node_holds_50_000_ACLs_and_rejects_more_before_they_exhaust_the_heap()
    {
        await using var cluster = new Cluster();
        var node = await StartAsync(cluster);
        using var client = new WireClient(node.Port);

        var created = 0;
        while ((await client.CallAsync(SampleResources.Acls($"topic-{created}", 5000), 3)).Results[0].ErrorCode == ErrorCode.None)
            created += 5000;

        Assert.InRange(created, 50_000, 60_000);
        var all = new DescribeAclsRequest
        {
            ResourceTypeFilter = 1,
            ResourceNameFilter = null,
            PatternTypeFilter = 1,
            PrincipalFilter = null,
            HostFilter = null,
            Operation = 1,
            PermissionType = 1,
        };
        Assert.Equal(created, (await client.CallAsync(all, 3)).Resources.Count);
        cluster.AssertNoCrash();
    }

    private static async Task<ClusterNode> StartAsync(Cluster cluster)
    {
        var node = Setups.Shipped(cluster.Add(1));
        node.Wrapper = ["env", "DOTNET_GCHeapHardLimit=6000000"];
        foreach (var (key, value) in SampleResources.NodeSettings)
            node.Settings[key] = value;
        await cluster.StartAsync();
        return node;
    }

    private static void AssertNoExhaustion(ClusterNode node, string request) =>
        Assert.False(
            node.HasCrashed
                || node.Output.Any(line => line.Contains("out of memory", StringComparison.Ordinal) || line.Contains("OutOfMemory", StringComparison.Ordinal)),
            $"The node ran out of memory or exited after {request}."
        );
}
