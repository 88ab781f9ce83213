using System.Net.Sockets;
using Barnabas.Operations.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Tests.Support.Requests;

namespace Barnabas.Operations.Tests;

/// <summary>"Memory" in docs/operate.md, on a node whose limit for group state is above its heap limit.</summary>
public sealed class ExhaustedHeapTests
{
    private static readonly string s_metadata = new('x', 4000);

    [Fact]
    public async Task A_node_whose_heap_is_full_exits_and_keeps_the_acknowledged_commits()
    {
        await using var cluster = new Cluster();
        var node = Setups.Shipped(cluster.Add(1));
        node.Wrapper = ["env", "DOTNET_GCHeapHardLimit=4000000"];
        foreach (var (key, value) in SampleResources.NodeSettings)
            node.Settings[key] = value;
        node.Settings["barnabas.coordinator.state.max.bytes"] = "10000000000";
        await cluster.StartAsync();

        var groups = await CommitUntilExitAsync(node);

        Assert.Contains(node.Output, line => line.StartsWith("FATAL ", StringComparison.Ordinal) && line.Contains("memory limit", StringComparison.Ordinal));
        await node.KillAsync();
        node.Wrapper = [];
        await node.StartAsync();
        using var client = new WireClient(node.Port);
        Assert.NotEmpty(groups);
        foreach (var group in groups)
        {
            await Wait.UntilAsync(async () =>
                (await client.CallAsync(new OffsetFetchRequest { GroupId = group, Topics = null }, 7)).Topics
                    is [{ Partitions.Count: SampleResources.Partitions }]
            );
        }
    }

    /// <returns>The groups whose commits were acknowledged.</returns>
    private static async Task<List<string>> CommitUntilExitAsync(ClusterNode node)
    {
        using (var client = new WireClient(node.Port))
            await new SampleResources().CreateAsync(client);
        var offsets = Enumerable
            .Range(0, SampleResources.Partitions)
            .Select(index => new OffsetCommitRequest.OffsetCommitRequestPartition { PartitionIndex = index, CommittedMetadata = s_metadata });
        var commit = new OffsetCommitRequest { GenerationIdOrMemberEpoch = -1, Topics = [new() { Name = SampleResources.Topic, Partitions = [.. offsets] }] };
        List<string> groups = [];
        var number = 0;
        await Wait.UntilAsync("the node has exited", CommitUntilFailureAsync, node.OutputTail);
        return groups;

        // A failed allocation can also fail a request or close its connection. A request without a response fails the test.
        async Task<bool> CommitUntilFailureAsync()
        {
            try
            {
                using var client = new WireClient(node.Port);
                while (true)
                {
                    commit.GroupId = $"group-{number++}";
                    if ((await client.CallAsync(commit, 8)).Topics[0].Partitions[0].ErrorCode != ErrorCode.None)
                        return false;
                    groups.Add(commit.GroupId);
                }
            }
            catch (Exception error) when (error is IOException or SocketException)
            {
                return node.HasCrashed;
            }
        }
    }
}
