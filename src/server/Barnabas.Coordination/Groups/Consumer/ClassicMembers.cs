using System.Collections.Immutable;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using ClassicMetadata = Barnabas.Protocol.Messages.ConsumerGroupMemberMetadataValue.ClassicMemberMetadataData;

namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>Reads and writes the embedded consumer protocol messages (subscriptions and assignments) of classic members.</summary>
internal static class ClassicMembers
{
    private const short HighestVersion = 3;

    /// <summary>Extracts the classic member metadata to persist from a JoinGroup request.</summary>
    public static ClassicMetadata MetadataOf(JoinGroupRequest join) =>
        new()
        {
            SessionTimeoutMs = join.SessionTimeoutMs,
            SupportedProtocols =
            [
                .. join.Protocols.Select(protocol => new ConsumerGroupMemberMetadataValue.ClassicProtocol
                {
                    Name = protocol.Name,
                    Metadata = protocol.Metadata.ToArray(),
                }),
            ],
        };

    /// <summary>Compares classic member metadata by value. The metadata is null for KIP-848 members.</summary>
    public static bool Same(ClassicMetadata? a, ClassicMetadata? b) =>
        ReferenceEquals(a, b)
        || (
            a is not null
            && b is not null
            && a.SessionTimeoutMs == b.SessionTimeoutMs
            && a.SupportedProtocols.Count == b.SupportedProtocols.Count
            && a.SupportedProtocols.Zip(b.SupportedProtocols)
                .All(pair => pair.First.Name == pair.Second.Name && pair.First.Metadata.Span.SequenceEqual(pair.Second.Metadata.Span))
        );

    /// <summary>Parses a subscription from protocol metadata.</summary>
    /// <exception cref="MalformedMessageException">The metadata is not a valid subscription.</exception>
    public static ConsumerProtocolSubscription ReadSubscription(ReadOnlyMemory<byte> metadata)
    {
        var reader = new MessageReader(metadata);
        var subscription = new ConsumerProtocolSubscription();
        subscription.Read(ref reader, ReadVersion(ref reader));
        return subscription;
    }

    /// <summary>Parses an assignment computed by the group leader. Empty input yields an empty assignment.</summary>
    /// <exception cref="MalformedMessageException">The input is not a valid assignment.</exception>
    public static ConsumerProtocolAssignment ReadAssignment(ReadOnlyMemory<byte> assignment)
    {
        var read = new ConsumerProtocolAssignment();
        if (assignment.IsEmpty)
            return read;

        var reader = new MessageReader(assignment);
        read.Read(ref reader, ReadVersion(ref reader));
        return read;
    }

    /// <summary>Serializes an assignment in the consumer protocol version of the member's subscription metadata.</summary>
    public static byte[] Write(Assignment assignment, IGroupTopics topics, ReadOnlyMemory<byte> metadata)
    {
        var reader = new MessageReader(metadata);
        var version = ReadVersion(ref reader);
        var message = new ConsumerProtocolAssignment();
        foreach (var (topicId, partitions) in assignment.Partitions.OrderBy(topic => topic.Key))
        {
            // Skip deleted topics, whose names are no longer known.
            if (topics.TryGet(topicId, out var topic))
                message.AssignedPartitions.Add(new() { Topic = topic.Name, Partitions = [.. partitions] });
        }

        var writer = new MessageWriter();
        writer.WriteInt16(version);
        message.Write(writer, version);
        return writer.ToArray();
    }

    /// <summary>Converts partitions keyed by topic name to an assignment, skipping unknown topics.</summary>
    public static Assignment ToAssignment(IEnumerable<(string Topic, List<int> Partitions)> partitions, IGroupTopics topics) =>
        Assignment.Of(
            partitions
                .Where(topic => topics.TryGet(topic.Topic, out _))
                .Select(topic => KeyValuePair.Create(topics.TryGet(topic.Topic, out var known) ? known.Id : default, topic.Partitions.ToImmutableSortedSet()))
        );

    /// <summary>Reads the version, capped at the highest known one. This is safe because newer versions only append fields.</summary>
    private static short ReadVersion(ref MessageReader reader)
    {
        var version = reader.ReadInt16();
        return version < 0 ? throw new MalformedMessageException($"Unsupported consumer protocol version: {version}") : Math.Min(version, HighestVersion);
    }
}
