using System.Buffers.Binary;

namespace Confluent.Kafka;

/// <summary>A broker.</summary>
public class Node
{
    /// <summary>The id.</summary>
    public int Id { get; set; }

    /// <summary>The host.</summary>
    public string Host { get; set; }

    /// <summary>The port.</summary>
    public int Port { get; set; }

    /// <summary>The rack, or null if unset.</summary>
    public string Rack { get; set; }

    /// <summary>Returns a JSON representation.</summary>
    public override string ToString() => $"{{\"Id\": {Id}, \"Host\": {Describe.Quoted(Host)}, \"Port\": {Port}, \"Rack\": {Describe.Quoted(Rack)}}}";
}

/// <summary>A partition of a described topic.</summary>
public class TopicPartitionInfo
{
    /// <summary>The partition index.</summary>
    public int Partition { get; set; }

    /// <summary>The leader, or null if the partition is leaderless.</summary>
    public Node Leader { get; set; }

    /// <summary>The replicas.</summary>
    public List<Node> Replicas { get; set; }

    /// <summary>The in-sync replicas.</summary>
    public List<Node> ISR { get; set; }

    /// <summary>Returns a JSON representation.</summary>
    public override string ToString() =>
        $"{{\"Partition\": {Partition}, \"Leader\": {Leader?.ToString() ?? "null"}, "
        + $"\"Replicas\": [{Describe.List(Replicas)}], \"ISR\": [{Describe.List(ISR)}]}}";
}

/// <summary>A 128-bit identifier, such as a topic id.</summary>
public class Uuid
{
    private readonly long _most;
    private readonly long _least;

    /// <summary>Creates a UUID from its most and least significant bits.</summary>
    public Uuid(long mostSignificantBits, long leastSignificantBits)
    {
        _most = mostSignificantBits;
        _least = leastSignificantBits;
    }

    /// <summary>The most significant 64 bits.</summary>
    public Offset MostSignificantBits => _most;

    /// <summary>The least significant 64 bits.</summary>
    public Offset LeastSignificantBits => _least;

    /// <summary>Returns the URL-safe Base64 form that Kafka uses.</summary>
    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt64BigEndian(bytes, _most);
        BinaryPrimitives.WriteInt64BigEndian(bytes[8..], _least);
        return System.Buffers.Text.Base64Url.EncodeToString(bytes);
    }
}

/// <summary>A collection of topic names.</summary>
public class TopicCollection
{
    private TopicCollection(List<string> names) => Names = names;

    internal List<string> Names { get; }

    /// <summary>Creates a collection from topic names.</summary>
    public static TopicCollection OfTopicNames(IEnumerable<string> topics) => new([.. topics]);

    /// <summary>Returns a JSON representation.</summary>
    public override string ToString() => $"{{\"Topics\": [{string.Join(",", Names.Select(name => Describe.Quoted(name)))}]}}";
}

/// <summary>The low and high watermarks of a partition.</summary>
public class WatermarkOffsets
{
    /// <summary>The low and high watermarks of a partition.</summary>
    public WatermarkOffsets(Offset low, Offset high)
    {
        Low = low;
        High = high;
    }

    /// <summary>The offset of the first message.</summary>
    public Offset Low { get; }

    /// <summary>The offset after the last message.</summary>
    public Offset High { get; }

    /// <summary>Returns a string such as <c>0 .. 5</c>.</summary>
    public override string ToString() => $"{Low} .. {High}";
}

/// <summary>The result of an automatic commit.</summary>
public class CommittedOffsets
{
    /// <summary>Creates a commit result.</summary>
    public CommittedOffsets(IList<TopicPartitionOffsetError> offsets, Error error)
    {
        Offsets = offsets;
        Error = error;
    }

    /// <summary>The offset and error of each partition.</summary>
    public IList<TopicPartitionOffsetError> Offsets { get; }

    /// <summary>The request-level error, or <c>NoError</c> on success.</summary>
    public Error Error { get; }
}
