using System.Text;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Formats;

/// <summary>An event that decides the direction of a topic name. It outlasts the topic's partitions and IDs on both clusters.</summary>
/// <param name="Topic">The name on the source, or <see cref="NewTopics"/>. A filter has its connector's name instead.</param>
internal closed record TopicMark(string Topic) : IndexMark
{
    public const short Version = 3;

    /// <summary>Stands for the topics that neither flow has claimed.</summary>
    public const string NewTopics = "";

    private enum Kind : byte
    {
        Claim,
        Handover,
        Filter,
    }

    /// <summary>Reads a mark. The key's reader is positioned after the version.</summary>
    public static TopicMark Read(MessageReader keys, MessageReader values)
    {
        var topic = keys.ReadText();
        switch ((Kind)keys.ReadInt8())
        {
            case Kind.Claim:
                var claim = new ClaimMark(topic, values.ReadInt32(), values.ReadUuid(), values.ReadBoolean(), new Uuid[(byte)values.ReadInt8()]);
                for (var i = 0; i < claim.ClusterTopicIds.Length; i++)
                    claim.ClusterTopicIds[i] = values.ReadUuid();
                return claim;
            case Kind.Handover:
                return new HandoverMark(topic, values.ReadInt32(), (HandoverStage)values.ReadInt8());
            case Kind.Filter:
                var included = Encoding.UTF8.GetString(values.ReadBytes(flexible: false, "included").Span);
                return new FilterMark(topic, included, Encoding.UTF8.GetString(values.ReadBytes(flexible: false, "excluded").Span));
            case var kind:
                throw new MalformedMessageException($"Unknown kind {kind}.");
        }
    }

    protected override void WriteKey(MessageWriter writer)
    {
        var kind = this switch
        {
            ClaimMark => Kind.Claim,
            HandoverMark => Kind.Handover,
            FilterMark => Kind.Filter,
        };
        writer.WriteInt16(Version);
        writer.WriteText(Topic);
        writer.WriteInt8((sbyte)kind);
    }
}

/// <summary>Stored by a flow that keeps topic names, before it creates a remote topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Rank">Orders the claim after the claims and handover generations that its flow has seen.</param>
/// <param name="SourceId">The ID of the source topic.</param>
/// <param name="IsDeleted">Whether the flow has found that the source topic was deleted.</param>
/// <param name="ClusterTopicIds">
/// The IDs of internal topics of the source, which identify it after the topic's deletion. A cluster ID cannot: containers made from one image often share it.
/// </param>
internal sealed record ClaimMark(string Topic, int Rank, Uuid SourceId, bool IsDeleted, Uuid[] ClusterTopicIds) : TopicMark(Topic)
{
    public const int MaxClusterTopics = 4;

    protected override void WriteValue(MessageWriter writer)
    {
        writer.WriteInt32(Rank);
        writer.WriteUuid(SourceId);
        writer.WriteInt8((sbyte)(IsDeleted ? 1 : 0));
        writer.WriteInt8((sbyte)ClusterTopicIds.Length);
        foreach (var id in ClusterTopicIds)
            writer.WriteUuid(id);
    }
}

internal enum HandoverStage : byte
{
    /// <summary>The source is the primary. <c>barnabas mirror reset</c> has returned the topic to this flow.</summary>
    Reset,

    /// <summary><c>barnabas mirror promote</c> has stopped this flow.</summary>
    Promoted,

    /// <summary><c>barnabas mirror reverse</c> has also allowed the opposite flow to start.</summary>
    Reversed,

    /// <summary>The opposite flow has taken over, because this flow was not running and producers had moved.</summary>
    TakenOver,
}

/// <summary>
/// Stops a flow for one topic. Of two opposite flows, the one whose handover has the lower generation copies. The handover of
/// <see cref="TopicMark.NewTopics"/> records the primary cluster.
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="Generation">The generation; zero after the reset of a topic.</param>
/// <param name="Stage">The step that wrote the mark.</param>
internal sealed record HandoverMark(string Topic, int Generation, HandoverStage Stage) : TopicMark(Topic)
{
    protected override void WriteValue(MessageWriter writer)
    {
        writer.WriteInt32(Generation);
        writer.WriteInt8((sbyte)Stage);
    }
}

/// <summary>A connector's topic filter, which limits the record of the primary cluster to its topics. An empty pattern matches no topic.</summary>
internal sealed record FilterMark(string Connector, string Included, string Excluded) : TopicMark(Connector)
{
    protected override void WriteValue(MessageWriter writer)
    {
        writer.WriteBytes(flexible: false, Encoding.UTF8.GetBytes(Included));
        writer.WriteBytes(flexible: false, Encoding.UTF8.GetBytes(Excluded));
    }
}
