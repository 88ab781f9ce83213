using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Formats;

/// <summary>An event in one replicated log.</summary>
internal closed record LogMark(ReplicatedLog Log) : IndexMark
{
    public const short Version = 1;

    private enum Kind : byte
    {
        Start,
        Truncation,
        Foreign,
        Kept,
    }

    /// <summary>Reads a mark. The key's reader is positioned after the version.</summary>
    public static LogMark Read(MessageReader keys, MessageReader values)
    {
        var log = new ReplicatedLog(keys.ReadPartition(), keys.ReadUuid(), keys.ReadUuid());
        return (Kind)keys.ReadInt8() switch
        {
            Kind.Start => new StartMark(
                log,
                values.ReadInt64(),
                values.ReadInt64(),
                values.ReadInt64(),
                values.ReadInt64(),
                values.ReadInt32(),
                TimeSpan.FromMilliseconds(values.ReadInt32()),
                values.ReadBoolean()
            ),
            Kind.Truncation => new TruncationMark(log, values.ReadInt64(), values.ReadInt64()),
            Kind.Foreign => new ForeignMark(log, keys.ReadInt64(), values.ReadInt64(), (ForeignOrigin)values.ReadInt8()),
            Kind.Kept => new KeptMark(log, values.ReadInt64()),
            var kind => throw new MalformedMessageException($"Unknown kind {kind}."),
        };
    }

    protected override void WriteKey(MessageWriter writer)
    {
        var kind = this switch
        {
            StartMark => Kind.Start,
            TruncationMark => Kind.Truncation,
            ForeignMark => Kind.Foreign,
            KeptMark => Kind.Kept,
        };
        writer.WriteInt16(Version);
        writer.WritePartition(Log.Partition);
        writer.WriteUuid(Log.SourceId);
        writer.WriteUuid(Log.TargetId);
        writer.WriteInt8((sbyte)kind);
        if (this is ForeignMark foreign)
            writer.WriteInt64(foreign.From);
    }
}

/// <summary>Stored before a task writes to a partition.</summary>
/// <param name="Log">The log.</param>
/// <param name="Source">The source offset at which the task starts.</param>
/// <param name="Target">The target offset before which the index accounts for all records.</param>
/// <param name="CopiedEnd">The source offset before which the target has all records, including copies that no block lists.</param>
/// <param name="Floor">The source offset before which all records came from the target or were copied before the last reversal.</param>
/// <param name="Generation">The generation of the opposite flow's handover under which the task runs, or zero.</param>
/// <param name="Lease">The time after which the task has noticed a handover, or has stopped reading.</param>
/// <param name="IsExactlyOnce">Whether the blocks list all of the task's committed records.</param>
internal sealed record StartMark(ReplicatedLog Log, long Source, long Target, long CopiedEnd, long Floor, int Generation, TimeSpan Lease, bool IsExactlyOnce)
    : LogMark(Log)
{
    public static readonly TimeSpan DefaultLease = TimeSpan.FromSeconds(6);

    protected override void WriteValue(MessageWriter writer)
    {
        foreach (var offset in (long[])[Source, Target, CopiedEnd, Floor])
            writer.WriteInt64(offset);
        writer.WriteInt32(Generation);
        writer.WriteInt32((int)Lease.TotalMilliseconds);
        writer.WriteInt8((sbyte)(IsExactlyOnce ? 1 : 0));
    }
}

/// <summary>
/// States that the remote log was truncated, which invalidates all earlier blocks. It has the copies of the source offsets before <c>Source</c>.
/// </summary>
internal sealed record TruncationMark(ReplicatedLog Log, long Source, long Target) : LogMark(Log)
{
    protected override void WriteValue(MessageWriter writer)
    {
        writer.WriteInt64(Source);
        writer.WriteInt64(Target);
    }
}

/// <summary>Why a remote log has records that its source log lacks.</summary>
internal enum ForeignOrigin : byte
{
    OtherProducer,

    /// <summary>The target was the primary, and the operator kept its unreplicated records.</summary>
    Kept,

    /// <summary>The records are copies from a source topic that was deleted.</summary>
    EarlierSource,
}

/// <summary>A range of target offsets with records that the source lacks. It is stored before the block of any record that follows the range.</summary>
internal sealed record ForeignMark(ReplicatedLog Log, long From, long To, ForeignOrigin Origin) : LogMark(Log)
{
    protected override void WriteValue(MessageWriter writer)
    {
        writer.WriteInt64(To);
        writer.WriteInt8((sbyte)Origin);
    }
}

/// <summary>States that the unreplicated records before a source offset do not prevent a reversal, because the operator keeps them.</summary>
internal sealed record KeptMark(ReplicatedLog Log, long End) : LogMark(Log)
{
    protected override void WriteValue(MessageWriter writer) => writer.WriteInt64(End);
}
