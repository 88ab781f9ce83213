namespace Barnabas.Streams;

/// <summary>Which changes of a table are held back, and for how long: of those of a row that wait, the last one goes on.</summary>
public sealed record Suppressed
{
    private Suppressed(TimeSpan? wait, BufferConfig buffer) => (Wait, Buffer) = (wait, buffer);

    /// <summary>What the names of the node and of its store begin with; null for names that are made up.</summary>
    public string? Name { get; init; }

    /// <summary>Whether what waits is kept in a topic too, from which another task restores it.</summary>
    public bool IsLogged { get; init; } = true;

    /// <summary>Kafka's properties of that topic, such as <c>min.insync.replicas</c>.</summary>
    public IReadOnlyDictionary<string, string> TopicProperties { get; init; } = new Dictionary<string, string>();

    /// <summary>How long a change waits; null until the window of its key closes.</summary>
    internal TimeSpan? Wait { get; }

    internal BufferConfig Buffer { get; }

    /// <summary>Changes wait for so long, by the time of the records.</summary>
    /// <param name="wait">For how long.</param>
    /// <param name="buffer">How many may wait; as many as come where null.</param>
    public static Suppressed UntilTimeLimit(TimeSpan wait, BufferConfig? buffer = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        return new Suppressed(wait, buffer ?? BufferConfig.Unbounded);
    }

    /// <summary>The results of windows wait until these take nothing any more: one result goes on for each.</summary>
    /// <param name="buffer">How many may wait; as many as come where null.</param>
    /// <exception cref="ArgumentException">It would let some go before their time.</exception>
    public static Suppressed UntilWindowCloses(BufferConfig? buffer = null) => buffer is { EmitsEarly: true }
        ? throw new ArgumentException("Final results cannot go on early: use ShutDownWhenFull.", nameof(buffer))
        : new Suppressed(null, buffer ?? BufferConfig.Unbounded);
}

/// <summary>How many changes may wait.</summary>
public sealed record BufferConfig
{
    private BufferConfig()
    {
    }

    /// <summary>As many as come.</summary>
    public static BufferConfig Unbounded { get; } = new();

    /// <summary>How many records may wait.</summary>
    public long MaxRecords { get; private init; } = long.MaxValue;

    /// <summary>How many bytes they may have.</summary>
    public long MaxBytes { get; private init; } = long.MaxValue;

    internal bool EmitsEarly { get; private init; }

    /// <summary>Where more come, the oldest go on before their time.</summary>
    public static BufferConfig EmitEarlyWhenFull(long maxRecords = long.MaxValue, long maxBytes = long.MaxValue) =>
        new() { MaxRecords = maxRecords, MaxBytes = maxBytes, EmitsEarly = true };

    /// <summary>Where more come, the application stops.</summary>
    public static BufferConfig ShutDownWhenFull(long maxRecords = long.MaxValue, long maxBytes = long.MaxValue) =>
        new() { MaxRecords = maxRecords, MaxBytes = maxBytes };
}
