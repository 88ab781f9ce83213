namespace Barnabas.Streams;

/// <summary>Options for suppressing table updates. Only the latest buffered update of each key is emitted.</summary>
public sealed record Suppressed
{
    private Suppressed(TimeSpan? wait, BufferConfig buffer) => (Wait, Buffer) = (wait, buffer);

    /// <summary>The name prefix of the node and its store, or null to generate names.</summary>
    public string? Name { get; init; }

    /// <summary>Whether the buffer has a changelog topic from which it can be restored.</summary>
    public bool IsLogged { get; init; } = true;

    /// <summary>The configuration of the changelog topic, such as <c>min.insync.replicas</c>.</summary>
    public IReadOnlyDictionary<string, string> TopicProperties { get; init; } = new Dictionary<string, string>();

    /// <summary>How long an update is buffered, or null to buffer it until its window closes.</summary>
    internal TimeSpan? Wait { get; }

    internal BufferConfig Buffer { get; }

    /// <summary>Suppresses updates for a fixed amount of stream time.</summary>
    /// <param name="wait">How long to buffer an update.</param>
    /// <param name="buffer">The buffer limits, or null for an unbounded buffer.</param>
    public static Suppressed UntilTimeLimit(TimeSpan wait, BufferConfig? buffer = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        return new Suppressed(wait, buffer ?? BufferConfig.Unbounded);
    }

    /// <summary>Suppresses updates until the window closes, so that each window emits one final result.</summary>
    /// <param name="buffer">The buffer limits, or null for an unbounded buffer.</param>
    /// <exception cref="ArgumentException">The buffer is configured to emit early.</exception>
    public static Suppressed UntilWindowCloses(BufferConfig? buffer = null) =>
        buffer is { EmitsEarly: true }
            ? throw new ArgumentException("Final results cannot be emitted early. Use ShutDownWhenFull.", nameof(buffer))
            : new Suppressed(null, buffer ?? BufferConfig.Unbounded);
}

/// <summary>The limits of a suppression buffer.</summary>
public sealed record BufferConfig
{
    private BufferConfig() { }

    /// <summary>A buffer without limits.</summary>
    public static BufferConfig Unbounded { get; } = new();

    /// <summary>The maximum number of buffered records.</summary>
    public long MaxRecords { get; private init; } = long.MaxValue;

    /// <summary>The maximum size of the buffered records, in bytes.</summary>
    public long MaxBytes { get; private init; } = long.MaxValue;

    internal bool EmitsEarly { get; private init; }

    internal bool IsBounded => MaxRecords < long.MaxValue || MaxBytes < long.MaxValue;

    /// <summary>Creates a bounded buffer that emits its oldest records early when it is full.</summary>
    public static BufferConfig EmitEarlyWhenFull(long maxRecords = long.MaxValue, long maxBytes = long.MaxValue) =>
        new()
        {
            MaxRecords = maxRecords,
            MaxBytes = maxBytes,
            EmitsEarly = true,
        };

    /// <summary>Creates a bounded buffer that stops the application when it is full.</summary>
    public static BufferConfig ShutDownWhenFull(long maxRecords = long.MaxValue, long maxBytes = long.MaxValue) =>
        new() { MaxRecords = maxRecords, MaxBytes = maxBytes };
}
