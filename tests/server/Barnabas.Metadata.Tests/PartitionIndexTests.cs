using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests;

public sealed class PartitionIndexTests
{
    private const int Brokers = 6;
    private static readonly MetadataProvenance Provenance = new(0, 0, 0);

    [Fact]
    public void Partitions_by_broker_match_a_scan_after_random_changes_reverts_and_snapshots()
    {
        var options = new ControllerHarness().Options;
        foreach (var seed in TestSeeds.Range(20))
        {
            var (random, state) = (new Random(seed), new ControllerState(options));
            List<MetadataImage> history = [state.Image];
            for (var step = 0; step < 80; step++)
            {
                var action = random.Next(12);
                if (action == 0)
                    state.Revert(history[random.Next(history.Count)]);
                else if (action == 1)
                    state.Load(history[random.Next(history.Count)].ToRecords(), Provenance);
                else
                    state.Replay([.. RandomRecords(random, state.Image.Topics, step).Select(record => (record, 0L))], Provenance);
                history.Add(state.Image);
                var all = ControllerState.PartitionsOf(state.Image.Topics.ById.Values).ToList();
                Assert.True(Describe(all.Where(p => !p.Partition.HasLeader)) == Describe(state.LeaderlessPartitions()), $"seed {seed}, step {step}");
                for (var id = 0; id < Brokers; id++)
                    Assert.True(
                        Describe(all.Where(p => p.Partition.Replicas.Contains(id))) == Describe(state.PartitionsOn(id)),
                        $"seed {seed}, step {step}, broker {id}"
                    );
            }
        }
    }

    [Fact]
    public void Effective_configuration_is_rebuilt_only_if_a_broker_setting_changes()
    {
        var state = new ControllerState(new ControllerHarness().Options);
        var initial = state.EffectiveConfig;

        Set(ConfigResource.ForTopic("a"), "2");
        Assert.Same(initial, state.EffectiveConfig);
        Assert.Equal((2, 1), (MinIsr("a"), MinIsr("b")));

        Set(ConfigResource.DefaultBroker, "3");
        Assert.Equal((3, 2), (MinIsr("b"), MinIsr("a")));

        int MinIsr(string topic) => state.TopicConfigOf(topic).GetInt("min.insync.replicas");

        void Set(ConfigResource resource, string value) =>
            state.Replay(
                [
                    (
                        new ConfigRecord
                        {
                            ResourceType = (sbyte)resource.Type,
                            ResourceName = resource.Name,
                            Name = "min.insync.replicas",
                            Value = value,
                        },
                        0
                    ),
                ],
                Provenance
            );
    }

    private static string Describe(IEnumerable<(TopicImage Topic, int Index, PartitionRegistration Partition)> partitions) =>
        string.Join(' ', partitions.Select(p => $"{p.Topic.Name}-{p.Index}").Order(StringComparer.Ordinal));

    private static IEnumerable<IMetadataRecord> RandomRecords(Random random, TopicsImage topics, int step)
    {
        if (topics.ById.IsEmpty || random.Next(4) == 0)
        {
            var id = new Uuid(1, step);
            yield return new TopicRecord { Name = $"t{step}", TopicId = id };
            foreach (var index in Enumerable.Range(0, random.Next(1, 140)))
            {
                var replicas = RandomReplicas();
                yield return new PartitionRecord
                {
                    TopicId = id,
                    PartitionId = index,
                    Replicas = replicas,
                    Isr = replicas,
                    Leader = replicas[0],
                };
            }
        }
        foreach (var topic in topics.ById.Values.Where(_ => random.Next(3) == 0))
        {
            for (var left = random.Next(8); left > 0; left--)
            {
                var replicas = RandomReplicas();
                yield return new PartitionChangeRecord
                {
                    TopicId = topic.Id,
                    PartitionId = random.Next(topic.PartitionCount),
                    Replicas = replicas,
                    Isr = [replicas[0]],
                    Leader = random.Next(2) == 0 ? PartitionRegistration.NoLeader : replicas[0],
                };
            }
            if (random.Next(8) == 0)
                yield return new RemoveTopicRecord { TopicId = topic.Id };
        }

        List<int> RandomReplicas() => [.. Enumerable.Range(0, Brokers).OrderBy(_ => random.Next()).Take(random.Next(1, 4))];
    }
}
