using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;
using Barnabas.Protocol.Messages;
using static Barnabas.Protocol.Messages.MetadataResponse;

namespace Barnabas.Protocol.Tests;

public class StreamedArrayTests
{
    // The last three cases move the outer array, the inner array and both to chunks.
    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(3, 4, 0)]
    [InlineData(500, 100, 100)]
    [InlineData(1, 50_000, 0)]
    [InlineData(500, 50_000, 100)]
    public void A_streamed_array_has_the_bytes_of_a_list_at_every_version(int topics, int partitionsOfSecondLast, int partitionsOfOthers)
    {
        var (listed, streamed) = Responses([
            .. Enumerable.Range(0, topics).Select(i => i == Math.Max(0, topics - 2) ? partitionsOfSecondLast : partitionsOfOthers),
        ]);
        using var writer = new MessageWriter();
        for (var version = listed.LowestVersion; version <= listed.HighestVersion; version++)
        {
            writer.Reset();
            var mark = writer.BeginFrame();
            streamed.Write(writer, version);
            writer.EndFrame(mark);

            var frame = writer.ToArray();
            Assert.Equal(frame.Length - 4, BinaryPrimitives.ReadInt32BigEndian(frame));
            Assert.True(frame.AsSpan(4).SequenceEqual(Schemas.Write(listed, version)), $"version {version}");
            Assert.All(writer.Segments, segment => Assert.InRange(segment.Length, 1, 1 << 20));
        }
    }

    [Fact]
    public void A_streamed_array_has_the_JSON_of_a_list()
    {
        var (listed, streamed) = Responses([2, 0, 3]);

        Assert.Equal(Json(listed), Json(streamed));

        static byte[] Json(MetadataResponse response)
        {
            var buffer = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(buffer))
                response.WriteJson(json, response.HighestVersion);
            return buffer.WrittenSpan.ToArray();
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Writing_a_streamed_array_fails_if_its_count_is_wrong(int count) =>
        Assert.Throws<MessageEncodingException>(() => Schemas.Write(new MetadataResponse { StreamedTopics = new(count, [new()]) }, 12));

    private static (MetadataResponse Listed, MetadataResponse Streamed) Responses(int[] partitionCounts)
    {
        List<MetadataResponseTopic> topics =
        [
            .. partitionCounts.Select(
                (count, i) =>
                    new MetadataResponseTopic
                    {
                        Name = $"topic-{i}",
                        Partitions =
                        [
                            .. Enumerable
                                .Range(0, count)
                                .Select(index => new MetadataResponsePartition
                                {
                                    PartitionIndex = index,
                                    LeaderId = i,
                                    ReplicaNodes = [i, index],
                                    IsrNodes = [i],
                                }),
                        ],
                    }
            ),
        ];
        var streamed = topics.Select(topic => new MetadataResponseTopic
        {
            Name = topic.Name,
            StreamedPartitions = new(topic.Partitions.Count, topic.Partitions),
        });
        return (new() { ClusterId = "c", Topics = topics }, new() { ClusterId = "c", StreamedTopics = new(topics.Count, streamed) });
    }
}
