using Barnabas.Protocol;

namespace Barnabas.Coordination.Runtime;

/// <summary>The result of a coordinator operation: the records to write and an optional commit callback.</summary>
public class CoordinatorResult
{
    /// <summary>A result without records.</summary>
    public static CoordinatorResult Empty { get; } = new([]);

    /// <summary>A result that writes <paramref name="records"/>.</summary>
    public CoordinatorResult(IReadOnlyList<CoordinatorRecord> records) => Records = records;

    /// <summary>The records to append, in order.</summary>
    public IReadOnlyList<CoordinatorRecord> Records { get; }

    /// <summary>
    /// Whether the records are replayed as they are written. False if the operation has already updated the state, as the classic group protocol does.
    /// </summary>
    public bool ReplayRecords { get; init; } = true;

    /// <summary>Whether the records must be written in one batch. False allows a large cleanup to span batches.</summary>
    public bool IsAtomic { get; init; } = true;

    /// <summary>Called once on the shard's thread, with null if the records were committed and with the error otherwise.</summary>
    public Action<KafkaException?>? OnCommitted { get; init; }

    /// <summary>Called if replaying the records has increased the size of the state. It throws <see cref="KafkaException"/> to roll them back.</summary>
    internal Action? CheckGrowth { get; init; }

    /// <summary>Returns a copy with a response to send when the records are committed.</summary>
    public CoordinatorResult<T> Answering<T>(T response) =>
        new(Records, response)
        {
            ReplayRecords = ReplayRecords,
            IsAtomic = IsAtomic,
            OnCommitted = OnCommitted,
            CheckGrowth = CheckGrowth,
        };
}

/// <summary>A <see cref="CoordinatorResult"/> with a response to send when the records are committed.</summary>
/// <typeparam name="T">The response type.</typeparam>
public sealed class CoordinatorResult<T> : CoordinatorResult
{
    /// <summary>Creates a result that writes <paramref name="records"/> and then returns <paramref name="response"/>.</summary>
    public CoordinatorResult(IReadOnlyList<CoordinatorRecord> records, T response)
        : base(records) => Response = response;

    /// <summary>The response to send.</summary>
    public T Response { get; }
}
